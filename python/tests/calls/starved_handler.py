"""One client asks once, and another polls forever. Each request yields once in the server, and then returns."""

from quorate import Node, choose, eventually


class Api(Node):
    async def lookup(self):
        return await choose("hit", "miss")


class Once(Node):
    done = False

    async def run(self):
        await api.lookup()
        self.done = True


class Poller(Node):
    async def run(self):
        while True:
            await api.lookup()


api, once, poller = Api.one(), Once.one(), Poller.one()


@eventually
def answered():
    return once.done
