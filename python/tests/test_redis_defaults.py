"""`stores.Redis` is a default server with a default client of redis-py."""

import re

from support import StoreCase

CRASH = "--crashes 1,redis"


class Results(StoreCase):
    def test_results_do_not_depend_on_how_the_model_compares_them(self) -> None:
        body = """
            assert await store.set("a", 1, nx=True) is True
            missed = await store.set("a", 2, nx=True)
            assert missed is None and missed is not False and await store.set("b", 2, xx=True) is None
            await store.sadd("s", "x")
            flags = await store.hsetnx("h", "f", 1), await store.hsetnx("h", "f", 2), await store.sismember("s", "x")
            assert repr(flags) == "(1, 0, 1)"
            """
        self.script("stores.Redis.one()", body)
        self.assertNotIn("warning", self.quorate("check model.py", 0))

    def test_a_set_that_has_failed_does_not_count_for_a_quorum(self) -> None:
        body = """
            assert await quorum([store.set("lock", 2, nx=True)], 1) is None
            assert await quorum([store.get("missing")], 1) == [None]
            """
        self.script('stores.Redis.one(data={"lock": 1})', body)
        self.quorate("check model.py", 0)

    def test_a_tuple_has_several_keys_and_a_token_is_one(self) -> None:
        body = """
            token = unique_token()
            await store.mset({token: 3, ("a", "b"): 4})
            assert await store.mget(("a", "b")) == [1, 2] and await store.mget(token) == [3]
            assert await store.mget([("a", "b")]) == [4] and await store.blpop(("x", "list"), 1) == ("list", 5)
            """
        self.script('stores.Redis.one(data={"a": 1, "b": 2, "list": [5]})', body)
        self.quorate("check model.py", 0)

    def test_execute_command_converts_a_reply(self) -> None:
        body = """
            assert await store.execute_command("set", "k", 1) is True
            assert await store.execute_command("SET", "k", 2, "GET") is False
            assert await store.execute_command("HGETALL", "h") == {"f": 1}
            assert await store.execute_command("MGET", "k", "x") == [2, None]
            """
        self.script('stores.Redis.one(data={"h": {"f": 1}})', body)
        self.assertNotIn("warning", self.quorate("check model.py", 0))

    def test_a_number_and_its_text_are_refused_where_both_name_one_thing(self) -> None:
        store = 'stores.Redis.one(data={1: "v", "h": {2: "v"}, "z": stores.SortedSet({3: 0})})'
        for call, text in (
            ('get("1")', "1 and '1' for the same key"),
            ('mget("h", "1")', "1 and '1' for the same key"),
            ('multi(None, ("get", 7), ("get", "7"))', "7 and '7' for the same key"),
            ('hset("h", mapping={"1": 0, "2": 0})', "2 and '2' for the same member of `h`"),
            ('zadd("z", {"3": 1}, ch=True)', "3 and '3' for the same member of `z`"),
        ):
            with self.subTest(call):
                self.script(store, f"await store.{call}")
                self.quorate("check model.py", 2, "cannot be checked", text)

        self.script('stores.Redis.one(data={1: "v", "1": "w"})', "pass")
        self.quorate("check model.py", 2, "1 and '1' for the same key")
        self.script(
            store, 'await store.hset("h", "1", "2")\nawait store.zadd("z", {"2": 3})\nawait store.set("2", "1")'
        )
        self.quorate("check model.py", 0)


class Durability(StoreCase):
    BODY = """
        with suppress(ConnectionError):
            await store.set("k", "old")
            self.done = await store.set("k", "new") and "written"
        return
        """
    TAIL = '@always\ndef never_old():\n    return client.done != "written" or store.get("k") != "old"'

    def test_a_default_server_can_restart_from_a_snapshot(self) -> None:
        for options, code in (("", 1), ('durability="none"', 0), ('durability="always"', 0)):
            with self.subTest(options):
                self.script(f"stores.Redis.one({options})", self.BODY, tail=self.TAIL)
                self.quorate(f"check model.py {CRASH} --property never-old", code)

    def test_snapshots_add_no_states_unless_the_server_can_crash(self) -> None:
        def count(options: str) -> object:
            self.script(
                f"stores.Redis.one({options})", self.BODY, tail="@always\ndef small():\n    return len(store.data) < 2"
            )
            printed = self.quorate("check model.py --loss 1 --property small --search full", 0)
            return re.findall(r"(\S+) distinct states", printed)[0]

        self.assertEqual(count(""), count('durability="none"'))


class Waiting(StoreCase):
    def test_a_pop_that_outlasts_the_socket_timeout_is_refused(self) -> None:
        for call in ('blpop("a")', 'brpop("a", 5)', 'blmove("a", "b", 7.5)', 'execute_command("blpop", "a", 0)'):
            with self.subTest(call):
                self.script('stores.Redis.one(data={"a": [1]})', f"await store.{call}")
                self.quorate("check model.py", 2, "`Redis.one(socket_timeout=None)`", "such as `timeout=1`")

    def test_a_pop_may_wait_as_long_as_its_client_does(self) -> None:
        for options, call in (
            ("", 'blpop("a", 4.5)'),
            ("", 'multi(None, ("blpop", "a"))'),
            ("socket_timeout=None", 'blpop("a")'),
            ("socket_timeout=60", 'blpop("a", 30)'),
        ):
            with self.subTest(call):
                self.script(f'stores.Redis.one(data={{"a": [1]}}, {options})', f"assert await store.{call}")
                self.quorate("check model.py", 0)

    def test_the_notice_of_an_expiry_comes_within_the_stated_delay(self) -> None:
        body = """
            notices = await store.subscribe("__keyspace__")
            await sleep(1)
            await store.set("k", 1, ex=2)
            assert await anext(notices) == "k"
            assert await wait_for(anext(notices), WAIT) == "k" and not await store.exists("k")
            """
        head = 'timing(delay=0)\nWAIT = param("wait", 3)'
        self.script("stores.Redis.one()", body, head)
        self.quorate("check model.py", 2, "`Redis.one(notice_delay=1)`", "a delay of 0")
        self.script("stores.Redis.one(notice_delay=0)", body, head)
        self.quorate("check model.py", 0)
        self.script("stores.Redis.one(notice_delay=2)", body, head)
        self.quorate("check model.py", 1, "k expires", "TimeoutError")
        self.quorate("check model.py -p wait=5", 0)

    def test_a_key_is_gone_before_its_late_notice(self) -> None:
        body = 'await store.set("k", 1, ex=1)\nawait sleep(2)\nassert not await store.exists("k")'
        self.script("stores.Redis.one(notice_delay=3)", body, "timing(delay=0)")
        self.quorate("check model.py", 0)


class SortedSets(StoreCase):
    SEMAPHORE = """
        from quorate import stores
        timing(delay=1, horizon=8, tick=1)
        SCORE = param("score", "counter", options=["counter", "clock", "equal"])
        class Client(Node):
            working = False
            async def run(self):
                name = unique_token()
                score = await redis.incr("n") if SCORE == "counter" else now() if SCORE == "clock" else 0
                await redis.zadd("claims", {name: score})
                if await redis.zrank("claims", name) == 0 and (SCORE == "clock" or await redis.zcard("claims") == 1):
                    self.working = True
                    await sleep(1)
                    self.working = False
                await redis.zrem("claims", name)
        redis, clients = stores.Redis.one(), Client.many(2)
        @always
        def within_limit():
            return sum(client.working for client in clients) <= 1
        """

    def test_a_late_claim_with_an_early_score_breaks_a_semaphore(self) -> None:
        self.model(self.SEMAPHORE)
        self.quorate("check model.py -p score=clock", 1, "within-limit is violated", "ZRANK claims")
        self.quorate("check model.py", 0)

    def test_a_tie_of_unique_tokens_leaves_a_check_undecided(self) -> None:
        self.model(self.SEMAPHORE)
        self.quorate("check model.py -p score=equal", 3, "unique tokens that have equal scores")

    def test_members_are_in_the_order_of_their_scores_and_then_of_their_bytes(self) -> None:
        body = """
            assert await store.zadd("z", {9: 1, 10: 1.0, "a": 5}) == 2
            assert await store.zrange("z", 0, -1, withscores=True) == [(10, 1), (9, 1), ("b", 2), ("a", 5)]
            assert await store.zrangebyscore("z", "(1", float("inf"), 0, 1) == ["b"]
            assert await store.zadd("z", {"a": -9}, incr=True, gt=True) is None
            assert await store.multi(None, ("zpopmax", "z"), ("zremrangebyscore", "z", 0, 1.5)) == [[("a", 5)], 2]
            """
        tail = '@no_deadlock\ndef rest():\n    return store.data["z"].scores == {"b": 2} and store.zrank("z", "b") == 0'
        self.script('stores.Redis.one(data={"z": stores.SortedSet({"a": 0, "b": 2})})', body, tail=tail)
        self.quorate("check model.py", 0)

    def test_a_score_with_a_fraction_is_refused(self) -> None:
        self.script("stores.Redis.one()", 'await store.zadd("z", {"a": 0.5})')
        self.quorate("check model.py", 2, "scores that are no whole numbers")
