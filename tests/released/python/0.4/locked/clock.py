"""The database has a clock, which nothing reads."""

from contextlib import suppress

from quorate import Node, faults, now, sleep, stores, timing

faults(crashes=1)
timing(delay=1, horizon=3)


class Client(Node):
    async def run(self):
        await sleep(0, at_most=1)
        with suppress(ConnectionError):
            await db.update("t", 1, at=now())


db = stores.Sql.one(rows={("t", 1): {"at": 0}})
Client.one()
