"""What a real program gets from its machine: unique values and the time."""

from __future__ import annotations

from itertools import permutations

from ._context import HANDLER, Cut, context, emit, refuse
from ._environment import hidden_reading, settings
from ._mentions import mentions
from ._tasks.waits import current_loop, running
from ._tokens import OTHER_ORDERS, has_unranked_text, token_texts
from ._values import encode, known

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

RANKS = "~ranks"
"""The field of an option with the ranks of a node's tokens, and the key of that choice."""
_RANKS_MAX = 3


@known
class UniqueToken(tuple):  # type: ignore[type-arg]
    """Stands for a random value such as a UUID. It can be compared for equality, and its text has an order too."""

    __slots__ = ()
    _fields: tuple[str, ...] = ("node", "restarts", "number")
    node = property(lambda self: self[0], doc="The node that has made it, for properties.")
    restarts = property(lambda self: self[1])
    number = property(lambda self: self[2])

    def __repr__(self) -> str:
        return f"{self.node}{self._count()}"

    def __str__(self) -> str:
        return token_texts.text("", self.node._name, self._count() + ">")

    def __lt__(self, other: Any) -> bool:
        refuse("unique tokens have no order, like random values; use a counter of a store, or `sorted(key=str)`")

    __le__ = __gt__ = __ge__ = __lt__

    def _count(self) -> str:
        return f"#{self.restarts}.{self.number}" if self.restarts else f"#{self.number}"


@known
class OrderedToken(UniqueToken):
    """A token with a rank. A store orders the fields of a key by their names, so that of the rank is the first."""

    __slots__ = ()
    _fields = (*UniqueToken._fields, "draw")
    draw = property(lambda self: self[3])

    def __str__(self) -> str:
        return token_texts.text(f"{self.draw}~", self.node._name, self._count() + ">")


def note_order(keys: list[Any]) -> None:
    """A store has listed these keys in their order."""
    effect = ["caveat", "fixed-order", OTHER_ORDERS]
    is_arbitrary = len(keys) > 1 and any(map(_has_unranked_token, keys))
    if is_arbitrary and context.phase is HANDLER and effect not in context.effects:
        emit(*effect)


def _has_unranked_token(key: Any) -> bool:
    if type(key) is str:
        return has_unranked_text(key)
    return type(key) is UniqueToken or type(key) is tuple and any(map(_has_unranked_token, key))


def unique_token(*, ordered: bool = False) -> UniqueToken:
    """A value that no other call returns, on any node and after any crash. Symmetry renames it with its node.

    A loop that takes a new one in each turn must be bounded. With `ordered`, every order of up to three tokens is
    explored. That is so by itself in a model that compares a `str(...)` by `<` or `>`, or has `key=str`.
    """
    loop = current_loop()
    if not settings.has_tokens:
        refuse("call `unique_token()` by its name, so that the check knows of it")
    loop.tokens += 1
    token = running.node.me, loop.restarts, loop.tokens
    if not (loop.ranks and (ordered or mentions.compares_texts)):
        return UniqueToken(token)

    # A message may come before the choice. Its step has the first ranks, and the other runs have the choice first.
    emit("choose", RANKS, [])
    rank, loop.ranks = loop.ranks[0], loop.ranks[1:]
    return OrderedToken((*token, rank))


def offer_ranks(node: Any, loop: Any) -> bool:
    """Lets a node that starts choose the ranks of its tokens. Returns whether it has a choice."""
    is_wanted = settings.has_tokens and (mentions.compares_texts or "ordered" in mentions.keywords)
    if not is_wanted or loop.restarts:
        return False
    makers = [it for it in context.nodes if "unique_token" in mentions.names_in(it._role)]
    if node.me not in makers or len(makers) > _RANKS_MAX:
        return False

    # With more ranked tokens than ranks, some orders would be missing.
    options = permutations(range(_RANKS_MAX)) if len(makers) == 1 else [(it,) for it in range(len(makers))]
    loop.ranks, *others = options
    emit("choose", RANKS, [{"Ranks": {RANKS: encode(it)}} for it in (loop.ranks, *others)])
    return True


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
