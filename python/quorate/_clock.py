"""The ticks that a model needs which reads the clock.

Round the time of each event of a real run down to a tick. If the tick divides all durations, the result is a run of the
model. If it also divides the unit of the clock, every reading stays the same. So a second is exact for `now()`. For
`now_ms()` only a millisecond is, which is too short for most models. They get a fixed ladder of ticks.

The time that a key of Redis has left is a clock too. It is the difference of two times, and rounding both can change
it by a tick. So `PTTL`, `TTL`, `GT` and `LT` are all like `now_ms()`.
"""

from __future__ import annotations

from math import gcd

from ._context import context
from ._mentions import mentions

_LADDER_MS = (1000, 500, 100, 10, 1)
TICK_MS_MAX = 2**32 - 2
"""About 49 days. The checker keeps a tick in 32 bits."""
_PARTS_MAX = 10
"""Into how many parts one search divides the tick of the search before it, if it has a choice."""


def deadline_commands() -> set[str]:
    """The commands and options in the source that read the time which a key of Redis has left.

    Only with one of them does Redis get a clock in every timed check. Without a clock it refuses them.
    """
    if not any(node._role._is_store and node._role._kind == "redis" for node in context.nodes):
        return set()
    # A model often has a field or a parameter called `ttl`, so that word counts only where a command stands.
    words = {*mentions.texts, *mentions.keywords, *(name for _, name in mentions.attributes)} - {"ttl"}
    words |= {name for name, _ in mentions.commands}
    # `gt` is the fifth argument of `expire`.
    if any(name in ("expire", "pexpire") and count > 4 for name, count in mentions.commands):
        words.add("gt")
    return {word.upper() for word in words} & {"TTL", "PTTL", "GT", "LT"}


def exact_tick_ms(tick_ms: int) -> int:
    """The longest divisor of a tick with which the clock shows every value that it can."""
    if _reads("now_ms") or _reads("clock_timestamp_ms") or deadline_commands():
        return 1
    return gcd(tick_ms, 1000) if _reads("now") or _reads("clock_timestamp") else tick_ms


def finer_ticks_ms(tick_ms: int) -> list[int]:
    """The ticks of the further searches, in descending order. A long one finds most bugs, and costs little."""
    exact = exact_tick_ms(tick_ms)
    first = _divided(tick_ms, exact)
    ladder = [gcd(tick_ms, it) for it in _LADDER_MS if it >= exact]
    return sorted({first, *(it for it in ladder if exact <= it < first)} - {tick_ms}, reverse=True)


def longest_tick_ms(duration_ms: int) -> int:
    """A tick that divides a duration into few parts."""
    if duration_ms <= TICK_MS_MAX:
        return duration_ms
    fewest = -(-duration_ms // TICK_MS_MAX)
    ticks = (duration_ms // count for count in range(fewest, fewest + 1000) if duration_ms % count == 0)
    return next(ticks, gcd(duration_ms, 1000))


def _divided(tick_ms: int, exact_ms: int) -> int:
    return next((tick_ms // parts for parts in range(2, _PARTS_MAX) if tick_ms // exact_ms % parts == 0), exact_ms)


def _reads(function: str) -> bool:
    return mentions.uses(function) or mentions.has_name(function)
