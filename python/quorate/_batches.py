"""Answers many calls of a model with one node at once. `src/external/README.md` defines the requests.

An answer has each distinct state and result once, and numbers for the calls. Each result is that of the single call.
A batch ends early at a failure, and when it takes long or grows large: the checker asks for the rest again.
"""

from __future__ import annotations

from ._columns import Undecoded, columns_of, fields_in, states_in
from ._context import context
from ._plain import Judgement, PlainScene, PlainSteps
from ._properties import conditions
from ._reads import key_of
from ._reruns import may_have_outside_state

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable, Hashable
    from typing import Any, Protocol

    from ._plain import Result, Timer
    from ._reads import State

    Json = dict[str, Any]

    class Server(Protocol):
        """What `_serve` does for a batch."""

        ticks: int
        ticks_left: int | None
        tick_count: int

        def answer(self, request: Json) -> Json: ...
        def end_plain_run(self) -> None: ...
        def undo_plain_run(self) -> None: ...
        def failure_of_rerun(self, request: Json, first: Json) -> Json | None: ...


TICKS_MAX = 2
"""Of the server's timer. The checker looks at its limits between batches."""
BYTES_MAX = 1 << 20
"""Of an answer."""
CACHE_BYTES_MAX = 1 << 23
"""The tables of plain steps start again at this size."""


def is_possible() -> bool:
    """The checker makes calls that no run may have, so those must leave no trace."""
    return len(context.nodes) == 1 and not context.nodes[0]._role._is_store and not may_have_outside_state()


class _Table:
    """The distinct values of one kind in an answer."""

    def __init__(self) -> None:
        self.values: list[Any] = []
        self.numbers: dict[bytes, int] = {}
        self.bytes = 0

    def number(self, value: Any) -> int:
        key = key_of(value)
        number = self.numbers.get(key)
        if number is None:
            number = self.numbers[key] = len(self.values)
            self.values.append(value)
            self.bytes += len(key)
        return number


class _Numbers(dict[object, int]):
    """Computes the number of an object in a table only once."""

    def __init__(self, number: Callable[[Any], int]) -> None:
        super().__init__()
        self._number = number

    def __missing__(self, key: Hashable) -> int:
        number = self[key] = self._number(key)
        return number


class _Expansion:
    """The answer to one request `expand`, as it grows."""

    def __init__(self, plain: PlainSteps) -> None:
        self.states: dict[State, int] = {}
        self.effects, self.results = _Table(), _Table()
        self.steps: list[int] = []
        self.plain_results = _Numbers(lambda result: self._number_of_result(result.effects, result.probes))
        self._plain, self._undecoded = plain, Undecoded(plain.layout)
        self._bytes_max = plain.size.bytes + BYTES_MAX

    def _number_of_result(self, effects: list[list[Any]], probes: Any) -> int:
        return self.results.number({"effects": list(map(self.effects.number, effects)), "reached": sorted(probes)})

    def add(self, state: State, answer: Json) -> None:
        """Adds the answer to a single call in this state."""
        if "error" in answer:
            result = self.results.number(answer)
        else:
            state = self._undecoded.state(answer["state"])
            result = self._number_of_result(answer["effects"], answer["reached"])
        self.steps += self.states.setdefault(state, len(self.states)), result

    def is_large(self) -> bool:
        return self._plain.size.bytes + self._undecoded.bytes + self.effects.bytes > self._bytes_max

    def answer(self) -> Json:
        tables = {"effects": self.effects.values, "results": self.results.values}
        return {"states": columns_of(self.states, self._plain.layout), **tables, "steps": self.steps}


class Batches:
    """Takes each call of a batch as a plain one if it can, and else as a single one."""

    def __init__(self, server: Server) -> None:
        self._server = server
        self._plain = PlainSteps(server.end_plain_run)
        self._scenes: dict[str, PlainScene] = {}
        """By condition."""

    def _begin_batch(self) -> int:
        """Returns the tick at which the batch ends."""
        if self._plain.size.bytes > CACHE_BYTES_MAX:
            self._plain, self._scenes = PlainSteps(self._server.end_plain_run), {}
        self._begin()
        return self._server.tick_count + TICKS_MAX

    def _begin(self) -> None:
        self._plain.begin()
        self._server.ticks_left = self._server.ticks

    def _call(self, request: Json) -> Json:
        answer = self._server.answer(request)
        self._begin()
        return answer

    def _failure_of_rerun(self, request: Json, first: Json) -> Json | None:
        failure = self._server.failure_of_rerun(request, first)
        self._begin()
        return failure

    def expand(self, request: Json) -> Json:
        server, last_tick = self._server, self._begin_batch()
        plain, expansion = self._plain, _Expansion(self._plain)
        timers = [plain.timer(value) for value in request["timers"]]
        numbers, results, steps = expansion.states, expansion.plain_results, expansion.steps

        for state, indices in zip(states_in(request["states"], plain.layout), request["fired"], strict=True):
            has_tasks = len(state) > len(plain.values)
            for index in indices:
                timer = timers[index]
                step = None if has_tasks or not timer.is_plain else self._plain_step(state, timer)
                if isinstance(step, tuple):
                    steps += numbers.setdefault(step[0], len(numbers)), results[step[1]]
                else:
                    answer = step or self._call(self._step_request(state, timer))
                    expansion.add(state, answer)
                    if "error" in answer:
                        return expansion.answer()

                if server.tick_count >= last_tick:
                    return expansion.answer()
            if expansion.is_large():
                break
        return expansion.answer()

    def _plain_step(self, state: State, timer: Timer) -> tuple[State, Result] | Json | None:
        """The step, or the failure of its second run. None if it is not plain."""
        plain = self._plain
        try:
            step = after, result = plain.step(state, timer)
        except BaseException:
            self._server.undo_plain_run()
            timer.is_plain = False
            return None

        if plain.has_run and result.sample.takes_call():
            first = {"state": fields_in(after, plain.layout), "effects": result.effects}
            return self._failure_of_rerun(self._step_request(state, timer), first) or step
        return step

    def _step_request(self, state: State, timer: Timer) -> Json:
        return {"op": "timer", "node": 0, "state": fields_in(state, self._plain.layout), "value": timer.value}

    def judge_all(self, request: Json) -> Json:
        server, last_tick = self._server, self._begin_batch()
        name, results, calls = request["condition"], _Table(), []
        numbers = _Numbers(lambda judgement: results.number(judgement.answer))
        if name not in self._scenes:
            self._scenes[name] = PlainScene(name, conditions[name], self._plain, server.end_plain_run)
        scene = self._scenes[name]

        for state in states_in(request["states"], scene.layout):
            judgement = self._plain_judgement(scene, state) if scene.is_plain else None
            if isinstance(judgement, Judgement):
                calls.append(numbers[judgement])
            else:
                answer = judgement or self._call(_judge_request(scene, state))
                calls.append(results.number(answer))
                if "error" in answer:
                    break

            if server.tick_count >= last_tick or results.bytes > BYTES_MAX:
                break
        return {"results": results.values, "calls": calls}

    def _plain_judgement(self, scene: PlainScene, state: State) -> Judgement | Json | None:
        """The result, or the failure of its second run. None if the call is not plain."""
        try:
            judgement = scene.judge(state)
        except BaseException:
            self._server.undo_plain_run()
            scene.is_plain = False
            return None

        if scene.has_run and judgement.sample.takes_call():
            return self._failure_of_rerun(_judge_request(scene, state), judgement.answer) or judgement
        return judgement


def _judge_request(scene: PlainScene, state: State) -> Json:
    node = {"up": True, "fields": fields_in(state, scene.layout)}
    return {"op": "judge", "condition": scene.name, "scene": {"nodes": [node]}}
