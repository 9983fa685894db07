"""Coroutines whose state is plain data. `_lower` compiles each `async def` to a function that returns a `Frame`."""

from __future__ import annotations

import sys
from types import CoroutineType

from ._context import ModelError, context, refuse

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable
    from collections.abc import Generator as RealGenerator
    from typing import Any, NoReturn

    Place = tuple[str, int]
    """The path of a file of the model, and a line."""

plans: list[Plan] = []
"""One for each lowered function, in the order of linking, which is the same in all processes."""
loose: dict[int, tuple[Any, Place | None]] = {}
"""What this step must await or keep, with the line that made it. `dropped` is called on whatever it loses."""


def model_place(depth: int = 2) -> Place | None:
    """The line of the model that is running, `depth` calls up or further."""
    frame: Any = sys._getframe(depth)
    while frame and frame.f_code.co_filename not in context.files:
        frame = frame.f_back
    return (frame.f_code.co_filename, frame.f_lineno) if frame else None


def raise_at(place: Place | None, error: BaseException) -> NoReturn:
    """Raises an error as if from a line that is no longer running. Reports take their line from the traceback."""
    if place:
        exec(compile("\n" * (place[1] - 1) + "raise error", place[0], "exec"), {"error": error})
    raise error


def refuse_at(place: Place | None, message: str) -> NoReturn:
    try:
        refuse(message)
    except ModelError as error:
        raise_at(place, error)


class Stop:
    """A place at which a lowered function can be suspended."""

    def __init__(self, line: int, number: int, turns: tuple[str, ...]) -> None:
        self.line = line
        self.number = number
        """Of the `await` in its function, from 1."""
        self.turns = turns
        """The variables that count the turns of the enclosing `for` loops, outermost first."""
        self.recurs = False
        """Whether it is in a loop whose turns are not counted."""
        self.dead: frozenset[str] = frozenset()
        """The variables that the function does not read again before it assigns them."""


class Plan:
    """What the lowering knows about one function."""

    number: int
    """Its place in `plans`."""

    def __init__(self, name: str, path: str, kind: type[Frame]) -> None:
        self.name, self.path, self.kind = name, path, kind
        self.stops: dict[int, Stop] = {}
        """By the block that resumes."""
        self.private: frozenset[str] = frozenset()
        """The variables that no other function shares."""


def add_plan(plan: Plan) -> int:
    """Gives it a name that no other plan has, and a number, which is returned."""
    while any(other.name == plan.name for other in plans):
        plan.name += "'"
    plan.number = len(plans)
    plans.append(plan)
    return plan.number


class Awaitable:
    """What a model can await."""

    def __await__(self) -> RealGenerator[Any, Any, Any]:
        """Serves type checkers and real coroutines. Lowered code does not call it."""
        return (yield self)


class Suspension(Awaitable):
    """An awaitable that suspends all frames of a task, and goes up to the scheduler."""


class Resumable(Awaitable):
    """An awaitable that runs code between its suspensions."""

    inner: Resumable | None = None
    """What it awaits, unless that is a suspension."""

    def resume(self, value: Any, error: BaseException | None) -> Any:
        """Continues with a result or an exception. Returns the next `Suspension`, or `(result,)` at the end."""
        raise NotImplementedError


class Ready(Resumable):
    """An awaitable that has its result already."""

    def __init__(self, value: Any = None) -> None:
        self.value = value

    def resume(self, value: Any, error: BaseException | None) -> Any:
        if error is not None:
            raise error
        return (self.value,)


class _Suspending(Resumable):
    def __init__(self, suspension: Suspension) -> None:
        self.suspension: Suspension | None = suspension

    def resume(self, value: Any, error: BaseException | None) -> Any:
        suspension, self.suspension = self.suspension, None
        if error is not None:
            loose.pop(id(suspension), None)
            raise error
        return (value,) if suspension is None else suspension


def resumable(awaited: Any) -> Resumable:
    """Any awaitable in the form that a task or a frame drives."""
    if isinstance(awaited, Suspension):
        return _Suspending(awaited)
    if isinstance(awaited, Resumable) and not isinstance(awaited, Generator | AsyncGenerator):
        return awaited
    if hasattr(type(awaited), "__await__") and not isinstance(awaited, Awaitable):
        if isinstance(awaited, CoroutineType):
            awaited.close()  # Otherwise Python would warn about it too.
        refuse("a model cannot await the coroutines of asyncio or of other libraries; import these names from quorate")
    refuse(f"a {type(awaited).__name__} cannot be awaited; remove `await`, or make the function an `async def`")


class _Yielded:
    def __init__(self, value: Any) -> None:
        self.value = value


class Frame(Resumable):
    """One call of an `async def`. Its variables are the closure of `step`, which runs from a block to the next stop."""

    def __init__(self, plan: Plan, step: Callable[[int, Any, Any], tuple[int | None, bool, Any]]) -> None:
        self.plan = plan
        self.step: Any = step
        self.block: int | None = 0
        """Where it continues. None while it runs, and after its end."""

    def resume(self, value: Any, error: BaseException | None) -> Any:
        loose.pop(id(self), None)
        while True:
            if self.inner is not None:
                try:
                    result = self.inner.resume(value, error)
                except BaseException as raised:
                    value, error = None, raised
                else:
                    if type(result) is not tuple:
                        return result
                    (value,), error = result, None
                self.inner = None
            block, self.block = self.block, None
            if block is None:
                raise RuntimeError("cannot reuse already awaited coroutine")
            self.block, is_yield, value = self.step(block, value, error)
            if self.block is None:
                return (value,)
            if is_yield:
                return _Yielded(value)
            if isinstance(value, Suspension):
                return value
            try:
                self.inner, value, error = resumable(value), None, None
            except ModelError as refusal:
                value, error = None, refusal

    def cells(self) -> dict[str, Any]:
        return dict(zip(self.step.__code__.co_freevars, self.step.__closure__ or (), strict=True))

    def place(self) -> Place | None:
        """The line at which it is suspended."""
        return None if self.block is None else (self.plan.path, self.plan.stops[self.block].line)

    def dropped(self, place: Place | None) -> None:
        name = self.plan.name.rpartition(".")[2].rstrip("'")
        refuse_at(place, f"this call of `{name}` lacks its `await`; add it, or make a task with `spawn(...)`")


class Generator(Frame):
    """One call of a function under `@contextmanager`."""

    def __iter__(self) -> Generator:
        return self

    def __next__(self) -> Any:
        return self._advance(None)

    def throw(self, error: Any, instance: BaseException | None = None, _: object = None) -> Any:
        return self._advance(error if instance is None else instance)

    def close(self) -> None:
        self.block = None

    def _advance(self, error: BaseException | None) -> Any:
        result: Any = (None,) if self.block is None else self.resume(None, error)
        if type(result) is tuple:
            raise StopIteration(*result)
        return result.value


class AsyncGenerator(Frame):
    """One call of an `async def` with `yield`."""

    def __aiter__(self) -> AsyncGenerator:
        return self

    def __anext__(self) -> Advance:
        return Advance(self, None)


class Advance(Resumable):
    """Runs an async generator to its next `yield`, and first throws `error` into it."""

    inner: AsyncGenerator

    def __init__(self, generator: AsyncGenerator, error: BaseException | None) -> None:
        self.inner, self.error = generator, error

    def resume(self, value: Any, error: BaseException | None) -> Any:
        error, self.error = self.error if error is None else error, None
        result = (None,) if self.inner.block is None else self.inner.resume(value, error)
        if type(result) is tuple:
            raise StopAsyncIteration
        return (result.value,) if type(result) is _Yielded else result


def new_frame(plan: int, step: Any) -> Frame:
    """What the call of a lowered function returns."""
    frame = plans[plan].kind(plans[plan], step)
    if type(frame) is Frame:
        loose[id(frame)] = frame, model_place(3)
    return frame


def position(coroutine: Resumable | None) -> str:
    """Names each `await` at which a task is suspended, and the turn of each `for` around them: `2-1.Client.ask.1`."""
    parts: list[str] = []
    while coroutine is not None:
        if isinstance(coroutine, Frame) and coroutine.block is not None:
            stop = coroutine.plan.stops[coroutine.block]
            turns = [coroutine.cells()[name].cell_contents for name in stop.turns]
            parts += coroutine.plan.name, "-".join(map(str, (*turns, stop.number)))
        coroutine = coroutine.inner
    return ".".join(parts[1:]) or "0"
