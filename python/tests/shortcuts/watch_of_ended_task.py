"""Two tasks in turn each WATCH a key. The second must not end the watch of the first."""

from contextlib import suppress

from quorate import Node, always, spawn, stores


class Client(Node):
    added = 0

    async def run(self):
        watch, a = await spawn(self._read("a"))
        await spawn(self._read("b"))
        with suppress(stores.WatchError):
            await redis.multi(watch, ("set", "a", a + 1))
            self.added = 1

    async def _read(self, key):
        return await redis.watch(key), await redis.get(key)


redis = stores.Redis.one(data={"a": 0, "b": 0})
clients = Client.many(2)


@always
def no_lost_update():
    assert redis.get("a") >= sum(client.added for client in clients)
