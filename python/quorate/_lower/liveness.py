"""Finds the variables that a suspended function still needs.

A dead variable in a state would make two equal situations two states, and could break a symmetry.
"""

from __future__ import annotations

import ast

from .syntax import BLOCK, SCOPES, children, inside

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

    from .blocks import Block


def bound_names(nodes: list[Any]) -> set[str]:
    """The variables that are assigned in these nodes, which are all those of one scope."""
    targets = [node.target for node in nodes if isinstance(node, ast.comprehension)]
    of_comprehensions = {id(it) for target in targets for it in ast.walk(target)}
    names = set()
    for node in nodes:
        if isinstance(node, ast.Name):
            if not isinstance(node.ctx, ast.Load) and id(node) not in of_comprehensions:
                names.add(node.id)
        elif isinstance(node, ast.alias):
            names.add((node.asname or node.name).partition(".")[0])
        else:
            names.update(filter(None, (getattr(node, "name", None), getattr(node, "rest", None))))
    return names


def captured_names(nodes: list[Any]) -> set[str]:
    """The variables that inner functions and generator expressions may share."""
    return set().union(*(_reads(node) for node in nodes if isinstance(node, (*SCOPES, ast.GeneratorExp))))


def _reads(node: Any) -> set[str]:
    """The variables that a node may read. Making an inner function counts as reading all that it shares."""
    if isinstance(node, ast.Name):
        return set() if isinstance(node.ctx, ast.Store) else {node.id}
    if isinstance(node, ast.Constant | ast.Nonlocal):
        return set(getattr(node, "names", ()))
    if isinstance(node, ast.FunctionDef | ast.Lambda):
        body = node.body if isinstance(node.body, list) else [node.body]
        nodes = list(inside(*body))
        own = bound_names(nodes).union(it.arg for it in ast.walk(node.args) if isinstance(it, ast.arg))
        own = own.difference(*(it.names for it in nodes if isinstance(it, ast.Nonlocal)))
        outside = _all_reads([node.args, *getattr(node, "decorator_list", ())])
        return outside | _all_reads(body) - own
    names = _all_reads(ast.iter_child_nodes(node) if type(node) is ast.ClassDef else children(node))
    if isinstance(node, ast.AugAssign) and isinstance(node.target, ast.Name):
        names.add(node.target.id)
    elif hasattr(node, "generators"):
        targets = [it for clause in node.generators for it in ast.walk(clause.target) if isinstance(it, ast.Name)]
        own = {it.id for it in targets if isinstance(it.ctx, ast.Store)}
        # A generator expression assigns the target of a `:=` later, so it shares that variable.
        shared = {it.target.id for it in inside(node) if isinstance(it, ast.NamedExpr)}
        names = names - own | _reads(node.generators[0].iter) | (shared if type(node) is ast.GeneratorExp else set())
    return names


def _all_reads(nodes: Any) -> set[str]:
    return set().union(*map(_reads, nodes))


def _writes(node: Any) -> set[str]:
    """The variables that a node assigns whenever it completes."""
    if isinstance(node, ast.Name):
        return set() if isinstance(node.ctx, ast.Load) else {node.id}
    if isinstance(node, ast.FunctionDef | ast.ClassDef):
        return {node.name}
    certain: Any = ()
    if isinstance(node, ast.If | ast.IfExp | ast.Assert):
        certain = [node.test]
    elif isinstance(node, ast.BoolOp):
        certain = node.values[:1]
    elif isinstance(node, ast.Compare):
        certain = [node.left, node.comparators[0]]
    elif not isinstance(node, ast.Lambda) and not any(hasattr(node, it) for it in ("generators", "cases", "handlers")):
        certain = children(node)
    return set().union(*map(_writes, certain))


def _is_jump(node: Any) -> bool:
    return type(node) is ast.Continue or type(node) is ast.Assign and getattr(node.targets[0], "id", "") == BLOCK


def live_variables(blocks: dict[int, Block]) -> dict[int, set[str]]:
    """For each block, the variables that may be read from its start on, before they are assigned."""
    reads, writes = {number: set[str]() for number in blocks}, {number: set[str]() for number in blocks}
    for number, block in blocks.items():
        for statement in block.statements:
            if _is_jump(statement):
                continue
            reads[number] |= _reads(statement) - writes[number]
            writes[number] |= _writes(statement)
    live, has_changed = {number: set(names) for number, names in reads.items()}, True
    while has_changed:
        has_changed = False
        for number, block in reversed(blocks.items()):
            after = set[str]().union(*(live[target] - binds for target, binds in block.successors.items()))
            # An exception may come before any of the assignments.
            needed = after - writes[number] | (live[block.handler] if block.handler else set())
            has_changed |= not needed <= live[number]
            live[number] |= needed
    return live
