"""The symmetric search against the plain one, on random workers around a store, with time and faults.

It also prunes abandoned calls, which `test_laws.py` compares on random services. No model declares a symmetry.
In some, one worker behaves differently, or a property names one.
"""

import json
import random
import subprocess
from collections import Counter

from effort import case_count, seeds
from support import Case

STATES_MAX = 30_000

MODEL = """
from quorate import *
from quorate import stores
{timing}

class Worker(Node):
    is_working = False
    is_done = False

    async def run(self):
        if {odd}await {acquire}:
            self.is_working = True
            await sleep(1)
            self.is_working = False
            {release}
        self.is_done = True

store = {store}
workers = Worker.many({count})

@always
def one_at_a_time():
    assert sum(worker.is_working for worker in workers) <= 1

@always
def not_all():
    assert not all(worker.is_working for worker in workers)

@sometimes
def all_done():
    return all(worker.is_done for worker in workers)

@no_deadlock
def ends():
    return all(worker.is_done for worker in workers)

@always_possible
def can_rest():
    return not any(worker.is_working for worker in workers)
{named}
"""

NAMED = """
@always
def alone():
    assert not (workers[{one}].is_working and workers[{other}].is_done)
"""

# Two replicas read and write a majority, which leaves the calls to the third one behind. No two replicas are alike.
REGISTER = """
from quorate import *

class Replica(Node):
    stamp = 0
    is_done = False

    async def run(self):
        if self.me.index < 2:
            others = [it for it in replicas if it != self.me]
            stamps = await quorum([peer.read() for peer in others], 1)
            self.stamp = max(self.stamp, min(max(stamps) + 1, 2))
            await quorum([peer.write(self.stamp) for peer in others], 1)
        self.is_done = True

    def read(self): return self.stamp
    def write(self, stamp): self.stamp = max(self.stamp, stamp)

replicas = Replica.many(3)

@always
def bounded(): assert all(it.stamp <= 2 for it in replicas)

@sometimes
def same_stamp(): return all(it.stamp == 1 and it.is_done for it in replicas)

@eventually
def ends(): return all(it.is_done for it in replicas)
"""

# If the second call took the tag of the first, it could get the answer 0.
HELD = """
from quorate import *

timing(timeouts="unlimited")

class Server(Node):
    async def echo(self, number):
        await sleep(1)
        return number

class Client(Node):
    is_confused = False

    async def run(self):
        for number in range(2):
            try:
                self.is_confused |= await wait_for(server.echo(number), 1) != number
            except TimeoutError:
                await sleep(1)

server, clients = Server.one(), Client.many(2)

@always
def gets_its_answer(): assert not any(it.is_confused for it in clients)
"""

# An overdue read keeps time from passing: a loop sends ever new ones that take no time, or the one read never arrives.
STALLING = """
from quorate import *

timing(delay={delay}, tick=1)

class Server(Node):
    def get(self): return 1

class Client(Node):
    is_done = is_odd = False

    async def run(self):
        while True:
            try:
                await wait_for(server.get(), 1)
            except TimeoutError:
                pass
            await sleep(4)
            self.is_done = True

    @task
    async def poll(self):
        while {polls} and self.me.index == 0:
            self.is_odd = not self.is_odd
            _ = spawn(server.get())
            await sleep()

server, clients = Server.one(), Client.many(2)

@eventually(fairness=dict(deliveries="{fairness}"))
def ends(): return clients[0].is_done
"""

# The store, a call that is true if it takes the lock, and the statement that frees it.
LOCKS = [
    ("stores.Redis.one()", 'store.set("lock", self.me, nx=True)', 'await store.delete("lock")'),
    ("stores.Redis.one()", 'store.set("lock", self.me, nx=True, ex=2)', "pass"),
    ('stores.Redis.one(durability="always")', 'store.set("lock", 1, nx=True, ex=1)', 'await store.delete("lock")'),
    ('stores.Redis.one(data={"tokens": [1]})', 'store.lpop("tokens")', 'await store.rpush("tokens", 1)'),
]
TIMINGS = ["", "timing(delay=0, tick=1)", "timing(delay=1, tick=1)"]
FAULTS = ["", "--crashes 1,worker", "--crashes 1,redis", "--loss 1", "--pauses 1", "--partitions 1"]


def draw(seed: int) -> tuple[str, str]:
    """The source of a model, and the options of its check."""
    dice = random.Random(seed)
    store, acquire, release = dice.choice(LOCKS)
    faults = dice.choice(FAULTS)
    count = 2 if faults in ("--pauses 1", "--partitions 1") else dice.choice([2, 3, 3])
    one, other = dice.sample(range(count), 2)

    source = MODEL.format(
        timing=dice.choice(TIMINGS),
        odd=f"self.me == workers[{one}] or " if dice.random() < 0.3 else "",
        acquire=acquire,
        release=release,
        store=store,
        count=count,
        named=NAMED.format(one=one, other=other) if dice.random() < 0.2 else "",
    )
    return source, faults


class Symmetric(Case):
    def search(self, options: str) -> tuple[dict[str, str], int]:
        """The verdicts of a search, and its states."""
        command = f"check model.py {options} --keep-going --threads 1 --max-states {STATES_MAX} --output json"
        printed, errors = self.start(command, stdout=subprocess.PIPE, stderr=subprocess.PIPE).communicate()
        self.assertIn('"verdict"', printed, printed + errors)

        check = json.loads(printed)["checks"][0]
        verdicts = {it["name"]: it["verdict"] for it in check["properties"] if it["verdict"] != "undecided"}
        return verdicts, check["statistics"]["distinct"]

    def test_it_has_the_verdicts_of_the_plain_search(self) -> None:
        count = case_count(8, 60)
        tally: Counter[str] = Counter()
        for seed in seeds(count):
            with self.subTest(seed=seed):
                source, faults = draw(seed)
                self.write("model.py", source)
                plain, plain_states = self.search(f"{faults} --search full")
                symmetric, states = self.search(f"{faults} --search symmetric")

                for name in plain.keys() & symmetric.keys():
                    self.assertEqual(symmetric[name], plain[name], f"{name} with {faults}:{source}")
                tally.update(set(symmetric.values()))
                tally["smaller"] += "holds" in symmetric.values() and states < plain_states

        for outcome in "holds", "violated", "smaller":
            self.assertGreaterEqual(tally[outcome], count // 8, tally)

    def test_abandoned_calls_cost_few_states_and_change_no_verdict(self) -> None:
        self.write("model.py", REGISTER)
        plain, plain_states = self.search("--search full")
        pruned, states = self.search("--search symmetric")

        self.assertEqual(pruned, plain)
        self.assertEqual([plain[name] for name in ("bounded", "ends", "same-stamp")], ["holds", "holds", "reachable"])
        self.assertLess(2 * states, plain_states)

    def test_a_loop_that_it_finds_among_pruned_states_replays(self) -> None:
        self.write("model.py", REGISTER.replace("it.is_done for", "it.stamp == 2 for"))
        self.quorate("check model.py --search symmetric --output json=report.json", 1, "ends is violated")
        self.quorate("replay report.json --load model.py", 0, "confirmed")

    def test_a_server_that_answers_later_keeps_the_names_of_its_calls(self) -> None:
        self.write("model.py", HELD)
        self.quorate("check model.py --search symmetric", 0)

    def test_time_may_stand_still_for_an_abandoned_call(self) -> None:
        for delay, polls, fairness in (0, True, "weak"), (2, False, "none"):
            with self.subTest(delay=delay):
                self.write("model.py", STALLING.format(delay=delay, polls=polls, fairness=fairness))
                self.assertEqual(self.search("--search full")[0]["ends"], "violated")
                for search in "decoupled", "symmetric":
                    self.assertNotEqual(self.search(f"--search {search}")[0].get("ends"), "holds", search)
