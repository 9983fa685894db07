"""A job runs on for some seconds after its owner has died. Does the owner's ephemeral node outlive it?"""

from quorate import Node, always, connect, faults, param, stores, timing

timing(delay=0)
SECONDS = param("seconds", 7, 1, 12)
TIMEOUT = param("timeout", 9, 1, 12)


class Job(Node):
    running = False

    def begin(self) -> None:
        self.running = True

    def disconnected(self) -> None:
        self.set_timer(self.end, ms=SECONDS * 1000)

    def end(self) -> None:
        self.running = False


class Owner(Node):
    async def run(self) -> None:
        await zk.create("/lock", ephemeral=True)
        await job.begin()


zk = stores.ZooKeeper.one(timeout=TIMEOUT)
owner, job = Owner.one(), Job.one()
connect(owner, job)
faults(crashes={"total": 1, "of": [owner], "restart": False})


@always
def has_node() -> None:
    assert not job.running or "/lock" in zk.nodes
