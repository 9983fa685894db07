"""A store leaves out a race where nothing can notice it. In each of these models something can."""

from support import Case, StoreCase

LOSS = "check model.py --loss 1"


class Sql(StoreCase):
    def test_a_write_that_has_tested_the_clock_can_commit_after_its_lease(self):
        self.model("""
            from quorate import stores
            timing(delay=1, horizon=5)
            class Worker(Node):
                async def run(self):
                    await db.update("job", 1, lambda row: db.clock_timestamp() < 1, done=True)
            class Reaper(Node):
                has_failed_it = False
                async def run(self):
                    is_over = lambda row: db.clock_timestamp() >= 1 and not row["done"]
                    self.has_failed_it = bool(await db.select("job", is_over))
            db, worker, reaper = stores.Sql.one(rows={("job", 1): {"done": False}}), Worker.one(), Reaper.one()
            @always
            def failed_or_done():
                return not (reaper.has_failed_it and db.row("job", 1)["done"])
            """)
        self.quorate("check model.py", 1, "failed-or-done is violated")

    def test_a_retry_can_deadlock_with_a_late_statement_of_its_first_attempt(self):
        body = """
            for first, second in ((1, 2), (2, 1)):
                try:
                    async with store.transaction() as tx:
                        await tx.update("t", first, n=1)
                        await tx.update("t", second, n=1)
                    break
                except ConnectionError:
                    pass
            """
        self.script('stores.Sql.one(rows={("t", 1): {"n": 0}, ("t", 2): {"n": 0}})', body)
        self.quorate("check model.py", 0)
        self.quorate(LOSS, 1, "Deadlock")

        self.script('stores.Sql.one(rows={("t", 1): {"n": 0}, ("t", 2): {"n": 0}}, checks_connections=True)', body)
        self.quorate(LOSS, 0, "locks that outlast their connection")

    def condition(self, text):
        head = f"nothing = None\ndef holds(row):\n    a = row['a']\n    return {text}"
        self.script(
            'stores.Sql.one(rows={("t", 1): {"a": None, "b": None}})', 'await store.delete("t", 1, holds)', head
        )

    def test_a_condition_that_is_true_only_in_python_is_refused(self):
        for text in ('a != "w" or row["b"] != "w"', 'a == row["b"]', "a == nothing", 'a != "w" and row["b"] is None'):
            with self.subTest(text):
                self.condition(text)
                self.quorate("check model.py", 2, "which is NULL")

    def test_a_test_for_null_is_accepted(self):
        for text in ('a is None or a != "w"', "a == None", 'row["b"] is None or row["b"] != "w"'):
            with self.subTest(text):
                self.condition(text)
                self.quorate("check model.py", 0)


class ZooKeeper(Case):
    def reader(self, write, look, options=""):
        """A writer lets another client look for its node."""
        self.model(f"""
            from contextlib import suppress
            from quorate import stores
            class Helper:
                @staticmethod
                async def sees():
                    return bool(await zk.exists("/a"))
            class Writer(Node):
                async def run(self):
                    try:
                        await zk.create("/a")
                        if {write == "succeeds"}:
                            await reader.look()
                    except stores.ConnectionLoss:
                        await reader.look()
            class Reader(Node):
                is_surprised = False
                async def look(self):
                    with suppress(stores.ZookeeperError):
                        self.is_surprised = {look}
            zk, writer, reader = stores.ZooKeeper.one({options}), Writer.one(), Reader.one()
            @always
            def no_surprise():
                return not reader.is_surprised
            """)

    def test_a_read_in_a_helper_can_be_stale(self):
        self.reader("succeeds", "not await Helper.sees()")
        self.quorate("check model.py", 1, "no-surprise is violated")

    def test_a_write_can_arrive_after_its_connection_loss(self):
        self.reader("fails", "not await Helper.sees() and await Helper.sees()", "stale_reads=False")
        self.quorate("check model.py", 0)
        self.quorate(LOSS, 1, "no-surprise is violated")


class Redis(StoreCase):
    def test_a_call_in_send_is_repeated(self):
        tail = '@always\ndef once():\n    return store.get("n") <= 1'
        self.script('stores.Redis.one(data={"n": 0})', 'send(store.incr("n"))', tail=tail)
        self.quorate(LOSS, 1, "once is violated")

    def test_publish_counts_a_lost_subscription_beside_the_new_one(self):
        body = """
            messages = await store.subscribe("news")
            await messages.confirmed()
            reading = spawn(anext(messages))
            assert await store.publish("news", 1) <= 1, "two subscribers"
            reading.cancel()
            """
        self.script("stores.Redis.one()", body)
        self.quorate("check model.py", 0)
        self.quorate(LOSS, 1, "two subscribers")

    def test_a_fault_on_a_duplicating_network_is_refused_with_the_remedy(self):
        self.script("stores.Redis.one()", 'await store.get("n")')
        self.quorate("check model.py --network duplicating --crashes 1", 2, "`--duplicates 1`")
