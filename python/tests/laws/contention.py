"""Random pairs of a holder and a waiter, with clocks, deadlines around loops, and bystanders.

As in `services`, a file has several programs, and its first step chooses one. They have the same properties.
"""

from random import Random

from .services import PROGRAMS, PROPERTIES

_SERVER = """
class Server(Node):
    flag = False
    def get(self): return self.flag
    def put(self, flag): self.flag = flag
    async def free(self): await until(lambda: not self.flag)
    def is_after(self, time): return now() > time
"""

BYSTANDERS = {
    "crowd": "class Other(Node):\n    n = 0\n    @action\n    def turn(self): self.n = (self.n + 1) % 260\n",
    "bounded": "class Other(Node):\n    n = 0\n    @action(times=3)\n    def beat(self): self.n += 1\n",
    "clock": "class Other(Node):\n    n = 0\n    async def run(self):\n        while now() >= 0: await sleep(2)\n",
    "sleeper": "class Other(Node):\n    n = 0\n    async def run(self):\n        await sleep(2)\n        self.n = 2\n",
}
"""Nodes that talk to no other. `--assume few` blocks a step of `bounded` and of `sleeper`."""

_MARK = "self.marks = min(self.marks + 1, 2)"
_TAKE = "await server.put(True)"
_RELEASE = "await server.put(False)"


class Contention:
    """The programs of one file. The durations of timed ones are even, so that the inferred tick is two seconds."""

    def __init__(self, random: Random, *, is_timed: bool, has_endless_holders: bool = True) -> None:
        self._random = random
        self._is_timed = is_timed
        self._holders = [self._holder(has_endless_holders) for _ in range(PROGRAMS)]
        self._waiters = [self._timed_wait() if is_timed else self._wait() for _ in range(PROGRAMS)]

    def model(self, timing: str, *, retries: str = "", bystander: str = "") -> str:
        """The whole file, without its import. `retries` is the head of a loop around a deadline around each wait."""
        lines = [f"timing({timing})", _SERVER, "class Holder(Node):"]
        for k, holder in enumerate(self._holders):
            lines += [f"    async def hold{k}(self):", f"        {holder}"]
        lines += ["class Client(Node):", "    which = None", "    marks = 0", "    done = False"]
        lines += ["    async def run(self):", f"        self.which = await choose(*range({PROGRAMS}))"]
        for k, wait in enumerate(self._waiters):
            if retries:
                attempt = ["try:", "    async with timeout(2):", *(f"        {line}" for line in wait), "    break"]
                wait = [retries, *(f"    {line}" for line in [*attempt, f"except TimeoutError: {_MARK}"])]
            lines += [f"        if self.which == {k}:", *(f"            {it}" for it in [f"holder.hold{k}()", *wait])]
        lines += ["        self.done = True"]
        lines += ["server, holder, client = Server.one(), Holder.one(), Client.one()"]
        if bystander:
            lines += [BYSTANDERS[bystander], "other = Other.one()", "@assumption\ndef few(): return other.n < 2"]
        return "\n".join([*lines, PROPERTIES])

    def _holder(self, may_be_endless: bool) -> str:
        nap = f"await sleep({self._random.choice([2, 4, 6])})"
        endless = f"while True: {_TAKE}; {nap if self._is_timed else 'pass'}; {_RELEASE}"
        return self._random.choice([_TAKE, f"{_TAKE}; {nap}; {_RELEASE}", "pass", *[endless] * 2 * may_be_endless])

    def _wait(self) -> list[str]:
        spin = "while await server.get(): "
        return [self._random.choice([f"{spin}pass", f"{spin}pass", f"{spin}await sleep(2)", "await server.free()"])]

    def _timed_wait(self) -> list[str]:
        time = self._random.randint(1, 4)
        test = f"now() {self._random.choice(['<', '<=', '==', '>'])} {time}"
        return self._random.choice(
            [
                ["await sleep(0, at_most=4)", f"if {test} and await server.is_after({time}): self.marks = 2"],
                ["await sleep(0, at_most=4)", f"if {test}: {_MARK}; await server.free()"],
                [f"while await server.get() or {test}: {_MARK}; await sleep(2)"],
                [f"while {test} or await server.get(): await sleep(2)"],
                [f"await sleep({2 * time})", "self.marks = 1 + await server.get()", "await server.free()"],
                ["await sleep(6)", f"if now() > {2 * time}: await until(lambda: False)"],
            ]
        )
