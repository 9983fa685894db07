"""What the source of a model says: the assertions of a property, and the values that handlers could give a field.

A correct model may forbid a value that never occurs, as in `assert not node.failed`. Only its source shows that the
value is possible at all.
"""

from __future__ import annotations

import ast
from contextlib import suppress
from functools import cache

from .._context import ModelError, context
from .._unreached import File
from .._values import encode

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

_TEXT_CHARS = 70
_DEFINITIONS = (ast.FunctionDef, ast.Lambda)

_parsed: dict[str, _Module] = {}
"""By path."""


class Source:
    def __init__(self, function: Any, modules: list[dict[str, Any]]) -> None:
        _parsed.update({it["__file__"]: _Module(it) for it in modules if it["__file__"] not in _parsed})
        code = function.__code__
        self.path: str = code.co_filename
        self._files = list(_parsed.values())
        self._own = _parsed[self.path]
        self.definition = self._own.definitions[code.co_firstlineno, code.co_name]
        self.raises = {(path, line) for path, file in _parsed.items() for line in file.raises}
        compared = {it.value for it in ast.walk(self.definition) if isinstance(it, ast.Constant)}
        named = {it for name in code.co_names if type(it := function.__globals__.get(name)) is str}
        self.texts = sorted(named | {text for file in self._files for text in file.texts & compared})
        """Those of the property that a role has too. A misspelt one is not among them."""

    def assertions(self) -> list[Any]:
        """Those of the property itself that no parameter switches off. A helper may have more than one caller needs."""
        if isinstance(self.definition, ast.Lambda):
            return []
        enabled = self._own.file.enabled_nodes(self.definition, is_deep=True)
        return [it for it in enabled if isinstance(it, ast.Assert) and not self._is_waived(it)]

    def _is_waived(self, statement: Any) -> bool:
        """As in `assert LAX or test`. Only a flag counts, because `x == A or B` is a slip."""
        test = statement.test if isinstance(statement, ast.Assert) else getattr(statement, "value", None)
        operands = test.values if isinstance(test, ast.BoolOp) and isinstance(test.op, ast.Or) else []
        return any(value is True for it in operands for value in self._own.file.constant(it))

    def is_off(self) -> bool:
        """Whether the parameters of this instance leave nothing of the property."""
        if isinstance(self.definition, ast.Lambda) or self.assertions():
            return False
        file = self._own.file
        enabled = list(file.enabled_nodes(self.definition, is_deep=True))
        tests = [it for it in enabled if isinstance(it, ast.Return) and it.value and not file.constant(it.value)]
        has_switch = any(file.off_within(self.definition.body)) or any(map(self._is_waived, enabled))
        return has_switch and all(map(self._is_waived, tests))

    def lines(self, node: Any) -> dict[str, Any]:
        if node is self.definition and len(self.assertions()) == 1:
            (node,) = self.assertions()
        name = context.files[self.path]
        text = context.texts[name].split("\n")[node.lineno - 1].strip()
        text = text[:_TEXT_CHARS] + "…" * (len(text) > _TEXT_CHARS)
        return {"file": name, "line": node.lineno, "last_line": node.end_lineno, "text": text}

    def constants(self, field: str) -> list[Any]:
        """The encoded constants that some line assigns to the field."""
        return [value for file in self._files for value in file.writes(field)[0]]

    def is_computed(self, field: str) -> bool:
        """Whether some line may give the field a value that is no constant."""
        return any(file.writes(field)[1] for file in self._files)


class _Module:
    def __init__(self, module: dict[str, Any]) -> None:
        self.file = File(module, context.texts[context.files[module["__file__"]]], set(), set())
        nodes = list(ast.walk(self.file.tree))
        self.definitions = {_key(it): it for it in nodes if isinstance(it, _DEFINITIONS)}
        self.raises = [it.lineno for it in nodes if isinstance(it, ast.Raise)]
        in_classes = [inner for it in nodes if isinstance(it, ast.ClassDef) for inner in ast.walk(it)]
        self.texts = {it.value for it in in_classes if isinstance(it, ast.Constant) and type(it.value) is str}
        self._assigned = {target: it.value for it in nodes if isinstance(it, ast.Assign) for target in it.targets}
        self._changes = list(filter(_may_change, nodes))
        self.writes = cache(self._writes)

    def _writes(self, field: str) -> tuple[list[Any], bool]:
        constants = []
        is_computed = False
        for node in self._changes:
            if isinstance(node, ast.Attribute) and node.attr == field and isinstance(node.ctx, ast.Store):
                values = self.file.constant(self._assigned[node]) if node in self._assigned else []
                is_computed |= not values
                with suppress(ModelError):
                    constants += [encode(it) for it in values]
            elif isinstance(node, ast.Expr) and isinstance(node.value, ast.Call):
                is_computed |= _is_part(node.value.func, field)
            else:
                is_computed |= _is_part(node, field)
        return constants, is_computed


def _may_change(node: Any) -> bool:
    """Whether it is the target of an assignment or a `del`, or a call whose result is not used."""
    if isinstance(node, ast.Expr):
        return isinstance(node.value, ast.Call)
    return isinstance(getattr(node, "ctx", None), (ast.Store, ast.Del))


def _key(definition: Any) -> tuple[int, str]:
    """The first line and the name of its code."""
    first = min(it.lineno for it in (definition, *getattr(definition, "decorator_list", ())))
    return first, getattr(definition, "name", "<lambda>")


def _is_part(node: Any, field: str) -> bool:
    """As in `self.field[key]` and `self.field.append`."""
    while isinstance(node, ast.Attribute | ast.Subscript | ast.Call):
        node = node.func if isinstance(node, ast.Call) else node.value
        if getattr(node, "attr", None) == field:
            return True
    return False
