"""A lock in Redis expires while its first holder still works."""

from quorate import Node, always, sleep, stores, timing

timing(delay=0)


class Worker(Node):
    holds = False

    async def run(self):
        while not await redis.set("lock", "held", nx=True, ex=2):
            await sleep(1)
        self.holds = True
        await sleep(3)
        self.holds = False


redis = stores.Redis.one()
workers = Worker.many(2)


@always
def exclusive():
    assert sum(worker.holds for worker in workers) <= 1
