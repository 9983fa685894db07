"""Random timed models in which workers take a lease from a store, renew it, and may never finish.

Seed by seed they combine a store, a way to take the lease, resends, a way to renew it, and faults.
"""

import random
from dataclasses import dataclass

MODEL = """
from contextlib import suppress
from quorate import *
from quorate import stores

timing(delay={delay}, tick={tick})
TTL = {ttl}
FAILURES = TimeoutError, ConnectionError, stores.LeaseNotFound, stores.ZookeeperError

class Worker(Node):
    holds = done = False
    lease = None
    unread = 0

    async def take(self):
        {take}

    async def run(self):
        await sleep(0, at_most=1)
        for _ in range({tries}):
            with suppress(*FAILURES):
                self.holds = bool(await wait_for(self.take(), 2))
                break
        if self.holds:
            {work}
        self.holds, self.done = False, True

    def renew(self):
        self.unread = {unread}
        send({renewal})
        self.set_timer(self.renew, ms=1000)
{on_tick}
store, workers = stores.{store}, Worker.many({workers})

@always
def one_holder():
    assert sum(worker.holds for worker in workers if worker.up) <= 1

@no_deadlock
def finishes():
    return all(worker.up and worker.done for worker in workers)
"""
#: The name of the command gives Redis a clock.
UNREAD_COUNTDOWNS = """
    def on_tick(self):
        self.unread = max(self.unread - 1, 0)

UNUSED = "PTTL"
"""
SAVED = 'Redis.one(name="store", durability="always")'
EXPIRING = 'Redis.one(name="store", data={"k": 1}, ttl={"k": TTL * 1000})'
SET = 'return await store.set("k", 1, nx=True, ex=TTL)'
EXPIRE = 'store.expire("k", TTL)'
#: Each is a store, the body of `take`, and the call that renews the lease.
LEASES = [
    (SAVED, SET, 'store.set("k", 1, ex=TTL)'),
    (EXPIRING, 'return await store.expire("k", TTL, gt=True)', EXPIRE),
    ('Queue.one(name="store", messages=[1])', "return await store.receive(TTL, wait=False)", "store.extend(1, TTL)"),
    ('ZooKeeper.one(name="store", timeout=TTL)', 'return await store.create("/k", ephemeral=True)', 'store.get("/")'),
    (
        'Etcd.one(name="store")',
        'self.lease = await store.grant(TTL); return await store.put("k", 1, self.lease, if_modified=0)',
        "store.keep_alive(self.lease)",
    ),
    (SAVED.replace("always", "everysec"), SET, EXPIRE),
    (EXPIRING, 'return await store.ttl("k") < TTL and await store.expire("k", TTL)', EXPIRE),
]
ENDLESS_TIMER = "return self.renew()"
ENDLESS_TASK = "while True:\n                await sleep(1)\n                with suppress(*FAILURES): await {renewal}"
#: The options of each group exclude each other. Durations are `{second}` ticks.
FAULTS = [
    [
        """--crashes '{{total=1,of=["store"],in_flight="lost"}}'""",
        """--crashes '{{total=1,of=["store"],in_flight="lost"}}' --lost-saves 1""",
        """--crashes '{{total=1,of=["store"],in_flight="lost"}}' --torn-saves 1""",
        """--crashes '{{total=1,restart=false,in_flight="lost"}}'""",
    ],
    ["--loss 1"],
    ["--duplicates 1"],
    ["--pauses '{{total=1,longest={second}}}'"],
    ["--partitions '{{total=1,longest={second}}}'"],
]


@dataclass(frozen=True)
class Lease:
    """A model, with the faults of one check and one more."""

    parts: dict[str, object]
    faults: str
    further_fault: str
    is_endless: bool

    def source(self, tick: float = 1, has_countdowns: bool = False) -> str:
        return MODEL.format(
            **self.parts,
            tick=tick,
            unread=2 if has_countdowns else 0,
            on_tick=UNREAD_COUNTDOWNS if has_countdowns else "",
        )


def draw(seed: int) -> Lease:
    rng = random.Random(seed)
    store, take, renewal = LEASES[seed % len(LEASES)]
    work = [ENDLESS_TIMER, "await sleep(1)", ENDLESS_TASK, "await sleep(2)"][seed % 4]
    is_endless = work in (ENDLESS_TIMER, ENDLESS_TASK)

    # Delays and a second worker each multiply the states, so a model has only one of them.
    parts: dict[str, object] = {
        "store": store,
        "take": take,
        "renewal": renewal,
        "work": work.format(renewal=renewal),
        "workers": 1 if is_endless else 2,
        "delay": int(is_endless and rng.random() < 0.25),
        "ttl": rng.choice([2, 3]),
        "tries": rng.choice([1, 2]),
    }
    further = rng.choice(FAULTS[seed % len(FAULTS)])
    first = rng.choice([fault for group in FAULTS if further not in group for fault in group])
    return Lease(parts, first if rng.random() < 0.4 else "", further, is_endless)
