"""The clients of `quorate.stores`. `quorate conform` compares the stores behind them with real servers."""

from support import Case, StoreCase, long


class Example(Case):
    @long
    def test_only_the_plain_way_loses_an_update(self):
        self.copy("examples/increment.py")
        printed = self.quorate("check increment.py", 1, "GET n", "SET n 1", "n 0 -> 1", "an update is lost")
        self.assertNotRegex(printed, r"~|stored|\blive\b")
        self.assertRegex(printed, r"an update is lost \(increment.py:\d+, with .*redis.data = {'n': 1}")
        for way in ("script", "watch", "sql", "etcd"):
            self.quorate(f"check increment.py -p way={way}", 0)


class Stores(StoreCase):
    def test_redis_keeps_types_and_raises_its_errors(self):
        self.script(
            'stores.Redis.one(data={"list": [1, 2], "hash": {"a": 1}})',
            """
            for value in (1, "1", "x y", True, self.me, (self.me, 2)):
                assert await store.set("k", value) and repr(await store.get("k")) == repr(value)
            assert await store.set("k", 0, nx=True) is None and await store.incr("n", 5) == 5
            assert await fails(store.incr("list"), stores.ResponseError)
            assert await store.lmove("list", "other") == 1 and await store.lrange("list", 0, -1) == [2]
            assert await store.hincrby("hash", "a") == 2 and await store.hgetall("hash") == {"a": 2}
            watch = await store.watch("n")
            await store.decr("n")
            assert await fails(store.multi(watch, ("set", "n", 0)), stores.WatchError)
            assert await store.multi(None, ("get", "n"), ("setnx", "n", 1)) == [4, False]
            messages = await store.subscribe("news")
            await messages.confirmed()
            assert [await store.publish("news", n) for n in (7, 8)] == [1, 1]
            assert [await anext(messages), await anext(messages)] == [7, 8]
            await messages.close()
            assert await store.publish("news", 9) == 0
            """,
        )
        self.quorate("check model.py", 0)

    def test_redis_compares_before_it_sets_or_deletes(self):
        self.script(
            "stores.Redis.one()",
            """
            assert await store.set("k", 1, ifeq=0) is None and await store.set("k", 0, ifne=0) is True
            assert await store.set("k", 1, ifne=0) is None and await store.set("k", 1, ifeq=0, get=True) == 0
            assert [await store.delex("k", ifeq=0), await store.delex("k", ifne=1)] == [0, 0]
            assert [await store.delex("k", ifeq=1), await store.delex("k")] == [1, 0]
            """,
        )
        self.quorate("check model.py", 0)

    @long
    def test_what_a_model_lacks_cannot_be_checked(self):
        for store, call, text in (
            ("Redis", 'execute_command("PFADD", "k", "a")', "lacks the command `PFADD`"),
            ("Redis", 'set("k", 1, nx=True, ifeq=2)', "only one of"),
            ("Redis", 'xread("k")', "xread"),
            ("Redis", 'set("k", [1])', "use a tuple"),
            ("Sql", 'insert("t", None)', "generated keys"),
            ("Sql", 'select("t", limit=-1)', "out of range"),
            ("Etcd", 'transaction([], [("put", "k", 1), ("delete", "k")])', "writes a key twice"),
        ):
            self.script(f"stores.{store}.one()", f"await store.{call}")
            self.quorate("check model.py", 2, "cannot be checked", text)

    def test_sql_has_any_keys_and_values(self):
        self.script(
            'stores.Sql.one(rows={("t", "a"): {"owner": None, "n": 1}})',
            """
            await store.insert("t", (self.me, 1), owner=self.me, n=2)
            assert await store.update("t", where={"owner": None}, n=lambda row: row["n"] + 9) == 1
            assert await store.select("t", lambda row: row["n"] > 5) == [{"id": "a", "owner": None, "n": 10}]
            assert await store.delete("t", where={"id": "a"}) == 1
            for savepoints in (True, False):
                async with store.transaction(savepoints=savepoints) as tx:
                    await tx.insert("u", savepoints)
                    assert await fails(tx.insert("t", (self.me, 1)), stores.IntegrityError)
                assert bool(await store.get("u", savepoints)) == savepoints
            """,
        )
        self.quorate("check model.py", 0)

    def test_a_commit_shows_its_rows(self):
        self.script(
            'stores.Sql.one(rows={("t", 0): {"n": 0}})',
            """
            async with store.transaction() as tx:
                await tx.update("t", 0, n=lambda row: row["n"] + 1)
            return
            """,
        )
        self.quorate("check model.py", 1, "UPDATE t[0] SET n=row['n'] + 1", "COMMIT => returns None commits t[0] n=1")

    def test_a_method_of_sql_rolls_back_after_an_exception(self):
        head = """
            class Db(stores.Sql):
                def add(self, id):
                    self.update("t", 0, n=lambda row: row["n"] + 1)
                    self.insert("t", id)
            """
        body = """
            await store.add(1)
            assert await fails(store.add(1), stores.IntegrityError) and (await store.get("t", 0))["n"] == 1
            """
        self.script('Db.one(rows={("t", 0): {"n": 0}}, atomic_methods=True)', body, head)
        self.quorate("check model.py", 0)

    def test_etcd_has_revisions_leases_and_watches(self):
        self.script(
            'stores.Etcd.one(keys={"a/1": 1})',
            """
            events, lease = await store.watch("a/", existing=True), await store.grant()
            assert await store.put_if_not_exists("a/0", self.me, lease) and not await store.replace("a/1", 2, 3)
            assert [it.key for it in await store.get_prefix("a/", oldest_first=True)] == ["a/1", "a/0"]
            won, [[found]] = await store.transaction([("a/1", "version", ">", 1)], [], [("get", "a/1")])
            assert not won and found == ("a/1", 1, 2, 2, 1, None)
            await store.revoke(lease)
            assert (await store.keep_alive(lease))[0].TTL == 0
            assert [(await anext(events))[:2] for _ in range(3)] == [("a/1", 1), ("a/0", self.me), ("a/0", None)]
            """,
        )
        self.quorate("check model.py", 0)

    def test_a_bucket_has_conditional_writes(self):
        self.script(
            'stores.Bucket.one(objects={"a": 1})',
            """
            old = await store.get("a")
            new = await store.put("a", 2, if_match=old.etag)
            assert await fails(store.put("a", 3, if_match=old.etag), stores.PreconditionFailed)
            assert await fails(store.put("a", 3, if_none_match=True), stores.PreconditionFailed)
            await store.delete("a", if_match=new)
            assert await fails(store.put("a", 3, if_match=new), stores.NoSuchKey) and await store.list_keys() == []
            """,
        )
        self.quorate("check model.py", 0)

    def test_a_queue_delivers_again_while_the_consumer_lives(self):
        self.model("""
            from quorate import stores
            class Consumer(Node):
                got = None
                async def run(self):
                    number, self.got = await queue.receive()
                    await queue.ack(number)
            queue, consumers = stores.Queue.one(messages=["job"]), Consumer.many(2)
            @always
            def once():
                return [it.got for it in consumers] != ["job", "job"]
            """)
        self.quorate("check model.py", 1, "message 1 is visible again", "hides message 1")

    def test_redis_survives_a_crash_as_its_durability_says(self):
        for durability, code in (("none", 1), ("everysec", 1), ("always", 0)):
            self.model(f"""
                from quorate import stores
                class Client(Node):
                    wrote = False
                    async def run(self):
                        try:
                            self.wrote = await redis.set("k", 1)
                        except ConnectionError:
                            pass
                redis, client = stores.Redis.one(durability="{durability}"), Client.one()
                @always
                def kept():
                    return not client.wrote or redis.data == {{"k": 1}}
                """)
            self.quorate("""check model.py --crashes '{total=1,of=["redis"]}'""", code)

    def test_a_database_rolls_back_for_a_client_that_has_died(self):
        self.model("""
            from quorate import stores
            class Client(Node):
                done = False
                async def run(self):
                    async with db.transaction() as tx:
                        await tx.update("t", 0, n=lambda row: row["n"] + 1)
                        await tx.update("t", 1, n=lambda row: row["n"] + 1)
                    self.done = True
            db = stores.Sql.one(rows={("t", 0): {"n": 0}, ("t", 1): {"n": 0}})
            clients = Client.many(2, symmetric=True)
            @always
            def atomic():
                return db.row("t", 0)["n"] == db.row("t", 1)["n"]
            @no_deadlock
            def nobody_waits():
                return all(it.done or not it.up for it in clients)
            """)
        crash = """--crashes '{total=1,of=["client"],restart=false}'"""
        self.quorate(f"check model.py {crash}", 0)
        self.quorate(f"check model.py {crash} --reduce symmetry", 0)

    def test_a_timeout_closes_the_connection_of_a_transaction(self):
        self.script(
            'stores.Sql.one(rows={("t", 0): {"n": 0}})',
            """
            try:
                async with timeout(1), store.transaction() as tx:
                    await tx.update("t", 0, n=1)
            except TimeoutError:
                pass
            await store.update("t", 0, n=2)
            """,
        )
        self.quorate("check model.py", 0)
