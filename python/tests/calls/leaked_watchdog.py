from quorate import Node, eventually, sleep, spawn, stores


class Worker(Node):
    done = False

    async def _renew(self):
        while await redis.compare_and_expire("lock", self.me, 30_000):
            await sleep(10)

    async def run(self):
        while not await redis.set("lock", self.me, nx=True, ex=30):
            await sleep(10)
        spawn(self._renew())  # the mistake: nothing stops this, and nothing releases the lock
        self.done = True


redis, workers = stores.Redis.one(), Worker.many(2)


@eventually
def all_finish():
    return all(w.done for w in workers)
