"""Random models that state no omission, for the law of defaults.

Each has many invariants that rule out one state each, so that almost any further run breaks one. Each also names the
options that give a setting its widest value.
"""

from dataclasses import dataclass
from itertools import product
from random import Random


@dataclass
class Drawn:
    text: str
    options: str
    widest: list[str]
    """Each of these replaces `options`, and widens one setting."""


def invariants(conditions: list[str]) -> str:
    return "".join(f"@always\ndef never_{ix}():\n    assert not ({it})\n" for ix, it in enumerate(conditions))


def handler(random: Random, name: str) -> str:
    """It may ignore its message. Otherwise it saves and sends in a random order."""
    effects = [f"self.kept = {random.choice(['x', '1', '2'])}; self.save()" for _ in range(random.randint(1, 2))]
    effects.append(f"send(reader.tell({random.choice(['x', 'self.kept + 1'])}))")
    random.shuffle(effects)
    guard = random.choice(["self.kept == 0", "self.kept < x", "self.kept + 1 == x", "True"])
    return f"    def {name}(self, x):\n        if {guard}:\n" + "".join(f"            {it}\n" for it in effects)


def server(random: Random, is_timed: bool) -> str:
    return (
        "from quorate import *\n"
        + "timing(delay=1)\n" * is_timed
        + "class Server(Node):\n    kept = durable(0)\n"
        + handler(random, "put")
        + handler(random, "add")
        + "class Reader(Node):\n    last, count = 0, 0\n"
        + "    def start(self):\n        send(server.put(1))\n        send(server.add(2))\n"
        + "    def tell(self, x):\n        self.last, self.count = x, self.count + 1\n"
        + "server, reader = Server.one(), Reader.one()\n"
    )


STATES = [
    f"saved(server).kept == {kept} and reader.last == {last} and reader.count == {count}"
    for kept, last, count in product(range(3), range(4), range(3))
]


def crashing(random: Random, is_timed: bool) -> Drawn:
    # With a bound on delays, `saves` also lets a crash take a message with it. These crashes do so anyway.
    crash = "--crashes 1,server" + ",in_flight=lost" * is_timed
    return Drawn(server(random, is_timed) + invariants(STATES), crash, [f"{crash},within_steps=saves"])


def quiet(random: Random, is_timed: bool) -> Drawn:
    conditions = [f"{state} and not in_flight()" for state in STATES]
    return Drawn(server(random, is_timed) + invariants(conditions), "", ["--no-op consume"])


def retrying(random: Random, is_timed: bool) -> Drawn:
    """A client repeats a call that is not idempotent, while it is cut off."""
    text = f"""\
from quorate import *
WIDEST = param("widest", False)
timing(**{{"delay": 1}} if {is_timed} else {{}}, **{{"late": 6}} if WIDEST else {{}})
class Counter(Node):
    total = 0
    def add(self):
        self.total = min(self.total + {random.randint(1, 2)}, 12)
class Client(Node):
    async def run(self):
        while True:
            try:
                return await wait_for(counter.add(), {random.randint(1, 3)})
            except TimeoutError:
                pass
counter, client = Counter.one(), Client.one()
faults(partitions=1)
"""
    return Drawn(text + invariants([f"counter.total == {total}" for total in range(13)]), "", ["-p widest=true"])


def clocked(random: Random, _: bool) -> Drawn:
    """A worker compares its clock with a time that no duration has."""
    work = random.choice([20, 30, 60])
    deadline = work + random.randint(1, 3)
    text = f"""\
from quorate import *
WIDEST = param("widest", False)
timing(delay=0, horizon={4 * work}, **{{"tick": 1}} if WIDEST else {{}})
class Worker(Node):
    ended = 0
    async def run(self):
        await sleep(0, at_most={2 * work})
        if now() <= {deadline}:
            await sleep({work})
            self.ended = now()
worker = Worker.one()
"""
    return Drawn(text + invariants([f"worker.ended > {2 * work + over}" for over in range(5)]), "", ["-p widest=true"])
