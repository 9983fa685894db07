from quorate import Node, always, sleep, spawn, stores


class Client(Node):
    bad = False

    async def _renew(self):
        while await redis.pexpire("lock", 3000):
            await sleep(1)
        self.bad = True

    async def run(self):
        await redis.set("lock", 1, ex=3)
        spawn(self._renew())


redis = stores.Redis.one()

client = Client.one()


@always
def never_bad():
    assert not client.bad
