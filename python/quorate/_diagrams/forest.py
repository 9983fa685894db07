"""Reduced ordered decision diagrams whose results are values. A diagram is the number of its root.

Source: Bahar and others, "Algebraic decision diagrams and their applications" (1993). A test has one edge for each
option of a client, and tests are in the order of the clients.
"""

from __future__ import annotations

import sys
from enum import Enum

from .._context import ModelError
from .._values import NodeId, Token

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable, Hashable
    from typing import Any

_ENTRIES_MAX = 200_000
"""Most requests differ only in the servers, so the tables are kept up to this size."""
_NO_LEAF = sys.maxsize


class Ending(Enum):
    """The result of a run that has returned nothing."""

    UNKNOWN = "only a call can tell"
    FAILED = "an assertion has failed"


UNKNOWN = Ending.UNKNOWN
FAILED = Ending.FAILED


class OutOfWork(ModelError):
    """The diagram is too large to pay."""


def key_of(value: Any) -> Hashable | None:
    """Equal only for values that can replace each other, unlike 1 and True. None for one that may be mutable."""
    kind: Any = type(value)
    if value is None or kind in (bool, int, str, bytes):
        return kind, value
    if issubclass(kind, (NodeId, Enum)):
        return id(value)
    if kind is not tuple and kind is not Token:
        return None
    keys = tuple(map(key_of, value))
    return None if None in keys else (kind, keys)


class Forest:
    def __init__(self) -> None:
        self._vertices: list[tuple[int, Any]] = []
        """The leaf and the children of a test, or `_NO_LEAF` and a value."""
        self._numbers: dict[Hashable, int] = {}
        self._results: dict[int, tuple[int, ...]] = {}
        self._substituted: dict[Hashable, tuple[int, int]] = {}
        """Each with its work, which counts again. Otherwise earlier requests would change an answer."""
        self._work_left = 0

    def begin(self, work_max: int) -> None:
        self._work_left = work_max
        if len(self._vertices) + len(self._substituted) > _ENTRIES_MAX:
            for table in (self._vertices, self._numbers, self._results, self._substituted):
                table.clear()

    def spend(self, work: int) -> None:
        self._work_left -= work
        if self._work_left < 0:
            raise OutOfWork

    def _number(self, key: Hashable, vertex: tuple[int, Any]) -> int:
        number = self._numbers.setdefault(key, len(self._vertices))
        if number == len(self._vertices):
            self._vertices.append(vertex)
        return number

    def result(self, value: Any) -> int:
        key = key_of(value)
        assert key is not None, "a result is immutable"
        return self._number(key, (_NO_LEAF, value))

    def test(self, leaf: int, children: tuple[int, ...]) -> int:
        return children[0] if len(set(children)) == 1 else self._number((leaf, children), (leaf, children))

    def _results_of(self, diagram: int) -> tuple[int, ...]:
        if diagram not in self._results:
            leaf, children = self._vertices[diagram]
            found = [diagram] if leaf == _NO_LEAF else [it for child in children for it in self._results_of(child)]
            self._results[diagram] = tuple(dict.fromkeys(found))
        return self._results[diagram]

    def values(self, diagram: int) -> list[Any]:
        return [self._vertices[it][1] for it in self._results_of(diagram)]

    def map(self, diagram: int, function: Callable[[Any], Any]) -> int:
        return self.substitute(diagram, [self.result(function(it)) for it in self.values(diagram)])

    def substitute(self, diagram: int, others: list[int]) -> int:
        """Where the diagram has the nth of its `values`, the new one has the result of the nth of `others`."""
        key = diagram, tuple(others)
        self.spend(len(others))
        if key in self._substituted:
            self.spend(self._substituted[key][1])
        else:
            before = self._work_left
            made = self._compose(diagram, dict(zip(self._results_of(diagram), others, strict=True)))
            self._substituted[key] = made, before - self._work_left
        return self._substituted[key][0]

    def _compose(self, root: int, others: dict[int, int]) -> int:
        vertices = self._vertices
        known: dict[Hashable, int] = {}

        def follow(vertex: int, leaf: int, option: int) -> int:
            return vertices[vertex][1][option] if vertices[vertex][0] == leaf else vertex

        def visit(vertex: int, places: dict[int, int]) -> int:
            """`places` has how far the path has come in each of `others` that is no plain result."""
            if vertices[vertex][0] == _NO_LEAF:
                return places.get(others[vertex], others[vertex])
            if places:
                results = self._results_of(vertex)
                self.spend(len(results))
                places = {others[it]: places[others[it]] for it in results if others[it] in places}
            key = vertex, *places.values()
            if key not in known:
                leaf, children = min(vertices[it] for it in key if vertices[it][0] != _NO_LEAF)
                self.spend(len(children) * (1 + len(key)))
                made = []
                for option in range(len(children)):
                    moved = {other: follow(at, leaf, option) for other, at in places.items()}
                    made.append(visit(follow(vertex, leaf, option), moved))
                known[key] = self.test(leaf, tuple(made))
            return known[key]

        return visit(root, {it: it for it in others.values() if vertices[it][0] != _NO_LEAF})

    def export(self, diagram: int) -> dict[str, Any]:
        """A diagram of truth values, as the checker reads it."""
        numbers = {self.result(value): number for number, value in enumerate((False, True, UNKNOWN))}
        tests = []

        def number(vertex: int) -> int:
            if vertex not in numbers:
                leaf, children = self._vertices[vertex]
                tests.append([leaf, [number(child) for child in children]])
                numbers[vertex] = len(numbers)
            return numbers[vertex]

        return {"root": number(self.map(diagram, lambda it: UNKNOWN if it is FAILED else it)), "tests": tests}
