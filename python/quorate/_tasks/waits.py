"""What suspends a task."""

from __future__ import annotations

from .._context import HANDLER, NO_CHOICE, OTHER, context, emit, refuse
from .._environment import milliseconds
from .._frames import Suspension, loose, model_place, position, raise_at, refuse_at
from .._order import Dict
from .._values import Handle, Opaque, decode, encode, has_mutable_part

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Awaitable, Callable, Iterable
    from typing import Any, NoReturn, TypeVar

    from .._frames import Place

    Value = TypeVar("Value")

RETURN = "Return"
"""The message with the result of a call, and the option of a choice that is awaited."""


class CancelledError(BaseException):
    """Raised inside of a task that is cancelled, and in whatever awaits that task."""


class Running:
    """The step that is being computed."""

    node: Any = None
    loop: Any = None
    task: Any = None
    reply: Any = None
    """Where the result of the running handler goes."""


running = Running()


def current_loop() -> Any:
    if context.phase is not HANDLER:
        refuse("only a handler or a task can do this; move it into one")
    return running.loop


class Wait(Suspension):
    """The scheduler's view of a suspension."""

    is_passive = False
    """Whether only a timer of its task or one of its `parts` can end it."""

    def begin(self, task: Any) -> None:
        """The task has been suspended here."""
        loose.pop(id(self), None)

    def is_over(self) -> bool:
        return False

    def outcome(self) -> tuple[Any, BaseException | None]:
        """The result or the exception with which the task continues."""
        return None, None

    def interrupt(self, task: Any) -> bool:
        """The task is cancelled. Returns whether the wait goes on, to end with the cancellation of what it awaits."""
        return False

    def parts(self) -> Iterable[Any]:
        """The futures that can end it."""
        return ()

    def note_failure(self, future: Future) -> None:
        """A future of its node has just failed."""

    def must_be_awaited(self) -> None:
        loose[id(self)] = self, model_place()

    def dropped(self, place: Place | None) -> None:
        refuse_at(place, f"this `{type(self).__name__.strip('_').lower()}` lacks its `await`; add it")

    def _misused(self, *_: object) -> NoReturn:
        refuse("this has no value without `await`; add it, in an `async def`")


class _Sleep(Wait):
    __bool__ = Wait._misused
    is_passive = True
    span: tuple[int, int] | None = None
    """In milliseconds. Once it has begun, only the timer knows the time."""

    def begin(self, task: Any) -> None:
        super().begin(task)
        emit("set_timer", task.event("Wake"), *self.span or (0, 0))
        self.span = None

    def interrupt(self, task: Any) -> bool:
        emit("cancel_timer", task.event("Wake"))
        return False


class _Yield(_Sleep):
    """Lets other tasks run, and no time pass."""

    def begin(self, task: Any) -> None:
        Wait.begin(self, task)
        task.wait = None


def sleep(seconds: float | None = None, at_most: float | None = None) -> Awaitable[None]:
    """Waits for this time, or for any time up to `at_most`.

    Without a duration, or outside of timed mode, the sleep may end at any moment.
    """
    low, high = milliseconds(seconds or 0), milliseconds(at_most or seconds or 0)
    if low > high:
        refuse("`at_most` must not be less than the duration")
    wait = _Yield() if seconds is not None and not high else _Sleep()
    wait.span = low, high
    wait.must_be_awaited()
    return wait


class _Until(Wait):
    __bool__ = Wait._misused

    def __init__(self, condition: Callable[[], object]) -> None:
        self.condition = condition

    def is_over(self) -> bool:
        return bool(self.condition())


def until(condition: Callable[[], object]) -> Awaitable[None]:
    """Waits for a condition on this node. It is true when the task continues; a brief one may be missed."""
    if not callable(condition):
        refuse("`until` takes a function: `await until(lambda: ...)`")
    wait = _Until(condition)
    wait.must_be_awaited()
    return wait


class Choose(Wait):
    __bool__ = __eq__ = __ne__ = __hash__ = Wait._misused

    def __init__(self, options: tuple[Any, ...]) -> None:
        self.originals = Dict()
        """By each option as it is shown, and its number among equal ones: the option itself, if it can be changed."""
        self.originals.origin = None
        for option in options:
            shown, copy, is_mutable = Opaque(encode(option)), 0, has_mutable_part(option)
            while is_mutable and (shown, copy) in self.originals:
                copy += 1
            self.originals[shown, copy] = option if is_mutable else None

    def address(self, task: Any) -> dict[str, Any]:
        """The fields that all its options have."""
        place = position(task.coroutine)
        return {"await": place} if task.is_main() else {**task.address(place), **task.owner()}

    def options(self, task: Any) -> list[Any]:
        own, keys = self.address(task), dict.keys(self.originals)
        return [{RETURN: {**own, "value": shown.json, **({"copy": copy} if copy else {})}} for shown, copy in keys]

    def taken(self, fields: dict[str, Any]) -> Any:
        original = self.originals[Opaque(fields["value"]), fields.get("copy", 0)]
        return decode(fields["value"]) if original is None else original


def choose(*options: Value) -> Awaitable[Value]:
    """`await choose(a, b)` is `a` in some runs and `b` in others."""
    if context.phase is OTHER:
        refuse(NO_CHOICE)
    if not options:
        refuse("a choice needs at least one option")
    wait = Choose(options)
    wait.must_be_awaited()
    return wait


class Future(Wait, Handle):
    """A result that comes later. It can be awaited, kept in a field, and cancelled."""

    is_passive = True
    is_done = False
    value: Any = None
    error: BaseException | None = None
    raised_at: Place | None = None
    """The name of the file and the line of an exception that the model must receive, and has not received yet."""

    def done(self) -> bool:
        """Whether it has returned, raised or been cancelled."""
        return self.is_done

    def cancelled(self) -> bool:
        """Whether it has ended by cancellation."""
        return isinstance(self.error, CancelledError)

    def result(self) -> Any:
        """What it has returned. Raises what it has raised."""
        if not self.is_done:
            refuse("this has no result yet; await it")
        value, error = self.outcome()
        if error is not None:
            raise error
        return value

    def cancel(self) -> bool:
        """Asks it to end with `CancelledError`. Returns False if it is done."""
        raise NotImplementedError

    def start(self) -> None:
        """Lets it proceed although nothing awaits it."""

    def revived(self) -> None:
        """It has been read from a state."""
        if self.raised_at:
            loose[id(self)] = self, self.raised_at

    def settle(self, value: Any, error: BaseException | None) -> None:
        self.is_done, self.value, self.error = True, value, error
        for task in running.loop.tasks.values() if error is not None else ():
            if task.wait is not None:
                task.wait.note_failure(self)

    def must_be_received(self, place: Place) -> None:
        """It has failed, and that is a violation unless the model receives the exception."""
        self.raised_at = place
        loose[id(self)] = self, place

    def dropped(self, place: Place | None) -> None:
        if self.raised_at is None or self.error is None:
            return super().dropped(place)
        paths = [path for path, name in context.files.items() if name == self.raised_at[0]]
        raise_at((paths[0], self.raised_at[1]) if paths else None, self.error.with_traceback(None))

    def begin(self, task: Any) -> None:
        self.start()

    def is_over(self) -> bool:
        return self.is_done

    def outcome(self) -> tuple[Any, BaseException | None]:
        if self.raised_at:
            self.raised_at = None
            loose.pop(id(self), None)
        return self.value, self.error

    def interrupt(self, task: Any) -> bool:
        return self.cancel()

    def parts(self) -> Iterable[Any]:
        return (self,)
