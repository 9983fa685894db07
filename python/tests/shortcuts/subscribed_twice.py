"""Each `join` subscribes on a connection of its own. A client that joins twice gets each event twice."""

from contextlib import suppress

from quorate import Node, always, param, spawn, stores

LOOP = param("loop", "while", options=["while", "for"])


class Gateway(Node):
    pushed = 0

    async def join(self):
        spawn(self._forward(await redis.subscribe("news")))

    async def _forward(self, events):
        with suppress(ConnectionError):
            await anext(events)
            self.pushed += 1


class Client(Node):
    async def run(self):
        if LOOP == "for":
            for _ in range(2):
                await gateway.join()
        else:
            joins = 0
            while joins < 2:
                await gateway.join()
                joins += 1
        await redis.publish("news", "hello")


redis = stores.Redis.one()
gateway = Gateway.one()
client = Client.one()


@always
def pushed_once():
    assert gateway.pushed <= 1
