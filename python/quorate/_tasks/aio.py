"""Timeouts, `gather`, `Lock` and `Event`. They are state machines, so that loading them needs no lowering."""

from __future__ import annotations

from functools import wraps

from .._context import emit, refuse
from .._environment import milliseconds
from .._frames import Advance, AsyncGenerator, Ready, Resumable, loose, model_place, refuse_at, resumable
from .calls import Call
from .task import Task
from .waits import CancelledError, Future, Wait, current_loop, running

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import AsyncIterator, Awaitable, Callable, Iterable
    from contextlib import AbstractAsyncContextManager
    from typing import Any, TypeVar

    from .._frames import Place

    Value = TypeVar("Value")


class timeout:  # noqa: N801
    """`async with timeout(seconds)` cancels its block, and raises `TimeoutError`. None is no limit.

    A request that was sent may still take effect.
    """

    def __init__(self, seconds: float | None) -> None:
        self.ms = None if seconds is None else milliseconds(seconds)
        if self.ms == 0:
            refuse("a timeout must be at least 0.001 seconds")

    def __aenter__(self) -> Awaitable[None]:
        task = running.task
        if self.ms is not None:
            emit("set_timer", task.event("Timeout", len(task.deadlines)), self.ms, self.ms)
            task.deadlines += ((task.cancels, False),)
        return Ready()

    def __aexit__(self, kind: object, error: BaseException | None, traceback: object) -> Awaitable[None]:
        task = running.task
        if self.ms is not None:
            (cancels, has_expired), task.deadlines = task.deadlines[-1], task.deadlines[:-1]
            emit("cancel_timer", task.event("Timeout", len(task.deadlines)))
            task.cancels -= has_expired
            if has_expired and task.cancels <= cancels and isinstance(error, CancelledError):
                raise TimeoutError from error
        return Ready()


class _WaitFor(Resumable):
    inner: Resumable
    has_begun = False

    def __init__(self, work: Any, limit: timeout) -> None:
        self.inner, self.limit = resumable(work), limit
        loose[id(self)] = self, model_place()

    def resume(self, value: Any, error: BaseException | None) -> Any:
        if not self.has_begun:
            self.has_begun = True
            loose.pop(id(self), None)
            self.limit.__aenter__()
        try:
            result = self.inner.resume(value, error)
        except (Exception, CancelledError) as raised:
            self.limit.__aexit__(None, raised, None)
            raise
        if type(result) is tuple:
            self.limit.__aexit__(None, None, None)
        return result

    def dropped(self, place: Place | None) -> None:
        refuse_at(place, "this `wait_for` lacks its `await`; add it")


_Timeout = timeout


def wait_for(work: Awaitable[Value], timeout: float | None) -> Awaitable[Value]:
    """Awaits `work`. After `timeout` seconds it cancels `work`, and raises `TimeoutError`."""
    return _WaitFor(work, _Timeout(timeout))


class _Gather(Wait):
    is_passive = True
    is_cancelled = False
    earliest = 0
    """The place of the future that has failed first, where one before it in the list has failed later."""

    def __init__(self, futures: tuple[Future, ...], returns_exceptions: bool) -> None:
        self.futures, self.returns_exceptions = futures, returns_exceptions

    def _failed(self) -> list[Future]:
        """The one whose exception is raised comes first."""
        return [] if self.returns_exceptions else [it for it in self.futures[self.earliest :] if it.error is not None]

    def note_failure(self, future: Future) -> None:
        failed = self._failed()
        is_overtaking = len(failed) > 1 and failed[0] is future
        if is_overtaking and repr(future.error) != repr(failed[1].error):
            self.earliest = next(place for place, it in enumerate(self.futures) if it is failed[1])

    def is_over(self) -> bool:
        return all(it.is_done for it in self.futures) or bool(self._failed())

    def outcome(self) -> tuple[Any, BaseException | None]:
        outcomes = [it.outcome() for it in self.futures]
        if failed := self._failed():
            return None, failed[0].error
        if self.is_cancelled:
            return None, CancelledError()
        return [value if error is None else error for value, error in outcomes], None

    def interrupt(self, task: Any) -> bool:
        if self.is_over():
            self.outcome()
            return False
        for future in self.futures:
            future.cancel()
        self.is_cancelled = True
        return True

    def parts(self) -> Iterable[Any]:
        return self.futures


def gather(*works: Awaitable[Any], return_exceptions: bool = False) -> Awaitable[list[Any]]:
    """Runs calls and coroutines at the same time, and returns their results in order.

    The first exception is raised at once, and the others go on. With `return_exceptions` it is a result.
    """
    futures = tuple(map(current_loop().spawn, works))
    for future in futures:
        if isinstance(future, Task):
            future.is_gathered = True
        elif isinstance(future, Call):
            future.spawned_at = None
    wait = _Gather(futures, return_exceptions)
    wait.must_be_awaited()
    return wait


def _waiting(kind: Any, owner: object) -> list[Any]:
    """The waits of this kind for a lock or an event."""
    waits = [task.wait for task in current_loop().tasks.values()]
    return [wait for wait in waits if type(wait) is kind and wait.owner is owner]


class _Acquire(Wait):
    ahead = 0
    """The tasks that get the lock first, with the holder. At 0 it has the lock."""

    def __init__(self, owner: Lock) -> None:
        self.owner = owner

    def begin(self, task: Any) -> None:
        super().begin(task)
        self.ahead = self.owner.is_locked + sum(it.ahead > 0 for it in _waiting(_Acquire, self.owner))
        self.owner.is_locked = True

    def is_over(self) -> bool:
        return not self.ahead

    def outcome(self) -> tuple[Any, BaseException | None]:
        return True, None

    def interrupt(self, task: Any) -> bool:
        task.wait = None
        if not self.ahead:
            self.owner.release()
        else:
            for other in _waiting(_Acquire, self.owner):
                other.ahead -= other.ahead > self.ahead
        return False


class Lock:
    """A lock for the tasks of one node, in a field or a variable. Tasks get it in the order in which they ask."""

    _is_of_one_node = True

    def __init__(self) -> None:
        self.is_locked = False

    def locked(self) -> bool:
        return self.is_locked

    def acquire(self) -> Awaitable[bool]:
        wait = _Acquire(self)
        wait.must_be_awaited()
        return wait

    def release(self) -> None:
        if not self.is_locked:
            raise RuntimeError("Lock is not acquired.")
        waiting = [wait for wait in _waiting(_Acquire, self) if wait.ahead]
        self.is_locked = bool(waiting)
        for wait in waiting:
            wait.ahead -= 1

    def __aenter__(self) -> Awaitable[object]:
        return self.acquire()

    def __aexit__(self, *_: object) -> Awaitable[None]:
        self.release()
        return Ready()


class _Wait(Wait):
    is_woken = False

    def __init__(self, owner: Event) -> None:
        self.owner = owner

    def begin(self, task: Any) -> None:
        super().begin(task)
        self.is_woken = self.owner.flag

    def is_over(self) -> bool:
        return self.is_woken

    def outcome(self) -> tuple[Any, BaseException | None]:
        return True, None


class Event:
    """A flag for the tasks of one node. `set` wakes the tasks that wait, even if `clear` follows before they run."""

    _is_of_one_node = True

    def __init__(self) -> None:
        self.flag = False

    def is_set(self) -> bool:
        return self.flag

    def set(self) -> None:
        self.flag = True
        for wait in _waiting(_Wait, self):
            wait.is_woken = True

    def clear(self) -> None:
        self.flag = False

    def wait(self) -> Awaitable[bool]:
        wait = _Wait(self)
        wait.must_be_awaited()
        return wait


class _Exit(Advance):
    """Runs the rest of a context manager. The result says whether it has swallowed the exception."""

    def resume(self, value: Any, error: BaseException | None) -> Any:
        try:
            result = super().resume(value, error)
        except StopAsyncIteration:
            return (True,)
        if type(result) is tuple:
            raise RuntimeError("generator didn't stop")
        return result


class _Managed:
    def __init__(self, generator: AsyncGenerator) -> None:
        self.generator = generator

    def __aenter__(self) -> Advance:
        return Advance(self.generator, None)

    def __aexit__(self, kind: object, error: BaseException | None, traceback: object) -> Advance:
        return _Exit(self.generator, error)


def asynccontextmanager(
    function: Callable[..., AsyncIterator[Value]],
) -> Callable[..., AbstractAsyncContextManager[Value]]:
    """Makes a context manager for `async with` of an `async def` with one `yield`, as `contextlib` does."""

    @wraps(function)
    def manager(*args: Any, **named: Any) -> Any:
        return _Managed(function(*args, **named))  # type: ignore[arg-type]

    return manager
