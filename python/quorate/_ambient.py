"""What a real program gets from its machine: unique values and the time."""

from __future__ import annotations

from ._context import HANDLER, Cut, context, emit, refuse
from ._environment import hidden_reading, settings
from ._mentions import mentions
from ._tasks.waits import current_loop, running
from ._values import known

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

_ORDERING = ("heappush", "insort", "max", "min", "sort", "sorted")
"""The functions by which a model may put the texts of tokens in order."""


@known
class UniqueToken(tuple):  # type: ignore[type-arg]
    """Stands for a random value such as a UUID. It can only be compared for equality."""

    __slots__ = ()
    _fields = ("node", "restarts", "number")
    node = property(lambda self: self[0], doc="The node that has made it, for properties.")
    restarts = property(lambda self: self[1])
    number = property(lambda self: self[2])

    def __repr__(self) -> str:
        return f"{self.node}#{self.restarts}.{self.number}" if self.restarts else f"{self.node}#{self.number}"

    def __str__(self) -> str:
        note_order(is_used=any(map(mentions.has_name, _ORDERING)))
        return repr(self)

    def __lt__(self, other: Any) -> bool:
        refuse("unique tokens have no order, like random values; use a counter of a store, or `sorted(key=str)`")

    __le__ = __gt__ = __ge__ = __lt__


def note_order(is_used: bool) -> None:
    """Tokens get one fixed order as texts, and as the keys of a store."""
    kind = "fixed-order" if is_used else "not-explored"
    effect = ["caveat", kind, "other orders of the keys or texts that are made of unique tokens"]
    if context.phase is HANDLER and effect not in context.effects:
        emit(*effect)


def has_token(key: Any) -> bool:
    return type(key) is UniqueToken or type(key) is tuple and any(map(has_token, key))


def unique_token() -> UniqueToken:
    """A value that no other call returns, on any node and after any crash. Symmetry renames it with its node.

    A loop that takes a new one in each turn must be bounded.
    """
    loop = current_loop()
    if not settings.has_tokens:
        refuse("call `unique_token()` by its name, so that the check knows of it")
    loop.tokens += 1
    return UniqueToken((running.node.me, loop.restarts, loop.tokens))


def now_ms() -> int:
    """The milliseconds since the start of the run, on this node's clock. It runs on while the node is paused or down.

    It needs `timing(delay=..., horizon=...)`. A run that reads it after the horizon is cut, and the verdict says so.
    """
    return _read_clock(1)


def _read_clock(unit_ms: int) -> int:
    if context.phase is not HANDLER:
        refuse("only a handler has a clock; keep what it has read in a field")
    if settings.horizon_ms is None or settings.tick_ms is None:
        refuse("the clock needs timed mode, and a time up to which it is read: `timing(delay=1, horizon=30)`")
    ms: int = running.loop.ticks * settings.tick_ms
    if ms > settings.horizon_ms:
        bound = Cut(f"the clock is read after {settings.horizon_ms / 1000:g} s (`timing(horizon=)`)")
        context.mistake = context.mistake or bound
        raise bound
    # The source does not show this reading, so no search has the times between the ticks.
    if unit_ms % settings.exact_tick_ms:
        emit(*hidden_reading(settings.tick_ms))
    return ms // unit_ms


def now() -> int:
    """Like `now_ms`, in whole seconds, rounded down."""
    return _read_clock(1000)
