// The calls of clients.

import assert from "node:assert/strict";

const HISTORY = [[0, "invoke", "write", 1], [0, "ok", "write", 1], [1, "invoke", "write", 2], [1, "ok", "write", 2],
  [0, "invoke", "read", null], [0, "ok", "read", 1]].map(([process, type, f, value]) => JSON.stringify({ process, type, f, value }));

async function assertUncut(s) {
  assert.deepEqual(await s.page.$$eval(".call", (all) => all.filter((one) => one.scrollWidth > one.clientWidth).length), 0);
}

export default {
  async "a call that has returned None has returned"(s) {
    s.example("register.py");
    await s.serve("explore register.py --deviation read-backup");
    await s.expect(".call.stuck", "→ 0");
    await s.expect(".call:not(.open)", "Write");
    assert.deepEqual(await s.texts(".call.open"), []);
    await assertUncut(s);
    await s.select("put(value=1)");
    await s.expect(".call.open", "Write");
  },

  async "a recorded history has bars with their answers, and no timeouts"(s) {
    s.write("history.jsonl", HISTORY.join("\n"));
    await s.serve("history check history.jsonl --model register --explore");
    await s.expect(".call.stuck", "read (line 5)→ 1");
    await assertUncut(s);
    assert.doesNotMatch((await s.texts("#page"))[0], /timeout|timer|protocol itself/);
  },
};
