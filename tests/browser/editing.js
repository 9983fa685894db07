// The page follows the files of a model.

import assert from "node:assert/strict";

const BOX = `from quorate import *
import json
with open("limit.json") as file:
    LIMIT = json.load(file)

class Box(Node):
    count = 0

    def add(self):
        self.count += 2

class User(Node):
    def start(self):
        box.add()
        box.add()

box, user = Box.one(), User.one()

@always
def small():
    assert box.count < LIMIT
`;

async function openBox(s) {
  s.write("limit.json", "4");
  s.write("box.py", BOX);
  await s.serve("explore box.py");
  await s.expect(".top .verdict.bad", "small");
}

export default {
  async "a save keeps the step, shows the new code, and checks the new model"(s) {
    await openBox(s);
    await s.page.keyboard.press("k");
    await s.expect(".said", "Step 1 of 2");
    s.write("box.py", BOX.replace("+= 2", "+= 1  # mended"));
    await s.expect(".outcome.good", "1 property holds");
    await s.expect(".top .verdict.proved", "1 property holds");
    await s.expect(".said", "Step 1 of 2");
    await s.expect(".code .ran", "# mended");
    await s.expect("[data-field='box.count']", "0 → 1");

    s.write("box.py", BOX.replace("+= 2", "+= 10"));
    await s.click(".outcome.bad .link", "small in 1 step");
    await s.expect(".said", "Step 1 of 1");
    assert.deepEqual(await s.texts(".proved"), []);
  },

  async "a model that does not load shows its error and no verdict"(s) {
    await openBox(s);
    s.write("box.py", BOX.replace("+= 2", "+= (2"));
    await s.expect(".broken", "box.py:10");
    assert.deepEqual(await s.texts(".verdict, .why, .step"), []);
    s.write("box.py", BOX);
    await s.expect(".said", "Step 2 of 2");
    await s.expect(".outcome.bad", "small in 2 steps");
  },

  async "a run that an edit has cut short returns when the edit is undone"(s) {
    await openBox(s);
    s.write("box.py", BOX.replace("        box.add()\n", ""));
    await s.expect(".alert", "step 2 of this run is no longer possible");
    await s.expect(".outcome.good");
    s.write("box.py", BOX);
    await s.expect(".said", "Step 2 of 2");
  },

  async "a file that the model has read is followed too"(s) {
    await openBox(s);
    s.write("limit.json", "5");
    await s.expect(".top .verdict.proved");
  },

  async "the time that a model declares replaces that of the run"(s) {
    const text = s.example("lease.py");
    await s.serve("explore lease.py");
    await s.expect(".top .verdict.proved");
    const [before] = await s.texts(".top .setting");
    assert.match(before, /tick/);
    s.write("lease.py", text.replace("timing(delay=0)\n", ""));
    await s.expect(".outcome.bad", "one-at-a-time");
    assert.doesNotMatch((await s.texts(".top .setting"))[0], /tick/);
  },
};
