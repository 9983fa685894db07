// A run shows its decisive fact, and a report opens with what needs attention.

import assert from "node:assert/strict";
import fs from "node:fs";
import path from "node:path";
import { ROOT } from "./support.js";

const model = (name) => fs.readFileSync(path.join(ROOT, "python/tests/runs", name), "utf8");

const SPEC = `protocol = "commit.py"
[[check]]
name = "plain"
[[check]]
name = "pause"
faults = { pauses = 1 }
[[check]]
name = "known bug"
expect = { everywhere = "violated" }
`;

export default {
  async "a trap continues to its standstill, live and offline"(s) {
    s.write("trap.py", model("trap.py"));
    s.run("check trap.py --output html=page.html");
    for (const show of [() => s.open("page.html"), () => s.serve("explore trap.py")]) {
      await show();
      await s.expect("#step-2 .tag.bad", "freed");
      await s.expect(".properties", "violated at 2");
      await s.expect("#step-6[aria-selected=true]", "standstill");
      await s.expect("[data-waits=worker0]", "waits for lock1");
      await s.expect(".next", "No step is enabled");
    }
  },

  async "the leases of two holders overlap"(s) {
    s.write("lease.py", model("lease.py"));
    await s.serve("explore lease.py");
    await s.select("now 1 s");
    await s.expect(".nodes .timers", "lock expires in 2 s");
    const [first, second] = await s.page.$$eval(".lease[data-name=seconds_left] rect", (all) =>
      all.map((one) => one.getBoundingClientRect().toJSON()));
    assert.ok(first.top < second.top && second.top < first.bottom);
  },

  async "a report has a change once, and its run has the commit and the cause of the terminal"(s) {
    s.write("old/commit.py", model("commit.py").replace(">= 1", ">= 2"));
    s.write("commit.py", model("commit.py"));
    s.write("spec.toml", SPEC);
    const { stdout } = s.run("check spec.toml --against old/commit.py --output html=page.html");
    await s.open("page.html");
    await s.expect("h1", "Failed");
    assert.deepEqual(await s.texts(".report > .checks > li > b"), ["CHANGED"]);
    assert.deepEqual(await s.texts(".folded:not([open]) > summary"), ["2 checks failed for the reasons above", "1 check passed"]);
    await s.click(".checks a", "Open the run");
    await s.expect("#step-3 .recorded", "records is_committed = true");
    await s.expect("#step-3 .tag", "base differs");
    const [cause] = await s.texts(".why .cause");
    assert.ok(stdout.replaceAll("`", "").replace(/\s+/g, " ").includes(cause), stdout);
    await s.serve(stdout.match(/open: +quorate (.*)/)[1]);
    await s.expect(".why .cause", cause);
  },

  async "a property is violated at its first step, although its evidence changes later"(s) {
    s.write("commit.py", `${model("commit.py")}\n@always\ndef idle():\n    assert primary.acks + sum(it.has_copy for it in backups) == 0\n`);
    s.run("check commit.py --keep-going --output html=page.html");
    await s.open("page.html");
    await s.click(".checks .cover");
    await s.expect("#step-3[aria-selected=true]");
    await s.expect(".properties li", "idleviolated at 2");
  },
};
