"""A store has the runs of its real server and client, whatever the source of the model looks like."""

import re

from support import PYTHON, StoreCase

TWO_CLIENTS = """
    from quorate import stores
    class Writer(Node):
        is_done = False
        async def run(self):
            await zk.set("/config", 2)
            self.is_done = True
    class Reader(Node):
        has_begun, seen = False, None
        async def run(self):
            await sleep()
            self.has_begun = True
            self.seen, _ = await zk.get("/config")
    zk, writer, reader = stores.ZooKeeper.one(nodes={"/config": 1}, OPTIONS), Writer.one(), Reader.one()
    @leads_to(when=lambda: writer.is_done and not reader.has_begun)
    def sees_the_write(): return reader.seen == 2
    """


class Sources(StoreCase):
    def test_children_with_equal_keys_come_in_any_order(self):
        for key, code in (("len", 1), ("str", 0)):
            body = f'assert min(await store.get_children("/"), key={key}) == "a"'
            self.script('stores.ZooKeeper.one(nodes={"/a": 1, "/b": 1})', body)
            self.quorate("check model.py", code)

    def test_a_read_is_stale_although_the_clients_hear_only_from_zookeeper(self):
        for options, code in (("", 1), ("stale_reads=False", 0)):
            self.model(TWO_CLIENTS.replace("OPTIONS", options))
            self.quorate("check model.py", code)

    def test_lag_lasts_for_any_time_unless_it_is_stated(self):
        timed = TWO_CLIENTS.replace("await sleep()", "await sleep(3)") + "timing(delay=0)\n"
        for options, code in (("", 1), ("longest_lag=4", 1), ("longest_lag=2", 0)):
            self.model(timed.replace("OPTIONS", options))
            self.quorate("check model.py", code)

    def test_no_store_asks_for_an_edition(self):
        files = [*(PYTHON / "quorate").rglob("*.py"), *(PYTHON.parent / "models/stores").rglob("*.rs")]
        asking = [it.name for it in files if re.search(r"(has|is)_former|[\"']edition\b", it.read_text())]
        self.assertEqual(asking, ["released.rs"])


class Clients(StoreCase):
    def test_redis_py_repeats_a_command_to_a_paused_server(self):
        for options, code in (("retries=10", 1), ("socket_timeout=None", 0)):
            self.script(f"stores.Redis.one({options})", 'assert await store.incr("n") == 1')
            self.quorate("check model.py --pauses 1", code, *["its call to redis times out"] * code)
            self.quorate("check model.py --pauses 1,client", 0)

    def test_without_retries_a_timeout_is_no_connection_error(self):
        body = 'try:\n    await store.incr("n")\nexcept ConnectionError:\n    pass'
        self.script("stores.Redis.one(retries=0)", body)
        self.quorate("check model.py --pauses 1", 1, "ReadTimeout")

    def test_one_pause_lets_all_open_calls_time_out(self):
        calls = 'store.incr("a"), store.incr("b")'
        body = f"results = await gather({calls}, return_exceptions=True)\nassert 1 in results"
        self.script("stores.Redis.one(retries=0)", body)
        self.quorate("check model.py", 0)
        self.quorate("check model.py --pauses 1", 1, "AssertionError")

    def test_redis_py_repeats_a_command_on_a_slow_network(self):
        for delay, code in ((2, 0), (3, 1)):
            self.script("stores.Redis.one(retries=1)", 'await store.set("k", 1)', f"timing(delay={delay}, tick=1)")
            self.quorate("check model.py", code)

    def test_time_can_pass_before_redis_py_repeats_a_command(self):
        self.script("stores.Redis.one()", 'await wait_for(store.get("k"), 1)', "timing(delay=0)")
        self.quorate("check model.py --loss 1", 1, "TimeoutError")

    def test_a_connection_of_psycopg_keeps_its_locks_when_a_statement_is_cancelled(self):
        body = """
            holder, waiter = await store.connect(autocommit=True), await store.connect(autocommit=True)
            await holder.advisory_lock(1)
            await waiter.advisory_lock(2)
            await fails(wait_for(waiter.advisory_lock(1), 1), TimeoutError)
            assert not await holder.try_advisory_lock(2)

            await holder.advisory_unlock(1)
            assert not await waiter.advisory_unlock(1)
            """
        self.script("stores.Sql.one()", body)
        self.quorate("check model.py", 0)

    def test_a_connection_of_psycopg_must_state_its_autocommit(self):
        for argument, code in (("", 3), ("autocommit=True", 0)):
            self.script("stores.Sql.one()", f"await store.connect({argument})")
            self.quorate("check model.py", code, *["pass `autocommit=True`"] * bool(code))

    def test_both_clients_of_redis_py_are_explored_unless_the_model_states_one(self):
        listen = 'news = await store.subscribe("news")\nawait news.confirmed()\n'
        listen += "await fails(wait_for(anext(news), 1), TimeoutError)"
        for body, fault in (
            ('await store.get("k")', "--loss 1"),
            ('await store.get("k")', "--pauses 1"),
            (listen, "--loss 1"),
        ):
            for options, code in (("", 1), ("retries=10", 0)):
                with self.subTest(body=body, fault=fault, options=options):
                    self.script(f"stores.Redis.one({options})", body)
                    self.quorate(f"check model.py {fault} --property handlers-behave", code)
