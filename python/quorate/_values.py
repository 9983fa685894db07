"""Python values as the JSON of the checker. Equal contents give equal JSON."""

from __future__ import annotations

from ._context import context, refuse, suggestion
from ._order import Dict, FrozenSet, Set, items_of

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, ClassVar, NoReturn

_SCALARS = frozenset([type(None), bool, int, str])
"""Most fields are these. They are copied without a call."""

classes: dict[str, Any] = {}
"""The model's enums, dataclasses and named tuples, by name."""


class NodeId:
    """The part of a reference to a node that values need."""

    __slots__ = ("_id",)
    _id: int


def is_value_class(kind: type) -> bool:
    is_named_tuple = issubclass(kind, tuple) and hasattr(kind, "_fields")
    return is_named_tuple or hasattr(kind, "__dataclass_fields__") or hasattr(kind, "__members__")


def encode(value: Any, seen: set[int] | None = None) -> Any:
    """`seen` has the mutable parts of the state so far. After decoding, a shared one would be two."""
    kind = type(value)
    if value is None or kind is str or kind is bool:
        return value
    if kind is int:
        return value if -(2**63) <= value < 2**63 else refuse("a number has more than 64 bits")
    if isinstance(value, NodeId):
        return {"#node": value._id}
    if kind is tuple:
        return {"#tuple": [encode(item, seen) for item in value]}
    if kind is FrozenSet or kind is frozenset:
        return {"#frozenset": sorted([encode(item, seen) for item in items_of(value)], key=repr)}
    if seen is not None and kind.__hash__ is None:
        _own(value, seen)
    if kind is list:
        return [encode(item, seen) for item in value]
    if kind is Set or kind is set:
        return {"#set": sorted([encode(item, seen) for item in items_of(value)], key=repr)}
    if kind is Dict or kind is dict:
        return {"#map": sorted([[encode(key, seen), encode(item, seen)] for key, item in dict.items(value)], key=repr)}
    return _encode_instance(value, seen)


def _own(value: Any, seen: set[int]) -> None:
    if id(value) in seen:
        refuse(f"one {type(value).__name__} is in two places of the state; copy it, or use a tuple")
    seen.add(id(value))


def _encode_instance(value: Any, seen: set[int] | None) -> Any:
    kind = type(value)
    if not is_value_class(kind):
        _unsupported(value)
    if classes.get(kind.__name__) is not kind:
        refuse(f"define or import `{kind.__name__}` at the top level, and give no other class that name")
    if hasattr(kind, "__members__"):
        return {f"{kind.__name__}.{value.name}": {}} if value.name in kind.__members__ else _unsupported(value)
    names = kind._fields if isinstance(value, tuple) else kind.__dataclass_fields__
    if not getattr(value, "__dict__", {}).keys() <= set(names):
        refuse(f"a `{kind.__name__}` has an attribute that is none of its fields")
    if not isinstance(value, tuple) and not kind.__dataclass_params__.eq:
        refuse(f"a `{kind.__name__}` is compared by identity, which a state does not keep; remove `eq=False`")
    if seen is not None and kind.__hash__ and not isinstance(value, tuple) and not kind.__dataclass_params__.frozen:
        _own(value, seen)
    return {kind.__name__: {name: encode(getattr(value, name), seen) for name in names}}


def _unsupported(value: Any) -> NoReturn:
    if isinstance(value, Record):
        refuse("`self` cannot be in a state or a message; use `self.me`")
    refuse(
        f"a {type(value).__name__} cannot be in a state or a message; use None, bool, int, str, tuple, list, set, "
        "dict, a node, an enum, a dataclass or a named tuple"
    )


def decode(value: Any) -> Any:
    kind = type(value)
    if kind is list:
        return list(map(decode, value))
    if kind is not dict:
        return value
    ((tag, items),) = value.items()
    if tag == "#node":
        return context.nodes[items]
    if tag == "#tuple":
        return tuple(map(decode, items))
    if tag == "#set":
        return Set(map(decode, items))
    if tag == "#frozenset":
        return FrozenSet(map(decode, items))
    if tag == "#map":
        if len(items) < 2:
            return {decode(key): decode(item) for key, item in items}
        unordered = Dict([(decode(key), decode(item)) for key, item in items])
        unordered.origin = id(value)
        return unordered
    return _decode_instance(tag, items)


def _decode_instance(tag: str, items: dict[str, Any]) -> Any:
    name, _, member = tag.partition(".")
    kind = classes[name]
    if member:
        return kind[member]
    if issubclass(kind, tuple):
        return tuple.__new__(kind, [decode(items[field]) for field in kind._fields])
    instance = object.__new__(kind)
    for field, item in items.items():
        object.__setattr__(instance, field, decode(item))
    return instance


class Record:
    """The base of classes whose class attributes are the first values of their fields."""

    _fields: ClassVar[dict[str, Any]]
    """The first value of each field, as written in the class."""
    _first: ClassVar[dict[str, Any]]
    """The same, encoded once the model has loaded."""
    _methods: ClassVar[dict[str, Any]]
    """The model's public methods."""

    def __init_subclass__(cls) -> None:
        own = [base for base in reversed(cls.__mro__[:-1]) if not base.__module__.startswith("quorate.")]
        members = {name: value for base in own for name, value in vars(base).items()}
        for name in ("__init__", "__setattr__", "__slots__"):
            if name in members:
                refuse(f"`{cls.__name__}` cannot have `{name}`; give each field its first value in the class")
        public = {name: value for name, value in members.items() if not name.startswith("_")}
        cls._methods = {name: value for name, value in public.items() if type(value) is type(encode)}
        cls._fields = {
            name: value
            for name, value in public.items()
            if not isinstance(value, type) and not hasattr(value, "__get__")
        }

    def __setattr__(self, name: str, value: Any) -> None:
        if name not in self._fields:
            advice = suggestion(name, self._fields) or "; give it a first value in the class, and no `_` at its start"
            refuse(f"`{type(self).__name__}` has no field `{name}`{advice}")
        self.__dict__[name] = value


def restore(kind: Any, state: dict[str, Any]) -> Any:
    """An instance of a `Record`. Fields that `state` lacks have their first values."""
    record = object.__new__(kind)
    fields = record.__dict__
    for name, first in kind._first.items():
        value = state.get(name, first)
        fields[name] = value if type(value) in _SCALARS else decode(value)
    return record


def fields_of(record: Record, seen: set[int]) -> dict[str, Any]:
    if record.__dict__.keys() != record._fields.keys():
        refuse(f"a field of `{type(record).__name__}` was added or deleted")
    return encode_named(record.__dict__, seen)


def encode_named(values: dict[str, Any], seen: set[int] | None = None) -> dict[str, Any]:
    """Encodes fields, variables or arguments. An error gets the name."""
    encoded = {}
    try:
        for name, value in values.items():
            is_plain = value is None or type(value) is int and 0 <= value < 1 << 29
            encoded[name] = value if is_plain else encode(value, seen)
    except BaseException as error:
        if error is context.mistake:
            error.args = (f"`{name}`: {error}",)
        raise
    return encoded
