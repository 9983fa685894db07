"""Small changes of encoded values."""

from __future__ import annotations

from .._context import context
from .._values import classes

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Iterator, Sequence
    from typing import Any, TypeVar

    Item = TypeVar("Item")
    Path = tuple[Any, ...]

_OTHER_TEXT = "other"


class Dice:
    """A linear congruential generator with Knuth's constants. A model's process may not use `random`."""

    def __init__(self) -> None:
        self._state = 0

    def below(self, bound: int) -> int:
        self._state = (self._state * 6364136223846793005 + 1442695040888963407) % 2**64
        return (self._state >> 32) * bound >> 32

    def one_in(self, count: int) -> bool:
        return self.below(count) == 0

    def pick(self, items: Sequence[Item]) -> Item:
        return items[self.below(len(items))]


def parts(value: Any, place: Path = (), path: Path = ()) -> Iterator[tuple[Path, Path, Any]]:
    """Each part with its place and its path. The items of a list share a place, and those of a tuple do not."""
    yield place, path, value
    if type(value) is list:
        for index, item in enumerate(value):
            if place[-1:] == ("#map",):
                key, inner = item
                yield from parts(key, (*place, "#key"), (*path, index, 0))
                yield from parts(inner, (*place, key if type(key) is str else "*"), (*path, index, 1))
            else:
                yield from parts(item, (*place, index if place[-1:] == ("#tuple",) else "*"), (*path, index))
    elif type(value) is dict and "#node" not in value:
        for name, item in value.items():
            if name[:1] != "~" and item != {}:
                yield from parts(item, (*place, name), (*path, name))


def _replaced(value: Any, path: Path, new: Any) -> Any:
    if not path:
        return new
    copy = value.copy()
    copy[path[0]] = _replaced(value[path[0]], path[1:], new)
    return copy


class Changes:
    """Changes the values of one field, with the parts that they have had."""

    def __init__(self, values: list[Any], texts: list[str], dice: Dice) -> None:
        self._texts = texts
        self._dice = dice
        seen: dict[Path, dict[str, Any]] = {}
        for value in values:
            for place, _, part in parts(value):
                seen.setdefault(place, {})[repr(part)] = part
        self._seen = {place: list(it.values()) for place, it in seen.items()}

    def apply(self, value: Any) -> Any:
        place, path, part = self._dice.pick(list(parts(value)))
        return _replaced(value, path, self._dice.pick(self._options(place, part)))

    def _options(self, place: Path, part: Any) -> list[Any]:
        seen = self._seen.get(place, [part])
        one = self._dice.pick(seen)
        other = self._dice.pick(seen)
        if type(part) is bool:
            return [not part]
        if type(part) is int:
            # One more step of a size that the field takes, but no jump to a number that it is far from.
            steps = [one, one - other] if type(one) is type(other) is int else []
            return [one, *(part + step for step in (1, -1, *steps))]
        if type(part) is str:
            return [one, _OTHER_TEXT, None, *self._texts]
        if type(part) is list:
            return [one] if place[-1:] == ("#tuple",) else self._lists(place, part, one)
        if part is None:
            return [one] if len(seen) > 1 else [True, 1, _OTHER_TEXT, *self._texts]
        if "#node" in part:
            return [one, {"#node": self._dice.below(len(context.nodes))}]
        kind = next(iter(part), "").partition(".")[0]
        return [one, *({f"{kind}.{name}": {}} for name in getattr(classes.get(kind), "__members__", ()))]

    def _lists(self, place: Path, items: list[Any], other: Any) -> list[Any]:
        more = other if type(other) is list else []
        if not items and not more:
            return [[[_OTHER_TEXT, 1]]] if place[-1:] == ("#map",) else [[1], [_OTHER_TEXT]]
        index = self._dice.below(len(items) or 1)
        added = self._dice.pick(items + more)
        # A set or a dict would drop an equal item.
        whole = [added]
        inner_place, path, part = self._dice.pick(list(parts(whole, place))[1:])
        changed = _replaced(whole, path, self._dice.pick(self._options(inner_place, part)))
        return [items[:index] + items[index + 1 :], items[::-1], items + whole, items + changed, items + more]
