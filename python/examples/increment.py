"""Two clients add 1 to a number. Reading it and writing it back loses an update, and each store has a remedy."""

from contextlib import suppress

from quorate import Node, no_deadlock, param, stores

WAY = param("way", "plain", options=["plain", "script", "watch", "token", "sql", "etcd"])


class Plain(Node):
    async def run(self):
        await redis.set("n", await redis.get("n") + 1)


class Redis(stores.Redis):
    def add_one(self):
        return self.set("n", self.get("n") + 1)


class Scripted(Node):
    async def run(self):
        await redis.add_one()


class Watcher(Node):
    async def run(self):
        while True:
            watch = await redis.watch("n")
            with suppress(stores.WatchError):
                return await redis.multi(watch, ("set", "n", await redis.get("n") + 1))


class Recorder(Node):
    """A lost answer also raises `WatchError`, so the transaction records that it has run."""

    async def run(self):
        receipt = "added", self.me
        while True:
            watch = await redis.watch("n", receipt)
            if await redis.get(receipt):
                return
            with suppress(stores.WatchError):
                return await redis.multi(watch, ("set", "n", await redis.get("n") + 1), ("set", receipt, 1))


class Locker(Node):
    async def run(self):
        async with db.transaction() as tx:
            row = await tx.get("counter", 1, for_update=True)
            assert row
            await tx.update("counter", 1, n=row["n"] + 1)


class Swapper(Node):
    async def run(self):
        while True:
            found = await etcd.get("n")
            if found and await etcd.put("n", found.value + 1, if_modified=found.modified):
                return


redis = Redis.one(data={"n": 0})
db = stores.Sql.one(rows={("counter", 1): {"n": 0}})
etcd = stores.Etcd.one(keys={"n": 0})
client = {"plain": Plain, "script": Scripted, "watch": Watcher, "token": Recorder, "sql": Locker, "etcd": Swapper}[WAY]
client.many(2, name="client")


@no_deadlock
def counted():
    assert redis.get("n") + db.rows["counter", 1]["n"] + etcd.get("n").value == 2, "an update is lost"
