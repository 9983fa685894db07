"""The files beside this one are a trace and a code that version 0.2.0 has written for it, with `--crashes 1`."""

from quorate import Node, always, choose, durable


class Server(Node):
    total = 0

    def add(self, amount):
        self.total += amount
        return self.total


class Client(Node):
    starts = durable(0)

    async def add_all(self, amounts):
        for amount in amounts:
            if amount:
                await server.add(amount)

    async def run(self):
        self.starts += 1
        self.save()
        for _ in range(2):
            first = await choose(0, 1)
            await self.add_all([first, self.starts])


server, client = Server.one(), Client.one()


@always
def small():
    assert server.total < 9
