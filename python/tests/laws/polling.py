"""Random workers that poll a store, and may renew something meanwhile.

As in `services`, a file has several programs, and its first step chooses one. In some a helper ends the wait.
In the others the worker polls forever, which is a deadlock with any timing.
"""

from dataclasses import dataclass
from random import Random

PROGRAMS = 4
KINDS = ("deadlock", "possible", "eventually")

_SERVER = """
class Server(Node):
    is_free = False
    def get(self): return self.is_free
    def free(self): self.is_free = True
    def ping(self): self.set_timer(self.forget, ms=3000)
    def forget(self): pass
"""
_PROPERTIES = """
@no_deadlock
def deadlock_{k}(): return worker.which != {k} or worker.done
@always_possible
def possible_{k}(): return worker.which is not None and (worker.which != {k} or worker.done)
@eventually
def eventually_{k}(): return worker.which is not None and (worker.which != {k} or worker.done)
"""


@dataclass(frozen=True)
class Resource:
    """Something to wait for. All fields are source code."""

    store: str
    attempts: tuple[str, ...]
    """Bodies of a function that returns whether the wait is over."""
    release: str
    taking: str = "pass"
    """Takes what `renewals` renew."""
    renewals: tuple[str, ...] = ()


RESOURCES = (
    Resource(
        'stores.Redis.one(name="store", data={"k": 1})',
        (
            'return await store.set("k", 2, nx=True)',
            'return not await store.get("k")',
            'await store.watch("k")\nfound = await store.get("k")\nawait store.unwatch()\nreturn not found',
        ),
        'await store.delete("k")',
        'await store.set("own", 1, ex=4)',
        ('await store.expire("own", 4)', 'await store.expire("own", 3); await store.expire("own", 4)'),
    ),
    Resource(
        'stores.Redis.one(name="store")',
        ('return await store.lpop("jobs")', 'return await store.blpop("jobs", timeout=1)'),
        'await store.rpush("jobs", 1)',
    ),
    Resource(
        'stores.Sql.one(name="store", rows={("job", 1): {"ready": 0}})',
        (
            'return (await store.get("job", 1))["ready"]',
            'async with store.transaction() as tx:\n    return (await tx.get("job", 1, for_update=True))["ready"]',
            "async with store.transaction() as tx:\n    await tx.advisory_lock(1)\n"
            '    return (await tx.get("job", 1))["ready"]',
        ),
        'await store.update("job", 1, ready=1)',
    ),
    Resource(
        'stores.Etcd.one(name="store", keys={"k": 1})',
        ('return await store.put_if_not_exists("k", 2)', 'return not await store.get("k")'),
        'await store.delete("k")',
        "self.lease = await store.grant(4)",
        ("await store.keep_alive(self.lease)",),
    ),
    Resource(
        'stores.ZooKeeper.one(name="store", nodes={"/k": 1})',
        (
            'return not await store.exists("/k")',
            'with suppress(stores.NodeExistsError): return await store.create("/k")',
        ),
        'await store.delete("/k")',
        'await store.create("/own", ephemeral=True)',
        ('await store.get("/own")',),
    ),
    Resource('stores.Queue.one(name="store")', ("return await store.receive(2, wait=False)",), "await store.put(1)"),
    Resource(
        'Server.one(name="store")', ("return await store.get()",), "await store.free()", "pass", ("await store.ping()",)
    ),
)
_LOOPS = (
    "while not await {attempt}:\n    await sleep(1)\n    {renewal}",
    "turn = 0\nwhile not await {attempt}:\n    turn = (turn + 1) % 2\n    await sleep(1 + turn)\n    {renewal}",
    "while not await spawn({attempt}):\n    {renewal}\n    await sleep(1)",
    "async def renew():\n    while True:\n        await sleep(2)\n        {renewal}\n"
    "renewing = spawn(renew())\nwhile not await {attempt}:\n    await sleep(1)\nrenewing.cancel()",
)


def _method(head: str, body: str) -> str:
    return f"    async def {head}:\n" + "".join(f"        {line}\n" for line in body.splitlines())


class Polling:
    """The programs of one file."""

    def __init__(self, random: Random, resource: Resource) -> None:
        self.is_stuck = [True, False, *(random.random() < 0.8 for _ in range(PROGRAMS - 2))]
        """By program: whether nothing ends its wait."""
        self._resource = resource
        self._methods = ""
        for k, loop in enumerate(random.sample(_LOOPS, PROGRAMS)):
            # The last attempts change the store's sessions, so each file gets one in a loop without an end.
            attempt = random.choice(resource.attempts) if k else resource.attempts[-1]
            renewal = random.choice(["pass", *resource.renewals, *resource.renewals])
            start = "pass" if self.is_stuck[k] else "helper.release()"
            waiting = loop.format(attempt=f"self._attempt{k}()", renewal=renewal)
            self._methods += _method(f"_attempt{k}(self)", attempt)
            self._methods += _method(f"_program{k}(self)", f"{resource.taking}\n{start}\n{waiting}")

    def model(self, timing: str) -> str:
        """The whole file, without its import."""
        programs = "".join(f"if self.which == {k}: await self._program{k}()\n" for k in range(PROGRAMS))
        run = f"self.which = await choose(*range({PROGRAMS}))\n{programs}self.done = True"
        parts = [
            f"from contextlib import suppress\nfrom quorate import stores\ntiming({timing})",
            _SERVER if self._resource.store.startswith("Server") else "",
            f"class Helper(Node):\n{_method('release(self)', self._resource.release)}",
            "class Worker(Node):\n    which = lease = None\n    done = False",
            self._methods + _method("run(self)", run),
            f"store, helper, worker = {self._resource.store}, Helper.one(), Worker.one()",
            *(_PROPERTIES.format(k=k) for k in range(PROGRAMS)),
        ]
        return "\n".join(parts)
