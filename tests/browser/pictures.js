// The diagram alone shows what went wrong, also as a file, and one click in it adds a fault.

import assert from "node:assert/strict";

/** The relay ignores the order if it has stopped first. */
const RELAY = `from quorate import *

class Relay(Node):
    alive = True
    routes = [1, 2]
    counts = {}

    def stop(self):
        self.alive, self.routes = False, []

    def order(self):
        if self.alive:
            self.counts[7] = 1

class User(Node):
    def start(self):
        relay.stop()
        relay.order()

network("fifo")
relay, user = Relay.one(), User.one()

@eventually
def counted():
    return 7 in relay.counts
`;

/** The name and the text of the file that Export saves. */
async function exported(s, format) {
  await s.page.evaluate(() => {
    URL.createObjectURL = (blob) => { window.saved = blob; };
    HTMLAnchorElement.prototype.click = () => {};
  });
  await s.page.keyboard.press("e");
  await s.click(".forms button", format);
  await s.expect("dialog [role=status]", "Saved");
  const [message] = await s.texts("dialog [role=status]");
  await s.page.keyboard.press("Escape");
  await s.page.waitForSelector("dialog", { hidden: true });
  return [message.split(" ")[1], await s.page.evaluate(() => window.saved.text())];
}

/** What a reader sees of an SVG file. */
const visibleText = (s, svg) => s.page.evaluate((text) =>
  [...new DOMParser().parseFromString(text, "image/svg+xml").querySelectorAll("text")].map((one) => one.textContent).join(" "), svg);

export default {
  async "Figure 8 has its logs and named arrows, on the page, on a phone and in both pictures"(s) {
    await s.serve("explore raft --deviation commit-previous-term");
    await s.expect("#step-8.key .remark", "commit 0 -> 1");
    await s.expect("#step-5.minor");
    assert.deepEqual(await s.texts(".log.entry[data-after='11']"), ["term 1", "term 2", "term 1"]);
    await s.expect(".arrow.reply[data-ends='4']");

    const code = await s.page.evaluate(() => location.hash.slice(1).split("@")[0]);
    for (const svg of [(await exported(s, "svg"))[1], s.run(`trace convert ${code} --to svg`).stdout]) {
      assert.match(await visibleText(s, svg), /^raft: leader-completeness is violated .* without it .* log term 2 .* key step/);
    }
    await s.expect(".arrow-name", "AppendEntries");

    await s.page.setViewport({ width: 390, height: 844 });
    await s.expect(".rows.narrow");
    assert.deepEqual(await s.texts(".lane-phase"), ["Follower", "Leader", "Follower"]);
    assert.ok((await (await s.page.$(".space")).boundingBox()).y < 844 / 3);
  },

  async "a lie comes from the traitor"(s) {
    await s.serve("explore oral-messages -p generals=3 -p commander_lies=false");
    await s.expect("#step-2 .who", "traitor → lieutenant");
    await s.expect(".drawing .arrow.forged");
    assert.deepEqual(await s.texts(".drawing .crash"), []);
    assert.doesNotMatch((await s.texts(".top .setting"))[0], /no faults/);
  },

  async "an ignored message and its reason are key steps, and a step names the key that it sets"(s) {
    s.write("relay.py", RELAY);
    await s.serve("explore relay.py");
    await s.expect("#step-1.key", "alive true -> false");
    await s.expect(".phase-name", "not alive");
    await s.expect(".drawing .key .ignored");

    await s.click(".arrow[data-ends='1'] + .loss-target");
    await s.expect("#step-1.fault", "LOST stop()");
    await s.expect("#step-2", "sets counts[7] = 1");
    await s.expect(".top .setting", "at most 1 lost message");
  },

  async "the requests of a race are key steps, its test is in Python, and one click crashes a node of any role"(s) {
    s.example("seats.py");
    await s.serve('explore seats.py --crashes {total=1,of=["api"]}');
    await s.expect(".step.key");
    assert.equal((await s.texts(".step.key")).filter((text) => /SELECT|UPDATE/.test(text)).length, 4);
    await s.expect("#step-3.minor");
    const [name, test] = await exported(s, "test");
    assert.ok(name.endsWith(".py") && test.includes("import unittest"), name);

    await s.page.hover("#step-3");
    await s.click("#step-3 .crash-target[title*=api1]");
    await s.expect("#step-4.fault", "api1 crashes");
    await s.expect("#step-5", "UPDATE");
    await s.click(".add-faults button", "Crash sql");
    await s.expect(".top .setting", "at most 2 crashes of api, sql");
    assert.doesNotMatch((await s.texts(".next"))[0], /--|anywhere/);
  },

  async "a partition holds a message up, and the track of a pending goal has no gap"(s) {
    await s.serve("explore anti-entropy --partitions 1", ":converges");
    await s.expect(".remark", "the partition has held it up");
    const [first, second] = await s.page.$$eval(".track button", (all) => all.map((one) => one.getBoundingClientRect().toJSON()));
    assert.ok(second.left - first.right < 1);
  },
};
