"""Like `nodes.rs`, in Python."""

from quorate import Node, always, eventually_always, param, send

length = param("length", 2, 0, 10_000_000)
ballast = param("ballast", 0, 0, 100_000_000)
options = param("options", 0, 0, 1_000_000)
repeats = param("repeats", False)


class Server(Node):
    number = 0
    text = "x" * ballast

    def count(self, number: int) -> None:
        self.number = number
        send(client.counted())


class Client(Node):
    number = 0
    picked = 0

    def start(self) -> None:
        send(server.count(0))
        if options:
            self.choose(self.pick, range(1, options + 1))

    def pick(self, option: int) -> None:
        self.picked = option

    def counted(self) -> None:
        if self.number < length or repeats:
            self.number = (self.number + 1) % (length + 1)
            send(server.count(self.number))


server, client = Server.one(), Client.one()


@always
def short() -> bool:
    return server.number < length


@eventually_always
def stays() -> bool:
    return server.number == length
