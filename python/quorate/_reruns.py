"""Which calls run a second time, to see whether they give the same result?

Chance, clocks and changes to global values are refused at once (see `_purity`). A second run finds what is left: a
library with a state of its own, or a file that changes. So a model that imports a library or opens a file has
every call repeated.

Any other model has a sample. It is taken for each *path*, the set of statements that a call has reached. So a branch
that runs once in a million calls is repeated as surely as a common one.
"""

from __future__ import annotations

from functools import cache

from ._mentions import mentions
from ._probes import reached

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

FIRST_CALLS = 8
"""So many calls on each path are all repeated."""
INTERVAL = 32
"""After those, one in so many is."""
MANY_CALLS, LONG_INTERVAL = 1024, 256
"""The same for a path that has had many calls."""
_STATELESS = frozenset(
    [
        *("__future__", "abc", "bisect", "collections", "contextlib", "copy", "dataclasses", "enum", "functools"),
        *("heapq", "itertools", "math", "operator", "quorate", "typing", "typing_extensions"),
    ]
)
"""The libraries whose results depend only on their arguments."""
_WAYS_OUT = frozenset(["__import__", "eval", "exec", "input", "open"])


class Sample:
    """Chooses the calls on one path that run again."""

    __slots__ = ("_count", "_is_complete")

    def __init__(self) -> None:
        self._count = 0
        self._is_complete = may_have_outside_state()

    def takes_call(self) -> bool:
        """Counts the call that has just run."""
        count = self._count = self._count + 1
        interval = INTERVAL if count <= MANY_CALLS else LONG_INTERVAL
        return count <= FIRST_CALLS or count % interval == 0 or self._is_complete


@cache
def sample_of(operation: str, condition: str | None, probes: frozenset[int]) -> Sample:
    """All calls on a path share one sample, whether they are single or in a batch."""
    return Sample()


def is_rerun_due(request: dict[str, Any]) -> bool:
    """Counts the call that has just run."""
    return sample_of(request["op"], request.get("condition"), frozenset(reached)).takes_call()


def may_have_outside_state() -> bool:
    own = {scope["__name__"].partition(".")[0] for scope in mentions.scopes.values()}
    return bool(mentions.imported - own - _STATELESS or _WAYS_OUT & mentions.names)
