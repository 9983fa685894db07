"""Lowers statements. All control flow becomes jumps between blocks, so that liveness is exact."""

from __future__ import annotations

import ast

from .._frames import Plan, Stop
from .expressions import Expressions
from .liveness import bound_names
from .syntax import BLOCK, ERROR, inside, shallow, suspends, template

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

    from .blocks import Block

_WITH = """
MANAGER = A
ENTERED = {wait}MANAGER.__{a}enter__()
IS_CLEAN = True
try:
    try:
        B = ENTERED
        BODY
    except BaseException as _:
        IS_CLEAN = False
        if not {wait}MANAGER.__{a}exit__(CAUGHT.__class__, CAUGHT, None): raise
finally:
    if IS_CLEAN: {wait}MANAGER.__{a}exit__(None, None, None)
"""


class _Loop:
    def __init__(self, head: int, end: int) -> None:
        self.head, self.end = head, end


class _Finally:
    """A `finally` block, with what surrounds its `try`."""

    def __init__(self, body: list[Any], surroundings: tuple[Any, ...]) -> None:
        self.body, self.surroundings = body, surroundings


class Statements(Expressions):
    def __init__(self, function: Any, plan: Plan, awaits: list[Any]) -> None:
        super().__init__(function, plan, awaits)
        self.function = function
        self.exits: tuple[_Loop | _Finally, ...] = ()
        """What `break`, `continue` and `return` pass, outermost first."""
        self.caught: str | None = None
        """The variable with the exception that a bare `raise` raises."""

    def lower(self) -> dict[int, Block]:
        self.plan.stops[0] = Stop(self.function.lineno, 0, ())
        self.emit(f"if {ERROR} is not None: raise {ERROR}")
        self.statements(self.function.body)
        self.emit("return None, False, None")
        return self.reachable()

    def statements(self, nodes: list[Any]) -> None:
        outer = self.at
        for self.at in nodes:
            name = type(self.at).__name__.removeprefix("Async")
            getattr(self, f"_on_{name.lower()}", self._other)(self.at)
        self.at = outer

    def _other(self, node: Any) -> None:
        if isinstance(node, ast.Global | ast.Nonlocal):
            return  # They move to the top of the function.
        if isinstance(node, ast.Expr | ast.Delete):
            return self.append(self.operands(node))
        if suspends(node) or any(isinstance(it, ast.AnnAssign | ast.Break | ast.Continue) for it in inside(node)):
            self.refuse(node, "an `async def` of a model cannot have this statement; use `try` with `except`")
        self.append(node)

    def _on_assign(self, node: Any) -> None:
        if not any(map(suspends, node.targets)):
            node = shallow(node)
            node.value = self.expression(node.value)
            return self.append(node)
        value = self.spill(self.expression(node.value))
        for target in node.targets:
            if isinstance(target, ast.Tuple | ast.List) and suspends(target):
                self.refuse(target, "the targets of an unpacking cannot have `await`; give it a statement of its own")
            self.emit("A = B", A=self.expression(target), B=value)

    def _on_annassign(self, node: Any) -> None:
        if node.value:
            self.rewrite("A = B", A=node.target, B=node.value)

    def _on_augassign(self, node: Any) -> None:
        """As in Python, the old value is read before the `await`."""
        if not suspends(node):
            return self.append(node)
        target = self.operands(node.target, keeps_all=True)
        source = shallow(target)
        source.ctx = ast.Load()
        old = self.temporary(source)
        (update,) = template("OLD += B", node, OLD=old, B=self.expression(node.value))
        update.op = node.op
        self.emit("UPDATE; A = OLD", UPDATE=[update], A=target, OLD=old)

    def _on_assert(self, node: Any) -> None:
        if not suspends(node):
            return self.append(node)
        self.rewrite(f"if not A: raise AssertionError({'B' if node.msg else ''})", A=node.test, B=node.msg)

    def _on_raise(self, node: Any) -> None:
        if node.exc is None and self.caught:
            self.emit("raise CAUGHT", CAUGHT=self.caught)
        else:
            self.append(self.operands(node))
        self.here = self.new_block()

    def _on_if(self, node: Any) -> None:
        other, end = self.new_block(), self.new_block()
        self.goto_unless(self.expression(node.test), other)
        self.statements(node.body)
        self.goto(end, other)
        self.statements(node.orelse)
        self.goto(end, end)

    def _on_match(self, node: Any) -> None:
        subject, end = self.spill(self.expression(node.subject)), self.new_block()
        for case in node.cases:
            matched, other = self.new_block(), self.new_block()
            text = f"match A:\n case _: {BLOCK} = TO; continue"
            (test,) = template(text, case.pattern, A=subject, TO=matched)
            test.cases[0].pattern = case.pattern
            self.append(test)
            self.link(matched, bound_names(list(inside(case.pattern))))
            self.goto(other, matched)
            if case.guard:
                self.goto_unless(self.expression(case.guard), other)
            self.statements(case.body)
            self.goto(end, other)
        self.goto(end, end)

    def _on_while(self, node: Any) -> None:
        head, other = self.begin(), self.new_block()
        if not (isinstance(node.test, ast.Constant) and node.test.value):
            self.goto_unless(self.expression(node.test), other)
        self._loop(node, head, other, self.turns)

    def _on_for(self, node: Any) -> None:
        is_async, turns = isinstance(node, ast.AsyncFor), self.turns
        items, item = self.temporary(), self.temporary()
        self.emit(
            "ITEMS = A.__aiter__()" if is_async else "ITEMS = _quorate_iter(A)",
            ITEMS=items,
            A=self.expression(node.iter),
        )
        # The turn is part of the name of a call, which keeps a duplicated answer from resuming a later turn.
        turn = None if is_async or not any(map(suspends, node.body)) else self.temporary(self.parse("0"))
        head, other = self.begin(), self.new_block()
        if is_async:
            text = "try: ITEM = (await ITEMS.__anext__(),)\nexcept StopAsyncIteration: ITEM = ()"
            self.rewrite(text, ITEM=item, ITEMS=items)
        else:
            self.emit("ITEM = _quorate_next(ITEMS)", ITEM=item, ITEMS=items)
        self.goto_unless(self.parse("ITEM", ITEM=item), other)
        if turn:
            self.emit("TURN += 1", TURN=turn)
            self.turns += (turn,)
        self.rewrite("A = ITEM[0]", A=node.target, ITEM=item)
        self._loop(node, head, other, turns)

    def _loop(self, node: Any, head: int, other: int, turns_outside: tuple[str, ...]) -> None:
        end = self.new_block()
        self.exits += (_Loop(head, end),)
        self.statements(node.body)
        self.goto(head, other)
        for block, stop in self.plan.stops.items():
            stop.recurs |= block > head and not isinstance(node, ast.For)
        self.exits, self.turns = self.exits[:-1], turns_outside
        self.statements(node.orelse)
        self.goto(end, end)

    def _on_with(self, node: Any) -> None:
        rest, is_async = shallow(node), isinstance(node, ast.AsyncWith)
        first = rest.items.pop(0)
        names = {name: self.temporary() for name in ("MANAGER", "ENTERED", "IS_CLEAN", "CAUGHT")}
        text = _WITH.format(wait="await " * is_async, a="a" * is_async)
        target, body = first.optional_vars or names["ENTERED"], [rest] if rest.items else node.body
        statements = template(text, node, A=first.context_expr, B=target, BODY=body, **names)
        statements[-1].body[0].handlers[0].name = names["CAUGHT"]
        self.statements(statements)

    def _on_try(self, node: Any) -> None:
        """A `try` with handlers and `finally` is one with handlers inside of one with `finally`."""
        outer_handler, outer_caught = self.handler, self.caught
        landing, end, error = self.new_block(), self.new_block(), self.temporary()
        if node.finalbody:
            self.exits += (_Finally(node.finalbody, self._surroundings()),)
        self.handler = landing
        self.begin()
        if node.finalbody and node.handlers:
            inner = shallow(node)
            inner.finalbody = []
            self._on_try(inner)
        else:
            self.statements(node.body)
        self.handler = outer_handler
        self.exits = self.exits[:-1] if node.finalbody else self.exits
        self.begin()
        self.statements(node.finalbody or node.orelse)
        self.goto(end, landing)

        self.emit(f"CAUGHT = {ERROR}", CAUGHT=error)
        self.caught = error
        for handler in () if node.finalbody else node.handlers:
            other = self.new_block()
            if handler.type:
                self.goto_unless(self.parse("_quorate_is(A, B)", A=error, B=self.expression(handler.type)), other)
            if handler.name:
                self.emit("NAME = CAUGHT", NAME=handler.name, CAUGHT=error)
            self.statements(handler.body)
            self.goto(end, other)
        self.statements(node.finalbody)
        self.emit("raise CAUGHT", CAUGHT=error)
        self.caught, self.here = outer_caught, end

    def _surroundings(self) -> tuple[Any, ...]:
        return self.exits, self.handler, self.caught, self.turns

    def _leave(self, stops_at_loop: bool) -> Any:
        """Emits a copy of each `finally` block on the way out. Returns the loop that ends the way."""
        surroundings, loop = self._surroundings(), None
        for passed in reversed(self.exits):
            if isinstance(passed, _Finally):
                self.exits, self.handler, self.caught, self.turns = passed.surroundings
                self.begin()
                self.statements(passed.body)
            elif stops_at_loop:
                loop = passed
                break
        self.exits, self.handler, self.caught, self.turns = surroundings
        if stops_at_loop and loop is None:
            self.refuse(self.at, "this is outside of a loop")
        return loop

    def _on_break(self, _: Any) -> None:
        self.goto(self._leave(stops_at_loop=True).end)

    def _on_continue(self, _: Any) -> None:
        self.goto(self._leave(stops_at_loop=True).head)

    def _on_return(self, node: Any) -> None:
        value = self.spill(self.expression(node.value)) if node.value else None
        self._leave(stops_at_loop=False)
        self.emit("return None, False, VALUE", VALUE=value)
        self.here = self.new_block()
