"""Cancellation, timeouts, `gather` and locks. The oracle is the same source on asyncio, with a clock that jumps."""

import asyncio
import random
import sys
import textwrap
import unittest

from effort import case_count, seeds
from support import Case

PROGRAMS = case_count(10, 83)

PRELUDE = """
class Boom(Exception):
    pass

async def work(log, name, seconds, cleanup=0, fails=False, swallows=False):
    try:
        await sleep(seconds)
        if fails:
            raise Boom
        return name
    except CancelledError:
        log.append(f"{name} is cancelled")
        if not swallows:
            raise
    finally:
        if cleanup:
            await sleep(cleanup)
        log.append(f"{name} ends")

async def attempt(log, name, awaited):
    try:
        result = await awaited
        log.append(f"{name}: {result!r}")
    except (Boom, CancelledError, TimeoutError) as error:
        log.append(f"{name} raises {type(error).__name__}")

async def within(seconds, awaited):
    async with timeout(seconds):
        return await awaited

async def cancelled(seconds, awaited):
    child = spawn(awaited)
    try:
        await sleep(seconds)
    finally:
        child.cancel()
    return await child

async def locked(lock, seconds, awaited):
    await sleep(seconds)
    async with lock:
        return await awaited()

async def both(first, second, returns):
    results = await gather(first, second, return_exceptions=returns)
    return [type(it).__name__ if isinstance(it, BaseException) else it for it in results]
"""


class JumpingLoop(asyncio.SelectorEventLoop):
    """Time passes only when nothing else can happen."""

    now = 0.0

    def __init__(self):
        super().__init__()
        self._selector.select = self.jump

    def jump(self, seconds):
        self.now += seconds
        return []

    def time(self):
        return self.now


def program(dice):
    """The durations are distinct powers of two, so no two timers end at the same moment."""
    durations, names = dice.sample([2**power for power in range(8)], 8), iter("abcdefgh")

    def tree(depth):
        kind = dice.randrange(6) if depth and len(durations) > 4 else 6
        if kind < 3:
            head = ("within", "cancelled", "wait_for")[kind]
            seconds, inner = durations.pop(), tree(depth - 1)
            return f"wait_for({inner}, {seconds})" if kind == 2 else f"{head}({seconds}, {inner})"
        if kind < 5:
            return f"both({tree(depth - 1)}, {tree(depth - 1)}, {dice.random() < 0.3})"
        if kind == 5:
            first, second = (f"locked(lock, {durations.pop()}, lambda: {tree(0)})" for _ in range(2))
            return f"both({first}, {second}, False)"
        seconds, flags = durations.pop(), [dice.random() < 0.2 for _ in range(2)]
        cleanup = durations.pop() if len(durations) > 3 and dice.random() < 0.5 else 0
        return f"work(log, {next(names)!r}, {seconds}, {cleanup}, {flags[0]}, {flags[1]})"

    return f"async def main(log):\n    lock = Lock()\n    await attempt(log, 'main', {tree(3)})\n"


class Child:
    """A task that knows whether it was awaited. Asyncio itself forgets that at `cancel()`."""

    def __init__(self, coroutine):
        self.task = asyncio.ensure_future(coroutine)
        self.cancel = self.task.cancel
        self.is_awaited = False

    def __await__(self):
        self.is_awaited = True
        return self.task.__await__()

    def loses_exception(self):
        return not self.is_awaited and not self.task.cancelled() and self.task.exception() is not None


def on_asyncio(source):
    """The log, and whether a task ends with an exception that nothing receives."""
    children = []

    def spawn(coroutine):
        children.append(Child(coroutine))
        return children[-1]

    scope, log, loop = {**vars(asyncio), "spawn": spawn}, [], JumpingLoop()
    exec(PRELUDE + source, scope)

    async def run():
        await scope["main"](log)
        await asyncio.sleep(1000)

    try:
        loop.run_until_complete(run())
    finally:
        loop.close()
    return log, any(child.loses_exception() for child in children)


@unittest.skipIf(sys.version_info < (3, 11), "asyncio has no `timeout`")
class LikeAsyncio(Case):
    def compare(self, source):
        # Before 3.12, `wait_for` makes a task of its own, and differs in rare cases.
        log, loses_exception = on_asyncio(source if sys.version_info >= (3, 12) else WAIT_FOR + source)
        with self.subTest(source):
            self.model(PRELUDE + source + textwrap.dedent(MODEL).format(expected=log))
            if loses_exception:
                self.quorate("check model.py --search full", 1, "handlers-behave is violated")
            else:
                self.quorate("check model.py --search full", 0)
        return log

    def test_cancelling_a_failed_task_does_not_receive_its_exception(self):
        failing = "cancelled(4, work(log, 'a', 1, fails=True))"
        for seconds, is_lost in (2, True), (8, False):
            source = f"async def main(log):\n    await attempt(log, 'main', within({seconds}, {failing}))\n"
            self.assertEqual(on_asyncio(source)[1], is_lost)
            self.compare(source)

    def test_random_programs_log_what_they_log_on_asyncio(self):
        logs = []
        for seed in seeds(PROGRAMS):
            try:
                source = program(random.Random(seed))
            except IndexError:
                continue  # It needs more durations than there are.
            logs.append(self.compare(source))
        self.assertTrue(any("is cancelled" in entry for log in logs for entry in log))


WAIT_FOR = "def wait_for(awaited, seconds): return within(seconds, awaited)\n"
# Tasks that are ready at the same moment run in every order, of which asyncio takes one.
MODEL = """
    timing(delay=0, tick=1)
    class App(Node):
        log = []
        async def run(self):
            await main(self.log)
    app = App.one()
    @no_deadlock
    def same_entries():
        assert sorted(app.log) == sorted({expected})
    @sometimes
    def same_order():
        return app.log == {expected}
"""
