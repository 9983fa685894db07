"""A task, with its cancellation and its timeouts. Both follow asyncio of Python 3.12."""

from __future__ import annotations

from .._values import decode, encode
from .names import MAIN, origin_of, task_key
from .waits import CancelledError, Future, Wait, current_loop

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Awaitable, Iterable
    from typing import Any, TypeVar

    from .._frames import Resumable
    from .names import Key

    Value = TypeVar("Value")

_CANCELS_MAX = 8
"""A handler may cancel a task that ignores it again and again, which must not give new states forever."""


def key_of(fields: dict[str, Any]) -> Key:
    """The task that a timer or an option is meant for."""
    tag = decode(fields.get("await"))
    origin = tag[1] if isinstance(tag, tuple) else None
    return task_key(fields.get("task", "run"), decode(fields.get("for")), fields.get("number", 0), origin)


class Task(Future):
    """A coroutine that runs beside the others of its node. `spawn` makes one."""

    _SHOWN = ("name", "is_done")
    name = ""
    key: Any = None
    coroutine: Resumable | None = None
    wait: Wait | None = None
    """None if it can continue."""
    reply: Any = None
    """For a handler whose caller awaits it."""
    is_gathered = False
    """`gather` receives its exception, also one that comes too late to be raised."""
    must_cancel = False
    cancels = 0
    """The cancellations that no timeout has turned into its `TimeoutError`."""
    deadlines: tuple[tuple[int, bool], ...] = ()
    """For each timeout around it, outermost first: `cancels` at its start, and whether it has expired."""
    watches: tuple[Any, ...] = ()
    """Its open `WATCH` on each Redis."""
    connections: tuple[Any, ...] = ()
    """Its connection for advisory locks to each SQL database."""

    def is_main(self) -> bool:
        return bool(self.key == MAIN)

    def address(self, place: str | None = None) -> dict[str, Any]:
        """An origin has positions, which move with every edit. Comparisons of two versions ignore the field `await`."""
        name, sender, number = self.key[:3]
        origin = origin_of(self.key)
        parts = {"task": name, "for": sender, "number": number, "await": (place, origin) if origin else place}
        return {field: encode(value) for field, value in parts.items() if value}

    def event(self, kind: str, depth: int = 0) -> dict[str, Any]:
        """A timer for this task. `~task` tells it from the message of a handler."""
        return {kind: {**self.address(), **({"depth": depth} if depth else {}), "~task": True}}

    def owner(self) -> dict[str, Any]:
        """Marks its options. The tasks for all requests share one choice, and each has its own claim to fairness."""
        sender = self.key[1]
        origin = origin_of(self.key)
        return {"~owner": encode((sender, origin) if origin else sender)} if sender else {}

    def resumption(self) -> dict[str, Any]:
        """The option with which it continues, before any time passes."""
        return {"Resume": {**self.address(), **self.owner(), "~task": True, "~urgent": True}}

    def is_ready(self) -> bool:
        return self.wait is None or self.wait.is_over()

    def cancel(self) -> bool:
        """Raises `CancelledError` at its `await`, in a later step. Returns False if it is done."""
        current_loop()
        if self.is_done:
            return False
        self.cancels = min(self.cancels + 1, _CANCELS_MAX)
        if self.wait is None or not self.wait.interrupt(self):
            self.wait, self.must_cancel = None, True
        return True

    def expire(self, depth: int) -> None:
        """The timeout at this depth is over."""
        self.deadlines = tuple((cancels, it or at == depth) for at, (cancels, it) in enumerate(self.deadlines))
        self.cancel()

    def next_input(self) -> tuple[Any, BaseException | None]:
        """What the task continues with, after a wait that is over."""
        wait, self.wait = self.wait, None
        if self.must_cancel:
            self.must_cancel = False
            return None, CancelledError()
        return (None, None) if wait is None else wait.outcome()

    def end(self, value: Any, error: BaseException | None) -> None:
        name = self.name
        vars(self).clear()
        self.name = name
        self.settle(value, error)


class _Shield(Wait):
    is_passive = True

    def __init__(self, future: Future) -> None:
        self.future = future

    def is_over(self) -> bool:
        return self.future.is_done

    def outcome(self) -> tuple[Any, BaseException | None]:
        return self.future.outcome()

    def parts(self) -> Iterable[Any]:
        return (self.future,)


def shield(work: Awaitable[Value]) -> Awaitable[Value]:
    """Awaits `work`, which goes on if the waiting task is cancelled or times out."""
    return _Shield(current_loop().spawn(work))
