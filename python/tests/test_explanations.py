"""What a report says about a run: it is short, its cause is needed, and no run that fits is rejected."""

from laws.explorer import Explorer
from support import Case

REPLICAS = """
    class Db(Node):
        value = durable(0)

        def put(self):
            self.value = 1
            self.save()
            backup.copy()

        def copy(self):
            self.value = 1

        def get(self):
            return self.value

    class App(Node):
        read = None

        async def run(self):
            await primary.put()
            self.read = await backup.get()

    primary, backup, app = Db.one(name="primary"), Db.one(name="backup"), App.one()

    @always
    def reads_own_write():
        return app.read != 0
"""

# The count gets to 3 in three steps, or by one restart.
SHORTCUT = """
    class Counter(Node):
        has_started = durable(False)
        count = 0

        def start(self):
            self.count = 3 if self.has_started else 0
            self.has_started = True
            self.save()

        @action(times=param("times", 3))
        def add(self):
            self.count += 1

    counter = Counter.one()

    @always
    def small():
        return counter.count < 3
"""

CACHES = """
    from contextlib import suppress

    class Db(Node):
        value = 0

        def read(self):
            return self.value

        def write(self):
            self.value = 1

    class Cache(Node):
        entry = None
        removed = 0

        def remove(self):
            self.removed = 1

        @action(fair=False)
        async def refresh(self):
            with suppress(TimeoutError):
                value = await wait_for(db.read(), 5)
                self.entry = (value, self.removed)

    class Writer(Node):
        async def run(self):
            await db.write()
            for cache in caches:
                await cache.remove()

    db, caches, writer = Db.one(), Cache.many(3), Writer.one()

    @eventually_always
    def converges():
        return all(cache.entry != (0, 1) for cache in caches)
"""

# The server never answers, so the timeout is free. The busy node hides that from the quick rule.
FAR = """
    timing(timeouts=0)

    class Server(Node):
        async def ask(self):
            await until(lambda: False)

    class Busy(Node):
        n = 0

        @action()
        def spin(self):
            self.n = (self.n + 1) % 300

    class Client(Node):
        seen = 0

        async def run(self):
            try:
                await wait_for(server.ask(), 1)
            except TimeoutError:
                self.seen = 1

    server, busy, client = Server.one(), Busy.one(), Client.one()

    @always
    def sees_nothing():
        return client.seen != 1
"""

# The tick is 2 seconds, and the clock can show 1 in between.
CLOCK = """
    timing(delay=2, horizon=4)

    class Client(Node):
        seen = 0

        def look(self):
            self.seen = now()

    class Server(Node):
        def start(self):
            client.look()

    client, server = Client.one(), Server.one()

    @always
    def sees_nothing():
        return client.seen != 1
"""

ASSUMED = """
    class Client(Node):
        seen = 0

        @action(times=1)
        def look(self):
            self.seen = 1

    client = Client.one()

    @assumption
    def blind():
        return client.seen == 0

    @always
    def sees_little():
        return client.seen < 2
"""


class Causes(Case):
    def test_a_crash_that_the_explorer_adds_is_no_cause(self) -> None:
        self.model(REPLICAS)
        explorer = Explorer(self, "model.py")
        (found,) = (it for it in explorer.search(explorer.start(), None)["verdicts"] if it["steps"])
        primary = explorer.get("run", code=found["code"])["nodes"].index("primary")
        crashed = explorer.get("crash", code=found["code"], at=1, node=primary)

        sentence = explorer.get("insight", code=crashed["code"])["cause"]["sentence"]
        self.assertIn("the violation also occurs without the fault at step 2", sentence)
        self.assertNotIn("crashes", sentence)

    def test_a_crash_is_the_cause_unless_it_is_only_the_quickest_way(self) -> None:
        self.model(SHORTCUT)
        self.quorate("check model.py --crashes 1", 1, "CRASH", "cause: the violation also occurs without the fault")
        self.quorate("check model.py --crashes 1 -p times=2", 1, "cause: counter crashes at step 1")


class Lassos(Case):
    def test_the_lasso_of_a_walk_is_a_shortest_one(self) -> None:
        self.model(CACHES)
        for search in ("full", "walks"):
            with self.subTest(search):
                printed = self.quorate(f"check model.py --search {search}", 1, "violated after 11 steps")
                self.assertNotIn("times out", printed)


class DiscardedRuns(Case):
    def see(self, value: int) -> None:
        self.write("lines.ndjson", f'{{"node": "client", "state": {{"seen": {value}}}}}\n')

    def test_a_run_that_only_a_further_search_has_fits_a_scenario_and_a_log(self) -> None:
        for name, model in (("far", FAR), ("clock", CLOCK)):
            with self.subTest(name):
                self.model(model)
                self.see(1)
                self.quorate("check model.py", 1, "sees-nothing is violated")
                self.quorate("check model.py --scenario lines.ndjson", 1, "sees-nothing is violated")
                code = self.quorate("trace check --protocol model.py lines.ndjson --output code", 0)
                self.quorate(f"trace show {code.strip()} --load model.py", 0, "seen")

                self.see(7)
                self.quorate("check model.py --scenario lines.ndjson", 2, "no run fits")
                self.quorate("trace check --protocol model.py lines.ndjson", 1, "rejected")

    def test_a_scenario_outside_an_assumption_is_undecided(self) -> None:
        self.model(ASSUMED)
        self.see(1)
        self.quorate("check model.py --assume blind --scenario lines.ndjson", 3, "a step that `--assume blind` blocks")
        self.see(7)
        self.quorate("check model.py --assume blind --scenario lines.ndjson", 2, "no run fits")
