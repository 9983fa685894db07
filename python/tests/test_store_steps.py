"""Steps of stores that quorate takes without a call, compared with the same steps in Python, on random clients."""

import json
import subprocess
from random import Random

from effort import by_effort, seeds
from support import StoreCase, long

MODELS = by_effort(1, 1, 40)

STORES = {
    "Cache.one(durability='{durability}')": [
        "store.set('k', self.me, nx=True, ex=2)",
        "store.incr('k')",
        "store.get('k')",
        "store.multi(await store.watch('k'), ('set', 'k', 1))",
        "store.rpush('list', self.me)",
        "store.blpop('list', 1)",
        "store.swap(self.me)",
    ],
    "stores.Sql.one(rows={{('t', 1): {{'n': 0}}}})": [
        "store.insert('t', 2, n=self.me.index)",
        "store.update('t', 1, n=lambda row: row['n'] + 1)",
        "store.delete('t', 1)",
        "store.select('t')",
        "transfer(self.me.index)",
    ],
    "stores.Etcd.one()": [
        "store.put_if_not_exists('k', self.me, await store.grant(2))",
        "store.put('k', 1)",
        "store.get('k')",
        "store.delete('k')",
    ],
    "stores.Queue.one(messages=['job'])": ["store.receive(2)", "store.put(self.me)", "store.ack(1)", "store.nack(1)"],
    "stores.Bucket.one()": [
        "store.put('k', self.me, if_none_match=True)",
        "store.put(str(self.me), 1)",
        "store.put('other', self.me)",
        "store.delete('k')",
    ],
}
ENVIRONMENTS = [
    "--crashes '{total=1,of=[\"store\"]}'",
    "--crashes '{total=1,of=[\"client\"]}'",
    "--timing '{mode=\"timed\",delay=0}'",
    "--duplicates 1",
]

MODEL = """
from quorate import stores
declare = stores.Sql._only_action
def only_action(self, tag):
    print("(a step in Python)")
    return declare(self, tag) if {is_fast} else None
stores._node.Store._only_action = only_action

class Cache(stores.Redis):
    def swap(self, value):
        old = self.data.get("k")
        self.set("k", value)
        return old
async def transfer(n):
    async with store.transaction("repeatable read") as tx:
        return await tx.update("t", 1, n=n)
class Client(Node):
    turns, result = 0, None
    async def run(self):
        while self.turns < (3, 1)[self.me.index]:
            number = await choose(0, 1, 2) if self.me.index == 0 else 0
            try:
                async with timeout(1):
                    self.result = repr(await self.call(number))
            except Exception as error:
                self.result = type(error).__name__
            self.turns += 1
    async def call(self, number):
        if number == 0: return await {calls[0]}
        if number == 1: return await {calls[1]}
        return await {calls[2]}
store = {store}
first, second = Client.many(2)
@always
def unfinished(): return first.turns < 2 or second.turns < 1
"""


class StoreSteps(StoreCase):
    def check(self, options):
        """All that a report says about the model, and the number of the store's steps that ran in Python."""
        command = f"check model.py --search full --keep-going --threads 1 --max-states 4000 --output json {options}"
        out, err = self.start(command, stdout=subprocess.PIPE, stderr=subprocess.PIPE).communicate()
        self.assertTrue(out, err)
        (report,) = json.loads(out)["checks"]
        self.assertIn("statistics", report, err)
        for measured in ("elapsed_us", "graph_us", "peak_bytes"):
            report["statistics"].pop(measured, None)
        return report, err.count("(a step in Python)")

    @long
    def test_reports_are_the_same_with_fewer_calls(self):
        for number, (template, calls) in enumerate(STORES.items()):
            saved_calls = 0
            for seed in seeds(MODELS):
                random = Random(f"{seed} {number}")
                store = template.format(durability=random.choice(["always", "everysec", "none"]))
                drawn = {"store": store.replace(".one(", ".one(name='store', "), "calls": random.sample(calls, 3)}
                options = ENVIRONMENTS[(seed + number) % len(ENVIRONMENTS)]
                with self.subTest(options=options, **drawn):
                    self.model(MODEL.format(is_fast=False, **drawn))
                    plain, plain_calls = self.check(options)
                    self.model(MODEL.format(is_fast=True, **drawn))
                    fast, fast_calls = self.check(options)
                    self.assertEqual(fast, plain)
                    saved_calls += plain_calls - fast_calls
            self.assertGreater(saved_calls, 0, template)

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
