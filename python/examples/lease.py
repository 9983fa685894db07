"""A lock with a lease on Redis. A worker must stop before its lease ends."""

from contextlib import suppress

from quorate import Node, always, deviation, eventually, sleep, stores, timeout, timing, unique_token

NO_DEADLINE = deviation("no-deadline", breaks="one-at-a-time", about="The work may outlast the lease.")

timing(delay=0)


class Worker(Node):
    working = done = False

    async def run(self):
        token = unique_token()
        while not await redis.set("lock", token, nx=True, ex=10):
            await sleep(10)
        self.working = True
        with suppress(TimeoutError):
            async with timeout(None if NO_DEADLINE else 5):
                await sleep(0, at_most=15)
        self.working = False
        await redis.compare_and_delete("lock", token)
        self.done = True


redis = stores.Redis.one()
workers = Worker.many(2)


@always
def one_at_a_time():
    assert sum(worker.working for worker in workers) <= 1, "both workers are at work"


@eventually
def all_finish():
    return all(worker.done for worker in workers)
