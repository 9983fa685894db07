"""A lease in a row, by the clock of the database. A write must test the lease itself."""

from quorate import Node, always, deviation, now, sleep, sometimes, stores, timing

TEST_THEN_WRITE = deviation("test-then-write", breaks="no-stale-write", about="One statement tests, the next writes.")

timing(delay=1, horizon=12)


class Worker(Node):
    async def run(self):
        me = self.me
        await sleep(0, at_most=2)
        lease = {"owner": me, "until": lambda row: now() + 2, "writer": None}
        if not await db.update("job", 1, lambda row: row["until"] <= now(), **lease):
            return

        def is_mine(row):
            return row["owner"] == me and now() < row["until"]

        if not TEST_THEN_WRITE:
            await db.update("job", 1, is_mine, writer=me)
        elif await db.select("job", is_mine):
            await db.update("job", 1, writer=me)


db = stores.Sql.one(rows={("job", 1): {"owner": None, "until": 0, "writer": None}})
workers = Worker.many(2)


@always
def no_stale_write():
    job = db.rows["job", 1]
    assert job["writer"] in (None, job["owner"]), "a former owner has written"


@sometimes
def written():
    return db.rows["job", 1]["writer"] is not None
