// The start page, and the list of an offline report.

import assert from "node:assert/strict";

const SPEC = `protocol = "version.py"

[[check]]
name = "correct"

[[check]]
name = "no version"
deviations = ["no-version"]
expect = { not-oversold = "violated" }
`;

export default {
  async "the start page has six famous bugs, and each opens a counterexample"(s) {
    await s.serve("explore");
    await s.expect(".famous");
    const titles = await s.texts(".famous h3");
    for (const title of titles) {
      await s.click(".famous a", title);
      await s.expect(".top .verdict.bad");
      await s.expect(".code .handler .place, .code .hint");
      await s.click(".brand");
    }
    assert.equal(titles.length, 6);
  },

  async "questions and incidents follow the famous bugs, and then protocols by family"(s) {
    await s.serve("explore");
    await s.expect(".family", "locks");
    const sections = await s.page.$$eval(".start > section", (all) => all.map((one) => one.ariaLabel));
    assert.deepEqual(sections, ["Famous bugs", "Questions", "Incidents", "Protocols"]);
    await s.expect(".welcome svg");
    assert.ok(await s.page.$eval(".start", (page) => page.scrollHeight < 2500));
    await s.page.type(".filter", "shedlock-74");
    await s.expect(".matches", "shedlock-74: fix");
    const [story] = await s.texts(".incident p");
    await s.click(".incident h3 a", "shedlock-74");
    await s.expect(".top .verdict.bad");
    await s.expect(".why .story", story);
    assert.match(await s.page.$eval(".why .report", (link) => link.href), /ShedLock\/issues\/74$/);
    await s.page.reload();
    await s.expect(".why .story", "shedlock-74");
  },

  async "a search leads with the protocol of that name, and a question opens its answer"(s) {
    await s.serve("explore");
    const search = (text) => s.page.locator(".filter").fill(text);
    for (const [text, name] of [["2PC", "two-phase-commit"], ["paxos", "paxos"], ["aba", "aba"]]) {
      await search(text);
      await s.expect(".start > section:first-of-type h3 small", name);
      assert.equal((await s.texts(".questions small"))[0], name);
    }
    for (const [text, first] of [["R + W > N", "R + W > N"], ["is raft safe in a partition", "Is Raft safe"], ["raft vote twice", "vote-many"]]) {
      await search(text);
      await s.expect(".matches li:first-child a", first);
    }
    for (const [text, protocol] of [
      ["distributed lock", "redis-lock"], ["optimistic lock", "optimistic"], ["atomic commit", "two-phase-commit"],
      ["distributed consensus", "paxos"], ["race condition", "optimistic"], ["xyzzy redlock", "redlock"],
    ]) {
      await search("xyzzy");
      await s.expect("[role=status]", "Nothing matches");
      await search(text);
      await s.expect(".matches small", protocol);
    }
    await search("xyzzy");
    await s.expect("[role=status]", "Nothing matches");

    for (const [question, verdict] of [["block when", "violated termination"], ["stay atomic", "agreement: 1 property holds"]]) {
      await search(`2pc ${question}`);
      await s.click(".questions a", question);
      await s.expect(".top .verdict", verdict);
      await s.click(".brand");
    }
  },

  async "a project opens on its own checks, and its report explains an expected violation"(s) {
    s.example("version.py");
    s.write("spec.toml", SPEC);
    await s.serve("explore spec.toml");
    await s.expect(".start > section:first-of-type", "no version");
    s.run("check spec.toml --output html=report.html");
    await s.open("report.html");
    await s.expect(".passed .good", "finds the bug, as expected: a counterexample to not-oversold in");
  },
};
