"""Compiles an `async def` to a state machine, because Python can neither copy a coroutine nor compare two.

    def f(a):                                   # binds the arguments
        def step(block, value, error):          # each variable and each temporary is a cell of this closure
            nonlocal a, x, t1
            while True:
                try:
                    if block == 0: ...; return 1, False, awaited
                    if block == 1: ...
                except BaseException as raised:
                    block, error = HANDLERS[block], raised
        return Frame(step)

A suspended function is then a block's number and the variables that are live there. The bytecode position of a real
frame with its locals would not do: the iterator of a `for` and the exit of a `with` are on a private stack.

| module | job |
|---|---|
| `syntax` | templates, and questions about syntax trees |
| `blocks` | the graph of blocks |
| `expressions`, `statements` | from syntax to blocks |
| `liveness` | the variables that a suspended function still needs |

All code keeps the file and the lines of its source.
"""

from __future__ import annotations

import ast

from .._compiled import NEW_FRAME, placeholder
from .._frames import AsyncGenerator, Frame, Generator, Plan
from .liveness import bound_names, captured_names, live_variables
from .statements import Statements
from .syntax import BLOCK, ERROR, VALUE, inside, template

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

_FUNCTION = f"""
def _():
    DOCSTRING
    if 0: LOCALS
    def _quorate_step({BLOCK}, {VALUE}, {ERROR}):
        DECLARATIONS
        while True:
            try:
                BLOCKS
            except _quorate_mistakes():
                raise
            except BaseException as _quorate_raised:
                {BLOCK}, {ERROR} = HANDLERS[{BLOCK}], _quorate_raised
                if {BLOCK} is None: raise
    return {NEW_FRAME}(PLAN, _quorate_step)
"""


def lower(function: Any, qualified_name: str, path: str, plans: list[Plan]) -> ast.FunctionDef:
    """The plain function that stands for an `async def` or a generator. Its inner functions are lowered already.

    Its plan is added to `plans`, which are those of its module.
    """
    nodes = list(inside(*function.body))
    arguments = [it.arg for it in ast.walk(function.args) if isinstance(it, ast.arg)]
    for node in nodes:
        if isinstance(node, ast.Call) and getattr(node.func, "id", "") == "super" and not node.args and arguments:
            node.args = template("__class__, SELF", node, SELF=arguments[0])[0].value.elts
    plan = Plan(qualified_name, path, _kind(function, nodes))

    graph = Statements(function, plan, [it for it in nodes if isinstance(it, ast.Await)])
    blocks = graph.lower()
    declarations = [it for it in nodes if isinstance(it, ast.Global | ast.Nonlocal)]
    own = bound_names(nodes).union(arguments, graph.temporaries).difference(*(it.names for it in declarations))
    outer = {name for it in declarations if isinstance(it, ast.Nonlocal) for name in it.names}
    plan.private = frozenset(own - captured_names(nodes))
    live = live_variables(blocks)
    for number, stop in plan.stops.items():
        stop.dead = frozenset((own | outer).difference(live.get(number, ()), stop.turns))

    if own:
        declarations.append(ast.copy_location(ast.Nonlocal(sorted(own)), function))
    cases = [
        template(f"if {BLOCK} == NUMBER: BODY", function, NUMBER=number, BODY=block.statements)[0]
        for number, block in blocks.items()
    ]
    handlers = tuple(blocks[number].handler if number in blocks else None for number in range(max(blocks) + 1))
    (result,) = template(
        _FUNCTION,
        function,
        DOCSTRING=function.body[:1] if ast.get_docstring(function, clean=False) else [],
        LOCALS=[template("NAME = None", function, NAME=name)[0] for name in sorted(own or {"_"})],
        DECLARATIONS=declarations,
        BLOCKS=cases,
        HANDLERS=handlers,
        PLAN=placeholder(len(plans)),
    )
    plans.append(plan)

    for field in ("name", "args", "decorator_list", "type_params"):
        setattr(result, field, getattr(function, field, []))
    result.end_lineno = function.end_lineno
    return result  # type: ignore[no-any-return]


def _kind(function: Any, nodes: list[Any]) -> type[Frame]:
    if not isinstance(function, ast.AsyncFunctionDef):
        return Generator
    return AsyncGenerator if any(isinstance(it, ast.Yield) for it in nodes) else Frame
