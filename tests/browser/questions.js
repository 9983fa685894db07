// The run of each textbook question shows what its answer says.

import assert from "node:assert/strict";

/** The words by which a question asks about a fault, and the step that its run must then have. */
const FAULTS = [
  [/\b(dies|crash\w*|restarts?)\b/, "crash"], [/\bpartition\b/, "partition"], [/\bpauses?\b/, "pause"],
  [/\b(is|are) lost\b/, "drop"], [/\bdrift\b/, "drift"],
];

const api = (s, route) => s.page.evaluate(async (path) => (await fetch(`/api/${path}`)).json(), route);

export default {
  async "each question opens a run with its violation or its witness, and with the fault that it names"(s) {
    await s.serve("explore");
    await s.expect(".questions");
    const { questions, checks } = await api(s, "library");
    assert.ok(questions.length > 90);

    const mistakes = [];
    for (const { question, check, property, verdict, witness } of questions) {
      await s.page.evaluate((hash) => { location.hash = hash; }, `#${checks[check].code}@check${check}:${property}`);
      await s.expect(".top h1", question);
      const run = await api(s, `run?code=${await s.page.evaluate(() => location.hash.slice(1).split("@")[0])}`);
      const wrong = (what) => mistakes.push(`${question} ${what}`);

      if (verdict !== "holds" && run.goal?.property !== property) wrong(`opens a run about ${run.goal?.property}`);
      if (witness && !run.diagram.flags.some((flag) => flag.property === witness)) wrong(`does not reach ${witness}`);

      const faults = FAULTS.filter(([words]) => words.test(question)).map(([, kind]) => kind);
      if (verdict === "holds" && !witness && !faults.length) wrong("says nothing about its run");
      for (const kind of faults) {
        if (!run.diagram.events.some((event) => event.kind === kind)) wrong(`has no ${kind}`);
      }

      const badges = await s.page.$$eval(".top .verdict", (all) => all.map((one) => one.className).join());
      if (badges.includes("bad") && badges.includes("proved")) wrong("is green above a violation");
      if (await s.page.$$eval(".nodes .scroll", (all) => all.some((one) => one.scrollWidth > one.clientWidth))) wrong("has nodes off the edge");
    }
    assert.deepEqual(mistakes, []);
  },
};
