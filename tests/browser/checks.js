// A check of a spec keeps its options when the user changes a setting, or saves the model.

import assert from "node:assert/strict";

const BOX = `class Box(Node):
    seen: list[int] = []

    def put(self, number):
        self.seen.append(number)`;

const model = (declared, property) => `from quorate import *
N = param("n", 1, 1, 3)
${declared}

${BOX}

class User(Node):
    def start(self):
        box.put(1)
        box.put(2)

box, user = Box.one(), User.one()

${property}
`;

/** A sender that puts its numbers at its start or after a timeout, and a node that may crash without harm. */
const sender = (start) => `from quorate import *

${BOX}

class User(Node):
    def start(self):
        ${start}

    def send_both(self):
        box.put(1)
        box.put(2)

class Bystander(Node):
    is_up = True

box, user, bystander = Box.one(), User.one(), Bystander.one()

${ARRIVES}
`;

const ARRIVES = "@eventually\ndef arrives():\n    return len(box.seen) == 2";
const inOrder = (from) => `@always\ndef in_order():\n    assert N < ${from} or box.seen != [2, 1]`;
const spec = (...checks) => `protocol = "box.py"\n${checks.map((check) => `[[check]]\n${check}\n`).join("")}`;
const ANY_ORDER = 'name = "any order"\nnetwork = "unordered"';
const UNFAIR_TIMERS = 'fairness = { timers = "none" }';

async function openCheck(s, text, check) {
  s.write("box.py", text);
  s.write("box.toml", spec(check));
  await s.serve("explore box.toml");
  await s.expect("a[href*='@check0']");
  await s.page.$eval("a[href*='@check0']", (link) => link.click());
  await s.expect(".top .verdict");
}

/** Types values into the form, which must be open. */
async function fill(s, values) {
  await s.expect("form.settings [name=loss]");
  await s.page.$eval("form.settings", (form, typed) => {
    for (const [name, value] of Object.entries(typed)) {
      form.elements[name].value = value;
      form.elements[name].dispatchEvent(new Event("input", { bubbles: true }));
    }
  }, values);
}

async function checkWith(s, values, setting) {
  await fill(s, values);
  await s.click("form.settings button.primary:enabled");
  await s.expect(".top .setting", setting);
  await s.expect(".verdicts tr");
}

export default {
  async "a save keeps an option that equals the old default, also after a reload and if the check has moved"(s) {
    await openCheck(s, model('network("unordered")', inOrder(1)), ANY_ORDER);
    await s.page.reload();
    await s.expect(".top .verdict.bad", "in-order");

    s.write("box.toml", spec('name = "in order"\nnetwork = "fifo"', ANY_ORDER));
    s.write("box.py", model('network("fifo")', inOrder(1)));
    await s.expect(".outcome.bad", "in-order");
    await s.expect(".top .setting", "unordered");
  },

  async "the fairness stays after a change of a parameter, and after a save"(s) {
    await openCheck(s, model("", ARRIVES), 'name = "unfair"\nfairness = "none"');
    await s.click(".top button", "Check");
    await checkWith(s, { "param.n": 2 }, "n = 2");
    await s.expect(".verdicts tr.violated", "arrives");

    s.write("box.py", model('network("fifo")', ARRIVES));
    await s.expect(".outcome.bad", "arrives");
  },

  async "the fairness stays if a save renames the check"(s) {
    await openCheck(s, sender("self.send_both()"), `name = "old"\n${UNFAIR_TIMERS}`);
    await s.expect(".top .verdict", "1 property holds");

    s.write("box.toml", spec(`name = "new"\n${UNFAIR_TIMERS}`));
    s.write("box.py", sender("self.set_timer(self.send_both)"));
    await s.expect(".outcome.bad", "arrives");
  },

  async "a renamed check leaves the fairness that it had last"(s) {
    await openCheck(s, sender("self.set_timer(self.send_both)"), 'name = "old"');
    await s.expect(".top .verdict", "1 property holds");
    s.write("box.toml", spec(`name = "old"\n${UNFAIR_TIMERS}`));
    await s.expect(".outcome.bad", "arrives");

    // The new name of the property shows that the verdict is from after this save.
    s.write("box.toml", spec(`name = "new"\n${UNFAIR_TIMERS}`));
    s.write("box.py", sender("self.set_timer(self.send_both)").replace("def arrives", "def both_come"));
    await s.expect(".outcome.bad", "both-come");
  },

  async "a check without a premise keeps the fairness after a save"(s) {
    const crash = 'faults = { crashes = { total = 1, of = ["bystander"] } }';
    await openCheck(s, sender("self.send_both()"), `name = "a crash"\n${crash}\n${UNFAIR_TIMERS}`);
    await s.click("a.without");
    await s.expect(".top .setting", "no restart");
    await s.expect(".top .verdict", "1 property holds");

    s.write("box.py", sender("self.set_timer(self.send_both)"));
    await s.expect(".outcome.bad", "arrives");
  },

  async "a value that the user types stays, even if the check had it before"(s) {
    await openCheck(s, model("faults(loss=1 if N == 1 else 0)", ARRIVES), 'name = "as declared"');
    await s.click(".top button", "Check");
    await checkWith(s, { loss: 0 }, "no faults");
    await s.expect(".verdicts tr.holds", "arrives");

    await checkWith(s, { loss: 1, "param.n": 2 }, "n = 2");
    await s.expect(".verdicts tr.violated", "arrives");
  },

  async "a growth after a change of a parameter has the network of the check"(s) {
    await openCheck(s, model('network("unordered" if N < 3 else "fifo")', inOrder(3)), ANY_ORDER);
    await s.click(".top button", "Check");
    await checkWith(s, { "param.n": 2 }, "n = 2");
    await s.click("button[name=grow]");
    await s.expect("table.growth");
    assert.deepEqual(await s.texts("dialog .standing"), ["in-order is violated with n = 3"]);
  },
};
