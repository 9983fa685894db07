"""One timer resends two messages, and another sends heartbeats on the same channel. The server needs their order."""

from quorate import Node, action, always, durable, eventually_always, network, param

network("fifo")
ROUNDS = 2


class Client(Node):
    turn: int = durable(0)

    @action
    def beat(self) -> None:
        server.beat()

    @action(when=lambda self: self.turn < ROUNDS)
    def resend(self) -> None:
        server.stage(self.turn)
        server.commit(self.turn)

    def done(self, turn: int) -> None:
        if turn == self.turn:
            self.turn += 1
            self.save()


class Server(Node):
    staged: tuple[int, ...] = (-1, -1, -1)
    stored: list[int] = durable([-1, -1, -1])

    def beat(self) -> None:
        pass

    def stage(self, turn: int) -> None:
        self.staged = tuple(turn if ix == self.sender.index else old for ix, old in enumerate(self.staged))

    def commit(self, turn: int) -> None:
        if self.staged[self.sender.index] == turn:
            self.stored[self.sender.index] = turn
            self.save()
            self.sender.done(turn)


clients = Client.many(param("clients", 1, 1, 3))
server = Server.one()


@always
def keeps_acknowledged() -> bool:
    return all(server.stored[ix] >= it.turn - 1 for ix, it in enumerate(clients))


@eventually_always
def stores_the_last() -> bool:
    return all(server.stored[ix] == ROUNDS - 1 for ix in range(len(clients)))
