"""May a model depend on the order in which `get_children` lists the children of a node?

A server lists them in any order, and the store takes one. That is enough for `sorted(await zk.get_children(path))`, and
for a variable that is only counted, searched or sorted. Any other use may depend on the order.
"""

from __future__ import annotations

import ast

_ANY_ORDER = {"bool", "frozenset", "len", "max", "min", "set", "sorted", "sum"}
"""Functions whose result is the same for each order of their argument, unless a `key` has ties."""


def may_use_order(tree: ast.Module) -> bool:
    parents = {child: node for node in ast.walk(tree) for child in ast.iter_child_nodes(node)}
    methods = (it for it in ast.walk(tree) if isinstance(it, ast.Attribute) and it.attr == "get_children")
    return not all(_is_awaited_in_any_order(method, parents) for method in methods)


def _is_awaited_in_any_order(method: ast.AST, parents: dict[ast.AST, ast.AST]) -> bool:
    call = parents[method]
    is_awaited = isinstance(call, ast.Call) and isinstance(parents[call], ast.Await)
    return is_awaited and _ignores_order(parents[call], parents)


def _ignores_order(value: ast.AST, parents: dict[ast.AST, ast.AST]) -> bool:
    """Whether the code around a list does the same for each of its orders."""
    match parents[value]:
        case ast.Call(func=ast.Name(id=name)):
            return name in _ANY_ORDER
        case ast.Compare(ops=[ast.In() | ast.NotIn()], comparators=[searched]):
            return searched is value
        case ast.comprehension(iter=iterated) as clause:
            return iterated is value and _ignores_order(parents[clause], parents)
        case ast.Assign(targets=[ast.Name(id=name)]) as assignment:
            return _variable_ignores_order(name, assignment, parents)
        case ast.If(test=test) | ast.While(test=test) | ast.IfExp(test=test) | ast.Assert(test=test):
            return test is value
        case ast.Expr() | ast.UnaryOp(op=ast.Not()):
            return True
    return False


def _variable_ignores_order(name: str, assignment: ast.Assign, parents: dict[ast.AST, ast.AST]) -> bool:
    """The next statement sorts the variable, or no use in its function depends on the order."""
    fields = (value for _, value in ast.iter_fields(parents[assignment]))
    block: list[ast.AST] = next(it for it in fields if type(it) is list and assignment in it)
    match block[block.index(assignment) + 1 :]:
        case [ast.Expr(value=ast.Call(func=ast.Attribute(value=ast.Name(id=owner), attr="sort"))), *_] if owner == name:
            return True

    function: ast.AST = assignment
    while function in parents and not isinstance(function, ast.AsyncFunctionDef):
        function = parents[function]
    uses = [it for it in ast.walk(function) if isinstance(it, ast.Name) and it.id == name and type(it.ctx) is ast.Load]

    # Following a copy into another variable could lead in a circle.
    return all(not _is_copied(use, parents) and _ignores_order(use, parents) for use in uses)


def _is_copied(value: ast.AST, parents: dict[ast.AST, ast.AST]) -> bool:
    parent = parents[value]
    return _is_copied(parents[parent], parents) if isinstance(parent, ast.comprehension) else type(parent) is ast.Assign
