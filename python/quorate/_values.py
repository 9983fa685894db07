"""Python values as the JSON of the checker. Equal contents give equal JSON."""

from __future__ import annotations

import builtins
import sys
from types import BuiltinFunctionType, CellType, FunctionType, ModuleType

from ._codes import code_numbers, codes
from ._context import LOADING, context, refuse, suggestion
from ._frames import Awaitable
from ._order import Dict, FrozenSet, Set, items_of
from ._tokens import decode_text, encode_text, is_text

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Container, Iterable
    from typing import Any, ClassVar, NoReturn, TypeVar

    Class = TypeVar("Class", bound=type)

SCALARS = frozenset([type(None), bool, int, str])
"""Most fields are these. They are copied without a call."""
_SMALL = 1 << 29
"""Python compares smaller numbers faster."""
_UNORDERED = ("#set", "#frozenset", "#map")
BYTES_KEY = "~bytes"
"""The hidden field of encoded bytes. Their tag is their literal, which reports show."""

classes: dict[str, Any] = {}
"""The model's enums, dataclasses and named tuples, by name."""
known_classes: dict[str, Any] = {}
"""The library's, which nodes in other languages know by name."""
constants: list[tuple[str, Any]] = []
"""The model's global objects that are compared by identity, each with the name of its variable."""
constant_numbers: dict[int, int] = {}
"""The places in `constants`, by identity."""
tokens: dict[str, str] = {}
"""The pairs that the model's stores hand out as opaque values, by their first member: the words before the second."""
_names: dict[Any, str | None] = {}
_classes_by_name: dict[str, type] = {}
"""What `find` has found since the model has loaded, which can then bind no name again."""


class NodeId:
    """The part of a reference to a node that values need."""

    __slots__ = ("_id",)
    _id: int


class Opaque:
    """JSON that is kept as it is, and that reports do not show."""

    def __init__(self, json: Any) -> None:
        self.unnoticed = json
        """The JSON, for code that only passes it on."""
        self.is_read = False

    @property
    def json(self) -> Any:
        """A step of a store that reads its contents needs a call in each state: see `_dialogue`."""
        self.is_read = True
        return self.unnoticed

    def __reduce__(self) -> Any:
        """Copying is a read too."""
        return type(self), (self.json,)

    def __eq__(self, other: object) -> bool:
        return isinstance(other, Opaque) and is_same(self.json, other.json)

    def __hash__(self) -> int:
        return _sum_of_hashes(self.json)

    def __repr__(self) -> str:
        return "..."


def _sum_of_hashes(json: Any) -> int:
    """A hash that does not depend on the order in which the checker has listed the members."""
    if type(json) in (dict, list):
        return sum(map(_sum_of_hashes, json.values() if type(json) is dict else json))
    return hash((json,))


class Encoded(Opaque):
    """A value that stays JSON until something needs it. A store passes its contents on without reading them."""


class Token(tuple):  # type: ignore[type-arg]
    """A pair that begins with one of `tokens`. It differs from other tuples only in how it is printed."""

    __slots__ = ()

    def __repr__(self) -> str:
        return f"<{tokens[self[0]]} {self[1]!r}>"


def is_same(one: Any, other: Any) -> bool:
    """Equality of JSON, in which true is not 1."""
    if type(one) is not type(other) or one != other:
        return False
    keys = one if type(one) is dict else range(len(one)) if type(one) is list else ()
    return all(is_same(one[key], other[key]) for key in keys)


def canonical(value: Any, nameless: Container[int] = ()) -> str:
    """A text for an encoded value that does not depend on the order of its sets, maps and fields."""
    if isinstance(value, list):
        return f"[{','.join(canonical(item, nameless) for item in value)}]"
    if not isinstance(value, dict):
        return ascii(value)
    if value.get("#node", -1) in nameless:
        return "node"
    parts = []
    for key in sorted(value):
        items = value[key] if key in _UNORDERED else [value[key]]
        parts.append(f"{key}:{','.join(sorted(canonical(item, nameless) for item in items))}")
    return f"{{{';'.join(parts)}}}"


class Handle:
    """An object of which a field shows only some attributes. The rest is kept with the tasks of the node."""

    _SHOWN: tuple[str, ...] = ("is_done",)


class Seen(set):  # type: ignore[type-arg]
    """The identities of the mutable parts of a node's fields."""

    def __init__(self) -> None:
        self.handles: list[Handle] = []


def known(kind: Class) -> Class:
    """Gives an exception or a value class of the library its plain name in messages."""
    known_classes[kind.__name__] = kind
    return kind


def name_of(value: Any) -> str | None:
    """The name under which each process finds a class, a function or a module."""
    if isinstance(value, ModuleType):
        return f"{value.__name__}:"
    if isinstance(value, type) and value in _names:
        return _names[value]
    name = f"{value.__module__}:{value.__qualname__}"
    found = name if value.__module__ and find(name) is value else None
    return _names.setdefault(value, found) if isinstance(value, type) else found


def find(name: str) -> Any:
    if name in _classes_by_name:
        return _classes_by_name[name]
    module, _, path = name.partition(":")
    if module.startswith("quorate."):
        __import__(module)
    found: Any = sys.modules.get(module)
    for part in filter(None, path.split(".")):
        found = getattr(found, part, None)
    if isinstance(found, type) and context.phase is not LOADING:
        _classes_by_name[name] = found
    return found


def is_plain_class(kind: type) -> bool:
    """Whether all that its instances hold is in their `__dict__`."""
    return kind.__basicsize__ <= Opaque.__basicsize__ and kind.__dictoffset__ != 0 and not kind.__itemsize__


def members(value: Any) -> Iterable[tuple[Any, Any]]:
    """The parts of a value in a field, each with its index, key or attribute. Keys and the items of sets are none."""
    kind = type(value)
    if kind in SCALARS or isinstance(value, NodeId | Opaque | type) or id(value) in constant_numbers:
        return ()
    if isinstance(value, list | tuple):
        return enumerate(value)
    if isinstance(value, dict):
        return dict.items(value)
    if hasattr(kind, "__dataclass_fields__"):
        return [(name, getattr(value, name)) for name in kind.__dataclass_fields__]
    return vars(value).items() if isinstance(value, Record) or is_plain_class(kind) and not is_value_class(kind) else ()


def has_mutable_part(value: Any) -> bool:
    kind = type(value)
    if (
        kind in SCALARS
        or isinstance(value, NodeId | bytes)
        or id(value) in constant_numbers
        or hasattr(kind, "__members__")
    ):
        return False
    if isinstance(value, tuple | frozenset) or getattr(getattr(kind, "__dataclass_params__", None), "frozen", False):
        return any(has_mutable_part(part) for _, part in members(value))
    return True


def note_constants(modules: list[dict[str, Any]]) -> None:
    """Finds the global objects of which a copy would not be equal."""
    pending = [item for module in modules for item in module.items() if not item[0].startswith("__")]
    visited = set()
    for name, value in pending:
        kind: Any = type(value)
        if id(value) in visited or isinstance(value, NodeId | ModuleType | FunctionType | BuiltinFunctionType):
            continue
        visited.add(id(value))
        if getattr(kind, "_is_of_one_node", False):
            refuse(f"`{name}` is for the tasks of one node; make it a field of the role")
        if isinstance(value, type):
            if not issubclass(value, Record) and any(value.__module__ == it["__name__"] for it in modules):
                pending += [item for item in vars(value).items() if not item[0].startswith("_")]
            continue
        if isinstance(value, list | tuple | dict) or is_value_class(kind):
            pending += [(name, part) for _, part in members(value)]
        elif kind.__eq__ is object.__eq__ and value is not None:
            constant_numbers[id(value)] = len(constants)
            constants.append((name, value))


def is_value_class(kind: type) -> bool:
    is_named_tuple = issubclass(kind, tuple) and hasattr(kind, "_fields")
    return is_named_tuple or hasattr(kind, "__dataclass_fields__") or hasattr(kind, "__members__")


def encode(value: Any, seen: set[int] | None = None) -> Any:
    """For a state, `seen` has its mutable parts so far. After decoding, a shared one would be two."""
    kind = type(value)
    if kind is str:
        return encode_text(value)
    if value is None or kind is bool:
        return value
    if kind is int:
        return value if -(2**63) <= value < 2**63 else refuse("a number has more than 64 bits")
    if kind is tuple or kind is Token:
        return {"#tuple": _encode_items(value, seen)}
    if isinstance(value, NodeId):
        return {"#node": value._id}
    if kind is Encoded:
        return value.json
    if kind is FrozenSet or kind is frozenset:
        return {"#frozenset": sorted([_encode_key(item, seen) for item in items_of(value)], key=repr)}
    if seen is not None and kind.__hash__ is None and kind is not Opaque:
        _own(value, seen)
    if kind is list:
        return _encode_items(value, seen)
    if kind is Set or kind is set:
        return {"#set": sorted([_encode_key(item, seen) for item in items_of(value)], key=repr)}
    if kind is Dict or kind is dict:
        entries = [[_encode_key(key, seen), encode(item, seen)] for key, item in dict.items(value)]
        return {"#map": sorted(entries, key=repr)}
    return _encode_instance(value, seen) if is_value_class(kind) else _encode_object(value, seen)


def _encode_items(items: Any, seen: set[int] | None) -> list[Any]:
    """Most lists have only small numbers or strings, which need no call. A string with `#` may have a token."""
    for item in items:
        if not (type(item) is int and -_SMALL < item < _SMALL or type(item) is str and "#" not in item):
            return [encode(item, seen) for item in items]
    return list(items)


def _encode_key(key: Any, seen: set[int] | None) -> Any:
    kind: Any = type(key)
    if kind.__hash__ is object.__hash__ and is_plain_class(kind) and id(key) not in constant_numbers:
        refuse(f"a {kind.__name__} is compared by identity, so it cannot be a key or in a set; use a list")
    return encode(key, seen)


def _encode_object(value: Any, seen: set[int] | None) -> Any:
    """Keys that begin with `~` say how to make the object again. Reports do not show them."""
    kind = type(value)
    if kind is Opaque:
        return {"~opaque": value.json}
    if kind is bytes:
        return {repr(value): {BYTES_KEY: value.hex()}}
    if id(value) in constant_numbers:
        number = constant_numbers[id(value)]
        return {constants[number][0]: {"~constant": number}}
    if isinstance(value, type | FunctionType | BuiltinFunctionType) and (name := name_of(value)):
        return {value.__name__: {"~name": name}}
    if kind is FunctionType and seen is None and id(value.__code__) in code_numbers:
        cells = [encode(cell.cell_contents) for cell in value.__closure__ or ()]
        defaults = encode((value.__defaults__, value.__kwdefaults__))
        return {"Function": {"~code": code_numbers[id(value.__code__)], "~cells": cells, "~defaults": defaults}}
    if isinstance(value, BaseException):
        return {kind.__name__: {"~error": encode_error(value)}}
    if isinstance(value, Awaitable) and not (isinstance(value, Handle) and isinstance(seen, Seen)):
        refuse("this has no value without `await`; add it. A task can be in a field that is not durable")
    if isinstance(value, Record) or not is_plain_class(kind) or not (name := name_of(kind)):
        _unsupported(value)
    if seen is not None and kind.__hash__ is not None:
        _own(value, seen)
    fields = vars(value)
    if isinstance(value, Handle) and isinstance(seen, Seen):
        seen.handles.append(value)
        fields = {name: getattr(value, name) for name in value._SHOWN}
    return {kind.__name__.lstrip("_"): {**encode_named(fields, seen), "~class": name}}


def encode_error(error: BaseException) -> dict[str, Any]:
    kind = type(error)
    encoded: dict[str, Any] = {"name": kind.__name__, "args": [encode(it) for it in error.args]}
    if kind not in (known_classes.get(kind.__name__), vars(builtins).get(kind.__name__)):
        encoded["~class"] = name_of(kind) or refuse(f"define the exception `{kind.__name__}` at the top level")
    return {**encoded, "fields": encode_named(vars(error))} if vars(error) else encoded


def decode_error(encoded: dict[str, Any]) -> BaseException:
    name = encoded["name"]
    kind = find(encoded["~class"]) if "~class" in encoded else known_classes.get(name) or vars(builtins)[name]
    error: BaseException = kind.__new__(kind)
    error.args = tuple(map(decode, encoded["args"]))
    vars(error).update({name: decode(item) for name, item in encoded.get("fields", {}).items()})
    return error


def _own(value: Any, seen: set[int]) -> None:
    if id(value) in seen:
        refuse(f"one {type(value).__name__} is in two places of the state; copy it, or use a tuple")
    seen.add(id(value))


def _encode_instance(value: Any, seen: set[int] | None) -> Any:
    kind = type(value)
    if (classes.get(kind.__name__) or known_classes.get(kind.__name__)) is not kind:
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
        "dict, a node, an enum, or an instance of a top-level class"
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
        is_token = tokens and len(items) == 2 and type(items[0]) is str and items[0] in tokens
        return (Token if is_token else tuple)(items if SCALARS.issuperset(map(type, items)) else map(decode, items))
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
    if tag == "~opaque":
        return Opaque(items)
    if is_text(tag, items):
        return decode_text(items)
    return _decode_object(items) if any(key[0] == "~" for key in items) else _decode_instance(tag, items)


def _decode_object(items: dict[str, Any]) -> Any:
    if "~constant" in items:
        return constants[items["~constant"]][1]
    if BYTES_KEY in items:
        return bytes.fromhex(items[BYTES_KEY])
    if "~name" in items:
        return find(items["~name"])
    if "~error" in items:
        return decode_error(items["~error"])
    if "~code" in items:
        code, scope = codes[items["~code"]]
        function = FunctionType(code, scope, closure=tuple(CellType(decode(it)) for it in items["~cells"]))
        function.__defaults__, function.__kwdefaults__ = decode(items["~defaults"])
        return function
    instance = object.__new__(find(items["~class"]))
    vars(instance).update({name: decode(item) for name, item in items.items() if name != "~class"})
    return instance


def _decode_instance(tag: str, items: dict[str, Any]) -> Any:
    name, _, member = tag.partition(".")
    kind = classes.get(name) or known_classes[name]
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
    _encoded_field: ClassVar[str | None] = None
    """The field that is not decoded."""

    def __init_subclass__(cls) -> None:
        own = [base for base in reversed(cls.__mro__[:-1]) if not base.__module__.startswith("quorate._")]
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


def decode_field(kind: Any, name: str, value: Any) -> Any:
    return Encoded(value) if name == kind._encoded_field and value is not None else decode(value)


def restore(kind: Any, state: dict[str, Any]) -> Any:
    """An instance of a `Record`. Fields that `state` lacks have their first values."""
    record = object.__new__(kind)
    fields = record.__dict__
    for name, first in kind._first.items():
        value = state.get(name, first)
        fields[name] = value if type(value) in SCALARS else decode_field(kind, name, value)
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
            is_plain = value is None or type(value) is int and 0 <= value < _SMALL
            encoded[name] = value if is_plain else encode(value, seen)
    except BaseException as error:
        if error is context.mistake:
            error.args = (f"`{name}`: {error}",)
        raise
    return encoded
