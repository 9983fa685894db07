"""A client repeats a call after its connection has closed, and the server counts both."""

from quorate import Node, always, connect, durable, faults

faults(crashes=1)


class Server(Node):
    count = durable(0)

    async def add(self):
        self.count += 1
        self.save()
        await self.me.finish()

    def finish(self):
        pass


class Client(Node):
    has_failed = False

    async def run(self):
        try:
            await server.add()
        except ConnectionError:
            self.has_failed = True
            await server.add()


server = Server.one()
client = Client.one()
connect(client, server)


@always
def counted_once():
    assert not (client.up and server.up and client.has_failed and server.count == 2)
