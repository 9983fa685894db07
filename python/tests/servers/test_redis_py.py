"""`stores.Redis` against redis-py on a real server: the names, the order of arguments, and the results."""

import inspect
import random
import subprocess
import sys
import warnings
from pathlib import Path

import redis

sys.path[:0] = [str(Path(__file__).resolve().parents[up]) for up in (1, 2)]

from effort import case_count, seeds  # noqa: E402
from quorate import _nodes, stores  # noqa: E402
from support import StoreCase  # noqa: E402

METHODS = {name: it.__wrapped__ for name, it in vars(stores.Redis).items() if isinstance(it, _nodes.Local)}
OWN = {"multi", "subscribe"}
"""redis-py has these on other objects, so no call of its client can mean them."""
COMMANDS = sorted(METHODS.keys() - OWN - {"execute_command", "pttl", "ttl", "unwatch", "watch"})
"""The time that a key has left depends on the clock. `models/conform/redis/deadline_tests.rs` compares it."""
KEYS = ["a", "b", "c"]
ARGUMENTS = {
    **dict.fromkeys(["name", "names", "args", "first_list", "second_list", "channel"], KEYS),
    **dict.fromkeys(["key", "value", "values", "message"], ["x", "y", 7]),
    **dict.fromkeys(["amount", "count", "start", "end"], [-1, 0, 1, 2]),
    **dict.fromkeys(["nx", "xx", "keepttl", "get"], [False, False, True]),
    **dict.fromkeys(["gt", "lt"], [False]),
    **dict.fromkeys(["ex", "px"], [None, None, 9_000_000]),
    **dict.fromkeys(["time", "time_ms"], [9_000_000, 9_000_000, 0]),
    **dict.fromkeys(["src", "dest"], ["LEFT", "RIGHT"]),
    **dict.fromkeys(["ifeq", "ifne"], [None, None, None, "x", 7]),
    "keys": ["a", ["b", "c"], ("c", "a")],
    "mapping": [{"a": 7}, {"b": "x", "c": "y"}],
    "items": [None, ["x", "y"]],
    "timeout": [0.01],
}
OF_SORTED_SETS = {
    **ARGUMENTS,
    **dict.fromkeys(["gt", "lt", "ch", "incr", "desc", "withscores"], [False, False, True]),
    **dict.fromkeys(["min", "max"], [-1, 0, 1, 2, 1.5, "(1", "-inf", "+inf"]),
    "name": ["a", "a", "b"],
    "mapping": [{7: 2}, {"x": -1}, {"x": 1, "y": 1, 7: 0}, {"y": 2.0, 7: 2, 10: 2}],
    "num": [-1, 0, 1, 2],
}


def parameters(function):
    """Without those that only a keyword can set."""
    return [it for it in inspect.signature(function).parameters.values() if it.kind is not it.KEYWORD_ONLY][1:]


def random_call(name, chance, compares):
    """The text of a call by the signature of redis-py: first arguments by their place, and the others by name."""
    known = parameters(getattr(redis.Redis, name))[: len(parameters(METHODS[name]))]
    arguments = OF_SORTED_SETS if name[0] == "z" else ARGUMENTS
    if known[-1].kind is inspect.Parameter.VAR_POSITIONAL:
        names = [{"keys": "key"}.get(it.name, it.name) if it is known[-1] else it.name for it in [*known, known[-1]]]
        return f"{name}({', '.join(repr(chance.choice(arguments[it])) for it in names)})"
    by_place = chance.randint(0, len(known))
    texts = [
        f"{it.name}=" * (place >= by_place) + repr(chance.choice(arguments[it.name])) for place, it in enumerate(known)
    ]
    if name == "set" and compares:
        texts += [f"{it}={chance.choice(ARGUMENTS[it])!r}" for it in ("ifeq", "ifne")]
    return f"{name}({', '.join(texts)})"


def typed(value):
    """The model keeps the type of a number that it stores. A score is an int."""
    if isinstance(value, float):
        return int(value)
    if isinstance(value, list | tuple):
        return type(value)(map(typed, value))
    if isinstance(value, dict):
        return {typed(key): typed(item) for key, item in value.items()}
    return int(value) if isinstance(value, str) and value.lstrip("-").isdigit() else value


class RedisPy(StoreCase):
    def test_each_method_begins_with_the_parameters_of_redis_py(self):
        self.assertEqual({name for name in METHODS if not hasattr(redis.Redis, name)}, OWN)
        for name in METHODS.keys() - OWN:
            ours, theirs = (
                [(it.kind, it.default, it.kind is it.VAR_POSITIONAL or it.name) for it in parameters(method)]
                for method in (METHODS[name], getattr(redis.Redis, name))
            )
            self.assertEqual(ours, theirs[: len(ours)], name)

    def test_no_handler_of_the_node_has_a_name_of_redis_py(self):
        self.assertEqual([name for name in stores.Redis._methods if hasattr(redis.Redis, name)], [])

    def start_server(self, *options):
        socket = self.folder / "socket"
        command = ["redis-server", "--port", "0", "--unixsocket", socket, *options]
        server = subprocess.Popen(command, cwd=self.folder, stdout=subprocess.DEVNULL)
        self.addCleanup(server.wait)
        self.addCleanup(server.kill)
        self.wait_until(socket.exists)
        return server

    def client(self, **options):
        client = redis.Redis(unix_socket_path=str(self.folder / "socket"), decode_responses=True, **options)
        self.addCleanup(client.close)
        return client

    def connect(self):
        self.start_server("--save", "", "--hz", "100")
        return self.client()

    def test_random_calls_have_the_results_of_redis_py(self):
        warnings.simplefilter("ignore", DeprecationWarning)
        client = self.connect()
        # Redis has `DELEX`, `IFEQ` and `IFNE` from version 8.4 on.
        compares = tuple(map(int, client.info()["redis_version"].split("."))) >= (8, 4)
        commands = [name for name in COMMANDS if compares or name != "delex"]
        answered = set()
        for seed in seeds(case_count(3, 3)):
            chance = random.Random(seed)
            calls = []
            client.flushall()
            # Mostly commands of one type in a row, since the others only fail.
            names = sorted(
                [*commands, *["set", "zadd"] * 4] * 3,
                key=lambda it: ({"b": "l", "r": "l"}.get(it[0], it[0]), chance.random()),
            )
            for place, name in enumerate(names):
                for call in ["delete('a', 'b', 'c')"] * (place % 15 == 0) + [random_call(name, chance, compares)]:
                    try:
                        result = typed(eval(f"client.{call}"))
                    except (redis.DataError, ValueError):
                        continue
                    except redis.ResponseError:
                        result = "error"
                    else:
                        answered.add(call.partition("(")[0])
                    calls.append((call, result))
            self.assert_results(calls)
        self.assertEqual(sorted(answered), commands)

    def test_execute_command_has_the_results_of_redis_py(self):
        client = self.connect()
        lines = """PING, SET a 1, SET a 2 NX, SET a 3 GET, SETNX a 1, SETEX b 9000 x, PSETEX b 9000000 y, MSET a 1 b 2,
            MGET a c, EXPIRE a 9000, PEXPIRE c 9000, PERSIST a, DEL a b, HSET a x 1, HSETNX a x 2, HEXISTS a x,
            HGETALL a, RPUSH b x y, LRANGE b 0 -1, BLPOP b 1, SADD c x, SISMEMBER c x, DEL c, ZADD c 1 x 2 y 3 z,
            ZADD c INCR 1 x, ZSCORE c x, ZRANK c y, ZRANGE c 0 -1, ZRANGE c 0 -1 WITHSCORES, ZREVRANGE c 0 0 WITHSCORES,
            ZRANGEBYSCORE c 0 2 WITHSCORES, ZPOPMIN c, ZPOPMAX c 2, ZPOPMIN c"""
        calls = [f"execute_command(*{typed(line.split())})" for line in lines.split(",")]
        self.assert_results([(call, typed(eval(f"client.{call}", {"client": client}))) for call in calls])

    def test_a_default_server_restarts_from_its_last_snapshot(self):
        server = self.start_server()
        client = self.client()
        self.assertNotEqual(client.config_get("save")["save"], "")
        client.set("k", "old")
        client.save()
        client.set("k", "new")
        server.kill()
        server.wait()
        (self.folder / "socket").unlink()
        self.start_server()
        seen = self.client().get("k")
        self.assertEqual(seen, "old")

        body = """
            with suppress(ConnectionError):
                await store.set("k", "old")
                self.done = [await store.set("k", "new")]
            return
            """
        tail = f'@sometimes\ndef seen():\n    return client.done == [True] and store.get("k") == {seen!r}'
        self.script("stores.Redis.one()", body, tail=tail)
        self.quorate("check model.py --crashes 1,redis --property seen", 0)

    def test_a_pop_fails_at_the_socket_timeout_that_the_model_assumes(self):
        self.start_server()
        seconds = self.client().get_connection_kwargs()["socket_timeout"]
        self.script("stores.Redis.one()", 'await store.blpop("jobs")')
        self.quorate("check model.py", 2, f"`socket_timeout` of {seconds:g} s")
        with self.assertRaises(redis.TimeoutError):
            self.client(socket_timeout=0.1, retry=None).blpop("jobs", 0)

    def test_a_key_is_gone_before_the_notice_of_its_expiry(self):
        """Without its sampling, the server finds the key only at the next access."""
        self.start_server("--enable-debug-command", "yes", "--notify-keyspace-events", "Ex")
        client = self.client()
        client.execute_command("DEBUG", "SET-ACTIVE-EXPIRE", 0)
        with client.pubsub() as notices:
            notices.subscribe("__keyevent@0__:expired")
            self.assertEqual(notices.get_message(timeout=60)["type"], "subscribe")
            client.set("k", 1, px=1)
            self.assertIsNone(notices.get_message(timeout=0.2))
            self.assertEqual(client.exists("k"), 0)
            self.assertEqual(notices.get_message(timeout=60)["data"], "k")

        body = """
            notices = await store.subscribe("__keyspace__")
            await notices.confirmed()
            await store.set("k", 1, ex=1)
            await anext(notices)
            is_late = await fails(wait_for(anext(notices), 2), TimeoutError)
            self.done = [is_late, await store.exists("k"), await anext(notices)]
            return
            """
        tail = '@sometimes\ndef seen():\n    return client.done == [True, 0, "k"]'
        self.script("stores.Redis.one(notice_delay=2)", body, "timing(delay=0)", tail)
        self.quorate("check model.py --property seen", 0)

    def assert_results(self, calls):
        """Each is the text of a call, and its result on the real server."""
        listed = "".join(f"    (lambda: store.{call}, {call!r}, {result!r}),\n" for call, result in calls)
        body = """
            for place in range(len(CALLS)):
                try:
                    got = await CALLS[place][0]()
                except stores.ResponseError:
                    got = "error"
                _, call, real = CALLS[place]
                assert got == real and isinstance(got, type(real)), (call, got, real)
                assert isinstance(got, bool) == isinstance(real, bool), (call, got, real)
            await store.delete("a", "b", "c")
            """
        self.script("stores.Redis.one()", body, f"timing(delay=0, tick=0.01)\nCALLS = (\n{listed})")
        self.quorate("check model.py --search full", 0)
