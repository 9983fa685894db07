"""An API reads one key for each request. One client asks once, and another polls forever."""

from quorate import Node, eventually, stores


class Api(Node):
    async def status(self):
        return await redis.get("status")


class Once(Node):
    done = False

    async def run(self):
        await api.status()
        self.done = True


class Poller(Node):
    async def run(self):
        while True:
            await api.status()


redis, api, once, poller = stores.Redis.one(), Api.one(), Once.one(), Poller.one()


@eventually
def answered():
    return once.done
