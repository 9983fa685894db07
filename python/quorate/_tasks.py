"""Runs `async def run` and its helpers, which `_rewrite` has made resumable.

A waiting function is the record `{name: {"await": number, variables...}}`. It has the function that it awaits under
`in`, or the node whose answer it awaits under `from`. These keys are keywords, so no variable has them.
"""

from __future__ import annotations

from ._context import context, emit, only_while_loading, refuse
from ._nodes import RETURN, Sent, Unresolved
from ._values import decode, encode, encode_named

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Awaitable, Callable
    from typing import Any, NoReturn, TypeVar

    Value = TypeVar("Value")

_functions: dict[str, Any] = {}
"""Every `async def`, by a name that is the same in all processes."""
_entering: list[Frame] = []
unawaited: list[Unresolved] = []
"""Calls and choices of this step that do nothing without `await`."""


class _Call(Unresolved):
    __slots__ = ("args", "name", "named")

    def __init__(self, name: str, args: tuple[Any, ...], named: dict[str, Any]) -> None:
        self.name, self.args, self.named = name, args, named
        unawaited.append(self)


class _Choice(Unresolved):
    __slots__ = ("options",)

    def __init__(self, options: list[Any]) -> None:
        self.options = options
        unawaited.append(self)


class _Suspended(BaseException):
    """Leaves all running functions, innermost first. Each adds its name, its await and its variables."""

    def __init__(self, awaited: Sent | _Choice) -> None:
        self.awaited = awaited
        self.frames: list[tuple[str, int, dict[str, Any]]] = []


def choose(*options: Value) -> Awaitable[Value]:
    """`await choose(a, b)` is `a` in some runs and `b` in others."""
    if not options:
        refuse("a choice needs at least one option")
    return _Choice(sorted(map(encode, options), key=repr))  # type: ignore[return-value]


def resumable(function: Any) -> Callable[..., Any]:
    """The decorator of every `async def`."""
    only_while_loading("an `async def`")
    name = function.__qualname__
    while name in _functions:
        name += "'"
    _functions[name] = function

    def call(*args: Any, **named: Any) -> _Call:
        return _Call(name, args, named)

    call.__name__, call.__qualname__, call.__doc__ = function.__name__, function.__qualname__, function.__doc__
    vars(call).update(__wrapped__=function, _is_async=True)
    return call


def enter() -> Frame:
    return _entering.pop()


class Frame:
    """One run of a function. While `at` is not 0, the function skips to the await with that number."""

    def __init__(self, name: str, node: Any) -> None:
        self.name, self.node, self.at, self.is_suspended = name, node, 0, False
        self.variables: dict[str, Any] = {}
        self.inner: dict[str, Any] | None = None
        self.result: Any = None

    def call(self, args: tuple[Any, ...], named: dict[str, Any]) -> Any:
        _entering[:] = [self]
        result = _functions[self.name](*args, **named)
        if self.at or self.is_suspended:
            refuse(f"`{self.name}` has left an `await` without its result")
        return result

    def wait(self, number: int, awaited: Any, kept: tuple[str, ...], variables: dict[str, Any]) -> Any:
        unawaited[:] = [other for other in unawaited if other is not awaited]
        try:
            if type(awaited) is _Call:
                return Frame(awaited.name, self.node).call(awaited.args, awaited.named)
            if type(awaited) not in (Sent, _Choice):
                refuse("only a message to a node, `choose(...)` and an `async def` of the model can be awaited")
            raise _Suspended(awaited)
        except _Suspended as suspended:
            self._suspend(suspended, number, kept, variables)

    def resume(self, kept: tuple[str, ...], variables: dict[str, Any]) -> Any:
        number, self.at = self.at, 0
        try:
            return self.result if self.inner is None else _resume(self.inner, self.node, self.result)
        except _Suspended as suspended:
            self._suspend(suspended, number, kept, variables)

    def _suspend(self, suspended: _Suspended, number: int, kept: tuple[str, ...], values: dict[str, Any]) -> NoReturn:
        self.is_suspended = True
        variables = {name: values[name] for name in kept if name in values}
        first = _first_parameter(self.name)
        if variables.get(first) is self.node:
            del variables[first]
        suspended.frames.append((self.name, number, variables))
        raise suspended

    def unchanged(self, rest: tuple[Any, ...], now: tuple[Any, ...]) -> bool:
        """Whether a loop has more items. `now` is what remains of its source at this moment."""
        if rest != now:
            refuse("the items of this loop have changed since it began; loop over a copy: `list(...)` or `sorted(...)`")
        return bool(rest)


def _first_parameter(name: str) -> str:
    code = _functions[name].__code__
    return str(code.co_varnames[0]) if code.co_argcount else ""


def _resume(waiting: dict[str, Any], node: Any, result: Any) -> Any:
    ((name, fields),) = waiting.items()
    frame = Frame(name, node)
    frame.at, frame.inner, frame.result = fields["await"], fields.get("in"), result
    frame.variables = {key: decode(value) for key, value in fields.items() if key not in ("await", "from", "in")}
    frame.variables.setdefault(_first_parameter(name), node)
    code = _functions[name].__code__
    # The variables replace these arguments.
    keywords = code.co_varnames[code.co_argcount : code.co_argcount + code.co_kwonlyargcount]
    return frame.call((node,) * code.co_argcount, dict.fromkeys(keywords))


def _awaited(waiting: dict[str, Any]) -> tuple[str, Any]:
    """The tag of the answer, which names each await and each turn of a `for`, and the node that sends it."""
    (fields,) = waiting.values()
    tag = "-".join(str(fields[key]) for key in sorted(fields) if key == "await" or key.startswith("_turn"))
    if "in" not in fields:
        return tag, fields.get("from")
    inner, sender = _awaited(fields["in"])
    return f"{tag}.{next(iter(fields['in']))}.{inner}", sender


def _run(begin: Callable[[], Any], seen: set[int]) -> dict[str, Any] | None:
    """Runs to the next await, and returns where it waits. None if `run` has ended."""
    try:
        begin()
    except _Suspended as suspended:
        awaited, frames = suspended.awaited, suspended.frames
    else:
        return None
    link: dict[str, Any] = {"from": encode(awaited.to)} if isinstance(awaited, Sent) else {}
    for name, number, variables in frames:
        link = {"in": {name: {"await": number, **link, **encode_named(variables, seen)}}}
    waiting: dict[str, Any] = link["in"]
    tag, _ = _awaited(waiting)
    if isinstance(awaited, Sent):
        awaited.fields["await"] = tag
    else:
        emit("choose", "run", [{RETURN: {"await": tag, "value": option}} for option in awaited.options])
    return waiting


def begin(node: Any, seen: set[int]) -> dict[str, Any] | None:
    context.function = node._methods["run"]
    call = node.run()
    if type(call) is not _Call:
        refuse("`run` must be an `async def`; use `start` for plain code")
    unawaited.pop()
    return _run(lambda: Frame(call.name, node).call(call.args, call.named), seen)


def proceed(node: Any, waiting: Any, answer: dict[str, Any], seen: set[int]) -> Any:
    """Resumes `run` if it waits for this answer. Returns where it waits afterwards."""
    if waiting is None or _awaited(waiting) != (answer["await"], encode(node.sender)):
        return waiting
    context.function = node._methods["run"]
    return _run(lambda: _resume(waiting, node, decode(answer["value"])), seen)
