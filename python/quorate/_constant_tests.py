"""Refuses tests that cannot fail, or whose result is not used, from their syntax alone."""

from __future__ import annotations

import ast

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, NoReturn

UNUSED_TEST = "the result of this test is not used; put `assert`, `return` or `_ =` before it"


def refuse_syntax(path: str, node: Any, message: str) -> NoReturn:
    raise SyntaxError(message, (path, node.lineno, node.col_offset + 1, None))


def refuse_constant_tests(tree: ast.Module, path: str) -> None:
    constants = constant_names(tree)
    tests = {it.name for it in ast.walk(tree) if isinstance(it, ast.FunctionDef) and _only_returns(it)}
    for node in ast.walk(tree):
        if _compares_twice(node, ast.Or, ast.NotEq | ast.IsNot, constants):
            refuse_syntax(path, node, "this is always true, since a value differs from one of two; use `not in`")
        elif _compares_twice(node, ast.And, ast.Eq | ast.Is, constants):
            refuse_syntax(path, node, "this is never true, since it compares one value with two")
        elif isinstance(node, ast.Expr) and _is_test(node.value) and not _is_loop(node.value, tests):
            refuse_syntax(path, node, UNUSED_TEST)
        elif isinstance(node, ast.Assert) and _is_never_false(node.test):
            refuse_syntax(path, node, "this is always true; write `assert test, message` or `assert all(...)`")
        elif isinstance(node, ast.Expr) and _is_lazy(node.value):
            refuse_syntax(path, node, "nothing takes the items of this, so it never runs; use a loop")
        elif isinstance(node, ast.If | ast.IfExp) and isinstance(node.test, ast.BoolOp) and _is_never_false(node.test):
            refuse_syntax(path, node, "this is always true; to compare with several values, use `in`")
        elif is_quantifier(node) and _has_only_true_items(node):
            refuse_syntax(path, node, "each of these items is true; make it one test, with `all(...)` or `in`")


def is_quantifier(node: Any) -> bool:
    return isinstance(node, ast.Call) and getattr(node.func, "id", "") in ("all", "any")


def constant_names(tree: ast.Module) -> set[str]:
    """The globals that cannot depend on a parameter, as in `A = "a"` and `A, B = range(2)`."""
    assignments = [it for it in tree.body if isinstance(it, ast.Assign | ast.AnnAssign)]
    parts = [part for it in assignments if not any(map(_is_computed, ast.walk(it))) for part in ast.walk(it)]
    return {it.id for it in parts if isinstance(it, ast.Name) and it.id.isupper()}


def _is_computed(node: Any) -> bool:
    return isinstance(node, ast.Name) and isinstance(node.ctx, ast.Load) and node.id not in ("range", "str", "int")


def is_named_constant(node: Any, constants: set[str]) -> bool:
    """As in `DONE` and `Phase.done`."""
    if isinstance(node, ast.Attribute):
        owner: str = getattr(node.value, "id", "")
        return owner[:1].isupper() and not owner.isupper()
    return isinstance(node, ast.Name) and node.id in constants


def _compares_twice(node: Any, connective: type, operator: Any, constants: set[str]) -> bool:
    """Whether it compares one value with two constants, as in `x != A or x != B`."""
    if not isinstance(node, ast.BoolOp) or not isinstance(node.op, connective):
        return False
    compared: dict[str, set[str]] = {}
    for it in node.values:
        if isinstance(it, ast.Compare) and len(it.ops) == 1 and isinstance(it.ops[0], operator):
            (other,) = it.comparators
            may_change = any(isinstance(part, ast.Call) for part in ast.walk(it.left))
            if not may_change and (isinstance(other, ast.Constant) or is_named_constant(other, constants)):
                compared.setdefault(ast.dump(it.left), set()).add(ast.dump(other))
    return any(len(it) > 1 for it in compared.values())


def _only_returns(function: ast.FunctionDef) -> bool:
    body = function.body[1:] if ast.get_docstring(function) else function.body
    return [type(it) for it in body] == [ast.Return] and _is_test(getattr(body[0], "value", None))


def _is_loop(node: Any, tests: set[str]) -> bool:
    """A handler may use `any(attempt(it) for it in items)` to stop at the first success. `tests` attempt nothing."""
    if not is_quantifier(node) or node.func.id != "any" or not node.args:
        return False
    item = getattr(node.args[0], "elt", node.args[0])
    call = item.values[-1] if isinstance(item, ast.BoolOp) else item
    return isinstance(call, ast.Call) and getattr(call.func, "id", getattr(call.func, "attr", "")) not in tests


def _is_lazy(node: Any) -> bool:
    return isinstance(node, ast.GeneratorExp) or isinstance(node, ast.Call) and getattr(node.func, "id", "") == "map"


def _has_only_true_items(call: Any) -> bool:
    """`any` of true items is fine if a filter is the test."""
    items = call.args[0] if call.args else None
    if not isinstance(items, ast.GeneratorExp | ast.ListComp) or not _is_never_false(items.elt):
        return False
    return call.func.id == "all" or not any(it.ifs for it in items.generators)


def _is_test(node: Any) -> bool:
    if isinstance(node, ast.BoolOp):
        return isinstance(node.values[-1], ast.Compare)
    is_negation = isinstance(node, ast.UnaryOp) and isinstance(node.op, ast.Not)
    return is_quantifier(node) or is_negation or isinstance(node, ast.Compare)


def _is_never_false(node: Any) -> bool:
    """A constant `True` is meant to be, so it does not count."""
    if isinstance(node, ast.BoolOp):
        return isinstance(node.op, ast.Or) and any(map(_is_never_false, node.values))
    if isinstance(node, ast.ListComp | ast.SetComp):
        return _is_test(node.elt) and not any(it.ifs for it in node.generators)
    if isinstance(node, ast.List | ast.Set):
        return any(map(_is_test, node.elts))
    if isinstance(node, ast.JoinedStr):
        return any(map(_is_never_false, node.values))
    if isinstance(node, ast.Constant):
        return bool(node.value) and node.value is not True
    return isinstance(node, ast.Tuple | ast.GeneratorExp | ast.Lambda)
