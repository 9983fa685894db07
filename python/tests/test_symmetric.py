"""The symmetric search against the plain one, on random workers around a store, with time and faults.

No model declares a symmetry. In some, one worker behaves differently, or a property names one.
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
