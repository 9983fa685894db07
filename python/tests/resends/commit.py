"""Two-phase commit, whose coordinator repeats each phase for those that have not answered."""

from quorate import Node, Ref, always, deviation, durable, eventually, param, sometimes

ONE_ACK = deviation("one-ack", breaks="ends")


class Coordinator(Node):
    decision: bool | None = durable(None)
    answered: frozenset[Ref] = frozenset()
    is_done = False

    def start(self) -> None:
        self.resend()

    def resend(self) -> None:
        for member in members:
            if member in self.answered:
                continue
            if self.decision is None:
                member.prepare()
            else:
                member.decide(self.decision)
            self.set_timer(self.resend)

    def vote(self, is_yes: bool) -> None:
        if self.decision is None:
            self.answered |= {self.sender}
            if not is_yes or len(self.answered) == len(members):
                self.decision = is_yes
                self.answered = frozenset()
                self.save()
                self.resend()

    def ack(self) -> None:
        self.answered |= {self.sender}
        self.is_done = len(self.answered) == len(members)


class Member(Node):
    is_yes: bool | None = durable(None)
    outcome: bool | None = durable(None)

    def prepare(self) -> None:
        if self.is_yes is None:
            self.choose(self.answer, [True, False])
        else:
            coordinator.vote(self.is_yes)

    def answer(self, is_yes: bool) -> None:
        self.is_yes = is_yes
        self.save()
        coordinator.vote(is_yes)

    def decide(self, outcome: bool) -> None:
        if self.outcome is None or not ONE_ACK:
            self.outcome = outcome
            self.save()
            coordinator.ack()


coordinator = Coordinator.one()
members = Member.many(param("members", 3))


@always
def unanimous() -> bool:
    return all(it.is_yes for it in members) or not any(it.outcome for it in members)


@eventually
def ends() -> bool:
    return coordinator.is_done


@sometimes
def commits() -> bool:
    return all(it.outcome for it in members)
