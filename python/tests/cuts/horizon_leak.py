"""A worker whose job fails never releases the lock. The other polls forever, with the time as the lock's value."""
from quorate import Node, choose, eventually, now, sleep, stores, timing

timing(delay=0, horizon=10)

class Worker(Node):
    done = False

    async def run(self):
        while not await redis.set("lock", now(), nx=True):
            await sleep(1)
        if await choose("ok", "error") == "ok":
            await redis.delete("lock")
        self.done = True

redis, workers = stores.Redis.one(), Worker.many(2)

@eventually
def all_finish():
    return all(w.done for w in workers)
