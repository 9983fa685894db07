"""Compiles the source of a model.

Sets become those of `_order`, and a few mistakes that would make a property hold are refused.

An `async def` becomes a plain function that can begin at any of its awaits. Python cannot copy a coroutine, and what
its frame holds is private and differs between versions. Here the state is explicit: the number of the await, and the
variables that are read after it. To resume, the function runs from its top with `frame.at` set to that number, and
skips all that comes before. Nothing else survives an await, so a place where Python would hold more is refused.
"""

from __future__ import annotations

import ast

from ._probes import probed

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Iterator
    from types import CodeType
    from typing import Any, NoReturn

asserting: set[tuple[str, int, str]] = set()
"""File, first line and name of each function that has `assert` or `raise`."""
returning: set[tuple[str, int, str]] = set()
"""The same for `return` with a value."""

_LEAVES = (ast.Name, ast.Constant, ast.FunctionDef, ast.AsyncFunctionDef, ast.ClassDef, ast.Lambda)
_IN_FIELD_ORDER = (ast.Attribute, ast.BinOp, ast.Call, ast.Compare, ast.List, ast.Subscript, ast.Tuple, ast.UnaryOp)
_COPYING_CALLS = ("list", "range", "sorted", "tuple", "_quorate_ordered")
_LAZY_CALLS = ("enumerate", "reversed", "zip")
_OWN_STATEMENT = "give this `await` a statement of its own: `result = await ...`"


def compile_model(source: str, path: str) -> CodeType:
    tree = _Rewriter(path).visit(probed(ast.parse(source, path), path))
    # With `-O`, the asserts of the properties would be removed.
    return compile(ast.fix_missing_locations(tree), path, "exec", dont_inherit=True, optimize=0)


def _refuse(path: str, node: Any, message: str) -> NoReturn:
    raise SyntaxError(message, (path, node.lineno, node.col_offset + 1, None))


def _inside(*nodes: Any) -> Iterator[Any]:
    """The nodes and their descendants, without the contents of inner functions and classes."""
    pending = list(nodes[::-1])
    while pending:
        node = pending.pop()
        yield node
        if not isinstance(node, _LEAVES):
            pending += reversed(list(ast.iter_child_nodes(node)))


def _call(function: str, argument: Any) -> Any:
    name = ast.copy_location(ast.Name(function, ast.Load()), argument)
    return ast.copy_location(ast.Call(name, [argument], []), argument)


def _code(text: str, at: Any, **parts: Any) -> Any:
    """A statement with the position of `at`, in which the names of `parts` stand for expressions."""
    return _fill(ast.parse(text).body[0], at, parts)


def _fill(node: Any, at: Any, parts: dict[str, Any]) -> Any:
    if isinstance(node, list):
        return [_fill(item, at, parts) for item in node]
    if isinstance(node, ast.Name) and node.id in parts:
        return parts[node.id]
    if hasattr(node, "lineno"):
        node.lineno = node.end_lineno = at.lineno
        node.col_offset = node.end_col_offset = at.col_offset
    for field in getattr(node, "_fields", ()):
        setattr(node, field, _fill(getattr(node, field, None), at, parts))
    return node


class _Rewriter(ast.NodeTransformer):
    def __init__(self, path: str) -> None:
        self.path = path

    def visit_Set(self, node: Any) -> Any:
        return _call("_quorate_ordered", self.generic_visit(node))

    visit_SetComp = visit_Set  # noqa: N815

    def visit_BinOp(self, node: Any) -> Any:
        """An operator on the keys or the items of a dict gives a built-in set."""
        self.generic_visit(node)
        may_be_set = isinstance(node.op, ast.BitAnd | ast.BitOr | ast.BitXor | ast.Sub)
        return _call("_quorate_ordered", node) if may_be_set and not isinstance(node.right, ast.Constant) else node

    def visit_Expr(self, node: Any) -> Any:
        value = node.value
        is_quantifier = isinstance(value, ast.Call) and getattr(value.func, "id", "") in ("all", "any")
        is_test = isinstance(value, ast.Compare) or isinstance(value, ast.UnaryOp) and isinstance(value.op, ast.Not)
        if is_test or is_quantifier or isinstance(value, ast.BoolOp) and isinstance(value.values[-1], ast.Compare):
            _refuse(self.path, node, "the result of this test is not used; put `assert` or `return` before it")
        return self.generic_visit(node)

    def visit_Assert(self, node: Any) -> Any:
        if isinstance(node.test, ast.Tuple | ast.GeneratorExp):
            _refuse(self.path, node, "this is always true; write `assert test, message` or `assert all(...)`")
        return self.generic_visit(node)

    def visit_Attribute(self, node: Any) -> Any:
        """These methods are written in C, where `_purity` cannot guard them."""
        owner = getattr(node.value, "id", None) or getattr(node.value, "attr", None)
        if owner in ("date", "datetime") and node.attr in ("now", "today", "utcnow"):
            _refuse(self.path, node, "a model cannot read the clock; use a timer")
        return self.generic_visit(node)

    def visit_arg(self, node: Any) -> Any:
        """An annotation such as `int | Entry` stays as it is."""
        return node

    def visit_FunctionDef(self, node: Any) -> Any:
        place = self.path, min(it.lineno for it in (node, *node.decorator_list)), node.name
        for inner in _inside(*node.body):
            if isinstance(inner, ast.Assert | ast.Raise):
                asserting.add(place)
            elif isinstance(inner, ast.Return) and inner.value:
                returning.add(place)
        return self.generic_visit(node)

    def visit_AsyncFunctionDef(self, node: Any) -> Any:
        return _Splitter(self.path, self.generic_visit(node)).function()


def _read_names(*nodes: Any) -> list[ast.Name]:
    found = [inner for node in nodes for inner in ast.walk(node)]
    names = [it for it in found if isinstance(it, ast.Name) and not isinstance(it.ctx, ast.Store)]
    return names + [it.target for it in found if isinstance(it, ast.AugAssign) and isinstance(it.target, ast.Name)]


def _local_names(function: Any) -> set[str]:
    inside = list(_inside(*function.body))
    of_comprehensions = {
        id(it) for node in inside if isinstance(node, ast.comprehension) for it in ast.walk(node.target)
    }
    names = {it.arg for it in ast.walk(function.args) if isinstance(it, ast.arg)}
    for node in inside:
        if isinstance(node, ast.Name) and not isinstance(node.ctx, ast.Load) and id(node) not in of_comprehensions:
            names.add(node.id)
        elif isinstance(node, ast.alias):
            names.add((node.asname or node.name).partition(".")[0])
        else:
            names.update(name for name in (getattr(node, "name", None), getattr(node, "rest", None)) if name)
    return names.difference(*(node.names for node in inside if isinstance(node, ast.Global | ast.Nonlocal)))


def _is_copy(node: Any) -> bool:
    """Whether nothing can change the items of this expression while a loop goes over them."""
    if isinstance(node, ast.Call):
        name = getattr(node.func, "id", "")
        return name in _COPYING_CALLS or name in _LAZY_CALLS and all(map(_is_copy, node.args))
    is_slice = isinstance(node, ast.Subscript) and isinstance(node.slice, ast.Slice)
    return is_slice or isinstance(node, ast.Await | ast.BinOp | ast.Constant | ast.List | ast.ListComp | ast.Tuple)


def _is_path(node: Any) -> bool:
    """Whether evaluating this expression again has no effect."""
    if isinstance(node, ast.Call):
        is_view = (
            getattr(node.func, "attr", "") in ("items", "keys", "values") and not node.args and _is_path(node.func)
        )
        arguments = [*node.args, *(keyword.value for keyword in node.keywords)]
        return (is_view or getattr(node.func, "id", "") in _LAZY_CALLS) and all(map(_is_path, arguments))
    if isinstance(node, ast.Attribute | ast.Subscript):
        return _is_path(node.value) and (isinstance(node, ast.Attribute) or _is_path(node.slice))
    return isinstance(node, ast.Constant | ast.Name)


class _Splitter:
    """Rewrites one `async def`."""

    def __init__(self, path: str, function: Any) -> None:
        self.path, self.original = path, function
        self.locals = _local_names(function)
        self.read = _read_names(*function.body)
        self.numbers: dict[int, int] = {}
        """By the identity of an await: its number, from 1."""
        self.loops: list[set[str]] = []
        """For each enclosing loop: the variables that it reads."""
        self.kept: set[str] = set()
        for node in _inside(*function.body):
            if isinstance(node, ast.Yield | ast.YieldFrom | ast.AsyncFor | ast.AsyncWith):
                _refuse(path, node, "an `async def` of a model cannot use `yield`, `async for` or `async with`")
            if isinstance(node, ast.Await):
                self.numbers[id(node)] = len(self.numbers) + 1
        self.awaits = [node for node in _inside(*function.body) if isinstance(node, ast.Await)]
        """Keeps the identities in `numbers` from being used again."""

    def function(self) -> Any:
        original = self.original
        body = self.block(original.body)
        restore = "if {0!r} in _quorate_frame.variables: {0} = _quorate_frame.variables[{0!r}]"
        function = _code("def f(): _quorate_frame = _quorate_enter()", original)
        function.name, function.args = original.name, original.args
        function.body += [_code(restore.format(name), original) for name in sorted(self.kept)] + body
        function.decorator_list = [*original.decorator_list, _code("_quorate_async", original).value]
        return ast.copy_location(function, original)

    def sites(self, *nodes: Any) -> tuple[int, ...]:
        """The numbers of the awaits in these nodes, before they are rewritten."""
        return tuple(self.numbers[id(node)] for node in _inside(*nodes) if isinstance(node, ast.Await))

    def block(self, statements: list[Any]) -> list[Any]:
        block = []
        for statement in statements:
            sites = self.sites(statement)
            guard = _code(f"if _quorate_frame.at in {(0, *sites)}: pass", statement)
            guard.body = self.statement(statement) if sites else [statement]
            block.append(guard)
        return block

    def statement(self, node: Any) -> list[Any]:
        if isinstance(node, ast.For):
            return self.for_loop(node)
        if isinstance(node, ast.If | ast.While):
            self.loops += [{name.id for name in _read_names(node)}] if isinstance(node, ast.While) else [set()]
            node.test = self.branch(self.header(node.test, node.test), node.body, node.orelse)
            node.body, node.orelse = self.block(node.body), self.block(node.orelse)
            self.loops.pop()
        elif isinstance(node, ast.Try):
            caught = [name.id for handler in node.handlers if handler.type for name in _read_names(handler.type)]
            is_bare = "BaseException" in caught or not all(handler.type for handler in node.handlers)
            if is_bare or node.finalbody or self.sites(*node.handlers, *node.orelse):
                _refuse(
                    self.path, node, "`await` can be only in the body of a `try` with named exceptions and no `finally`"
                )
            node.body = self.block(node.body)
        else:
            is_simple = isinstance(node, ast.AnnAssign | ast.Assign | ast.Expr | ast.Return)
            is_simple = is_simple or isinstance(node, ast.AugAssign) and isinstance(node.target, ast.Name)
            field = "value" if is_simple else {ast.Assert: "test", ast.Match: "subject"}.get(type(node), "")
            value = getattr(node, field, None)
            if value is None or self.sites(value) != self.sites(node):
                is_block = hasattr(node, "body") or hasattr(node, "cases")
                _refuse(self.path, node, "`await` cannot be inside of this statement" if is_block else _OWN_STATEMENT)
            setattr(node, field, self.header(value, node))
        return [node]

    def branch(self, test: Any, body: list[Any], orelse: list[Any]) -> Any:
        """A test that leads to the branch with the await that is being resumed."""
        text = (
            f"_quorate_frame.at in {self.sites(*body)} if _quorate_frame.at in {self.sites(*body, *orelse)} else TEST"
        )
        return _code(text, test, TEST=test).value

    def for_loop(self, node: Any) -> list[Any]:
        """A `while` over the items that remain. Python would see changes to a list meanwhile, so these are errors."""
        source, inside, is_copy = node.iter, self.sites(*node.body), _is_copy(node.iter)
        if self.sites(node.target) or not (is_copy or _is_path(source)):
            _refuse(self.path, node, "a loop with `await` needs its items in advance: `for item in list(...)`")
        first, depth = (0, *self.sites(source)), len(self.loops)
        rest, turn, read = f"_rest{depth}", f"_turn{depth}", {name.id for name in _read_names(node)}
        self.loops.append(read)
        begin = f"if _quorate_frame.at in {first}: {rest}, {turn} = (*SOURCE,), 0"
        start = _code(begin, node, SOURCE=self.header(source, source))
        more = rest if is_copy else f"_quorate_frame.unchanged({rest}, (*SOURCE,)[{turn}:])"
        loop = _code(
            f"while _quorate_frame.at in {inside} or not _quorate_frame.at and {more}: pass", node, SOURCE=source
        )
        step = f"if not _quorate_frame.at: TARGET, {rest}, {turn} = {rest}[0], {rest}[1:], {turn} + 1"
        self.locals |= {rest, turn}
        self.loops[-1] = read | {rest, turn}
        loop.body = [_code(step, node, TARGET=node.target), *self.block(node.body)]
        self.loops.pop()
        loop.orelse = self.block(node.orelse)
        return [start, loop]

    def header(self, value: Any, whole: Any) -> Any:
        """Rewrites an expression of `whole`, which is evaluated again on resuming."""
        sites = self.sites(value)
        for node in _inside(value):
            if isinstance(node, ast.NamedExpr) and self.sites(node) != sites:
                _refuse(self.path, node, _OWN_STATEMENT)
        return self.expression(value, _read_names(whole))

    def expression(self, node: Any, around: list[ast.Name]) -> Any:
        if not self.sites(node):
            return node
        if isinstance(node, ast.Await):
            return self.wait(node, around)
        if isinstance(node, ast.BoolOp):
            for index, value in enumerate(node.values):
                later = self.sites(*node.values[index + 1 :])
                text = f"{isinstance(node.op, ast.And)} if _quorate_frame.at in {later} else X"
                node.values[index] = _code(text, value, X=self.expression(value, around)).value
        elif isinstance(node, ast.IfExp):
            node.test = self.branch(self.expression(node.test, around), [node.body], [node.orelse])
            node.body, node.orelse = self.expression(node.body, around), self.expression(node.orelse, around)
        elif isinstance(node, ast.NamedExpr | ast.keyword):
            node.value = self.expression(node.value, around)
        elif isinstance(node, _IN_FIELD_ORDER):
            self.operands(node, around)
        else:
            _refuse(self.path, node, _OWN_STATEMENT)
        return node

    def operands(self, node: Any, around: list[ast.Name]) -> None:
        """What is evaluated before an await is evaluated again after it, so its value must be the same."""
        operands = [it for it in ast.iter_child_nodes(node) if isinstance(it, ast.expr | ast.keyword)]
        while not self.sites(operands[-1]):
            operands.pop()
        awaiting = operands.pop()
        for operand in operands:
            is_method = isinstance(operand, ast.Attribute) and operand is getattr(node, "func", None)
            base = operand.value if is_method or isinstance(operand, ast.keyword) and operand.arg else operand  # type: ignore[union-attr]
            if not isinstance(base, ast.Constant | ast.Name) or len(operands) > 1 and isinstance(node, ast.Compare):
                _refuse(self.path, awaiting, _OWN_STATEMENT)
        rewritten = self.expression(awaiting, around)
        for field, value in ast.iter_fields(node):
            if value is awaiting:
                setattr(node, field, rewritten)
            elif isinstance(value, list):
                value[:] = [rewritten if item is awaiting else item for item in value]

    def wait(self, node: Any, around: list[ast.Name]) -> Any:
        operand, end = {id(name) for name in _read_names(node)}, (node.end_lineno, node.end_col_offset)
        later = [name for name in self.read if (name.lineno, name.col_offset) >= end]
        read = {name.id for name in (*later, *around) if id(name) not in operand}.union(*self.loops)
        kept, number = tuple(sorted(read & self.locals)), self.numbers[id(node)]
        self.kept.update(kept)
        resume = f"_quorate_frame.resume({kept}, _quorate_locals())"
        wait = f"_quorate_frame.wait({number}, OPERAND, {kept}, _quorate_locals())"
        text = f"{resume} if _quorate_frame.at == {number} else {wait}"
        return _code(text, node, OPERAND=self.expression(node.value, around)).value
