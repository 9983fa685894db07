"""Rewrites of a model that keep its meaning. Each takes the source, and changes every place that it can."""

import ast
from collections.abc import Iterator
from itertools import count
from typing import Any

_FUNCTIONS = (ast.FunctionDef, ast.AsyncFunctionDef)
_LIBRARY = ("gather", "now", "now_ms", "sleep", "spawn", "timeout", "until", "wait_for")
_FIXED = ("disconnected", "run", "start", "get", "put", "set")
"""The methods that the library calls, and those that a store has too."""


def _roles(tree: ast.Module) -> list[ast.ClassDef]:
    return [it for it in tree.body if isinstance(it, ast.ClassDef) and "Node" in map(ast.unparse, it.bases)]


def _methods(tree: ast.Module) -> list[Any]:
    return [it for role in _roles(tree) for it in role.body if isinstance(it, _FUNCTIONS)]


def _statements(method: Any) -> Iterator[tuple[list[Any], Any]]:
    """Each statement with the list that has it."""
    for node in list(ast.walk(method)):
        if isinstance(body := getattr(node, "body", None), list):
            yield from ((body, it) for it in list(body))


def _variables(method: Any) -> set[str]:
    return {it.id for it in ast.walk(method) if isinstance(it, ast.Name) and isinstance(it.ctx, ast.Store)}


def with_while(source: str) -> str:
    """A `for` over a range becomes a `while` with a counter."""
    tree = ast.parse(source)
    numbers = count()
    for method in _methods(tree):
        for body, statement in _statements(method):
            match statement:
                case ast.For(ast.Name("_"), ast.Call(ast.Name("range"), [end])):
                    turn = f"turn{next(numbers)}"
                    first, loop = ast.parse(f"{turn} = 0\nwhile {turn} < {ast.unparse(end)}: {turn} += 1").body
                    statement.body[:0] = loop.body
                    loop.body = statement.body
                    place = body.index(statement)
                    body[place : place + 1] = first, loop
    return ast.unparse(tree)


class _Fields(ast.NodeTransformer):
    def __init__(self) -> None:
        self.numbers: set[int] = set()

    def visit_Constant(self, node: ast.Constant) -> ast.expr:
        if type(node.value) is not int:
            return node
        self.numbers.add(node.value)
        return ast.Attribute(ast.Name("self"), f"number{node.value}")

    def visit_Lambda(self, node: ast.Lambda) -> ast.expr:
        """It may be sent to a store, without `self`."""
        return node


def with_fields(source: str) -> str:
    """Each whole number in a method becomes a field."""
    tree = ast.parse(source)
    for role in _roles(tree):
        fields = _Fields()
        for method in role.body:
            if isinstance(method, _FUNCTIONS):
                method.body = [fields.visit(it) for it in method.body]
        role.body += ast.parse("\n".join(f"number{it} = {it}" for it in sorted(fields.numbers))).body
    return ast.unparse(tree)


def with_helpers(source: str) -> str:
    """The value of each simple statement comes from a function outside of the class."""
    tree = ast.parse(source)
    helpers = []
    for method in _methods(tree):
        variables = _variables(method) | {it.arg for it in method.args.args}
        for _, statement in _statements(method):
            if isinstance(statement, ast.Assign | ast.Expr | ast.Return) and statement.value:
                parts = list(ast.walk(statement.value))
                used = sorted(variables & {it.id for it in parts if isinstance(it, ast.Name)})
                call = f"helper{len(helpers)}({', '.join(used)})"
                awaits = any(isinstance(it, ast.Await) for it in parts)
                helpers.append(f"{'async ' * awaits}def {call}: return {ast.unparse(statement.value)}")
                statement.value = ast.parse(f"{'await ' * awaits}{call}", mode="eval").body
    return "\n".join([ast.unparse(tree), *helpers])


def with_other_names(source: str) -> str:
    """Renames methods, fields, variables and the functions of the library. The order of the names changes too."""
    tree = ast.parse(source)
    own = {it.name for it in _methods(tree)}.union(*map(_variables, _roles(tree))) - {"_", *_FIXED}
    own -= {it.attr for it in ast.walk(tree) if isinstance(it, ast.Attribute) and ast.unparse(it.value) == "redis"}
    old_names = sorted({*own, *_LIBRARY}, reverse=True)
    names = {old: f"{'_' * old.startswith('_')}name{number:02}" for number, old in enumerate(old_names)}
    for node in ast.walk(tree):
        for key in () if isinstance(node, ast.alias | ast.keyword) else ("arg", "attr", "id", "name"):
            if getattr(node, key, None) in names:
                setattr(node, key, names[getattr(node, key)])
    return f"from quorate import {', '.join(f'{it} as {names[it]}' for it in _LIBRARY)}\n{ast.unparse(tree)}"


REWRITES = (with_while, with_fields, with_helpers, with_other_names)


def rewritten(source: str) -> str:
    """With all rewrites."""
    for rewrite in REWRITES:
        source = rewrite(source)
    return source
