"""Six nodes that each count to six. That is 117,649 states, so a leader gives most of them to its workers."""

from quorate import Node, always


class Counter(Node):
    count = 0

    def start(self) -> None:
        self.set_timer(self.add)

    def add(self) -> None:
        self.count += 1
        if self.count < 6:
            self.set_timer(self.add)


counters = Counter.many(6)


@always
def bounded() -> bool:
    return counters[0].count <= 6
