"""A lease in a row. The clock of the database says when it may be taken over, and each write tests its owner."""

from quorate import Node, always, deviation, sleep, sometimes, stores, timing

TEST_THEN_WRITE = deviation("test-then-write", breaks="no-stale-write", about="One statement tests, the next writes.")
TRUST_THE_CLOCK = deviation("trust-the-clock", breaks="no-write-after-end", about="The end of a lease changes no row.")

timing(delay=0, horizon=12)


class Worker(Node):
    async def run(self):
        me = self.me
        await sleep(0, at_most=2)
        lease = {"owner": me, "until": lambda row: db.clock_timestamp() + 2, "writer": None}
        if not await db.update("job", 1, lambda row: row["until"] <= db.clock_timestamp(), **lease):
            return

        def is_mine(row):
            return row["owner"] == me and db.clock_timestamp() < row["until"]

        await sleep(0, at_most=1)
        if not TEST_THEN_WRITE:
            await db.update("job", 1, is_mine, writer=me)
        elif await db.select("job", is_mine):
            await sleep(0, at_most=2)
            await db.update("job", 1, writer=me)


class Reaper(Node):
    """Ends a lease that has expired without a write."""

    failed = None

    async def run(self):
        await sleep(1)
        async with db.transaction() as tx:
            await tx.get("job", 1, for_update=True)
            await sleep(0, at_most=1)
            for job in await tx.select("job", lambda row: row["until"] <= db.clock_timestamp() and not row["writer"]):
                self.failed = job["owner"]
                if not TRUST_THE_CLOCK:
                    await tx.update("job", 1, owner=None)


db = stores.Sql.one(rows={("job", 1): {"owner": None, "until": 0, "writer": None}})
workers, reaper = Worker.many(2), Reaper.one()


@always
def no_stale_write():
    job = db.rows["job", 1]
    assert job["writer"] in (None, job["owner"]), "a former owner has written"


@always
def no_write_after_end():
    assert not reaper.failed or db.rows["job", 1]["writer"] != reaper.failed, "its lease has ended without a write"


@sometimes
def written():
    return db.rows["job", 1]["writer"] is not None
