"""The time that a key or a hidden message has left, also across a restart."""

from support import StoreCase, long

TIMED = "timing(delay=0, tick=1)"
CRASH = """--crashes '{total=1,of=["store"]}'"""
NO_CLOCK = "need the time that a key has left, and this Redis has no clock"

LEASE = """
    from quorate import stores
    timing(delay=0)

    class Client(Node):
        inside = False

        async def run(self):
            await sleep(0, at_most=2)
            try:
                is_acquired = {acquire}
            except ConnectionError:
                return
            if is_acquired:
                self.inside = True
                await sleep(2)
                self.inside = False

    store = stores.{store}
    clients = Client.many(2)

    @always
    def exclusive():
        assert sum(client.inside for client in clients) <= 1
"""
SET = 'await store.set("lock", 1, nx=True, ex=3)'


def redis(options: str = "") -> str:
    return f'Redis.one(name="store", {options})'


class TimeLeft(StoreCase):
    def test_commands_see_the_time_pass(self) -> None:
        body = """
            assert await store.pttl("k") == -2
            await store.set("k", 1)
            assert await store.ttl("k") == -1
            assert not await store.expire("k", 9, gt=True) and not await store.expire("k", 9, xx=True)
            assert await store.expire("k", 5, lt=True) and not await store.expire("k", 9, nx=True)
            assert await store.pttl("k") == 5000
            await sleep(2)
            await store.set("k", 2, keepttl=True)
            assert await store.multi(None, ("pttl", "k"), ("ttl", "k")) == [3000, 3]
            assert not await store.expire("k", 3, gt=True) and not await store.pexpire("k", 4000, lt=True)
            assert await store.expire("k", 4, gt=True) and await store.pttl("k") == 4000
            assert await fails(store.expire("k", 1, gt=True, lt=True), stores.ResponseError)
            """
        tail = '@sometimes\ndef last_second():\n    return store.pttl("k") == 1000'
        self.script("stores.Redis.one()", body, TIMED, tail)
        self.assertEqual(self.verdicts("check model.py", 0)["last-second"], "reachable")

    @long
    def test_each_spelling_gets_a_clock_in_timed_mode_and_is_refused_otherwise(self) -> None:
        for call in (
            'ttl("k")',
            'execute_command("ttl", "k")',
            'multi(None, ("ttl", "k"))',
            'execute_command("PEXPIRE", "k", 1000, "lt")',
            'expire("k", 1, False, False, True)',
        ):
            with self.subTest(call):
                self.script('stores.Redis.one(data={"k": 1}, ttl={"k": 2000})', f"await store.{call}", TIMED)
                self.quorate("check model.py", 0)
        self.quorate("""check model.py --timing '{mode="asynchronous"}'""", 2, "cannot be checked", NO_CLOCK)

    def test_a_time_between_two_ticks_is_found(self) -> None:
        body = 'await store.set("k", 1, ex=2)\nawait sleep(0, at_most=2)\nassert not 0 < await store.pttl("k") < 1000'
        self.script("stores.Redis.one()", body, "timing(delay=0)")
        self.quorate("check model.py", 1, "ticks of 500 ms")

    @long
    def test_a_takeover_shortly_before_the_expiry_is_violated(self) -> None:
        self.model(LEASE.format(store=redis(), acquire=f'{SET} or await store.pttl("lock") in range(2000)'))
        self.quorate("check model.py", 1, "exclusive is violated")

    def test_a_refused_step_is_no_cause(self) -> None:
        head = """
            BLIND = deviation("blind")
            class Scripted(stores.Redis):
                def renew(self):
                    return self.pexpire("k", 1000 if BLIND else max(1000, self.pttl("k")))
            """
        self.script('Scripted.one(data={"k": 1}, ttl={"k": 9})', "assert not await store.renew()", head)
        printed = self.quorate("check model.py --deviation blind", 1, "the protocol has the deviation blind")
        self.assertNotIn("no clock", printed)


class Restarts(StoreCase):
    @long
    def test_a_lease_survives_a_restart_only_if_it_is_saved(self) -> None:
        for durability, code in (("always", 0), ("everysec", 1), ("none", 1)):
            with self.subTest(durability):
                self.model(LEASE.format(store=redis(f"durability={durability!r}"), acquire=SET))
                self.quorate(f"check model.py {CRASH}", code)

    def test_each_saved_deadline_runs_on_during_the_downtime(self) -> None:
        body = """
            await sleep(1)
            with suppress(ConnectionError):
                await store.expire("k", 4)
                if now() == 1:
                    await sleep(0, at_most=5)
                    left = await store.ttl("k")
                    deadline = now() + left if left >= 0 else None
                    assert deadline in {allowed} or left == -2 and now() >= min({allowed})
            """
        for durability, allowed, code in (("always", [5], 0), ("everysec", [3, 5], 0), ("everysec", [5], 1)):
            with self.subTest(durability=durability, allowed=allowed):
                store = redis(f'data={{"k": 1}}, ttl={{"k": 3000}}, durability={durability!r}')
                head = "timing(delay=0, tick=1, horizon=6)"
                self.script(f"stores.{store}", body.format(allowed=allowed), head, "connect(client, store)")
                self.quorate(f"check model.py {CRASH} --property handlers-behave", code)

    def test_a_hidden_message_stays_hidden_and_comes_back(self) -> None:
        queue = 'Queue.one(name="store", messages=["job"], duplicates=0, retries=0)'
        for visibility, code in ((3, 0), (2, 1)):
            self.model(LEASE.format(store=queue, acquire=f"await store.receive({visibility})"))
            self.quorate(f"check model.py {CRASH}", code)

        body = """
            with suppress(ConnectionError):
                await store.receive(2)
                await sleep(3)
                await wait_for(store.receive(2), 1)
            """
        self.script(f"stores.{queue}", body, TIMED)
        self.quorate(f"check model.py {CRASH} --property handlers-behave", 0)


class NoTime(StoreCase):
    def test_a_visibility_of_0_hides_nothing(self) -> None:
        body = "await store.receive(0)\nawait wait_for(store.receive(0), 1)"
        self.script('stores.Queue.one(messages=["job"])', body, TIMED)
        self.quorate("check model.py", 0)
