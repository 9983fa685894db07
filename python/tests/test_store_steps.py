"""Steps of stores that quorate takes without a call, compared with the same steps in Python.

`_dialogue.py` has the guards. A model switches one off, or the whole shortcut, by replacing a function of the library.
"""

import json
import subprocess
import textwrap
from random import Random
from typing import Any

from effort import case_count, seeds
from support import StoreCase, long

MODELS = case_count(1, 2)

CALLS = {
    "Redis": [
        "store.set('k', self.me, nx=True, ex=2)",
        "store.incr('k')",
        "store.get('k')",
        "store.multi(await store.watch('k'), ('set', 'k', 1))",
        "store.rpush('list', self.me)",
        "store.blpop('list', 1)",
    ],
    "Sql": [
        "store.insert('t', 2, n=self.me.index)",
        "store.update('t', 1, n=lambda row: row['n'] + 1)",
        "store.delete('t', 1)",
        "store.select('t')",
        "transfer(self.me.index)",
    ],
    "Etcd": [
        "store.put_if_not_exists('k', self.me, await store.grant(2))",
        "store.keep_alive(await store.grant(2))",
        "anext(await store.watch_prefix('k'))",
        "store.put('k', 1)",
        "store.get('k')",
        "store.delete('k')",
    ],
    "ZooKeeper": [
        "store.create('/k', self.me, ephemeral=True)",
        "store.create('/s', ephemeral=True, sequence=True)",
        "store.exists('/k', watch=self.notice)",
        "store.get_children('/')",
        "store.set('/k', 1)",
        "store.delete('/k')",
        "store.stop()",
    ],
    "Queue": ["store.receive(2)", "store.put(self.me)", "store.ack(1)", "store.nack(1)"],
    "Bucket": [
        "store.put('k', self.me, if_none_match=True)",
        "store.put(str(self.me), 1)",
        "store.put('other', self.me)",
        "store.delete('k')",
    ],
}
OBSERVERS = ["on_change=None", "on_change=changes.add"]
OPTIONS = {
    "Redis": [[f"durability='{it}'" for it in ("always", "everysec", "none")], OBSERVERS],
    "Sql": [["rows={('t', 1): {'n': 0}}, atomic_methods=True"]],
    "Etcd": [["expiries=None", "expiries=0", "expiries=1"], OBSERVERS],
    "ZooKeeper": [["timeout=3"], ["expiries=0", "expiries=1"], OBSERVERS],
    "Queue": [["messages=['job']"]],
    "Bucket": [],
}
"""A store gets one option of each list."""
OWN_CODE = {
    "Redis": ("self.data", "self.get('k'), self.set('k', 2)"),
    # A script cannot wait, so it leaves alone the rows that clients write. Even a single write holds a lock.
    "Sql": ("self.rows", "self.delete('t', 3), self.insert('t', 3, n=2)"),
    "Etcd": ("self.keys", "self.put('k', 2)"),
    "ZooKeeper": ("self.nodes", "self.create('/s', 2, sequence=True)"),
    "Queue": ("self.messages", "self.put(2)"),
    # Only a client may write to a bucket.
    "Bucket": ("self.objects", "self.list_keys()"),
}
"""For a subclass: all its contents, and some commands."""
ENVIRONMENTS = [
    "--crashes '{total=1,of=[\"store\"]}'",
    "--crashes '{total=1,of=[\"client\"]}'",
    "--timing '{mode=\"timed\",delay=0}' --crashes 1",
    "--duplicates 1",
    "--crashes 1 --loss 1",
]

MODEL = """
class Changes(History):
    last = None
    def add(self, client, key, old, new):
        self.last = repr((client, key, old, new))
class Own(stores.{kind}):
    is_seen = False
    def size(self): return len({contents})
    def script(self): return {commands}
    @action(when=lambda self: {guard}, times=1)
    def see(self): self.is_seen = True
async def transfer(n):
    async with store.transaction("repeatable read") as tx:
        return await tx.update("t", 1, n=n)
class Client(Node):
    turns, result = 0, None
    def notice(self, event): self.result = event.type
    async def run(self):
        while self.turns < (3, 1)[self.me.index]:
            number = await choose(0, 1, 2) if self.me.index == 0 else 0
            try:
                async with timeout(1):
                    self.result = repr(await self.call(number))
            except Exception as error:
                self.result = type(error).__name__
                if {resends}: continue
            self.turns += 1
    async def call(self, number):
        if number == 0: return await {calls[0]}
        if number == 1: return await {calls[1]}
        return await {calls[2]}
changes = Changes()
store = Own.one(name="store", {options})
first, second = Client.many(2)
@always
def unfinished(): return first.turns < 2 or second.turns < 1
@always
def unreachable(): return changes.last != "never"
"""

HEAD = """
from quorate import stores, _dialogue, _serve, _steps
def counted(*arguments, step=_steps._outcome_of_store):
    print("(a step in Python)")
    return step(*arguments)
_steps._outcome_of_store = counted
"""
PLAIN = "_dialogue.Dialogue.questions = lambda self: None"


def random_model(kind: str, random: Random) -> str:
    contents, commands = OWN_CODE[kind]
    return MODEL.format(
        kind=kind,
        contents=contents,
        commands=commands,
        guard=random.choice(["False", "False", "not self.is_seen", f"not self.is_seen and len({contents}) == 1"]),
        resends=random.choice([False, True]),
        calls=random.sample([*CALLS[kind], "store.size()", "store.script()"], 3),
        options=", ".join(map(random.choice, OPTIONS[kind])),
    )


def without_measurements(members: dict[str, Any]) -> dict[str, Any]:
    """How far the search for the point of no return gets also differs between two plain runs."""
    return {key: it for key, it in members.items() if key not in ("elapsed_us", "graph_us", "peak_bytes", "unknown")}


class Compared(StoreCase):
    def check(self, model: str, options: str = "", patch: str = "") -> tuple[Any, int]:
        """All that a report says about the model, and the number of the store's steps that ran in Python."""
        self.model(f"{HEAD}{patch}\n{textwrap.dedent(model)}")
        self.env["QUORATE_PRINT"] = "all"
        command = f"check model.py --search full --keep-going --threads 1 --max-states 4000 --output json {options}"
        out, err = self.start(command, stdout=subprocess.PIPE, stderr=subprocess.PIPE).communicate()
        self.assertTrue(out, err)

        (report,) = json.loads(out, object_hook=without_measurements)["checks"]
        return report, err.count("(a step in Python)")


class Guards(Compared):
    def assert_needed(self, without_guard: str, model: str, options: str = "") -> None:
        plain, _ = self.check(model, options, PLAIN)
        self.assertEqual(self.check(model, options)[0], plain)
        self.assertNotEqual(self.check(model, options, without_guard)[0], plain)

    def assert_needed_for_method(self, without_guard: str, body: str) -> None:
        """The client calls a method three times with equal messages, and adds a key after the first."""
        model = f"""
            class Own(stores.Redis):
                def method(self): {body}
            class Client(Node):
                results = ()
                async def run(self):
                    while len(self.results) < 6:
                        self.results += (await store.method(), await store.exists("a", "b"))
                        await store.set("b", 1)
            store, client = Own.one(data={{"a": 1}}), Client.one()
            @always
            def unfinished(): assert len(client.results) < 6, client.results
            """
        self.assert_needed(without_guard, model)

    def test_a_step_that_reads_the_contents_keeps_its_call(self) -> None:
        without_guard = "_dialogue.Dialogue._has_other_read = lambda self: False"
        self.assert_needed_for_method(without_guard, "return self.stored")

    def test_a_step_that_replaces_the_contents_keeps_its_call(self) -> None:
        without_guard = "_dialogue.Dialogue._note_replacement = lambda self, store: None"
        self.assert_needed_for_method(without_guard, "self.stored = {'data': {'a': 1}, 'ttl': {}}")

    def test_a_step_whose_questions_depend_on_an_order_keeps_its_call(self) -> None:
        without_guard = "_serve.keep_shared_questions = lambda first, other: None"
        self.assert_needed_for_method(without_guard, "return next(key for key in {'a', 'b'} if self.get(key))")

    def test_the_bound_on_abandoned_calls_cuts_the_same_runs(self) -> None:
        model = """
            timing(late=1)
            class Client(Node):
                async def run(self):
                    while True:
                        try:
                            return await wait_for(store.blpop("jobs"), 1)
                        except TimeoutError:
                            pass
            store, client = stores.Redis.one(socket_timeout=None), Client.one()
            @always
            def empty(): return not store.data
            """
        plain, _ = self.check(model, "--timeouts unlimited", PLAIN)
        self.assertEqual(self.check(model, "--timeouts unlimited")[0], plain)

    def test_a_read_of_one_part_is_a_question(self) -> None:
        model = """
            class Client(Node):
                is_wrong = False
                async def run(self):
                    ttl = await choose(2, 3)
                    (renewal,) = await store.keep_alive(await store.grant(ttl))
                    self.is_wrong = renewal.TTL != ttl
            store, client = stores.Etcd.one(expiries=0), Client.one()
            @always
            def has_its_time(): return not client.is_wrong
            """
        unasked = "lambda self, name: stores._node.decode(self.stored.unnoticed)[name]"
        self.assert_needed(f"stores._node.Store._stored_part = {unasked}", model)


class StoreSteps(Compared):
    def assert_same_reports(self, kind: str) -> None:
        for seed in seeds(MODELS):
            random = Random(f"{seed} {kind}")
            model = random_model(kind, random)
            options = random.choice(ENVIRONMENTS)

            with self.subTest(kind=kind, seed=seed, options=options):
                plain, _ = self.check(model, options, PLAIN)
                self.assertIn("statistics", plain, model)
                self.assertEqual(self.check(model, options)[0], plain, model)

    def assert_few_calls(self, store: str, write: str, read: str) -> None:
        """One client writes, and the other sends requests whose answers stay the same."""
        model = f"""
            class Client(Node):
                turn = 0
                async def run(self):
                    for n in range(8):
                        await (store.{write} if self.me.index else store.{read})
                        self.turn += 1
            store, clients = stores.{store}, Client.many(2)
            @always
            def bounded(): return clients[0].turn <= 8
            """
        plain, plain_calls = self.check(model, patch=PLAIN)
        fast, fast_calls = self.check(model)
        self.assertEqual(fast, plain)
        self.assertLess(2 * fast_calls, plain_calls, store)

    def test_zookeeper_and_etcd_have_the_same_reports_with_fewer_calls(self) -> None:
        self.assert_few_calls("ZooKeeper.one()", "create(f'/{n}')", "exists('/k')")
        self.assert_few_calls("Etcd.one(expiries=0)", "put('k', n)", "grant()")
        for kind in ("ZooKeeper", "Etcd"):
            self.assert_same_reports(kind)

    @long
    def test_the_other_stores_have_the_same_reports_with_fewer_calls(self) -> None:
        self.assert_few_calls("Redis.one()", "set(n, 1)", "get('k')")
        self.assert_few_calls("Sql.one()", "insert('t', n)", "get('t', 9)")
        self.assert_few_calls("Queue.one()", "put(n)", "ack(99)")
        self.assert_few_calls("Bucket.one()", "put(str(n), 1)", "get('k')")
        for kind in ("Redis", "Sql", "Queue", "Bucket"):
            self.assert_same_reports(kind)

    def test_a_guard_or_a_task_of_a_store_sees_each_write(self):
        # The write of `k` has the same command and answer for each `n`, and meets the condition only for the last.
        condition = "self.data.get('k') == 1 and self.data.get('n') == 3"
        for watcher in (
            f"@action(when=lambda self: {condition}, times=1)\n    def notice(self):",
            f"async def run(self):\n        await until(lambda: {condition})",
        ):
            self.script(
                "Watching.one()",
                "for _ in range(3):\n    await store.incr('n')",
                head=f"class Watching(stores.Redis):\n    seen = False\n    {watcher}\n        self.seen = True",
                tail="class Writer(Node):\n    async def run(self):\n        await store.set('k', 1)\nWriter.one()\n"
                "@eventually\ndef noticed():\n    return store.seen",
            )
            self.quorate("check model.py", 0)
