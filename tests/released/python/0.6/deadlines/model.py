"""Two clients take a lease on a Redis that restarts, and never stop using it."""

from quorate import Node, always, faults, stores, timing

timing(delay=0, tick=1)
faults(crashes=1)


class Client(Node):
    inside = False

    async def run(self):
        self.inside = await redis.set("lock", 1, nx=True, ex=2)


redis = stores.Redis.one(durability="always")
clients = Client.many(2)


@always
def exclusive():
    assert sum(client.inside for client in clients) <= 1
