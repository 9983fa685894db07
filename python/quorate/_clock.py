"""The ticks that a model needs which reads the clock.

Round the time of each event of a real run down to a tick. If the tick divides all durations, the result is a run of the
model. If it also divides the unit of the clock, every reading stays the same. So a second is exact for `now()`. For
`now_ms()` only a millisecond is, which is too short for most models. They get a fixed ladder of ticks.
"""

from __future__ import annotations

from math import gcd

from ._mentions import mentions

_LADDER_MS = (1000, 500, 100, 10, 1)
_PARTS_MAX = 10
"""Into how many parts one search divides the tick of the search before it, if it has a choice."""


def exact_tick_ms(tick_ms: int) -> int:
    """The longest divisor of a tick with which the clock shows every value that it can."""
    if _reads("now_ms"):
        return 1
    return gcd(tick_ms, 1000) if _reads("now") else tick_ms


def finer_ticks_ms(tick_ms: int) -> list[int]:
    """The ticks of the further searches, in descending order. A long one finds most bugs, and costs little."""
    exact = exact_tick_ms(tick_ms)
    first = _divided(tick_ms, exact)
    ladder = [gcd(tick_ms, it) for it in _LADDER_MS if it >= exact]
    return sorted({first, *(it for it in ladder if exact <= it < first)} - {tick_ms}, reverse=True)


def _divided(tick_ms: int, exact_ms: int) -> int:
    return next((tick_ms // parts for parts in range(2, _PARTS_MAX) if tick_ms // exact_ms % parts == 0), exact_ms)


def _reads(function: str) -> bool:
    return mentions.uses(function) or mentions.has_name(function)
