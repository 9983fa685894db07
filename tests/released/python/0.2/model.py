"""A counter that loses updates."""

from quorate import Node, always, param


class Server(Node):
    number = 0

    def read(self):
        return self.number

    def write(self, number):
        self.number = number


class Client(Node):
    added = False

    async def run(self):
        number = await server.read()
        await server.write(number + 1)
        self.added = True


server = Server.one()
clients = Client.many(param("clients", 2))


@always
def no_lost_update():
    added = sum(client.added for client in clients)
    assert server.number >= added, f"{added} writes are acknowledged, and the number is {server.number}"
