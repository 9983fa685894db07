"""The result of compiling a module of a model, or a client of a store.

The result is the same whichever modules were loaded earlier, so all models share one cached copy of each client.
`link` then adds what does depend on those modules: the numbers and the names of the plans.
"""

from __future__ import annotations

from types import CodeType

from ._frames import AsyncGenerator, Frame, Generator, Plan, Stop, add_plan
from ._mentions import mentions

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

    Place = tuple[str, int, str]
    """File, first line and name of a function."""

asserting: set[Place] = set()
"""The functions of all linked modules that have `assert` or `raise`."""
returning: set[Place] = set()
"""The same for `return` with a value."""

NEW_FRAME = "_quorate_frame"
"""The built-in name of `new_frame`.

Only generated functions call it. They contain no tuple of the model, so `link` cannot mistake one for a placeholder.
"""

_KINDS = (Frame, Generator, AsyncGenerator)


def placeholder(index: int) -> tuple[str, int]:
    """The constant that stands for a plan of a module, until `link` knows its number among those of all modules."""
    return "~plan", index


class Compiled:
    code: CodeType

    def __init__(self) -> None:
        self.plans: list[Plan] = []
        self.asserting: set[Place] = set()
        self.returning: set[Place] = set()
        self.coroutines: set[str] = set()
        """The names of its functions with `async def`."""

    def link(self) -> CodeType:
        """Makes the module a part of the model. Returns the code to run."""
        asserting.update(self.asserting)
        returning.update(self.returning)
        mentions.coroutines |= self.coroutines

        numbers = {placeholder(index): add_plan(plan) for index, plan in enumerate(self.plans)}
        return _with_numbers(self.code, numbers) if numbers else self.code

    def as_data(self) -> dict[str, Any]:
        """What `marshal` can write."""
        return {**vars(self), "plans": list(map(_plan_as_data, self.plans))}

    @staticmethod
    def from_data(data: dict[str, Any]) -> Compiled:
        compiled = Compiled()
        vars(compiled).update(data, plans=list(map(_plan_from_data, data["plans"])))
        return compiled


def _with_numbers(code: CodeType, numbers: dict[tuple[str, int], int]) -> CodeType:
    constants = list(code.co_consts)
    for index, constant in enumerate(constants):
        if type(constant) is CodeType:
            constants[index] = _with_numbers(constant, numbers)
        elif type(constant) is tuple and NEW_FRAME in code.co_names:
            constants[index] = numbers.get(constant, constant)
    return code.replace(co_consts=tuple(constants))


def _plan_as_data(plan: Plan) -> dict[str, Any]:
    stops = {block: vars(stop) for block, stop in plan.stops.items()}
    return {**vars(plan), "kind": _KINDS.index(plan.kind), "stops": stops}


def _plan_from_data(data: dict[str, Any]) -> Plan:
    plan = Plan(data["name"], data["path"], _KINDS[data["kind"]])
    plan.private = data["private"]
    for block, fields in data["stops"].items():
        plan.stops[block] = stop = Stop.__new__(Stop)
        vars(stop).update(fields)
    return plan
