"""Random servers without fields. With `-p apart=true`, each request has a server of its own."""

from random import Random
from textwrap import indent

STEPS = [
    "await sleep(1)",
    "await choose(0, 1)",
    "assert await backend.echo(key) == key",
    "assert await backend.slow_echo(key) == key",
    "assert await gather(self.ask(key)) == [key]",
    "spawn(self.ask(key))",
    "with suppress(TimeoutError):\n    assert await wait_for(backend.echo(key), 1) == key",
    "await db.update('t', 0, n=1)",
    "async with db.transaction() as tx:\n    await tx.update('t', 0, n=2)",
    "with suppress(TimeoutError):\n    async with timeout(1), db.transaction():\n        pass",
    "await redis.rpush('jobs', 1)\nawait redis.blpop('jobs')",
    "await redis.watch('n')",
]
CLIENTS = [
    (2, "await apis[-self.me.index].serve(self.me)"),
    (1, "await gather(apis[0].serve(0), apis[-1].serve(1))"),
    (1, "for n in range(2):\n    with suppress(TimeoutError):\n        await wait_for(apis[-n].serve(n), 1)"),
    (1, "send(apis[0].serve(0))\nsend(apis[-1].serve(1))"),
]
SYMMETRIC = (2, "await apis[0].serve(self.me)")


def model(steps: list[str], clients: tuple[int, str]) -> str:
    count, run = clients
    body = "\n".join(steps)
    return f"""
from contextlib import suppress
from quorate import stores

class Backend(Node):
    def echo(self, key):
        return key

    async def slow_echo(self, key):
        await sleep(0)
        return key

class Api(Node):
    async def ask(self, key):
        return await backend.echo(key)

    async def serve(self, key):
{indent(body, " " * 8)}

class Client(Node):
    done = False

    async def run(self):
{indent(run, " " * 8)}
        self.done = True

db = stores.Sql.one(rows={{("t", 0): {{"n": 0}}}})
redis = stores.Redis.one(socket_timeout=None)
backend = Backend.one()
apis = Api.many(2 if param("apart", False) else 1)
clients = Client.many({count}, symmetric={clients == SYMMETRIC})

@no_deadlock
def served():
    return all(it.done for it in clients)
"""


def random_model(random: Random) -> str:
    return model(random.choices(STEPS, k=2), random.choice(CLIENTS))
