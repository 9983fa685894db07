"""The text of a function of a row, for labels."""

from __future__ import annotations

import ast
from types import CodeType

from .._context import context

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any


def _words(code: CodeType) -> set[Any]:
    return {*code.co_names, *code.co_freevars, *(it for it in code.co_consts if type(it) in (str, int))}


def _written(node: ast.Lambda) -> set[Any]:
    parts = list(ast.walk(node.body))
    return {getattr(it, "id", None) or getattr(it, "attr", None) or getattr(it, "value", None) for it in parts}


def _is_body_of(node: ast.Lambda, code: CodeType) -> bool:
    """Whether an instruction has the place of that body. Python 3.10 keeps no columns, so there the words must tell."""
    body = node.body
    place = (body.lineno, body.end_lineno, body.col_offset, body.end_col_offset)
    return hasattr(code, "co_positions") and place in code.co_positions()


def source(function: Any) -> str:
    """The body of a lambda, with the simple values that it has captured. For any other function, its name."""
    code, name = getattr(function, "__code__", None), f"{getattr(function, '__name__', 'function')}(row)"
    if code is None or code.co_name != "<lambda>" or code.co_filename not in context.files:
        return name
    try:
        with open(code.co_filename, "rb") as file:
            tree = ast.parse(file.read())
    except (OSError, SyntaxError, ValueError):
        return name
    found = [it for it in ast.walk(tree) if isinstance(it, ast.Lambda) and it.lineno == code.co_firstlineno]
    if not found:
        return name
    body = min(found, key=lambda it: (not _is_body_of(it, code), len(_words(code) ^ _written(it)))).body
    captured = dict(zip(code.co_freevars, function.__closure__ or (), strict=True))
    for node in ast.walk(body):
        if isinstance(node, ast.Name) and node.id in captured and type(captured[node.id].cell_contents) in (int, str):
            node.id = repr(captured[node.id].cell_contents)
    return ast.unparse(body)
