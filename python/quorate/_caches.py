"""Keeps `functools.cache` and `lru_cache` from holding state outside of the nodes.

A cached function that returns a set gives each caller the same set, which is a global variable without a name. So its
results are watched like other globals. A function whose result depends on more than its arguments would keep an old
one, so it can neither read a node nor have an effect. A result is kept only to the end of the call that has computed
it, because the next run of that call may have another order of sets.
"""

from __future__ import annotations

import functools
import sys

from ._context import LOADING, OTHER, ModelError, context, refuse
from ._mentions import mentions
from ._purity import Globals
from ._values import constant_numbers, has_mutable_part, is_plain_class, members

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

_of_call: list[tuple[Any, Globals | None]] = []
"""For each result that the running call has computed: its cache, and what watches the result."""
loaded_results: dict[str, list[Any]] = {}
"""By the call of each cached function: the results that it has had while the model was loading."""


def guard_caches() -> None:
    """Replaces the maker of caches, before the model uses it."""
    make = vars(functools)["_lru_cache_wrapper"]

    def guarded(function: Any, *options: Any) -> Any:
        if context.phase is not LOADING or not _is_made_by_model():
            return make(function, *options)
        return _Cached(function, make, options).wrapper

    vars(functools)["_lru_cache_wrapper"] = guarded


def _is_made_by_model() -> bool:
    frame: Any = sys._getframe()
    while frame.f_globals.get("__name__") in (__name__, "functools"):
        frame = frame.f_back
    return frame.f_code.co_filename in context.files


class _Cached:
    def __init__(self, function: Any, make: Any, options: tuple[Any, ...]) -> None:
        self.function = function
        self.name = f"{getattr(function, '__name__', 'cache')}()"
        self.loaded: dict[Any, Any] = {}
        """The results from the top level of the model, by their arguments. They stay, like its globals."""
        self.wrapper = make(self.compute, *options)

    def compute(self, *args: Any, **named: Any) -> Any:
        key = args, tuple(named.items())
        if context.phase is LOADING:
            self.loaded[key] = result = self.function(*args, **named)
            loaded_results.setdefault(self.name, []).append(result)
            return result
        if key in self.loaded:
            return self.loaded[key]

        if any(map(_has_identity, (*args, *named.values()))):
            refuse(f"the cache of `{self.name}` would outlast a change of its argument; remove the cache")
        phase, context.phase = context.phase, OTHER
        try:
            result = self.function(*args, **named)
        except ModelError as error:
            error.args = (f"`{self.name}` is cached, so it may use only its arguments: {error}",)
            raise
        finally:
            context.phase = phase
        _of_call.append((self.wrapper, _watch(self.name, result) if has_mutable_part(result) else None))
        return result


def _has_identity(value: Any) -> bool:
    """Whether it is, or contains, an object in the state that stays the same key when it changes."""
    kind: Any = type(value)
    if kind.__hash__ is object.__hash__ and is_plain_class(kind) and id(value) not in constant_numbers:
        return True
    return any(map(_has_identity, value if kind is frozenset else (part for _, part in members(value))))


def _watch(name: str, result: Any) -> Globals:
    return Globals(list(mentions.scopes.values()), [{name: result}])


def end_call() -> None:
    """Empties the caches, and refuses a change of a result."""
    if not _of_call:
        return
    results, _of_call[:] = list(_of_call), []
    for wrapper, _ in results:
        wrapper.cache_clear()
    for _, watched in results:
        if watched is not None:
            watched.check()
