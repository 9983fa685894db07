// Forks, searches from a step, loops and proofs.

import assert from "node:assert/strict";

/** `a` and `b` race. Only if `a` wins does the lamp never light, and only then can it break. */
const RACE = `from quorate import *

class Lamp(Node):
    first = None
    lit = broken = False

    def touch(self, by):
        self.first = self.first or by
        self.lit = self.first == "b"
        self.broken = self.first != by and by == "b"

class User(Node):
    def start(self):
        lamp.touch("a")
        lamp.touch("b")

lamp, user = Lamp.one(), User.one()
`;

/** Whether the text of an element is more green than red or blue. */
async function isGreen(s, selector) {
  const [red, green, blue] = await s.page.$eval(selector, (one) => getComputedStyle(one).color.match(/\d+/g).map(Number));
  return green > red + 30 && green > blue + 30;
}

export default {
  async "a search from a fork finds the rest of a counterexample, beside the original"(s) {
    await s.serve("explore raft --deviation commit-previous-term");
    await s.select("commits up to 1");
    await s.click(".next li button", "server0 -> server1");
    await s.expect(".top .verdict", "No violation in this run");
    await s.expect(".original", "Violates leader-completeness");
    assert.deepEqual(await s.texts(".original .number"), ["9", "10", "11"]);
    const forked = await s.texts("#step-9 .label");

    await s.click(".onward");
    await s.expect(".top .verdict.bad", "leader-completeness");
    assert.deepEqual(await s.texts("#step-9 .label"), forked);
    await s.expect(".original", "from step 9");
    const code = await s.page.evaluate(() => location.hash.slice(1).split("@")[0]);
    assert.match(s.run(`replay ${code}`).stdout, /confirmed/);
    await s.click(".original button");
    await s.expect(".said", "Step 9 of 11");
  },

  async "a step that avoids the violation gets a green bar, but the model no proof"(s) {
    s.write("race.py", `${RACE}\n@always\ndef whole():\n    return not lamp.broken\n`);
    await s.serve("explore race.py");
    await s.select("start");
    await s.click(".next li button", "'b'");
    await s.expect(".original");
    await s.page.keyboard.press("n");
    await s.expect(".outcome.good", "After step 1: 1 property holds");
    assert.ok(await isGreen(s, ".outcome"));
    assert.deepEqual(await s.texts(".proved"), []);
  },

  async "a growth says how far a property holds, and opens the run of a violation"(s) {
    s.write("race.py", `${RACE}\n@eventually\ndef touched():\n    return lamp.first is not None\n`);
    await s.serve("explore race.py");
    await s.click(".tools button", "Check");
    await s.click("button[name=grow]");
    await s.expect(".growth .holds", "a lost message");
    await s.click(".growth .violated button", "2 lost messages");
    await s.expect(".top .verdict.bad", "touched");
  },

  async "a search from a step decides liveness for the whole run"(s) {
    s.write("race.py", `${RACE}\n@eventually\ndef lights():\n    return lamp.lit\n`);
    await s.serve("explore race.py");
    await s.select("'a'");
    await s.click(".onward");
    await s.expect(".outcome.bad", "lights in 2 steps");
    await s.expect(".why .evidence", "forever");

    // The goal held at the start, so no later state can violate the property.
    s.write("early.py", `${RACE}\n@eventually\ndef untouched():\n    return lamp.first is None\n@sometimes\ndef lit():\n    return lamp.lit\n`);
    await s.serve("explore early.py");
    await s.expect(".said", "Step 1 of 1");
    await s.click(".onward");
    await s.expect(".outcome:not(.bad)", "After step 1: ");
  },

  async "a loop is labelled wherever the diagram is scrolled to"(s) {
    await s.serve("explore etcd-lock --deviation lose-patience");
    await s.expect(".loop-label", "repeat forever");
    const [, first, last] = /(\d+) to (\d+)/.exec((await s.texts(".loop-label"))[0]);
    await s.expect(`#step-${last}.looped`, `back to step ${first}`);
    await s.expect(".why .evidence", "forever");
    await s.expect(".step", "client1 wants the lock");
    assert.ok(await (await s.page.$(".loop-label")).isIntersectingViewport());
    await s.page.keyboard.press("l");
    await s.expect(`#step-${first}.looped`, "loop starts");
    assert.deepEqual(await s.texts(`#step-${first - 1}.looped`), []);
  },

  async "liveness says that it rests on restarts, and one dialog crashes a role for good"(s) {
    await s.serve("explore 2pc --crashes 1 -p participants=1");
    await s.expect(".why .caveats > .premise", "every crashed node restarts");
    await s.expect(".why .notes:not([open])", "is not tested");
    await s.click(".top .primary");
    await s.click("[name=stays_down]");
    assert.deepEqual(await s.texts(".verdicts"), []);
    await s.page.select("[name=crashing]", '["coordinator"]');
    await s.click("dialog summary", "Parameters");
    await s.page.locator("[name='param.participants']").fill("2");
    await s.click("dialog .primary");
    await s.expect("dialog .violated", "termination");
    await s.expect(".top .verdict.bad", "termination");
    assert.match((await s.texts(".top .setting"))[0], /1 crash of coordinator.*no restart/);
    assert.equal((await s.texts(".lane-phase"))[0], "down");
    assert.doesNotMatch((await s.texts(".step")).join(), /sends next/);
  },

  async "a proof is green, and a search that was cut is not"(s) {
    s.example("version.py");
    await s.serve("explore version.py");
    await s.expect(".top .verdict", "2 properties hold in every run");
    for (const part of [".top .verdict", ".properties .word", ".why .evidence"]) assert.ok(await isGreen(s, part), part);

    await s.page.keyboard.press("r");
    await s.click("dialog summary", "More");
    await s.page.locator("dialog [name=states]").fill("5");
    await s.click("dialog .primary");
    await s.expect("dialog .progress", "incomplete");
    assert.deepEqual(await s.texts(".proved, .good"), []);
  },
};
