"""Services whose clients retry: the decoupled search against the full one, and what it proves without a bound."""

import json
import subprocess
from collections import Counter
from random import Random

from effort import case_count, seeds
from support import Case

HEAD = """\
from contextlib import suppress
from quorate import *
from quorate import stores
async def retry(call, tries=None):
    while tries != 0:
        with suppress(TimeoutError):
            return await wait_for(call(), 1)
        tries = tries and tries - 1
"""
DB = """
class Db(Node):
    value = durable(0)
    def get(self): return self.value
    def put(self, value): self.value = value; self.save()
    def most(self, value): self.value = max(self.value, value); self.save()
    def add(self, value): self.value = min(self.value + value, 3); self.save()
db = Db.one()
def stored(): return saved(db).value
"""
REDIS = """
class Db(stores.Redis):
    def put(self, value): self.set("k", value)
    def most(self, value): self.set("k", max(self.get("k"), value))
    def add(self, value): self.set("k", min(self.get("k") + value, 3))
db = Db.one(data={"k": 0}, durability="always")
def stored(): return db.get("k")
"""
KINDS = ["sometimes", "eventually", "eventually_always", "always_possible"]


def random_service(random: Random) -> tuple[str, str]:
    """A writer that calls a store and two caches, which read the store. Returns the model and its options."""
    is_timed, has_redis = random.random() < 0.25, random.random() < 0.3
    read = 'db.get("k")' if has_redis else "db.get()"

    def retried(call: str) -> str:
        return f"await retry(lambda: {call}, {random.choice([None, None, 1, 2])})"

    write = retried(f"db.{random.choice(['put', 'most', 'add'])}(1)")
    notify = retried(random.choice(["cache.drop()", "cache.drop()", "cache.peek()", "cache.flip()"]))
    steps = [write, f"for cache in caches: {notify}"]
    random.shuffle(steps)
    actions = [f"{decorator}\n    async def refresh" for decorator in ("@action(fair=False)", "@action")]
    start = random.choice([*actions, "async def run"])

    conditions = [f"stored() == {value}" for value in range(1, 4)] + ["writer.done"]
    conditions += [f"all(it.entry in (None, {value}) for it in caches)" for value in (0, 1, "stored()")]
    conditions += ["writer.done and any(it.entry == 0 for it in caches)", "any(it.gave_up for it in caches)"]
    properties = [f"@{kind}\ndef {kind}_{ix}(): return {it}\n" for kind in KINDS for ix, it in enumerate(conditions)]
    model = f"""{HEAD}{"timing(delay=1, tick=1)" * is_timed}{REDIS if has_redis else DB}
class Cache(Node):
    entry, gave_up = None, False
    def drop(self): self.entry = None
    def peek(self): return self.entry
    def flip(self): self.entry = None if self.entry else 1
    {"async def run" if is_timed else start}(self):
        self.entry = await retry(lambda: {read}, 1)
        self.gave_up = self.entry is None
class Writer(Node):
    done = False
    async def run(self):
        {steps[0]}
        {steps[1]}
        self.done = True
caches, writer = Cache.many(2), Writer.one()
{"".join(properties)}"""
    crashes = f"--crashes 1,{random.choice(['cache', 'writer', 'db'])}"
    faults = random.choice(["", "--loss 1", crashes, crashes + ",forever"])
    return model, faults + " --timeouts 0" * (bool(faults) and not is_timed)


class Services(Case):
    def searched(self, options: str) -> dict[str, str]:
        command = f"check model.py --keep-going --threads 1 --output json {options}"
        process = self.start(command, stdout=subprocess.PIPE, stderr=subprocess.PIPE)
        printed, errors = process.communicate()
        self.assertIn(process.returncode, (0, 1, 3), errors)
        return {it["name"]: it["verdict"] for it in json.loads(printed)["checks"][0]["properties"]}

    def test_random_services_have_the_verdicts_of_the_full_search(self) -> None:
        compared: Counter[str] = Counter()
        for seed in seeds(case_count(6, 60)):
            model, options = random_service(Random(seed))
            self.write("model.py", model)
            with self.subTest(options, seed=seed):
                decoupled = self.searched(f"{options} --search decoupled --max-states 20000")
                full = self.searched(f"{options} --search full --max-states 100000")

                decided = [name for name in full if "undecided" not in (full[name], decoupled[name])]
                self.assertEqual([decoupled[it] for it in decided], [full[it] for it in decided], model)
                compared.update(full[it] for it in decided)
        self.assertGreater(min(compared[it] for it in ("holds", "violated", "reachable")), 5, compared)

    def service(self, handlers: str, call: str, claim: str) -> None:
        text = f"""{HEAD}
class Server(Node):
    count = durable(0)
    {handlers}
class Client(Node):
    done = False
    async def run(self):
        {call}
        self.done = True
server, clients = Server.one(), Client.many(2)
{claim}
"""
        self.write("model.py", text)

    def test_retries_of_an_idempotent_write_need_no_bound(self) -> None:
        claim = "@eventually\ndef ends(): return server.count == 1 and all(it.done for it in clients)"
        self.service("def put(self): self.count = 1; self.save()", "await retry(server.put)", claim)
        printed = self.quorate("check model.py --crashes 1 --loss 1 --search decoupled", 0)
        self.assertNotIn("bound", printed)

    def test_a_pile_of_retries_is_not_taken_for_two(self) -> None:
        add = "def add(self): self.count = min(self.count + 1, 9); self.save()"
        self.service(add, "await retry(server.add)", "@always\ndef few(): assert server.count < 9")
        self.assertNotEqual(self.searched("--crashes 1,server --timeouts 0 --search decoupled")["few"], "holds")

    def test_an_abandoned_read_that_fails_later_is_found(self) -> None:
        handlers = "def get(self): return 1 // (2 - self.count)\n    def add(self): self.count += 1"
        self.service(handlers, "await retry(server.get); await server.add()", "")
        check = "check model.py --property handlers-behave --search decoupled"
        self.quorate(f"{check} --timeouts 0", 0)
        self.quorate(check, 1, "ZeroDivisionError")

    def test_a_goal_that_is_possible_and_not_inevitable_is_proved(self) -> None:
        handlers = "def toggle(self): self.count ^= 1; return self.count"
        loop = "while await server.toggle() or await choose(False, True): pass"
        goal = "def ends(): return all(it.done for it in clients)"
        for kind, code in ("always_possible", 0), ("eventually", 1):
            self.service(handlers, loop, f"@{kind}\n{goal}")
            self.quorate("check model.py --search decoupled", code)

        # The last client sees a 1 forever.
        self.service("def toggle(self): self.count = min(self.count + 1, 2); return self.count - 1", loop, "")
        self.write("model.py", (self.folder / "model.py").read_text() + f"@always_possible\n{goal}")
        self.quorate("check model.py --search decoupled", 1, "ends is violated")
