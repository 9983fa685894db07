"""When sessions and keys end, and which tick a verdict about that rests on."""

from laws.explorer import Explorer
from support import StoreCase, long

PAUSE = """--pauses '{total=1,of=["redis"]}'"""
HOLDER = """
    from contextlib import suppress
    from quorate import stores
    timing(delay=0, tick=1)

    class Holder(Node):
        holds = False

        def on_state(self, state):
            self.set_timer(self.stop, state, ms={after_notice} * 1000)

        def stop(self, reason):
            self.holds = False

        async def run(self):
            zk.add_listener(self.on_state)
            with suppress(stores.ZookeeperError):
                self.holds = bool(await zk.create("/lock", ephemeral=True))
                self.set_timer(self.stop, "done", ms={after_request} * 1000)

    zk, holder = stores.ZooKeeper.one(timeout=6), Holder.one()

    @always
    def has_node():
        assert not holder.holds or "/lock" in zk.nodes
"""
BUSY_HOLDER = """
    from contextlib import suppress
    from quorate import stores
    timing(delay=0, tick=1)

    class Holder(Node):
        holds = has_stopped = False

        async def on_state(self, state):
            if {work}:
                await sleep({work})
            self.has_stopped = True

        async def run(self):
            zk.add_listener(self.on_state)
            with suppress(stores.ZookeeperError):
                self.holds = bool(await zk.create("/lock", ephemeral=True))
                for _ in range({calls}):
                    await sleep(1)
                    send(zk.exists("/lock"))

    zk, holder = stores.ZooKeeper.one(timeout=6), Holder.one()

    @always
    def has_node():
        assert not holder.holds or holder.has_stopped or "/lock" in zk.nodes
"""
OVERTAKEN_HOLDER = """
    from contextlib import suppress
    from quorate import stores
    timing(delay=0, tick=1)

    class Holder(Node):
        holds = False

        async def on_state(self, state):
            await sleep(1)
            self.holds = False

        async def run(self):
            zk.add_listener(self.on_state)
            with suppress(stores.ZookeeperError):
                self.holds = bool(await zk.create("/lock", ephemeral=True))
                await sleep(1)
                {request}
                send(witness.hear())

    class Witness(Node):
        has_heard = False

        def hear(self):
            self.has_heard = True

    zk, holder, witness = stores.ZooKeeper.one(timeout=6), Holder.one(), Witness.one()

    @always
    def has_node():
        assert not (witness.has_heard and holder.holds) or "/lock" in zk.nodes
"""


class Sessions(StoreCase):
    def test_a_session_may_end_two_thirds_of_its_timeout_after_its_connection(self) -> None:
        self.copy("tests/cuts/session_end.py")
        for timeout, seconds, code in ((9, 6, 1), (10, 6, 0), (10, 7, 1)):
            self.quorate(f"check session_end.py -p timeout={timeout} -p seconds={seconds}", code)

    def test_a_client_learns_of_a_partition_a_third_of_the_timeout_before_that(self) -> None:
        for seconds, code in ((1, 0), (2, 1)):
            self.model(HOLDER.format(after_notice=seconds, after_request=7))
            self.quorate("check model.py --partitions 1", code)
            self.quorate("""check model.py --partitions '{total=1,cut=["holder -> zookeeper"]}'""", code)

    def test_a_request_in_a_partition_postpones_the_warning(self) -> None:
        """With 6 s, kazoo gives up 4 s after its last request. So one after 1 s leaves 1 s of the lead of 2."""
        for work, calls, code in ((1, 0, 0), (1, 1, 1), (0, 1, 0), (0, 2, 1)):
            self.model(BUSY_HOLDER.format(work=work, calls=calls))
            self.quorate("check model.py --partitions 1", code)

    def test_a_request_that_the_partition_overtakes_postpones_it_too(self) -> None:
        """The witness gets a message that was sent after the request, so the partition cannot have begun earlier."""
        for request, code in (("pass", 0), ('send(zk.exists("/lock"))', 1)):
            self.model(OVERTAKEN_HOLDER.format(request=request))
            self.quorate("""check model.py --partitions '{total=1,cut=["holder <-> zookeeper, witness"]}'""", code)

    @long
    def test_a_session_has_its_whole_timeout_after_a_request(self) -> None:
        for seconds, code in ((5, 0), (6, 1)):
            self.model(HOLDER.format(after_notice=7, after_request=seconds))
            self.quorate("check model.py --partitions 1", code)


class PausedRedis(StoreCase):
    def test_no_command_finds_a_key_after_its_deadline(self) -> None:
        head = """
            timing(delay=0)
            class Redis(stores.Redis):
                def peek(self):
                    return self.get("k")
            """
        body = """
            way = await choose(0, 1, 2)
            await sleep(2)
            if way == 0:
                assert await store.peek() is None
            if way == 1:
                assert await store.multi(await store.watch("k"), ("get", "k")) == [None]
            assert await store.incr("k") == 1
            await sleep(1)
            assert await store.get("k") == 1
            """
        self.script('Redis.one(data={"k": 5}, ttl={"k": 1000}, socket_timeout=None)', body, head)
        self.quorate(f"check model.py {PAUSE}", 0)

    def test_a_request_at_the_deadline_may_find_the_key(self) -> None:
        body = 'await sleep(1)\nassert await store.get("k") is None'
        self.script('stores.Redis.one(data={"k": 5}, ttl={"k": 1000})', body, "timing(delay=0)")
        self.quorate(f"check model.py {PAUSE}", 1)

    def test_a_late_expiry_has_no_client(self) -> None:
        head = """
            timing(delay=0)
            class Changes(History):
                is_deleted = False
                def add(self, client, key, old, new):
                    self.is_deleted |= client is not None
            changes = Changes()
            """
        store = 'stores.Redis.one(data={"k": 5}, ttl={"k": 1000}, on_change=changes.add, retries=10)'
        tail = "@always\ndef only_expires():\n    assert not changes.is_deleted"
        self.script(store, 'await sleep(2)\nawait store.get("k")', head, tail)
        self.quorate(f"check model.py {PAUSE}", 0)


class Progress(StoreCase):
    def test_a_goal_that_time_alone_reaches_is_no_deadlock(self) -> None:
        self.model("""
            timing(delay=0, tick=1)

            class Waiter(Node):
                left = 4
                age = 0
                done = False

                def on_tick(self):
                    self.left = max(self.left - 1, 0)
                    self.age += 1
                    assert self.age < 9

                async def run(self):
                    await sleep(1)
                    await sleep(1)
                    self.done = True
                    while True:
                        self.age = 0
                        await sleep(2)

            waiter = Waiter.one()

            @no_deadlock
            def runs_out():
                return waiter.left == 0

            @no_deadlock
            def wakes():
                return waiter.done

            @no_deadlock
            def grows_old():
                return waiter.age > 5
            """)
        verdicts = self.verdicts("check model.py", 1)
        self.assertEqual([name for name, verdict in verdicts.items() if verdict != "holds"], ["grows-old"])

    def test_only_a_task_that_stays_at_its_line_is_shown_as_waiting(self) -> None:
        body = 'while not await store.get("k"):\n    await sleep(1)'
        self.script("stores.Redis.one()", body, "timing(delay=0)")
        self.assertNotIn("waiting", self.quorate("check model.py", 1, "no step makes progress"))


class Ticks(StoreCase):
    def test_two_comparisons_within_a_tick_are_found_or_the_tick_is_named(self) -> None:
        head = """
            async def extend():
                await sleep(0, at_most=1)
                return await store.expire("k", 2, gt=True)
            """
        store = 'stores.Redis.one(data={"k": 1}, ttl={"k": 2000})'
        body = "assert not all(await gather(extend(), extend()))"
        self.script(store, body, head, "timing(delay=0)")
        self.quorate("check model.py", 1, "ticks of 500 ms")
        self.script(store, body, head, "timing(delay=0, tick=1)")
        self.quorate("check model.py", 0, "with time in steps of 1000 ms")

    def test_a_warning_of_a_shorter_tick_is_reported_once(self) -> None:
        self.copy("tests/cuts/caveat_between_ticks.py")
        printed = self.quorate("check caveat_between_ticks.py --deny fixed-order", 3)
        self.assertEqual(printed.count("[fixed-order]"), 1)

    def test_a_search_from_a_step_has_that_warning_unless_it_is_allowed(self) -> None:
        source = self.copy("tests/cuts/caveat_between_ticks.py").read_text()
        self.write("model.py", source.replace('"tick", 0', '"tick", 1'))
        for allowed, tone in (("", "doubtful"), ('allow = { fixed-order = "no property reads the order" }', "good")):
            self.write("spec.toml", f'[[check]]\nname = "one"\nprotocol = "model.py"\n{allowed}')
            explorer = Explorer(self, "spec.toml")
            start = explorer.start()
            last = explorer.get("options", code=start)["possible"][-1]["index"]
            status = explorer.search(explorer.get("run", code=start, at=0, take=last)["code"], 1, check=0)

            self.assertEqual(status["headline"]["tone"], tone, status)
            self.assertNotIn("hit its limit", str(status))

    def test_times_and_numbers_at_their_limits(self) -> None:
        body = """
            await store.set("k", -1, ex=50 * 86400)
            assert await fails(store.execute_command("DECRBY", "k", -(2**63)), stores.ResponseError)
            """
        self.script("stores.Redis.one()", body, "timing(delay=0)")
        self.quorate("check model.py", 0)
