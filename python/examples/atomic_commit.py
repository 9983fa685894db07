"""Two-phase commit refines atomic commit. Try `--deviation commit-on-first-vote`.

The abstract protocol is that of Gray and Lamport, "Consensus on Transaction Commit" (2006), section 2.
"""

from quorate import Node, action, refines
from two_phase import participants


class AtomicCommit(Node):
    states = ["working"] * len(participants)

    def among(self, *states):
        return [index for index, state in enumerate(self.states) if state in states]

    @action(over=lambda self: self.among("working"))
    def prepare(self, index):
        self.states[index] = "prepared"

    @action(when=lambda self: not self.among("working", "aborted"), over=lambda self: self.among("prepared"))
    def commit(self, index):
        self.states[index] = "committed"

    @action(when=lambda self: not self.among("committed"), over=lambda self: self.among("working", "prepared"))
    def abort(self, index):
        self.states[index] = "aborted"


@refines(AtomicCommit)
def is_atomic():
    return {"states": [participant.status for participant in participants]}
