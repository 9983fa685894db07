"""A server that takes each request once. That fails with a crash, because it does not save what it has seen."""

from quorate import Node, always, durable, param


class Server(Node):
    total = durable(0)
    seen: frozenset[object] = frozenset()

    def add(self) -> None:
        if self.sender not in self.seen:
            self.seen |= {self.sender}
            self.total += 1
            self.save()


class Client(Node):
    def start(self) -> None:
        server.add()
        server.add()


server = Server.one()
clients = Client.many(param("clients", 1))


@always
def once_each() -> bool:
    return server.total <= len(clients)
