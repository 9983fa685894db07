// Questions and their runs, premises, and a check while it runs.

import assert from "node:assert/strict";

/** Messages pile up without limit and the goal reads them, so only the invariant is ever proved. */
const PINGS = `from quorate import Node, action, always, eventually, in_flight

class Peer(Node):
    heard = False

    @action
    def beat(self):
        for peer in self.peers:
            peer.ping()

    def ping(self):
        self.heard = not self.heard

peers = Peer.many(3)

@always
def typed():
    assert all(peer.heard in (True, False) for peer in peers)

@eventually
def hears():
    assert any(peer.heard for peer in peers) and len(in_flight()) >= 0
`;

/** Opens a question of the start page. */
async function ask(s, question) {
  await s.serve("explore");
  await s.page.locator(".filter").fill(question);
  await s.click(".questions a", question);
  await s.expect(".top h1", question);
}

export default {
  async "a question about a crash opens a run past it, and a reload keeps the answer"(s) {
    await ask(s, "Does 3PC block when the coordinator dies?");
    await s.expect(".step.fault", "coordinator");
    await s.page.reload();
    await s.expect(".top .verdict.proved", "non-blocking: 1 property holds in every run, if no live node is ever suspected");
    assert.match(await s.page.title(), /^Does 3PC block when the coordinator dies\? No/);

    await s.click("a.without");
    await s.expect(".top .verdict.bad", "agreement");
    await s.expect(".top .setting", "detector = none");
    assert.deepEqual(await s.texts(".top h1"), ["three-phase-commit"]);
  },

  async "a violation without the fault links to a check that needs it"(s) {
    await s.serve("explore cap-register --partitions 1");
    await s.expect(".why .cause", "needs no fault");
    await s.click("a.needs-fault");
    await s.expect(".step.fault");
    await s.expect(".top .verdict.bad", "available");
  },

  async "a running check says what is proved, and Stop marks the rest"(s) {
    s.write("pings.py", PINGS);
    await s.serve("explore pings.py");
    await s.expect(".standing", "1 of 2 proved; open: hears");
    await s.click(".searching button", "Stop");
    await s.expect(".properties .warned .word", "undecided");
    // Stop also ends the test whether `typed` can fail, so its proof has a warning.
    assert.deepEqual(await s.texts(".properties .name, .properties .word"), ["typed", "holds", "hears", "undecided"]);
  },

  async "Compare leads with the difference, and the page says when the server has stopped"(s) {
    await s.serve("explore raft --deviation commit-previous-term");
    await s.expect(".top .verdict.bad");
    await s.page.keyboard.press("x");
    await s.expect(".contrast", "server0's commit is 1 in this variant, and 0 in the other");
    assert.doesNotMatch((await s.texts("dialog"))[0], /matched/);
    await s.page.keyboard.press("Escape");

    await s.stopServers();
    await s.page.keyboard.press("ArrowLeft");
    await s.expect("#step-10[aria-selected=true]");
    await s.expect(".alert", "quorate explore has stopped");
  },
};
