"""The ticks that a model needs which reads the clock.

Round the time of each event of a real run down to a tick. If the tick divides all durations, the result is a run of the
model. If it also divides the unit of the clock, every reading stays the same. So a second is exact for `now()`. For
`now_ms()` only a millisecond is, which is too short for most models. They get times between the numbers that they use.
"""

from __future__ import annotations

import ast
from contextlib import suppress
from math import gcd

from ._context import context
from ._mentions import mentions

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Iterator

_SHORTEST_MS = 10
"""A smaller number in the source is more likely a count than a time."""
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
    last = _divided(gcd(tick_ms, *_numbers()), exact) if _reads("now_ms") and tick_ms > _PARTS_MAX else exact
    return sorted({first, last} - {tick_ms}, reverse=True)


def _divided(tick_ms: int, exact_ms: int) -> int:
    return next((tick_ms // parts for parts in range(2, _PARTS_MAX) if tick_ms // exact_ms % parts == 0), exact_ms)


def _reads(function: str) -> bool:
    return mentions.uses(function) or mentions.has_name(function)


def _numbers() -> Iterator[int]:
    """The literals and the global numbers of the model that may be milliseconds."""
    for path, scope in mentions.scopes.items():
        for node in ast.walk(ast.parse(context.texts.get(context.files.get(path, ""), ""))):
            for operand in ast.iter_child_nodes(node) if isinstance(node, ast.BinOp | ast.Compare) else ():
                if not any(isinstance(it, ast.Call | ast.NamedExpr) for it in ast.walk(operand)):
                    with suppress(Exception):  # It reads a local variable, or is an operator.
                        value = eval(ast.unparse(operand), scope)
                        if type(value) is int and value >= _SHORTEST_MS:
                            yield value
