"""Notes which statements of a model a call reaches.

A statement gets a probe if it may be the first that a call skips. A probe is one call of `set.add`: a tracer would cost
more than the handler. Each answer has the probes of its own call, because the checker reuses answers in other checks.
"""

from __future__ import annotations

import ast

from ._context import context

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

PROBE = "_quorate_reach"
"""The built-in name of `reached.add` in a model."""
FUNCTIONS = (ast.FunctionDef, ast.AsyncFunctionDef)

reached: set[int] = set()
numbers: dict[tuple[str, int, int], int] = {}
"""The number of each probe, by file, line and column of its statement."""


def blocks(statement: Any) -> list[tuple[Any, list[Any]]]:
    """The lists of statements directly inside a statement, each with the node that begins it."""
    own = [(statement, getattr(statement, field, [])) for field in ("body", "orelse", "finalbody")]
    parts = [*getattr(statement, "handlers", ()), *getattr(statement, "cases", ())]
    return [block for block in (*own, *((part, part.body) for part in parts)) if block[1]]


def has_docstring(body: list[Any]) -> bool:
    return isinstance(body[0], ast.Expr) and isinstance(body[0].value, ast.Constant)


def probed(tree: ast.Module, path: str) -> ast.Module:
    """Adds the probes to the functions of a module, if it is one of the model."""
    if path in context.files:
        _probe(tree.body, path, in_function=False, in_try=False)
    return tree


def _probe(body: list[Any], path: str, *, in_function: bool, in_try: bool) -> None:
    statements, is_due = [], in_function
    for index, statement in enumerate(body):
        if index == 0 and len(body) > 1 and has_docstring(body):
            statements.append(statement)
            continue
        if is_due:
            number = numbers.setdefault((path, statement.lineno, statement.col_offset), len(numbers))
            probe = ast.Expr(ast.Call(ast.Name(PROBE, ast.Load()), [ast.Constant(number)], []))
            for node in ast.walk(probe):
                ast.copy_location(node, statement)
            is_text = index == 0 and has_docstring(body)
            statements += [statement, probe] if is_text else [probe, statement]
        else:
            statements.append(statement)
        inner = blocks(statement)
        is_due = in_function and (bool(inner) or in_try or any(isinstance(it, ast.Await) for it in ast.walk(statement)))
        for _, block in inner:
            is_code = isinstance(statement, FUNCTIONS) or in_function and not isinstance(statement, ast.ClassDef)
            _probe(block, path, in_function=is_code, in_try=in_try or hasattr(statement, "handlers"))
    body[:] = statements
