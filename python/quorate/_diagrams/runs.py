"""The diagram of a function, from all its runs.

A run takes one value at each *decision*: a field of a client, the result of a loop, or the order of a set. The next run
repeats all decisions but the last open one. Two decisions may contradict each other, and then no path of the diagram
leads to the result of that run.
"""

from __future__ import annotations

from functools import partial

from .._context import ModelError, context
from .._order import ORDERS_MAX, orders
from .forest import FAILED, UNKNOWN, Forest, OutOfWork

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable
    from typing import Any, NoReturn

_RUN_WORK = 50
_DECISION_WORK = 10


class _Unknown(ModelError):
    """Ends a run whose result only a call can tell."""


class _Decision:
    def __init__(self, diagram: int | None, values: list[Any]) -> None:
        self.diagram = diagram
        """None for an order."""
        self.values = values
        self.results: list[int] = []
        """For each value whose runs have all ended."""


class _Run:
    def __init__(self, decisions: list[_Decision], fields: dict[int, Any]) -> None:
        self.decisions = decisions
        self.taken_count = 0
        self.fields = fields
        """The values that it has read, by their diagram."""
        self.interruption: BaseException | None = None
        """It ends the run even if the model catches it."""


class Runs:
    def __init__(self, forest: Forest, end_run: Callable[[], None]) -> None:
        self._forest = forest
        self._end_run = end_run
        self._run = _Run([], {})
        orders.begin(self._order)

    def explore(self, function: Callable[[], Any], review: Callable[[Any], None] = lambda _: None) -> int:
        """The diagram of a function. `review` gets the result of each run."""
        decisions: list[_Decision] = []
        while True:
            value = self._run_once(function, decisions)
            review(value)
            result = self._forest.result(value)
            while decisions:
                last = decisions[-1]
                last.results.append(result)
                if len(last.results) < len(last.values):
                    break
                result = self._join(decisions.pop())
            else:
                return result

    def _run_once(self, function: Callable[[], Any], decisions: list[_Decision]) -> Any:
        self._forest.spend(_RUN_WORK + _DECISION_WORK * len(decisions))
        outer = self._run, orders.picked, context.mistake
        self._run = run = _Run(decisions, dict(self._run.fields))
        orders.picked = dict(orders.picked)
        context.mistake = None
        try:
            value = function()
        except Exception as error:
            value = FAILED if type(error) is AssertionError else UNKNOWN
        except BaseException as error:
            value = UNKNOWN
            run.interruption = run.interruption or (None if error is context.mistake else error)
        is_exact = not run.interruption and not context.mistake and run.taken_count == len(decisions)
        self._run, orders.picked, context.mistake = outer
        self._end_run()
        if run.interruption and type(run.interruption) is not _Unknown:
            raise run.interruption
        return value if is_exact else UNKNOWN

    def _join(self, decision: _Decision) -> int:
        forest = self._forest
        if decision.diagram is not None:
            return forest.substitute(decision.diagram, decision.results)

        def agreed(one: Any, other: Any) -> Any:
            return one if forest.result(one) == forest.result(other) else UNKNOWN

        # Where orders differ, the call is refused.
        joined, *others = dict.fromkeys(decision.results)
        for other in others:
            joined = forest.substitute(joined, [forest.map(other, partial(agreed, it)) for it in forest.values(joined)])
        return joined

    def _take(self, new: Callable[[], _Decision], is_order: bool) -> Any:
        run = self._run
        if run.interruption:
            raise run.interruption
        if run.taken_count == len(run.decisions):
            try:
                run.decisions.append(new())
            except BaseException as error:
                run.interruption = error
                raise
        decision = run.decisions[run.taken_count]
        run.taken_count += 1
        # A dict is known by an address, so it may ask for an order in one run and not in the next.
        if is_order != (decision.diagram is None):
            self.give_up()
        return decision.values[len(decision.results)]

    def _order(self, _: int) -> int:
        def new() -> _Decision:
            if orders.counts[-1] > ORDERS_MAX:
                raise OutOfWork
            return _Decision(None, list(range(orders.counts[-1])))

        return int(self._take(new, is_order=True))

    def decide(self, build: Callable[[], int]) -> Any:
        """One of the values of a diagram. Only the first run that comes here builds it."""

        def new() -> _Decision:
            diagram = build()
            return _Decision(diagram, self._forest.values(diagram))

        value = self._take(new, is_order=False)
        if value is FAILED:
            raise AssertionError
        return self.give_up() if value is UNKNOWN else value

    def read(self, field: int) -> Any:
        if field not in self._run.fields:
            self._run.fields[field] = self.decide(lambda: field)
        return self._run.fields[field]

    def give_up(self) -> NoReturn:
        """Makes the result of this run unknown."""
        self._run.interruption = self._run.interruption or _Unknown()
        raise self._run.interruption
