"""An upper bound of what a property can read.

The checker must know before a search which steps a property cannot see. This module follows the property's code to all
the code and data that it can reach, and takes every name there for a field. A name that is computed may be any field.

The bound decides only how fast a check is. Verdicts rest on what each call reads, and a call that reads more than the
bound is refused.
"""

from __future__ import annotations

import gc
import re
import sys
from types import CodeType, FunctionType, ModuleType

from ._compiled import returning
from ._context import context
from ._history import Recorder, kinds
from ._mentions import instructions
from ._nodes import Local, Ref
from ._values import classes, is_value_class

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Mapping
    from typing import Any

_COMPUTED = frozenset(
    ["__getattr__", "__getattribute__", "attrgetter", "eval", "exec", "getattr", "globals", "hasattr", "methodcaller"]
)
"""Code that mentions one of these can read a name that it does not contain."""
_HOLDERS = frozenset(["builtins", "collections", "functools", "operator", "types", "quorate._order"])
"""The modules whose objects only hold other objects, such as lists and partial calls."""
_STORES = "quorate.stores"
_OF_HANDLERS = frozenset(["_execute_now", "execute", "execute_blocking"])
"""The ways in which a command of a store runs outside of a property."""
_ATTRIBUTES = re.compile(r"(?<![^.])\w+(?![\w ])")
"""The names in "term", "leader.term" and "{0.term}"."""


def place(code: CodeType) -> tuple[str, int, str]:
    return code.co_filename, code.co_firstlineno, code.co_name


def _is_followed(module: str) -> bool:
    """Whether a module is part of the model. The stores of the library have methods for properties."""
    path = getattr(sys.modules.get(module), "__dict__", {}).get("__file__")
    return path in context.files or module.startswith(_STORES)


def _is_foreign(module: str) -> bool:
    package = module.partition(".")[0]
    return package != "quorate" and package not in sys.stdlib_module_names


class Reach:
    """What a function can reach. With `is_told`, its decorator lists the names that it computes."""

    def __init__(self, function: Any, is_told: bool) -> None:
        self.values: dict[int, Any] = {}
        """By identity."""
        self._roles = list(dict.fromkeys(ref._role for ref in context.nodes))
        self._history_fields = set(kinds["history"]._fields) if "history" in kinds else set()
        self._node_fields = {"up"}.union(*(role._fields for role in self._roles))
        self._names: set[str] = set()
        """The attributes of values that are unknown until the call."""
        self._of_nodes: set[str] = set()
        self._of_history: set[str] = set()
        self._scopes: list[tuple[Mapping[str, Any], bool]] = []
        """Where the names are looked up, and whether that is a part of the model."""
        self._has_node = self._passes_history = self.calls_library = self._is_in_role = False
        self._is_told = is_told
        self._pending = [function]
        self._scopes += [(vars(base), False) for kind in classes.values() for base in kind.__mro__[:-1]]
        self._close()
        # Any node may be the value of a field, so any role may own a name.
        self._is_in_role = True
        self._scopes += [(vars(base), self._has_node) for role in self._roles for base in role.__mro__[:-1]]
        self._close()

    def fields(self) -> set[str]:
        """The fields of nodes, and `up`."""
        names = self._node_fields if self._is_open() and self._has_node else self._names
        if self._passes_history and not self._has_node:
            names = names - self._history_fields
        return (names | self._of_nodes) & self._node_fields

    def has_history(self) -> bool:
        return self._passes_history or not self._of_history.isdisjoint(self._history_fields)

    def _is_open(self) -> bool:
        return not self._is_told and (self.calls_library or not _COMPUTED.isdisjoint(self._names))

    def _close(self) -> None:
        while True:
            is_open = self._is_open()
            for scope, is_own in self._scopes:
                names = [name for name in scope if is_open and is_own or name in self._names]
                self._pending += [scope[name] for name in names if id(scope[name]) not in self.values]
            if not self._pending:
                return
            while self._pending:
                value = self._pending.pop()
                if id(value) not in self.values:
                    self.values[id(value)] = value
                    self._visit(value)

    def _visit(self, value: Any) -> None:
        kind = type(value)
        if kind is str:
            self._names.update(_ATTRIBUTES.findall(value))
        elif issubclass(kind, Ref):
            self._has_node = True
        elif kind is Recorder:
            self._passes_history = True
            self._pending.append(kinds["history"])
        elif kind is FunctionType:
            self._visit_function(value)
        elif kind in (Local, classmethod, staticmethod):
            self._pending.append(value.__wrapped__)
        elif kind is ModuleType:
            self._scopes.append((vars(value), _is_followed(value.__name__)))
        elif issubclass(kind, type):
            for base in value.__mro__:
                if _is_followed(base.__module__):
                    self._scopes.append((vars(base), True))
                    members = () if is_value_class(value) else vars(base).items()
                    self._pending.append(vars(base).get("__call__"))
                    self._pending += [it for name, it in members if name[:2] == "__" and type(it) is FunctionType]
                else:
                    self.calls_library |= _is_foreign(base.__module__)
        elif kind.__module__ in _HOLDERS or _is_followed(kind.__module__):
            self._pending += [kind, *gc.get_referents(value), *(dict.keys(value) if isinstance(value, dict) else ())]
        else:
            self.calls_library |= _is_foreign(kind.__module__)

    def _visit_function(self, function: Any) -> None:
        module = function.__globals__.get("__name__", "")
        if module.startswith(_STORES):
            self._scan_store(function.__code__, function.__globals__)
        elif function.__code__.co_filename in context.files:
            self._scan(function.__code__, function.__globals__)
            self._pending += [function.__defaults__, function.__kwdefaults__, function.__closure__, vars(function)]
        elif _is_foreign(module) and not _is_followed(module):
            self.calls_library = True
            self._pending.append(function.__closure__)
        self._pending.append(vars(function).get("__wrapped__"))

    def _scan_store(self, code: CodeType, scope: dict[str, Any]) -> None:
        """The library reads no other node, so its names are those of a store. A subclass may override any of them."""
        for name in set(code.co_names) - _OF_HANDLERS:
            if type(scope.get(name)) is FunctionType:
                self._pending.append(scope[name])
            for role in (it for it in self._roles if it._is_store):
                self._of_nodes.update({name} & role._fields.keys())
                members = [vars(base)[name] for base in role.__mro__[:-1] if name in vars(base)]
                self._pending += [it for it in members if callable(it) or hasattr(type(it), "__get__")]
        for inner in code.co_consts:
            if isinstance(inner, CodeType):
                self._scan_store(inner, scope)

    def _scan(self, code: CodeType, scope: dict[str, Any]) -> None:
        owner: Any = None
        for step in instructions(code):
            name, is_attribute = step.argval, step.opname in ("LOAD_ATTR", "LOAD_METHOD", "LOAD_SUPER_ATTR")
            if step.opname == "EXTENDED_ARG" and not step.is_jump_target:
                continue
            if is_attribute and not step.is_jump_target and type(owner) in (Ref, Recorder):
                self._visit_attribute(owner, name)
                owner = None
                continue
            self._pending.append(owner)
            owner = None
            if step.opname in ("LOAD_GLOBAL", "LOAD_NAME"):
                owner = scope.get(name)
                self._names.update(_COMPUTED.intersection([name]))
            elif is_attribute or step.opname == "IMPORT_FROM":
                self._names.add(name)
            elif step.opname == "IMPORT_NAME":
                self._pending.append(sys.modules.get(name))
            elif step.opname == "LOAD_CONST":
                self._scan(name, scope) if isinstance(name, CodeType) else self._pending.append(name)

    def _visit_attribute(self, owner: Any, name: str) -> None:
        """An attribute of a global name. It belongs to that role, or to the history, alone."""
        is_node = type(owner) is Ref
        kind = owner._role if is_node else kinds["history"]
        self._has_node |= is_node
        if name in kind._fields or name == "up":
            (self._of_nodes if is_node else self._of_history).add(name)
            return
        for member in [vars(base)[name] for base in kind.__mro__ if name in vars(base)]:
            is_recording = type(member) is FunctionType and place(member.__code__) not in returning
            if is_node:
                self._pending.append(member)
            elif not (self._is_in_role and is_recording):
                self._pending += [member, owner]
