"""A client counts its lease from the answer, and not from its request."""

from quorate import Node, always, sleep, stores, timing

timing(delay=1, tick=1)


class Client(Node):
    seconds_left = 0

    def on_tick(self):
        self.seconds_left = max(self.seconds_left - 1, 0)

    async def run(self):
        await sleep()
        if await redis.set("lock", self.me, nx=True, ex=3):
            self.seconds_left = 3


clients = Client.many(2)
redis = stores.Redis.one()


@always
def one_holder():
    assert sum(client.seconds_left > 0 for client in clients) <= 1, "two clients hold the lock"
