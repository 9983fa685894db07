"""What a store does where its real client or server would: crashes, waiting, watches, refusals and caveats."""

from support import StoreCase, long


def crash(role, more=""):
    return f"""check model.py --crashes '{{total=1,of=["{role}"]{more}}}'"""


class Crashes(StoreCase):
    def test_a_server_can_die_between_a_commit_and_its_answer(self):
        body = """
            try:
                async with store.transaction() as tx:
                    await tx.insert("orders", 1)
            except ConnectionError:
                with suppress(ConnectionError):
                    assert not await store.get("orders", 1), "it has committed"
            """
        self.script("stores.Sql.one()", body)
        self.quorate(crash("sql"), 1, "it has committed")

    def test_calls_fail_while_the_server_is_down(self):
        call = 'await fails(store.get("t", 1), ConnectionError)'
        self.script("stores.Sql.one()", f"assert not ({call} and {call} and {call})")
        self.quorate(crash("sql"), 1)
        self.quorate("check model.py --loss 1", 0)
        self.script("stores.Sql.one()", f"{call}\n{call}")
        self.quorate(crash("sql", ",restart=false"), 0)

    def test_a_call_that_the_server_has_refused_has_no_effect(self):
        body = """
            while await fails(store.incr("n"), ConnectionError):
                pass
            with suppress(ConnectionError):
                assert await store.get("n") <= MOST
            """
        tail = "connect(client, store)\n@eventually\ndef finishes():\n    return client.done"
        self.script('stores.Redis.one(durability="always")', body, 'MOST = param("most", 2)', tail)
        self.quorate(crash("redis"), 0)
        self.quorate(crash("redis") + " -p most=1", 1)

    def test_each_store_that_can_crash_has_a_connection(self):
        self.script("stores.Redis.one()", 'await store.get("n")')
        self.quorate(crash("redis"), 1, "ConnectionError: the connection to redis is lost")
        self.quorate(crash("client"), 0)

    def test_a_call_of_the_real_client_that_the_model_lacks_is_refused(self):
        for store, body, text in (
            ("Etcd", 'await store.watch("k", prev_kv=True)', "`prev_kv`"),
            ("Etcd", 'await store.put("k", 1)\n(await store.get("k")).mod_revision', "lacks `mod_revision`"),
            ("Etcd", 'value, metadata = await store.get("k")', "unpacks a pair"),
            ("Redis", 'await store.lpop("k", 2)', "lpop(name)"),
            ("Redis", 'await store.set("k", 1, exat=5)', "`exat`"),
            ("Redis", "store.pipeline()", "use `watch` and `multi`"),
            ("Redis", 'await store.xadd("k", {"a": 1})', "no streams"),
            ("Redis", 'await store.set("k", b"1")', "only `ZooKeeper` takes bytes"),
            ("ZooKeeper", "stores.NoAuthError", "lacks `NoAuthError`"),
            ("Sql", "async with store.transaction() as tx:\n    await tx.commit()", "lacks `commit`"),
            ("Sql", "async with store.transaction() as tx:\n    await tx.advisory_lock(12345)", "from 0 to 255"),
            ("ZooKeeper", 'await store.delete("/a", recursive=True)', "`recursive`"),
        ):
            with self.subTest(body):
                self.script(f"stores.{store}.one()", body)
                self.quorate("check model.py", 2, "cannot be checked", text)


class Caveats(StoreCase):
    def test_a_call_that_may_be_meant_is_a_warning(self):
        twice = 'first = await store.watch("k")\nawait store.watch("k")\nawait store.multi(first, ("set", "k", 1))'
        for store, body, text in (
            ("Etcd", 'await store.get_prefix("k", "descend")', "counts as `oldest_first=True`"),
            ("Redis", twice, "which starts over"),
        ):
            with self.subTest(body):
                self.script(f"stores.{store}.one()", body)
                self.quorate("check model.py", 0, text, "[warning]")

    def test_a_counterexample_has_the_warnings_of_its_own_steps(self):
        body = """
            if await choose(False, True):
                await etcd.get_prefix("k", "descend")
            else:
                first = await store.watch("k")
                await store.watch("k")
                await store.multi(first, ("set", "k", 1))
            assert not await store.get("k")
            """
        self.script("stores.Redis.one()", body, "etcd = stores.Etcd.one()")
        self.assertNotIn("oldest_first=True", self.quorate("check model.py", 1, "which starts over"))


class Redis(StoreCase):
    def test_arguments_that_redis_py_lacks_are_refused(self) -> None:
        for call, problem in [
            ('get(key="k")', "lacks the option `key`"),
            ('hset(key="h", field="f", value=1)', "lacks the option `field`"),
            ('set("k", 1, True)', "a time to live is a number"),
        ]:
            self.script("stores.Redis.one()", f"await store.{call}")
            self.quorate("check model.py", 2, problem)

    def test_the_third_argument_of_set_is_a_time_to_live(self):
        body = """
            assert await store.set("k", 1, 3) and await store.set("k", 2, 3)
            await sleep(4)
            assert not await store.exists("k")
            """
        self.script("stores.Redis.one()", body, "timing(delay=0)")
        self.quorate("check model.py", 0)

    def test_a_second_watch_adds_its_keys(self):
        body = """
            await store.watch("n")
            await store.incr("n")
            assert await fails(store.multi(await store.watch("step"), ("get", "n")), stores.WatchError)
            await store.watch("n")
            await store.incr("n")
            await store.unwatch()
            assert await store.multi(await store.watch("step"), ("get", "n")) == [2]
            """
        self.script("stores.Redis.one()", body)
        self.quorate("check model.py", 0)

    def test_a_blocking_pop_waits_for_the_end_of_a_script_or_its_timeout(self):
        head = """
            timing(delay=0)
            class Redis(stores.Redis):
                def replace(self):
                    self.rpush("a", 1)
                    self.delete("a")
                    self.rpush("b", 2)
            """
        body = """
            assert await store.blpop("a", 0.5) is None
            popping = spawn(store.blpop(["a", "b"]))
            await sleep(1)
            await store.replace()
            assert await popping == ("b", 2) and not await store.exists("b")
            """
        self.script("Redis.one(socket_timeout=None)", body, head)
        self.quorate("check model.py", 0)
        self.script("stores.Redis.one(socket_timeout=None)", 'await store.blpop("a", 1)\nawait store.blpop("a")')
        self.quorate("check model.py", 1, "the blocking pop of client times out", "BLPOP a 0")


class Others(StoreCase):
    def test_etcd_orders_keys_by_their_bytes_and_watches_from_a_revision(self):
        body = """
            read = await store.get_prefix_response("")
            assert [found.key for found in read.kvs] == ["10", "9", "a"]
            await store.delete("a")
            past = await store.watch("a", start_revision=read.header.revision + 1)
            future = await store.watch_prefix("a", start_revision=read.header.revision + 3)
            await store.put("a", 2)
            await store.put("a", 3)
            assert [(await anext(stream)).value for stream in (past, past, future)] == [None, 2, 3]
            """
        self.script('stores.Etcd.one(keys={"10": 1, "9": 1, "a": 1})', body)
        self.quorate("check model.py", 0)

    def test_a_property_finds_a_body_in_the_queue(self):
        tail = '@always\ndef no_poison():\n    assert "poison" not in store.messages'
        self.script("stores.Queue.one()", 'await store.put("poison")', tail=tail)
        self.quorate("check model.py", 1, "no-poison is violated")

    @long
    def test_a_table_has_a_thousand_rows(self):
        body = """
            assert await store.update("t", where=lambda row: row["id"] > 0, n=lambda row: row["n"] + 1) == 999
            assert len(await store.select("t", lambda row: 1 // (1 - row["n"]), order_by="id", limit=1)) == 1
            """
        tail = '@always\ndef small():\n    assert all(store.get("t", id)["n"] < 2 for id in range(1000))'
        self.script('stores.Sql.one(rows={("t", id): {"n": 0} for id in range(1000)})', body, tail=tail)
        self.quorate("check model.py", 0)


class ZooKeeper(StoreCase):
    def test_results_and_errors_are_those_of_kazoo(self):
        body = """
            await store.start()
            assert await store.create("/a/b/n-", 1, ephemeral=True, sequence=True, makepath=True) == "/a/b/n-0000000000"
            data, stat = await store.get("/a/b/n-0000000000")
            assert data == 1 and stat.ephemeralOwner == store.session_id()
            assert (await store.set("/c/d", 2, version=0)).version == 1
            assert await fails(store.set("/c/d", 3, version=0), stores.BadVersionError)
            assert await fails(store.delete("/c"), stores.NotEmptyError) and await store.exists("/x") is None
            await store.stop()
            await store.start()
            assert await store.get_children("/a/b") == [] and await store.ensure_path("/a")
            """
        self.script('stores.ZooKeeper.one(nodes={"/c/d": 1})', body)
        self.quorate("check model.py", 0)

    def test_an_expiry_fails_a_call_in_two_ways(self):
        body = 'with suppress(stores.{}):\n    await store.create("/a", b"x")\n    await store.exists("/a")'
        for caught, other in [("SessionExpiredError", "ConnectionLoss"), ("ConnectionLoss", "SessionExpiredError")]:
            self.script("stores.ZooKeeper.one(expiries=1)", body.format(caught))
            self.quorate("check model.py", 1, f"panicked: {other}")
        self.script("stores.ZooKeeper.one(expiries=1)", body.format("ZookeeperError"))
        self.quorate(crash("zookeeper"), 0)

    def test_an_expiry_can_lose_the_answer_to_a_write(self):
        body = """
            with suppress(stores.SessionExpiredError):
                BEFORE
                if await fails(store.create("/a", b"x"), stores.ConnectionLoss):
                    assert not await store.exists("/a"), "it has taken effect"
            """
        for before in ('await fails(store.exists("/a"), stores.ConnectionLoss)', "pass"):
            self.script("stores.ZooKeeper.one(expiries=1)", body.replace("BEFORE", before))
            self.assertNotIn("~bytes", self.quorate("check model.py", 1, "it has taken effect", "/a = b'x'"))

    @long
    def test_a_lock_survives_the_crash_of_its_holder_and_not_its_pause(self):
        self.copy("examples/ephemeral.py")
        self.quorate("check ephemeral.py", 0)
        self.quorate("check ephemeral.py --crashes 0 --reduce symmetry --property one-at-a-time", 0)
        self.quorate("check ephemeral.py --deviation persistent", 1, "all-finish is violated")
        self.quorate(
            "check ephemeral.py --crashes 0 -p expiries=1", 1, "one-at-a-time is violated", "session of worker"
        )

    def test_a_session_resumes_or_expires_after_a_lost_connection(self):
        self.model("""
            from contextlib import suppress
            from quorate import stores
            class Client(Node):
                seen = ()
                async def run(self):
                    zk.add_listener(self.changed)
                    with suppress(stores.ConnectionLoss, stores.SessionExpiredError):
                        await zk.create("/a", ephemeral=True)
                        await zk.exists("/a", watch=self.fired)
                def changed(self, state):
                    self.seen += (state,)
                def fired(self, event):
                    self.seen += (event.type,)
            zk, client = stores.ZooKeeper.one(), Client.one()
            @sometimes
            def resumes():
                return client.seen == ("SUSPENDED", "NONE", "CONNECTED") and "/a" in zk.nodes
            @sometimes
            def expires():
                return client.seen == ("SUSPENDED", "NONE", "LOST", "CONNECTED")
            @no_deadlock
            def knows():
                assert [it for it in client.seen if it != "NONE"][-1:] in ([], ["CONNECTED"])
                assert "NONE" not in client.seen or ("LOST" in client.seen) != bool(zk.exists("/a"))
            """)
        self.quorate("check model.py --partitions 1", 0)
        self.quorate(crash("zookeeper"), 0)
