"""Paxos refines consensus. Try `--deviation ignore-votes`.

A value is chosen once a quorum has voted for it in one ballot (Lamport, "Paxos Made Simple", 2001). No node knows
when that happens, and an acceptor keeps only its last vote, so the mapping reads a history of all votes.
"""

from quorate import History, Node, Ref, action, deviation, durable, param, refines

IGNORE_VOTES = deviation("ignore-votes", breaks="is-consensus", about="A proposer always proposes its own value.")


class Votes(History):
    voters: dict[tuple[int, int], set[Ref]] = {}  # by ballot and value

    def add(self, acceptor, vote):
        self.voters.setdefault(vote, set()).add(acceptor)


class Acceptor(Node):
    promised = durable(0)
    vote = durable(None)

    def prepare(self, ballot):
        if ballot > self.promised:
            self.promised = ballot
            self.save()
            self.sender.promise(self.vote)

    def accept(self, ballot, value):
        if ballot >= self.promised:
            self.promised = ballot
            self.vote = (ballot, value)
            self.save()
            votes.add(self.me, self.vote)


class Proposer(Node):
    """It has one ballot, and one value of its own."""

    promises: dict[Ref, tuple | None] = {}

    def start(self):
        for acceptor in acceptors:
            acceptor.prepare(self.me.index + 1)

    def promise(self, vote):
        if len(self.promises) < QUORUM:
            self.promises[self.sender] = None if IGNORE_VOTES else vote
            if len(self.promises) == QUORUM:
                _, value = max(filter(None, self.promises.values()), default=(0, self.me.index))
                for acceptor in acceptors:
                    acceptor.accept(self.me.index + 1, value)


votes = Votes()
acceptors = Acceptor.many(3, symmetric=True)
proposers = Proposer.many(param("proposers", 2))
QUORUM = len(acceptors) // 2 + 1


class Consensus(Node):
    chosen: set[int] = set()

    @action(when=lambda self: not self.chosen, over=lambda self: range(len(proposers)))
    def decide(self, value):
        self.chosen = {value}


@refines(Consensus)
def is_consensus():
    return {"chosen": {value for (_, value), voters in votes.voters.items() if len(voters) >= QUORUM}}
