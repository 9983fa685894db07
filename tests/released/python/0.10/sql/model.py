"""Runs on PostgreSQL: a late commit, the locks of a lost session, a restart, a deadlock, and a serialization failure."""

from quorate import Node, always, param, stores

way = param("way", "late", options=["late", "locked", "restart", "deadlock", "conflict"])


class Client(Node):
    order = (1, 2)
    is_surprised = False
    has_failed = False

    async def run(self):
        try:
            async with db.transaction("repeatable read" if way == "conflict" else "read committed") as tx:
                await tx.update("item", self.order[0], n=1)
                if way == "deadlock":
                    await tx.update("item", self.order[1], n=1)
        except (stores.Deadlock, stores.SerializationFailure):
            self.is_surprised = True
        except ConnectionError:
            await self._look()

    async def _look(self):
        try:
            row = await db.get("item", 1, for_update=way == "locked", nowait=way == "locked")
            self.has_failed = way == "late" and row["n"] == 0
            self.is_surprised = way == "restart" and row["n"] == 1
        except stores.LockNotAvailable:
            self.is_surprised = True
        except ConnectionError:
            pass


db = stores.Sql.one(rows={("item", 1): {"n": 0}, ("item", 2): {"n": 0}})
first = Client.one(name="first")
if way in ("deadlock", "conflict"):
    Client.one(name="second", order=(2, 1) if way == "deadlock" else (1, 2))


@always
def as_it_seems():
    assert not first.is_surprised
    assert not (first.has_failed and db.row("item", 1)["n"] == 1)
