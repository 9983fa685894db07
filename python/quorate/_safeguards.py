"""Finds the safeguards in the code of a model's nodes, each with the edit that removes it.

`quorate audit` applies one edit at a time. An edit keeps the numbers of all lines, and a condition is still evaluated,
because it may have effects. Properties, the history, and branches that only a deviation enables are left as they are.
"""

from __future__ import annotations

import ast
from itertools import accumulate

from ._context import context
from ._history import kinds
from ._nodes import Ref
from ._probes import FUNCTIONS

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Iterator
    from typing import Any

_EXITS = (ast.Break, ast.Continue, ast.Raise, ast.Return)
_LOCAL_WAITS = ("choose", "sleep")
_OF_CONTAINERS = {name for kind in (dict, list, set) for name in dir(kind)}
_STORE_CONDITIONS = {"for_update": False, "if_match": None, "if_modified": None, "if_none_match": False}
"""The arguments that make a command of a store conditional, with the value that does not."""
_STORE_CONDITIONS |= {"nx": False, "xx": False}


def safeguards(modules: list[dict[str, Any]], texts: dict[str, str]) -> list[dict[str, Any]]:
    """The safeguards, in the order of the files and their lines."""
    files = [_File(module, texts) for module in modules]
    deviations = {name for file in files for name in file.deviations()}
    definitions = [(file, it) for file in files for it in _definitions(file.tree)]
    of_nodes = _code_of_nodes(definitions)
    in_nodes = {name for it in of_nodes for name in _names(it)}
    elsewhere = {name for _, it in definitions if it not in of_nodes for name in _attributes(it)}
    own = {it.name for _, it in definitions}
    for file, definition in definitions:
        if definition in of_nodes:
            for function in _definitions(definition) if isinstance(definition, ast.ClassDef) else [definition]:
                # A method that only properties call is part of them.
                if function.name in in_nodes or function.name not in elsewhere:
                    _Finder(file, function, deviations, own).visit(function)
    return [it for file in files for it in sorted(file.found, key=lambda it: it["start"])]


def _definitions(parent: Any) -> Iterator[Any]:
    """The outermost classes and functions below a node."""
    for child in ast.iter_child_nodes(parent):
        yield from [child] if isinstance(child, (*FUNCTIONS, ast.ClassDef)) else _definitions(child)


def _code_of_nodes(definitions: list[tuple[_File, Any]]) -> set[Any]:
    """The roles, and the classes and functions that they name, directly or not."""
    roles = {(base.__module__, base.__name__) for ref in context.nodes for base in ref._role.__mro__}
    observers = {kind.__name__ for kind in kinds.values()}
    found = {it for file, it in definitions if (file.module["__name__"], it.name) in roles}
    while True:
        named = {name for it in found for name in _names(it)} - observers
        more = {it for _, it in definitions if it.name in named} - found
        if not more:
            return found
        found |= more


def _attributes(node: Any) -> set[str]:
    return {it.attr for it in ast.walk(node) if isinstance(it, ast.Attribute)}


def _names(node: Any) -> set[str]:
    return _attributes(node) | {it.id for it in ast.walk(node) if isinstance(it, ast.Name)}


def _name(node: Any) -> str:
    """The last part of `a` or `a.b`."""
    return getattr(node, "id", None) or getattr(node, "attr", "")


def _called(node: Any) -> str:
    return _name(node.func) if isinstance(node, ast.Call) else ""


class _File:
    def __init__(self, module: dict[str, Any], texts: dict[str, str]) -> None:
        self.module, self.name = module, context.files[module["__file__"]]
        self.tree = ast.parse(texts[self.name])
        self.found: list[dict[str, Any]] = []
        # Columns count bytes.
        self._bytes = texts[self.name].encode()
        self._starts = [0, *accumulate(len(line) + 1 for line in self._bytes.split(b"\n"))]

    def deviations(self) -> Iterator[str]:
        for it in ast.walk(self.tree):
            if isinstance(it, ast.Assign | ast.AnnAssign) and _called(it.value) == "deviation":
                yield from map(_name, it.targets if isinstance(it, ast.Assign) else [it.target])

    def source(self, node: Any) -> str:
        return self._bytes[slice(*self._span(node))].decode()

    def _span(self, node: Any) -> tuple[int, int]:
        return self._starts[node.lineno - 1] + node.col_offset, self._starts[node.end_lineno - 1] + node.end_col_offset

    def add(self, kind: str, node: Any, becomes: str, replacement: str) -> None:
        start, end = self._span(node)
        place = {"file": self.name, "line": node.lineno, "start": start, "end": end}
        text = " ".join(self.source(node).split())
        self.found.append({**place, "kind": kind, "text": text, "becomes": becomes, "replacement": replacement})

    def remove(self, kind: str, node: Any, instead: str = "None") -> None:
        """`instead` is an expression, or a keyword argument."""
        keyword, equals, value = instead.rpartition("=")
        self.add(kind, node, "removed", f"{keyword}{equals}({value}" + "\n" * self.source(node).count("\n") + ")")

    def fix(self, test: Any, truth: bool) -> None:
        rest = "or True" if truth else "and False"
        self.add("condition", test, str(truth).lower(), f"(({self.source(test)}) {rest})")


class _Finder(ast.NodeVisitor):
    """Goes through one function. `own` has the names of the model's classes and functions."""

    def __init__(self, file: _File, function: Any, deviations: set[str], own: set[str]) -> None:
        self.file, self.deviations, self.own = file, deviations, own
        nodes = list(ast.walk(function))
        self.variables = {it.id for it in nodes if isinstance(it, ast.Name) and not isinstance(it.ctx, ast.Load)}
        self.variables |= {getattr(it, "arg", None) or "" for it in nodes if not isinstance(it, ast.keyword)}
        self.variables |= {it.name or "" for it in nodes if isinstance(it, ast.MatchAs | ast.ExceptHandler)}
        self.in_retry = False

    def visit_Assert(self, node: Any) -> None:
        """An assertion checks the protocol, and is no part of it."""

    def visit_If(self, node: Any) -> None:
        truth = self._truth(node.test)
        if truth is None and not all(isinstance(it, ast.Assert) for it in (*node.body, *node.orelse)):
            leaves = isinstance(node.body[-1], _EXITS)
            # In a retry loop, the way out may be the refusal or the success.
            is_either = node.orelse or self.in_retry and isinstance(node.body[-1], ast.Break | ast.Return)
            for value in (True, False) if is_either else (not leaves,):
                self._weaken(node.test, value)
        for child in (node.test, *node.body * (truth is not False), *node.orelse * (truth is not True)):
            self.visit(child)

    def visit_IfExp(self, node: Any) -> None:
        if self._truth(node.test) is None:
            self._weaken(node.test, True)
            self._weaken(node.test, False)
        self.generic_visit(node)

    def visit_While(self, node: Any) -> None:
        self._weaken(node.test, False)
        outer, self.in_retry = self.in_retry, True
        self.generic_visit(node)
        self.in_retry = outer

    def visit_comprehension(self, node: Any) -> None:
        for test in node.ifs:
            self._weaken(test, True)
        self.generic_visit(node)

    def visit_match_case(self, node: Any) -> None:
        if node.guard:
            self._weaken(node.guard, True)
        self.generic_visit(node)

    def visit_Call(self, node: Any) -> None:
        name = _called(node)
        if name in ("label", "note", "print"):
            return
        if name in ("action", "until"):
            for it in (*node.args, *(keyword.value for keyword in node.keywords)):
                if isinstance(it, ast.Lambda):
                    self._weaken(it.body, True)
        if any(ref._role._is_store for ref in context.nodes):
            for it in node.keywords:
                if it.arg in _STORE_CONDITIONS and getattr(it.value, "value", True):
                    self.file.remove("condition", it, f"{it.arg}={_STORE_CONDITIONS[it.arg]}")
        self.generic_visit(node)

    def visit_Expr(self, node: Any) -> None:
        is_awaited = isinstance(node.value, ast.Await)
        call = node.value.value if is_awaited else node.value
        if isinstance(call, ast.Call):
            name, receiver = _called(call), getattr(call.func, "value", None)
            if "self" in (_name(receiver), _called(receiver).replace("super", "self")):
                if name in ("save", "sync"):
                    self.file.remove("save", node)
            elif name == "until":
                if not any(isinstance(it, ast.Lambda) for it in call.args):
                    self.file.remove("condition", node)
            elif self._is_send(name, receiver, is_awaited):
                self.file.remove("send", node)
        self.generic_visit(node)

    def _is_send(self, name: str, receiver: Any, is_awaited: bool) -> bool:
        if is_awaited:
            return name not in _LOCAL_WAITS and (receiver is not None or name not in self.own)
        if receiver is None or _name(receiver) == "quorate":
            return name == "send" and name not in self.own
        root = receiver.value if isinstance(receiver, ast.Subscript) else receiver
        if isinstance(root, ast.Name) and root.id not in self.variables:
            value: Any = self.file.module.get(root.id)
            return any(isinstance(it, Ref) for it in (value if type(value) in (list, tuple) else [value]))
        is_handler = any(name in ref._role._methods for ref in context.nodes)
        return is_handler and (name not in _OF_CONTAINERS or _name(receiver) in ("me", "sender"))

    def _weaken(self, test: Any, truth: bool) -> None:
        """Adds the smallest parts of a test that keep it from having this value."""
        if self._is_fixed(test):
            return
        if isinstance(test, ast.UnaryOp) and isinstance(test.op, ast.Not):
            self._weaken(test.operand, not truth)
            return
        parts = [it for it in test.values if not self._is_fixed(it)] if isinstance(test, ast.BoolOp) else []
        if len(parts) == 1 or parts and isinstance(test.op, ast.And) == truth:
            for part in parts:
                self._weaken(part, truth)
        else:
            self.file.fix(test, truth)

    def _is_fixed(self, test: Any) -> bool:
        """Whether a test is the same in all steps of an instance, as one of parameters and deviations is."""
        return self._truth(test) is not None or not any(
            isinstance(it, ast.Await) or isinstance(it, ast.Name) and it.id in self.variables for it in ast.walk(test)
        )

    def _truth(self, test: Any) -> bool | None:
        """The value of a test without deviations. None if they do not decide it."""
        if isinstance(test, ast.UnaryOp) and isinstance(test.op, ast.Not):
            truth = self._truth(test.operand)
            return None if truth is None else not truth
        if isinstance(test, ast.BoolOp):
            truths, deciding = list(map(self._truth, test.values)), isinstance(test.op, ast.Or)
            return deciding if deciding in truths else None if None in truths else not deciding
        return False if _name(test) in self.deviations else None
