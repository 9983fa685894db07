"""A lease in a row, by the clocks of the workers. The work outlasts it."""

from quorate import Node, always, now, sleep, stores, timing

timing(delay=0, horizon=20)


class Worker(Node):
    working = False

    async def run(self):
        await sleep(0, at_most=10)
        time = now()
        if await db.update("lease", 1, lambda row: row["until"] <= time, until=time + 5):
            self.working = True
            await sleep(10)
            self.working = False


db = stores.Sql.one(rows={("lease", 1): {"until": 0}})
workers = Worker.many(2)


@always
def one_worker():
    assert sum(worker.working for worker in workers) <= 1
