// The page renders what the model and the check declare, and guesses nothing from names.

import assert from "node:assert/strict";

const MISSPELT = `from quorate import Node, always, stores

class Worker(Node):
    paid = 0

    async def run(self):
        if await redis.get("invoice") == "open":
            self.paid += 1
        else:
            self.paid = -1

worker = Worker.one()
redis = stores.Redis.one(data={"invocie": "open"})

@always
def paid_once():
    assert worker.paid <= 1
`;

const shop = ([shelf, empty, mood, buy, reply, claim]) => `from quorate import *

class Shop(Node):
    ${shelf} = {"a": 1}
    ${empty} = {}
    ${mood} = "open"

    @action(times=1)
    def ${buy}(self):
        self.${shelf}["a"] = 0
        self.${mood} = "shut"
        user.${reply}()

class User(Node):
    seen = False

    def ${reply}(self):
        self.seen = True

    async def run(self):
        await until(lambda: False)

shop, user = Shop.one(), User.one()

@eventually
def restocked():
    assert user.seen and shop.${shelf}["a"], "${claim}"
`;

export default {
  async "a check with a warning shows it, and nothing is green"(s) {
    s.write("pay.py", MISSPELT);
    await s.serve("explore pay.py");
    await s.expect(".top .verdict.warned", "1 property holds in every run, with 1 warning");
    await s.expect(".why .warning", "pay.py:8");
    await s.page.keyboard.press("r");
    await s.expect("dialog .warning", "pay.py:8");
    assert.deepEqual(await s.texts(".proved, .good, .plain"), []);
    await s.page.keyboard.press("Escape");
    await s.click(".onward");
    await s.expect(".outcome.warned", "with 1 warning");

    s.run("check pay.py --output html=page.html");
    await s.open("page.html");
    await s.expect("header", "Passed, with warnings");
    await s.expect(".checks .warning", "pay.py:8");
    assert.deepEqual(await s.texts(".good"), []);
  },

  async "a proof that leaves out facts by the rules of a history rests on no test"(s) {
    // With fewer acceptors, the full search ends before the reduced one has a proof.
    await s.serve("explore paxos -p acceptors=5", ":agreement");
    await s.expect(".top .verdict.proved", "agreement: 1 property holds");
    assert.doesNotMatch((await s.texts(".top .verdict.proved")).join(), /not proved/);
  },

  async "a witness that is never reached is a warning"(s) {
    s.write("pay.py", `from quorate import sometimes\n${MISSPELT}\n@sometimes\ndef pays():\n    return worker.paid == 1\n`);
    await s.serve("explore pay.py");
    await s.expect(".why .warning", "pays is unreachable");
  },

  async "the page of a run has the cause of a change against a base"(s) {
    s.write("old/pay.py", MISSPELT);
    s.write("pay.py", MISSPELT.replace("= -1", "= 2"));
    s.run("check pay.py --against old/pay.py --output html=page.html");
    await s.open("page.html");
    await s.click(".checks a");
    await s.expect(".why .edit", "pay.py:10");
    await s.expect(".why .cause", "the base first differs at step 2");
  },

  async "other names change the page only in those words"(s) {
    // Both lists have the same lengths and the same alphabetical order.
    const plain = ["stocks", "left", "rank", "take", "example", "nothing"];
    const tempting = ["stored", "live", "role", "tick", "execute", "forever"];
    const pages = [];
    for (const words of [plain, tempting]) {
      s.write("shop.py", shop(words));
      s.run("check shop.py --output html=page.html");
      await s.page.goto("about:blank");
      await s.open("page.html");
      await s.expect(".why dd", "await until");
      await s.click("#step-1");
      await s.expect(".next .ahead");
      pages.push(await s.page.$eval("main", (main) => main.innerHTML.replace(/ aria-valuenow="\d+"/g, "")));
    }
    const renamed = plain.reduce((page, word, at) => page.replace(new RegExp(`\\b${word}\\b(?!: \\d)`, "g"), tempting[at]), pages[0]);
    assert.deepEqual(pages[1].split("<"), renamed.split("<"));
    assert.ok(pages[1].includes('data-phase="shut"') && pages[1].includes("local step"));
  },
};
