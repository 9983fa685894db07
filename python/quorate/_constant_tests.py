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
    for node in ast.walk(tree):
        if isinstance(node, ast.BoolOp) and isinstance(node.op, ast.Or) and _differs_from_one(node.values):
            refuse_syntax(path, node, "this is always true, since a value differs from one of two; use `not in`")
        elif isinstance(node, ast.Expr) and _is_test(node.value) and not _is_loop(node.value):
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


def is_named_constant(node: Any) -> bool:
    """As in `DONE` and `Phase.done`."""
    if isinstance(node, ast.Attribute):
        return node.attr.isupper() or getattr(node.value, "id", getattr(node.value, "attr", ""))[:1].isupper()
    return isinstance(node, ast.Name) and node.id.isupper()


def _differs_from_one(tests: list[Any]) -> bool:
    """Whether they have `x != A` and `x != B`."""
    constants: dict[str, set[str]] = {}
    for it in tests:
        if isinstance(it, ast.Compare) and [type(op) for op in it.ops] in ([ast.NotEq], [ast.IsNot]):
            (other,) = it.comparators
            may_change = any(isinstance(part, ast.Call) for part in ast.walk(it.left))
            if not may_change and (isinstance(other, ast.Constant) or is_named_constant(other)):
                constants.setdefault(ast.dump(it.left), set()).add(ast.dump(other))
    return any(len(it) > 1 for it in constants.values())


def _is_loop(node: Any) -> bool:
    """A handler may use `any(attempt(it) for it in items)` to stop at the first success."""
    if not is_quantifier(node) or node.func.id != "any" or not node.args:
        return False
    item = getattr(node.args[0], "elt", node.args[0])
    return isinstance(item.values[-1] if isinstance(item, ast.BoolOp) else item, ast.Call)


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
