"""The diagram of a loop, from those of its items. The code of `twins` calls this.

That is right only if the items are independent: none changes what a later one can see, and each result is immutable.
Every run is checked for both. A loop that fails the check runs as it is written, and all runs begin again.
"""

from __future__ import annotations

import gc
import itertools
import operator
from enum import Enum
from functools import partial
from types import CellType, FunctionType, MethodType

from .._context import ModelError, context
from .._history import Recorder
from .._mentions import mentions
from .._order import Dict, FrozenSet, Set, items_of
from .._properties import View
from .._purity import attributes
from .._values import NodeId, is_value_class
from .forest import UNKNOWN, Ending, Forest, key_of
from .runs import Runs

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable
    from types import CodeType
    from typing import Any, NoReturn

_COLLECTIONS_MAX = 256
"""A comprehension with more results has only its shorter ones. Few runs have a long list of leaders."""
_SEQUENCES: Any = (list, tuple, range, Set, dict, Dict, type({}.keys()), type({}.values()), type({}.items()))
_ARRANGERS = (zip, enumerate, itertools.combinations, itertools.pairwise, itertools.permutations, itertools.product)
_ARRANGED_MAX = 10_000
_IMMUTABLE = (type(None), bool, int, float, str, bytes, range, Recorder, View)


class NotIndependent(ModelError):
    """The items of a loop have failed the check."""


def _extreme(choose: Any, items: tuple[Any, ...]) -> Any:
    """Other types may have a partial order, in which the result depends on the grouping."""
    kinds = set(map(type, items))
    return UNKNOWN if not (kinds <= {int, bool} or kinds == {str}) else (choose(items),) if items else ()


_COLLECTIONS: dict[str, Callable[[tuple[Any, ...]], Any]] = {
    "list": lambda items: items,
    "bag": lambda items: tuple(sorted(items, key=repr)),
    "set": lambda items: tuple(sorted(dict.fromkeys(items), key=repr)),
    "min": partial(_extreme, min),
    "max": partial(_extreme, max),
}
"""What is kept of the items of a comprehension."""
_TOTALS = {"sum": operator.add, "len": operator.add, "any": operator.or_, "all": operator.and_}


class Folds:
    def __init__(self, forest: Forest, runs: Runs, needs_messages: bool) -> None:
        self._forest = forest
        self._runs = runs
        self._dependent: set[CodeType] = set()
        self.needs_messages = needs_messages
        """Whether an assertion that fails evaluates its message."""

    def total(self, kind: str, is_lazy: bool, items: Any, part: Any) -> Any:
        """The result of `part(items)`, which calls one of `_TOTALS`. A lazy one stops once it is decided."""
        if not self._can_split(items, part):
            total = part(items)
            # Nested sums are grouped differently here, which only whole numbers do not notice.
            return total if type(total) in (int, bool) else self.give_up()
        decisive = kind == "any" if is_lazy and kind in ("any", "all") else None
        listed = list(items)

        def of_item(item: Any) -> Any:
            total = part((item,))
            return total if type(total) in (int, bool) else UNKNOWN

        def build() -> int:
            *others, rest = [self._explore(part, item, partial(of_item, item)) for item in listed]
            for first in reversed(others):
                rest = self._prepend(first, rest, _TOTALS[kind], decisive)
            return rest

        return self._runs.decide(build)

    def collection(self, kind: str, items: Any, part: Any) -> Any:
        """What `_COLLECTIONS` keeps of the list or the set `part(items)`."""
        if not self._can_split(items, part):
            return part(items)
        listed = list(items)

        def of_item(item: Any) -> tuple[Any, ...]:
            return tuple(items_of(part((item,))) if kind == "set" else part((item,)))

        def build() -> int:
            diagrams = [self._explore(part, item, partial(of_item, item)) for item in listed]
            return self._concatenate(diagrams, _COLLECTIONS[kind])

        return (Set if kind == "set" else list)(self._runs.decide(build))

    def _concatenate(self, diagrams: list[int], keep: Callable[[tuple[Any, ...]], Any]) -> int:
        forest = self._forest
        length_max = _ARRANGED_MAX

        def bounded(value: Any) -> Any:
            return UNKNOWN if type(value) is tuple and len(value) > length_max else value

        rest = forest.result(())
        for first in reversed(diagrams):
            rest = self._prepend(first, rest, lambda one, other: bounded(keep(one + other)))
            lengths = sorted(len(it) for it in forest.values(rest) if type(it) is tuple)
            if len(lengths) > _COLLECTIONS_MAX:
                length_max = lengths[_COLLECTIONS_MAX] - 1
                rest = forest.map(rest, bounded)
        return rest

    def _prepend(self, first: int, rest: int, join: Callable[[Any, Any], Any], decisive: bool | None = None) -> int:
        forest = self._forest

        def after(value: Any) -> int:
            if type(value) is Ending or value is decisive:
                return forest.result(value)
            return forest.map(rest, lambda other: other if type(other) is Ending else join(value, other))

        return forest.substitute(first, [after(it) for it in forest.values(first)])

    def loop(self, items: Any, body: Any, variables: tuple[Any, ...]) -> Any:
        """The last result of `body(item, *variables)`, or None if the caller must run the loop itself.

        A result is "next" or "break" with the new variables, or "return" with a value.
        """
        if not self._can_split(items, body) or key_of(variables) is None:
            return None
        forest = self._forest
        listed = list(items)

        def after(item: Any, value: Any) -> int:
            if type(value) is Ending or value[0] != "next":
                return forest.result(value)
            return self._explore(body, item, partial(body, item, *value[1]))

        def build() -> int:
            so_far = forest.result(("next", variables))
            for item in listed:
                so_far = forest.substitute(so_far, [after(item, it) for it in forest.values(so_far)])
            return so_far

        return self._runs.decide(build)

    def _can_split(self, items: Any, body: Any) -> bool:
        return type(items) in _SEQUENCES and len(items) > 1 and body.__code__ not in self._dependent

    def _explore(self, body: Any, item: Any, function: Callable[[], Any]) -> int:
        before = _reachable(body, item)

        def review(result: Any) -> None:
            after = _reachable(body, item)
            self._forest.spend(len(after))
            is_unchanged = before and len(before) == len(after) and all(map(operator.is_, before, after))
            if not is_unchanged or key_of(result) is None:
                self._dependent.add(body.__code__)
                raise NotIndependent

        return self._runs.explore(function, review)

    def arranged(self, function: Any, /, *arguments: Any, **named: Any) -> Any:
        """The items of a loop that come from a call. Those of `zip` and its like become a list."""
        items = function(*arguments, **named)
        is_arranger = any(function is it for it in _ARRANGERS)
        if is_arranger and all(map(_is_fixed, arguments)) and not named.get("strict"):
            listed = list(itertools.islice(items, _ARRANGED_MAX))
            return listed if len(listed) < _ARRANGED_MAX else self.give_up()
        return items

    def give_up(self) -> NoReturn:
        self._runs.give_up()

    def __enter__(self) -> None:
        """Surrounds code whose exceptions the model may catch."""

    def __exit__(self, kind: Any, error: Any, traceback: Any) -> None:
        """A twin has no message for a failure, and has not bound each variable of a loop."""
        if isinstance(error, AssertionError | NameError):
            self.give_up()


def _is_fixed(value: Any) -> bool:
    """Whether no loop changes it unnoticed. That is checked for the model's global lists after each run."""
    return (
        type(value) in (int, range, tuple)
        or type(value) is list
        and any(value is it for scope in mentions.scopes.values() for it in scope.values())
    )


def _reachable(*roots: Any) -> list[Any]:
    """All that a function can reach besides global values, in a fixed order. Empty if a part hides its state."""
    found = list(roots)
    seen = set()
    for value in found:
        kind = type(value)
        if kind in _IMMUTABLE or issubclass(kind, (NodeId, Enum)) or id(value) in seen:
            continue
        seen.add(id(value))
        if kind is FunctionType and value.__code__.co_filename in context.files:
            found += [value.__closure__, value.__defaults__, value.__kwdefaults__, vars(value)]
        elif kind in (dict, Dict):
            found += [getattr(value, "origin", None), *dict.keys(value), *dict.values(value)]
        elif kind in (Set, FrozenSet):
            found += items_of(value)
        elif kind in (list, CellType, MethodType):
            found += gc.get_referents(value)
        elif issubclass(kind, tuple):
            found += [*tuple.__iter__(value), *attributes(value).values()]
        elif is_value_class(kind) and kind.__bases__ == (object,):
            found += attributes(value).values()
        else:
            return []
        # Without an end, an item could move from one list to the next.
        found.append(UNKNOWN)
    return found
