"""Templates, and questions about syntax trees."""

from __future__ import annotations

import ast

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable, Iterator
    from typing import Any

BLOCK, VALUE, ERROR = "_quorate_block", "_quorate_value", "_quorate_error"
"""The parameters of a step function: where it continues, and the result or the exception of what it has awaited."""
SCOPES = (ast.FunctionDef, ast.AsyncFunctionDef, ast.ClassDef, ast.Lambda)

_LEAVES = (ast.Name, ast.Constant, *SCOPES)
_SUSPENDING = (ast.Await, ast.Yield, ast.YieldFrom, ast.AsyncFor, ast.AsyncWith)
_builders: dict[str, Callable[[dict[str, Any], dict[str, int]], list[Any]]] = {}


def children(node: Any) -> list[Any]:
    """The nodes directly inside of a node. Functions and classes have none, since they are scopes of their own."""
    found: list[Any] = []
    for field in () if isinstance(node, _LEAVES) else node._fields:
        value = getattr(node, field, None)
        if type(value) is list:
            found += [item for item in value if isinstance(item, ast.AST)]
        elif isinstance(value, ast.AST) and value._fields:
            found.append(value)
    return found


def inside(*nodes: Any) -> Iterator[Any]:
    """The nodes and their descendants in the order of the source, without the contents of functions and classes."""
    pending = list(nodes[::-1])
    while pending:
        node = pending.pop()
        yield node
        pending += reversed(children(node))


def suspends(node: Any) -> bool:
    """Whether a function can be suspended inside of this node."""
    known: bool | None = getattr(node, "suspends", None)
    if known is None:
        known = isinstance(node, _SUSPENDING) or bool(getattr(node, "is_async", False))
        node.suspends = known = known or any(map(suspends, children(node)))
    return known


def template(text: str, at: Any, **parts: Any) -> list[Any]:
    """Statements at the position of `at`.

    A name in `parts` stands for an expression, a list of statements, another name (a `str`) or a constant.
    """
    if text not in _builders:
        _builders[text] = _list_builder(ast.parse(text).body)
    line, column = at.lineno, at.col_offset
    return _builders[text](parts, {"lineno": line, "end_lineno": line, "col_offset": column, "end_col_offset": column})


def _list_builder(nodes: list[Any]) -> Callable[[dict[str, Any], dict[str, int]], list[Any]]:
    items = [(type(it) is ast.Expr and getattr(it.value, "id", ""), _builder(it)) for it in nodes]

    def build(parts: dict[Any, Any], position: dict[str, int]) -> list[Any]:
        built: list[Any] = []
        for name, build_item in items:
            built += parts[name] if type(parts.get(name)) is list else [build_item(parts, position)]
        return built

    return build


def _builder(node: Any) -> Callable[[dict[str, Any], Any], Any]:
    """A function that copies this part of a template. Walking the template each time would double the time to load."""
    kind = type(node)
    if kind is list:
        return _list_builder(node)
    if kind is ast.Name:

        def build_name(parts: dict[str, Any], position: Any) -> Any:
            part = parts.get(node.id, node.id)
            if type(part) is str:
                return ast.Name(part, node.ctx, **position)
            return part if isinstance(part, ast.AST) else ast.Constant(part, **position)

        return build_name
    if not getattr(node, "_attributes", None) and not getattr(node, "_fields", None):
        return lambda parts, position: node
    fields = [_builder(getattr(node, field, None)) for field in node._fields]
    return lambda parts, at: kind(*[build(parts, at) for build in fields], **(at if kind._attributes else {}))


def shallow(node: Any) -> Any:
    """A copy of a node and of its lists. The children are shared."""
    fields = {name: list(value) if type(value) is list else value for name, value in vars(node).items()}
    copy = ast.AST.__new__(type(node))
    vars(copy).update(fields, suspends=None)
    return copy
