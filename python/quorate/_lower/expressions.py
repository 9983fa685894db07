"""Lowers expressions. Each method emits the part that suspends, and returns an expression that does not."""

from __future__ import annotations

import ast

from .._frames import Plan, Stop
from .blocks import Builder
from .syntax import ERROR, VALUE, shallow, suspends, template

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

_COMPREHENSIONS = {
    ast.ListComp: ("RESULT = []; LOOP", "RESULT.append(ITEM)"),
    ast.SetComp: ("RESULT = _quorate_ordered({*()}); LOOP", "RESULT.add(ITEM)"),
    ast.DictComp: ("RESULT = {}; LOOP", "RESULT.__setitem__(KEY, ITEM)"),
}
_UNPACKINGS = {
    ast.ListComp: "RESULT.extend([ITEM])",
    ast.SetComp: "RESULT.update([ITEM])",
    ast.DictComp: "RESULT.update({**KEY})",
}
"""How `[*a for ...]`, `{*a for ...}` and `{**a for ...}` add an item. The last has `a` as its key, and no value."""
_PARTS_OF_EXPRESSIONS = ("Starred", "keyword", "Slice", "FormattedValue", "Interpolation")
"""The nodes that have no value alone. They are names, because Python lacks the last one before 3.14."""


class Expressions(Builder):
    def __init__(self, function: Any, plan: Plan, awaits: list[Any]) -> None:
        super().__init__(function, plan)
        for number, node in enumerate(awaits, 1):
            node.number = number
        self.await_count = len(awaits)
        """Those that the lowering adds come after those of the source."""
        self.turns: tuple[str, ...] = ()
        """The counters of the enclosing `for` loops."""

    def statements(self, nodes: list[Any]) -> None:
        raise NotImplementedError

    def rewrite(self, text: str, **parts: Any) -> None:
        """Lowers other statements in the place of the current one."""
        self.statements(template(text, self.at, **parts))

    def spill(self, node: Any) -> Any:
        """Evaluates an expression now, for use after a suspension."""
        return node if isinstance(node, ast.Constant) else self.parse("NAME", NAME=self.temporary(node))

    def expression(self, node: Any) -> Any:
        if not suspends(node):
            return node
        if isinstance(node, ast.Await | ast.Yield):
            return self._suspension(node)
        if isinstance(node, ast.IfExp):
            return self._result("if A: RESULT = B\nelse: RESULT = C", A=node.test, B=node.body, C=node.orelse)
        if isinstance(node, ast.BoolOp):
            rest, test = shallow(node), "RESULT" if isinstance(node.op, ast.And) else "not RESULT"
            first = rest.values.pop(0)
            rest = rest if rest.values[1:] else rest.values[0]
            return self._result(f"RESULT = A\nif {test}: RESULT = B", A=first, B=rest)
        if isinstance(node, ast.Compare) and len(node.ops) > 1:
            return self._chain(node)
        if type(node) in _COMPREHENSIONS:
            return self._comprehension(node)
        if isinstance(node, ast.GeneratorExp):
            return self._generator(node)
        if isinstance(node, ast.YieldFrom):
            self.refuse(node, "a context manager of a model cannot use `yield from`; use `yield`")
        return self.operands(node)

    def _result(self, text: str, **parts: Any) -> Any:
        result = self.temporary()
        self.rewrite(text, RESULT=result, **parts)
        return self.parse("NAME", NAME=result)

    def _suspension(self, node: Any) -> Any:
        operand = self.expression(node.value) if node.value else None
        outer, self.at, block = self.at, node, self.new_block()
        self.emit("return TO, IS_YIELD, OPERAND", TO=block, IS_YIELD=isinstance(node, ast.Yield), OPERAND=operand)
        self.link(block)
        if not hasattr(node, "number"):
            node.number = self.await_count = self.await_count + 1
        self.here, self.plan.stops[block] = block, Stop(node.lineno, node.number, self.turns)
        result = self.temporary()
        self.emit(f"if {ERROR} is not None: raise {ERROR}\nRESULT = {VALUE}", RESULT=result)
        self.at = outer
        return self.parse("NAME", NAME=result)

    def _chain(self, node: Any) -> Any:
        """`a < b < c` is `a < (t := b) and t < c`."""
        first, rest, middle = shallow(node), shallow(node), self.temporary()
        first.ops, first.comparators = [rest.ops.pop(0)], [self.parse("(T := B)", T=middle, B=rest.comparators.pop(0))]
        rest.left = self.parse("NAME", NAME=middle)
        return self.expression(self.parse("A and B", A=first, B=rest))

    def _generator(self, node: Any) -> Any:
        """Only the first iterable is evaluated here. An `await` elsewhere would make an async generator."""
        node = shallow(node)
        node.generators[0] = first = shallow(node.generators[0])
        first.iter = self.expression(first.iter)
        if suspends(node):
            self.refuse(node, "a generator expression cannot have `await`; put it in brackets to make a list")
        return node

    def _comprehension(self, node: Any) -> Any:
        source, result = self.spill(self.expression(node.generators[0].iter)), self.temporary()
        targets = [it for clause in node.generators for it in ast.walk(clause.target) if isinstance(it, ast.Name)]
        node = _renamed(node, {it.id: self.temporary() for it in targets if isinstance(it.ctx, ast.Store)})
        whole, add = _COMPREHENSIONS[type(node)]
        item = node.value if isinstance(node, ast.DictComp) else node.elt
        if item is None or isinstance(item, ast.Starred):
            add = _UNPACKINGS[type(node)]
        body = template(add, node, RESULT=result, KEY=getattr(node, "key", None), ITEM=item)
        for clause in reversed(node.generators):
            for test in reversed(clause.ifs):
                body = template("if TEST: BODY", node, TEST=test, BODY=body)
            items = source if clause is node.generators[0] else clause.iter
            body = template("async " * clause.is_async + "for A in B: BODY", node, A=clause.target, B=items, BODY=body)
        self.rewrite(whole, RESULT=result, LOOP=body)
        return self.parse("NAME", NAME=result)

    def operands(self, node: Any, keeps_all: bool = False) -> Any:
        """Evaluates the operands of a node in order, and keeps those before the last suspension in temporaries."""
        node = shallow(node)
        places: list[tuple[Any, Any]] = []
        for field, value in ast.iter_fields(node):
            if isinstance(value, list):
                places += [(value, index) for index in range(len(value))]
            elif field != "target":
                places.append((vars(node), field))
        if isinstance(node, ast.Dict):
            places.sort(key=lambda place: place[1])  # Each value follows its key.
        places = [(owner, key) for owner, key in places if isinstance(owner[key], ast.expr | ast.keyword)]
        while places and not keeps_all and not suspends(places[-1][0][places[-1][1]]):
            places.pop()
        for number, (owner, key) in enumerate(places, 1):
            operand, keeps = owner[key], keeps_all or number < len(places)
            is_unpacked = isinstance(node, ast.Dict) and owner is node.values and node.keys[key] is None
            if isinstance(operand, ast.Starred) and keeps:
                items = self.spill(self.parse("(A,)", A=self.operands(operand)))
                owner[key] = self.parse("[*A]", A=items).elts[0]
            elif is_unpacked and keeps:
                owner[key] = self.spill(self.parse("{**A}", A=self.expression(operand)))
            elif isinstance(operand, ast.FormattedValue) and keeps:
                text = self.spill(ast.copy_location(ast.JoinedStr([self.operands(operand)]), operand))
                owner[key] = ast.copy_location(ast.FormattedValue(text, -1, None), operand)
            elif type(operand).__name__ in _PARTS_OF_EXPRESSIONS:
                owner[key] = self.operands(operand, keeps)
            else:
                owner[key] = self.spill(self.expression(operand)) if keeps else self.expression(operand)
        return node


def _renamed(node: Any, names: dict[str, str]) -> Any:
    """A copy in which these variables have other names."""
    if isinstance(node, list):
        return [_renamed(item, names) for item in node]
    if not isinstance(node, ast.AST):
        return node
    copy = shallow(node)
    if isinstance(copy, ast.Name):
        copy.id = names.get(copy.id, copy.id)
    for field, value in ast.iter_fields(node):
        visible = names
        if isinstance(node, ast.Lambda) and field == "body":
            hidden = {it.arg for it in ast.walk(node.args) if isinstance(it, ast.arg)}
            visible = {old: new for old, new in names.items() if old not in hidden}
        if field != "id":
            setattr(copy, field, _renamed(value, visible))
    return copy
