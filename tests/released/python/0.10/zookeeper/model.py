"""Runs on ZooKeeper: a lost answer, a restart of the server, a session that expires, and a stale read."""

from quorate import Node, always, param, stores

way = param("way", "answer", options=["answer", "restart", "expiry", "stale"])


class Client(Node):
    is_surprised = False

    async def run(self):
        try:
            await zk.create("/lock", ephemeral=True)
            if way == "stale":
                reader.look()
            elif way == "expiry":
                await self._watch()
        except stores.ConnectionLoss:
            await self._repeat()
        except stores.SessionExpiredError:
            pass

    async def _watch(self):
        await zk.exists("/lock", watch=self.changed)

    async def _repeat(self):
        try:
            await zk.create("/lock", ephemeral=True)
        except stores.NodeExistsError:
            self.is_surprised = way != "expiry"
        except stores.ZookeeperError:
            pass

    def changed(self, event):
        self.is_surprised = True


class Reader(Node):
    is_surprised = False

    async def look(self):
        self.is_surprised = await zk.exists("/lock") is None


zk = stores.ZooKeeper.one(expiries=1 if way == "expiry" else 0)
first = Client.one(name="first")
reader = Reader.one()


@always
def as_it_seems():
    assert not (first.is_surprised or reader.is_surprised)
