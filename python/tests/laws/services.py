"""Random clients of a server, an API in front of it, and Redis.

Starting an interpreter costs more than checking one of them. So a file has several, its first step chooses one, and
each has its own properties.
"""

from random import Random

PROGRAMS = 7
"""In one file. A check has at most 64 properties."""

SERVERS = """
class Server(Node):
    flag = False
    def get(self): return self.flag
    def put(self, flag):
        self.flag = flag
        return flag
    async def slow(self):
        await sleep(2)
        return True
    async def gate(self):
        await until(lambda: self.flag)
        return True
class Api(Node):
    async def get(self): return await server.get()
"""

_UNRELATED = """
class Clock(Node):
    beat = False
    @action
    def flip(self): self.beat = not self.beat
clock = Clock.one()
"""

_PROPERTIES = """
@always
def always_{k}(): return client.which != {k} or client.marks < 2
@always_step
def step_{k}(): return client.which != {k} or before(server).flag <= server.flag
@sometimes
def sometimes_{k}(): return client.which == {k} and client.done and client.marks == 1
@no_deadlock
def deadlock_{k}(): return client.which != {k} or client.done
@always_possible
def possible_{k}(): return client.which is not None and (client.which != {k} or client.done)
@eventually
def eventually_{k}(): return client.which is not None and (client.which != {k} or client.done)
@leads_to(when=lambda: client.which == {k} and client.marks > 0)
def leads_{k}(): return client.done
@eventually_always
def settles_{k}(): return client.which != {k} or not server.flag
"""
PROPERTIES = "".join(_PROPERTIES.format(k=k) for k in range(PROGRAMS))
_MARK = "self.marks = min(self.marks + 1, 2)"


def _indented(lines: list[str]) -> list[str]:
    return [f"    {line}" for line in lines]


def _caught(lines: list[str], error: str) -> list[str]:
    return ["try:", *_indented(lines), f"except {error}: {_MARK}"]


class Services:
    """The programs of one file."""

    def __init__(self, random: Random, *, has_store: bool, is_connected: bool, polls: bool = False) -> None:
        self._random = random
        self._has_store = has_store
        self._is_connected = is_connected
        self._methods: list[str] = []
        blocks = (self._poll() if polls else self._block(random.choice([1, 1, 2])) for _ in range(PROGRAMS))
        self.programs = [self._method(block) for block in blocks]
        """The name of each one's method."""

    def client(self) -> str:
        """The class of the client. It runs on asyncio too."""
        run = [
            "if self.which is None:",
            f"    self.which = await choose(*range({PROGRAMS}))",
            "    self.save()",
            *(f"if self.which == {k}: await self.{name}()" for k, name in enumerate(self.programs)),
            "self.done = True",
        ]
        body = ["which = durable(None)", "marks = 0", "done = False", *self._methods, "async def run(self):"]
        return "\n".join(["class Client(Node):", *_indented(body + _indented(run)), ""])

    def model(self, *, timing: str = "late=1", has_clock: bool = False, properties: str = PROPERTIES) -> str:
        """The whole file, without its import."""
        parts = [
            f"timing({timing})",
            SERVERS,
            self.client(),
            "server, api, client = Server.one(), Api.one(), Client.one()",
            "from quorate import stores\nredis = stores.Redis.one()" * self._has_store,
            "connect(client, server)" * self._is_connected,
            _UNRELATED * has_clock,
            "@assumption\ndef unmarked(): return client.marks == 0",
            "@assumption\ndef lowered(): return not server.flag",
            "@always\ndef trivial(): return client.marks < 3",
            properties,
        ]
        return "\n".join(parts)

    def _method(self, body: list[str]) -> str:
        name = f"_part{len(self._methods)}"
        self._methods += [f"async def {name}(self):", *_indented(_caught(body, "ConnectionError"))]
        return name

    def _call(self) -> str:
        calls = ["server.get()", "server.put(True)", "server.put(False)", "server.slow()", "server.gate()", "api.get()"]
        return self._random.choice(calls + ["redis.set('k', 1, nx=True, ex=2)", "redis.get('k')"] * self._has_store)

    def _simple(self) -> list[str]:
        sleep = f"await sleep({self._random.randint(1, 3)})"
        return [self._random.choice([sleep, f"await {self._call()}", f"if await {self._call()}: {_MARK}"])]

    def _poll(self) -> list[str]:
        """A loop that repeats a read, between writes that change its answer."""
        read, write = self._random.choice(
            [("server.get()", "server.put(True)"), ("redis.get('k')", "redis.set('k', 1)")]
        )
        before = self._random.choice(["pass", f"send({write})"])
        missed = self._random.choice(["await sleep(1)", f"{_MARK}; break", f"{_MARK}; await {write}"])
        late = self._random.choice(["pass", _MARK, f"await {write}"])
        attempt = [f"if await wait_for({read}, {self._random.randint(1, 3)}): break", missed]
        return [before, "while True:", *_indented(["try:", *_indented(attempt), f"except TimeoutError: {late}"])]

    def _block(self, depth: int) -> list[str]:
        if not depth:
            return self._simple()
        deadline = f"async with timeout({self._random.randint(1, 3)}):"
        # Most shapes take only simple parts, or the states would be too many.
        match self._random.randrange(3 if depth > 1 else 10):
            case 0 | 1:
                return _caught([deadline, *_indented(self._block(depth - 1))], "TimeoutError")
            case 2:
                return self._block(depth - 1) + self._simple()
            case 3:
                attempt = _caught([deadline, *_indented([*self._simple(), "break"])], "TimeoutError")
                return ["while True:", *_indented(attempt)]
            case 4:
                attempt = _caught([f"await wait_for({self._call()}, 1)"], "TimeoutError")
                return ["for _ in range(2):", *_indented(attempt)]
            case 5:
                return [f"while not await {self._call()}: await sleep(1)"]
            case 6:
                return [f"await gather({self._call()}, {self._call()})"]
            case 7:
                return [f"work = spawn(self.{self._method(self._simple())}())", *self._simple(), "work.cancel()"]
            case 8 if self._has_store:
                renew = self._method(["while await redis.expire('k', 3): await sleep(1)", _MARK])
                return ["await redis.set('k', 1, ex=3)", f"await self.{renew}()"]
            case _:
                return [f"send({self._call()})", *self._simple()]
