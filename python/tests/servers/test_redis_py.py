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
    "keys": ["a", ["b", "c"], ["c", "a"]],
    "mapping": [{"a": 7}, {"b": "x", "c": "y"}],
    "items": [None, ["x", "y"]],
    "timeout": [0.01],
}


def parameters(function):
    """Without those that only a keyword can set."""
    return [it for it in inspect.signature(function).parameters.values() if it.kind is not it.KEYWORD_ONLY][1:]


def random_call(name, chance, compares):
    """The text of a call by the signature of redis-py: first arguments by their place, and the others by name."""
    known = parameters(getattr(redis.Redis, name))[: len(parameters(METHODS[name]))]
    if known[-1].kind is inspect.Parameter.VAR_POSITIONAL:
        names = [{"keys": "key"}.get(it.name, it.name) if it is known[-1] else it.name for it in [*known, known[-1]]]
        return f"{name}({', '.join(repr(chance.choice(ARGUMENTS[it])) for it in names)})"
    by_place = chance.randint(0, len(known))
    texts = [
        f"{it.name}=" * (place >= by_place) + repr(chance.choice(ARGUMENTS[it.name])) for place, it in enumerate(known)
    ]
    if name == "set" and compares:
        texts += [f"{it}={chance.choice(ARGUMENTS[it])!r}" for it in ("ifeq", "ifne")]
    return f"{name}({', '.join(texts)})"


def typed(value):
    """The model keeps the type of a number that it stores."""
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

    def connect(self):
        socket = self.folder / "socket"
        command = ["redis-server", "--port", "0", "--unixsocket", socket, "--save", "", "--hz", "100"]
        server = subprocess.Popen(command, cwd=self.folder, stdout=subprocess.DEVNULL)
        self.addCleanup(server.wait)
        self.addCleanup(server.kill)
        self.wait_until(socket.exists)
        client = redis.Redis(unix_socket_path=str(socket), decode_responses=True, protocol=2)
        self.addCleanup(client.close)
        return client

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
                [*commands, *["set"] * 4] * 3, key=lambda it: ({"b": "l", "r": "l"}.get(it[0], it[0]), chance.random())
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
            listed = "".join(f"    (lambda: store.{call}, {call!r}, {result!r}),\n" for call, result in calls)
            body = """
                for place in range(len(CALLS)):
                    try:
                        got = await CALLS[place][0]()
                    except stores.ResponseError:
                        got = "error"
                    _, call, real = CALLS[place]
                    # The one difference, which `test_store_cases` shows to be refused where it matters.
                    if not (call.startswith("set(") and (got, real) == (False, None)):
                        assert got == real and isinstance(got, type(real)), (call, got, real)
                await store.delete("a", "b", "c")
                """
            self.script("stores.Redis.one()", body, f"timing(delay=0, tick=0.01)\nCALLS = (\n{listed})")
            self.quorate("check model.py --search full", 0)
        self.assertEqual(sorted(answered), commands)
