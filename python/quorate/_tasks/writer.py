"""The tasks of a node as a value in its state: frames, variables, and all that they refer to.

Unlike a field, this keeps identity. A reference to a part of a field is the path to it, so the field stays plain. An
object with several references is in a table, under a name that does not depend on the numbers of nodes.
"""

from __future__ import annotations

import gc
from functools import cache
from types import BuiltinFunctionType, CellType, FunctionType, MethodType

from .._codes import code_numbers
from .._context import ModelError, refuse
from .._frames import Frame, raise_at
from .._order import Dict, Set, orders
from .._values import (
    Handle,
    NodeId,
    Opaque,
    Token,
    constant_numbers,
    encode,
    is_plain_class,
    is_value_class,
    members,
    name_of,
)
from .answers import open_orders
from .task import Task
from .waits import Future

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Iterator
    from typing import Any

    from .._values import Seen

    Json = dict[str, Any]

_SCALARS = frozenset([type(None), bool])
_SEQUENCE_ITERATORS = frozenset(type(iter(it)) for it in ([0], (0,), range(0), "", "é"))
_DICT_VIEWS = {type(getattr({}, name)()): name for name in ("keys", "values", "items")}
_DICT_ITERATORS = {type(iter(getattr({}, name)())): name for name in ("keys", "values", "items")}
_REDUCIBLE = ("builtins", "collections", "functools")
"""The modules whose objects say what they hold, as they do for `pickle`."""


class DictIterator:
    """Stands for the iterator of a dict, which sees later changes of the values."""

    def __init__(self, source: dict[Any, Any], view: str, left: int) -> None:
        self.source, self.view, self.size = source, view, len(source)
        self.keys = tuple(dict.keys(source))[len(source) - left :] if left else ()

    def __iter__(self) -> DictIterator:
        return self

    def __next__(self) -> Any:
        if len(self.source) != self.size:
            raise RuntimeError("dictionary changed size during iteration")
        if not self.keys:
            raise StopIteration
        key, self.keys = self.keys[0], self.keys[1:]
        return key if self.view == "keys" else self.source[key] if self.view == "values" else (key, self.source[key])


class Writer:
    """Encodes tasks and their values. `of_fields` has the mutable parts of the fields."""

    def __init__(self, node: Any, of_fields: Seen, with_keys: bool = True) -> None:
        self.with_keys = with_keys
        """Whether it writes the keys of calls. An identity must not depend on earlier ones."""
        self.node, self.of_fields = node, of_fields
        self.seen: dict[int, tuple[Any, Json, Any]] = {}
        """Each mutable object, with its place in the output and its first owner."""
        self.shared: list[list[Any]] = []
        self.owner: Any = None
        """The key of the task that is being written. None for the fields."""
        self.ties: list[tuple[Any, Any]] = []
        """Pairs of owners, of which one refers to the other or to one of its objects."""
        self.weak: list[tuple[Any, Json, str, Json, Any]] = []
        """Objects that matter only if something else refers to them: each with place, key, more keys and owner."""
        self.paths: dict[int, list[Any]] | None = None

    def holds(self, value: Any) -> bool:
        return id(value) in self.seen or id(value) in self.of_fields

    def resolve_weak(self) -> None:
        for value, place, name, more, owner in self.weak:
            if self.holds(value):
                self.ties.append((owner, None))
                place.update({name: self.value(value), **more})

    def is_live(self, value: Any) -> bool:
        return type(value) is Task and value.key is not None

    def value(self, value: Any) -> Any:
        kind: Any = type(value)
        if kind in _SCALARS or kind is int and -(2**63) <= value < 2**63:
            return value
        if kind is str:
            return text if type(text := encode(value)) is str else {"data": text}
        if kind is tuple or kind is Token:
            return {"#tuple": [self.value(item) for item in value]}
        if isinstance(value, NodeId):
            return {"#node": value._id}
        if value is self.node:
            return {"self": None}
        if self.is_live(value):
            self.ties.append((self.owner, value.key))
            return {"task": encode(value.key)}
        if id(value) in self.of_fields:
            self.ties.append((self.owner, None))
            return {"field": self.path(value)}
        if id(value) in self.seen:
            _, first_place, first_owner = self.seen[id(value)]
            self.ties.append((self.owner, first_owner))
            return self.share(first_place)
        may_be_fixed = not _is_always_mutable(kind) or id(value) in constant_numbers
        if may_be_fixed and (fixed := self.immutable(value, kind)) is not None:
            return fixed
        # A cycle may move the contents to the table before they are complete, so they are filled in place.
        contents: Json = {}
        place = {"new": contents}
        self.seen[id(value)] = value, place, self.owner
        contents.update(self.contents(value))
        return place

    def share(self, place: Json) -> Json:
        if "new" in place:
            owner = encode(self.owner)
            name = [owner, sum(it[0][0] == owner for it in self.shared)]
            self.shared.append([name, place.pop("new")])
            place["shared"] = name
        return dict(place)

    def path(self, part: Any) -> list[Any]:
        if self.paths is None:
            self.paths = dict(_paths(self.node, []))
        return self.paths.get(id(part)) or refuse("a task cannot keep a mutable key or a mutable item of a set")

    def immutable(self, value: Any, kind: Any) -> Json | None:
        if kind is Opaque or isinstance(value, frozenset) or id(value) in constant_numbers:
            return {"data": encode(value)}
        if kind in (int, float, bytes, range):
            return {"literal": repr(value)}
        if kind is CellType and _cell(value) and value.cell_contents is self.node:
            return {"new": {"cell": [{"self": None}]}}
        if kind is MethodType or kind is BuiltinFunctionType and not name_of(value):
            return {"method": self.method(value)}
        if kind is FunctionType or kind is BuiltinFunctionType or isinstance(value, type) or kind is type(gc):
            return {"name": name} if (name := name_of(value)) else None
        if hasattr(kind, "__members__"):
            return {"member": [name_of(kind) or self.refuse(value), self.value(value.value)]}
        if isinstance(value, tuple):
            return {"named": [name_of(kind) or self.refuse(value), self.value(tuple(value))]}
        if is_value_class(kind) and kind.__dataclass_params__.frozen:
            return {"new": self.contents(value)}
        return {"view": [self.value(gc.get_referents(value)[0]), _DICT_VIEWS[kind]]} if kind in _DICT_VIEWS else None

    def method(self, method: Any) -> list[Any]:
        owner, function = method.__self__, getattr(method, "__func__", None)
        scopes = map(vars, type(owner).__mro__)
        names = [name for scope in scopes for name, it in scope.items() if it is function and function]
        is_found = function is None or names and getattr(type(owner), names[0]) is function
        return [self.value(owner), (names or [method.__name__])[0] if is_found else self.value(function)]

    def contents(self, value: Any) -> Json:
        kind = type(value)
        if isinstance(value, Frame):
            return {"frame": self.frame(value)}
        if kind is list and (answers := open_orders.sorted_if_open(value)):
            # Symmetry renames the nodes in a name, and then sorts only a set again.
            if all(isinstance(it, str) for it in answers) and len(set(answers)) == len(answers):
                return {"answers": {"#set": [self.value(item) for item in answers]}}
            return {"answers": [self.value(item) for item in answers]}
        if kind is list:
            return {"list": [self.value(item) for item in value]}
        if kind is CellType:
            return {"cell": [self.value(item) for item in _cell(value)]}
        if kind is set or kind is Set:
            return {"set": encode(value)}
        if kind is dict and not orders.counts:  # Its order is Python's, and no choice of the checker.
            return {"dict": [[encode(key), self.value(item)] for key, item in value.items()]}
        if kind is dict or kind is Dict:
            pairs = sorted([(encode(key), item) for key, item in dict.items(value)], key=lambda pair: repr(pair[0]))
            entries = [[key, self.value(item)] for key, item in pairs]
            return {"dict": entries} if len(entries) < 2 else {"map": {"#map": entries}}
        if kind is FunctionType and id(value.__code__) in code_numbers:
            cells = [self.value(cell) for cell in value.__closure__ or ()]
            defaults = self.value((value.__defaults__, value.__kwdefaults__))
            return {"closure": [code_numbers[id(value.__code__)], cells, defaults]}
        if kind in _SEQUENCE_ITERATORS:
            return {"iterator": self.iterator(value)}
        if kind in _DICT_ITERATORS:
            sources = [it for it in gc.get_referents(value) if isinstance(it, dict)]
            value = DictIterator(sources[0] if sources else {}, _DICT_ITERATORS[kind], value.__length_hint__())
            return self.contents(value)
        if isinstance(value, BaseException):
            return {"error": [name_of(kind) or self.refuse(value), self.value(value.args), self.attributes(value)]}
        if is_plain_class(kind) or is_value_class(kind):
            return {"object": [name_of(kind) or self.refuse(value), self.attributes(value)]}
        return {"reduced": self.reduced(value)}

    def attributes(self, value: Any, skipped: tuple[str, ...] = ()) -> Json:
        """Without those that have the value of their class, so that setting one back gives the same state."""
        kind = type(value)
        if not self.with_keys and isinstance(value, Future):
            skipped += ("keys", "retries")
        named = dict(members(value)) if is_value_class(kind) else vars(value)
        return {
            name: self.value(named[name])
            for name in sorted(named)
            if name not in skipped and (getattr(kind, name, named) is not named[name] or isinstance(named[name], list))
        }

    def frame(self, frame: Frame) -> Json:
        state: Json = {"plan": frame.plan.number}
        if frame.block is None:
            return state
        dead, private = frame.plan.stops[frame.block].dead, frame.plan.private
        variables: Json = {}
        for name, cell in frame.cells().items():
            if name in dead:
                self.weak += [] if name in private else [(cell, variables, name, {}, self.owner)]
            elif name not in private or _cell(cell):
                try:
                    variables[name] = self.value(cell.cell_contents if name in private else cell)
                except ModelError as error:
                    error.args = (str(error) if name[0] == "%" else f"`{name}`: {error}",)
                    raise_at(frame.place(), error)
        inner = {} if frame.inner is None else {"inner": self.value(frame.inner)}
        return {**state, "code": code_numbers[id(frame.step.__code__)], "at": frame.block, "with": variables, **inner}

    def iterator(self, iterator: Any) -> Json:
        """The items that are left. A list that something else can change is kept itself."""
        _, (source,), *position = iterator.__reduce__()
        index = position and position[0] or 0
        rest = source[index:] if type(source) is range else tuple(source[index:])
        state = {"rest": self.value(rest if rest else ())}
        if type(source) is list and position:
            self.weak.append((source, state, "list", {"index": index}, self.owner))
        return state

    def reduced(self, value: Any) -> Any:
        kind = type(value)
        try:
            make, args, state, items, pairs = (*value.__reduce__(), None, None, None)[:5]
        except TypeError:
            self.refuse(value)
        if kind.__module__ not in _REDUCIBLE or make.__module__ == "copyreg":
            self.refuse(value)
        return self.value((make, args, state, tuple(items or ()), tuple(pairs or ())))

    def refuse(self, value: Any) -> Any:
        kind = value if isinstance(value, type) else type(value)
        advice = "define its class at the top level" if "<locals>" in kind.__qualname__ else "use plain values"
        advice = "take its items first, with `list(...)`" if hasattr(kind, "__next__") else advice
        refuse(f"a task cannot keep a {kind.__name__} across an `await`; {advice}")


@cache
def _is_always_mutable(kind: type) -> bool:
    """Whether `Writer.immutable` has no case for this class. Most values of a task are frames, futures and the like."""
    is_special = kind is Opaque or issubclass(kind, type | tuple | frozenset) or is_value_class(kind)
    return not is_special and kind.__module__ != "builtins"


def _cell(cell: Any) -> list[Any]:
    try:
        return [cell.cell_contents]
    except ValueError:
        return []


def _paths(value: Any, path: list[Any]) -> Iterator[tuple[int, list[Any]]]:
    """The identity of each part of a value, with the attributes, indices and keys (in a list) that lead to it."""
    yield id(value), path
    if not isinstance(value, Handle):
        for step, part in members(value):
            yield from _paths(part, [*path, [encode(step)] if isinstance(value, dict) else step])
