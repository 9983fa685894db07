"""The states in the requests and answers of batches. `core/cluster/src/dynamic/batches/columns.rs` has their form."""

from __future__ import annotations

from itertools import count, repeat, zip_longest
from marshal import dumps

from ._reads import NO_REFERENCES, Value, key_of
from ._steps import TASKS

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Iterable
    from typing import Any

    from ._reads import Layout, State

    Json = dict[str, Any]


def states_in(columns: Json, layout: Layout) -> list[State]:
    """Each has the fields of the layout. A state with tasks has those as one further value."""
    fields = []
    for name, known in zip(layout.names, layout.values, strict=True):
        column = columns["fields"][name]
        values = list(map(known.__getitem__, map(dumps, column["values"], repeat(NO_REFERENCES))))
        fields.append(map(values.__getitem__, column["indices"]))
    states: list[State] = list(zip(*fields, strict=True)) if fields else [()] * columns["count"]

    if column := columns["fields"].get(TASKS):
        tasks = [Value(it, None) for it in column["values"]]
        for row, index in enumerate(column["indices"]):
            states[row] += () if index is None else (tasks[index],)
    return states


def fields_in(state: State, layout: Layout) -> Json:
    """The state as a single call has it."""
    return {name: value.encoded for name, value in zip((*layout.names, TASKS), state, strict=False)}


def columns_of(states: Iterable[State], layout: Layout) -> Json:
    rows, fields = list(states), {}
    for name, column in zip((*layout.names, TASKS), zip_longest(*rows), strict=False):
        indices = dict(zip(filter(None, dict.fromkeys(column)), count()))
        fields[name] = {"values": [it.encoded for it in indices], "indices": list(map(indices.get, column))}
    return {"count": len(rows), "fields": fields}


class Undecoded:
    """Makes states of the answers to single calls. Their values are only passed on."""

    def __init__(self, layout: Layout) -> None:
        self._names = (*layout.names, TASKS)
        self._values: dict[bytes, Value] = {}
        self.bytes = 0

    def state(self, fields: Json) -> State:
        return tuple(self._value(fields[name]) for name in self._names if name in fields)

    def _value(self, encoded: Any) -> Value:
        key = key_of(encoded)
        if key not in self._values:
            self._values[key] = Value(encoded, None)
            self.bytes += len(key)
        return self._values[key]
