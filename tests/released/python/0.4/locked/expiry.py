"""A session of ZooKeeper expires, or is stopped."""

from contextlib import suppress

from quorate import Node, faults, stores

faults(crashes=1)


class Member(Node):
    state = None

    def changed(self, state):
        self.state = state

    async def run(self):
        zk.add_listener(self.changed)
        with suppress(stores.ZookeeperError, stores.ConnectionLoss):
            await zk.create("/leader", self.me, ephemeral=True)
            await zk.get("/leader")
        await zk.stop()


zk = stores.ZooKeeper.one(expiries=1)
Member.one()
