"""Runs a random service on asyncio, with a virtual clock and random delays of messages."""

import asyncio
import selectors
from collections.abc import Awaitable, Callable
from random import Random
from typing import Any

from .services import SERVERS, Services


class _Clock(selectors.SelectSelector):
    """Advances the time in the place of waiting."""

    now = 0.0

    def select(self, timeout: float | None = None) -> list[Any]:
        self.now += timeout or 0
        return []


class _Remote:
    """Another node. A request takes effect even if its caller is cancelled."""

    def __init__(self, node: object, random: Random) -> None:
        self._node = node
        self._random = random

    def __getattr__(self, name: str) -> Callable[..., Awaitable[object]]:
        async def call(*arguments: object) -> object:
            await asyncio.sleep(self._random.randint(0, 1))
            result = getattr(self._node, name)(*arguments)
            if asyncio.iscoroutine(result):
                result = await result
            await asyncio.sleep(self._random.randint(0, 1))
            return result

        return lambda *arguments: asyncio.shield(call(*arguments))


async def _wait_for(work: Awaitable[object], seconds: float) -> object:
    """As in Python 3.12."""
    async with asyncio.timeout(seconds):
        return await work


def outcome(services: Services, which: int, random: Random) -> tuple[int, bool, bool]:
    """`client.marks`, `client.done` and `server.flag` at a random moment of a run."""
    changed = asyncio.Event()

    class Node:
        def __setattr__(self, name: str, value: object) -> None:
            super().__setattr__(name, value)
            changed.set()
            changed.clear()

    async def until(condition: Callable[[], bool]) -> None:
        while not condition():
            await changed.wait()

    async def run() -> tuple[int, bool, bool]:
        scope = dict(vars(asyncio), Node=Node, until=until, wait_for=_wait_for, durable=lambda _: which)
        scope.update(spawn=asyncio.ensure_future, send=asyncio.ensure_future)
        exec(SERVERS + services.client(), scope)
        server, api, client = (scope[name]() for name in ("Server", "Api", "Client"))
        scope.update(server=_Remote(server, random), api=_Remote(api, random))
        running = asyncio.ensure_future(client.run())
        await asyncio.sleep(random.randint(1, 9) + 0.5)
        if running.done():
            running.result()
        return client.marks, client.done, server.flag

    clock = _Clock()
    loop = asyncio.SelectorEventLoop(clock)
    loop.time = lambda: clock.now
    with asyncio.Runner(loop_factory=lambda: loop) as runner:
        return runner.run(run())
