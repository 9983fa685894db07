"""Steps that only change fields and timers, computed without the scheduler of tasks.

A model of one node with actions has only such steps, and none repeats. So the work around its handlers is most of its
time. Here a state is decoded once for all its steps, only the fields that a step may have changed are encoded, and the
guards of actions run once for each state.

A step that uses anything else, or fails in any way, is not *plain*. `_steps` then computes it again. That also takes
the second run of the steps which run twice. The same goes for the conditions that read only fields.
"""

from __future__ import annotations

import marshal
from operator import is_

from ._context import HANDLER, PROPERTY, context, refuse
from ._frames import loose
from ._labels import action_of, arguments_of
from ._order import Dict, Set, first_order, orders
from ._probes import reached
from ._properties import Condition, is_immutable
from ._steps import action_key, checked_effects, emit_action_changes, enabled_actions
from ._tasks.loop import Loop
from ._tasks.waits import running
from ._values import SCALARS, Seen, decode, encode, encode_named, has_mutable_part

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable
    from typing import Any, NoReturn, TypeVar

    Json = dict[str, Any]
    Value = TypeVar("Value")
else:
    Value = None

CACHE_BYTES_MAX = 1 << 21
"""Of the keys of one cache. Decoded values take some ten times as much."""
_MARKS = frozenset(["~action", "~each", "~optional"])
_NO_REFERENCES = 2
"""The version of `marshal` whose bytes depend only on the contents of a value."""
_MUTABLE = object()


def key_of(value: Any) -> bytes:
    """Encoded values with one key are equal."""
    return marshal.dumps(value, _NO_REFERENCES)


class Cache(dict[bytes, Value]):
    """Values by `key_of` something. It starts again when its keys are too large."""

    def __init__(self) -> None:
        super().__init__()
        self._bytes = 0

    def add(self, key: bytes, value: Value) -> Value:
        self._bytes += len(key)
        if self._bytes > CACHE_BYTES_MAX:
            self._bytes = len(key)
            self.clear()
        self[key] = value
        return value


def _not_plain(*_: object) -> NoReturn:
    refuse("the step is not plain")


class _NoLoop:
    """Takes the place of the scheduler."""

    __getattr__ = __setattr__ = _not_plain


class Timer:
    """A timer or a call of an action, decoded once."""

    def __init__(self, role: Any, value: Json) -> None:
        self.value = value
        ((tag, fields),) = value.items()
        self.method = role._handlers.get(tag)
        self.action = action_of(fields)
        self.is_plain = self.method is not None and all(name[0] != "~" or name in _MARKS for name in fields)
        """It turns false at its first step that is not plain."""
        self.arguments = arguments_of(fields) if self.is_plain else {}

        is_counted = self.action is not None and role._actions[self.action].times is not None
        if is_counted or any(map(has_mutable_part, self.arguments.values())):
            self.is_plain = False


class Enabled:
    """The calls of actions that are possible in a state, and the probes that their guards have reached."""

    def __init__(self, calls: dict[tuple[str, str], Json], probes: frozenset[int]) -> None:
        self.calls, self.probes = calls, probes


_NO_ACTIONS = Enabled({}, frozenset())


class _Mutable:
    """A value of a field of which each run needs its own copy.

    Most are *flat*: a list, a set or a dict of immutable parts. Those are cheap to copy and to compare.
    """

    def __init__(self, encoded: Any, value: Any) -> None:
        self._encoded = encoded
        is_flat = type(value) in (list, Set, dict, Dict) and all(map(is_immutable, _parts(value)))
        self._kind = type(value) if is_flat else None
        self._items = list(dict.items(value)) if isinstance(value, dict) else _parts(value) if is_flat else []
        self._parts = _parts(self.copy()) if is_flat else []

    def copy(self) -> Any:
        if self._kind is None:
            return decode(self._encoded)
        value = self._kind(self._items)
        if self._kind is Dict:
            value.origin = id(self._encoded)
        return value

    def is_kept_in(self, value: Any) -> bool:
        """Whether it is flat, and `value` has the very same parts. Equal ones would not do: `True` equals 1."""
        if type(value) is not self._kind:
            return False
        parts = _parts(value)
        return len(parts) == len(self._parts) and all(map(is_, parts, self._parts))


def _parts(container: Any) -> list[Any]:
    """The items, or the keys and the values. This gives no order to a set or a dict."""
    if isinstance(container, dict):
        return [*dict.keys(container), *dict.values(container)]
    return container if type(container) is list else list(set.__iter__(container))


_mutables: Cache[_Mutable] = Cache()
"""Many states have the same value in a field."""


def _shared_value(name: str, encoded: Any) -> Any:
    """The value of a field if it is immutable, and else a `_Mutable`."""
    if type(encoded) in SCALARS:
        return encoded
    if type(encoded) is dict and "#tuple" in encoded and is_immutable(value := decode(encoded)):
        return value

    # Equal dicts in two fields may have different orders.
    key = key_of([name, encoded])
    return _mutables.get(key) or _mutables.add(key, _Mutable(encoded, decode(encoded)))


class Source:
    """A state whose steps are computed."""

    __slots__ = ("enabled", "mutable", "state", "values")

    def __init__(self, state: Json) -> None:
        self.state = state
        self.values: Json = {}
        """The fields that all steps can share. The others have a placeholder."""
        self.mutable: dict[str, _Mutable] = {}
        self.enabled: Enabled | None = None

        for name, encoded in state.items():
            value = _shared_value(name, encoded)
            if type(value) is _Mutable:
                self.mutable[name], value = value, _MUTABLE
            self.values[name] = value


class PlainSteps:
    """The plain steps of the one node of a model. Its methods raise an exception for any other step."""

    def __init__(self, end_run: Callable[[], None]) -> None:
        """`end_run` refuses what a run of the model's code has changed outside of the node."""
        (self.me,) = context.nodes
        self.role = self.me._role
        self._end_run = end_run
        self._node: Any = object.__new__(self.role)
        object.__setattr__(self._node, "me", self.me)
        self._fields = vars(self._node)
        self._seen = Seen()
        self._by_state: Cache[Enabled] = Cache()
        self._by_content: Cache[Enabled] = Cache()
        """Equal ones are one object, so that more steps have one shape."""

    def begin(self) -> None:
        """Prepares for plain steps, after any other call."""
        context.phase, context.mistake = HANDLER, None
        running.node, running.loop, running.task, running.reply = self._node, _NoLoop(), None, None
        object.__setattr__(self._node, "sender", None)
        for of_last_step in (loose, self._seen.handles, self._fields):
            of_last_step.clear()
        self._fields.update(self.role._first)
        orders.begin(first_order)

    def source(self, state: Json) -> Source | None:
        """None for a state with tasks, or with anything else besides its fields."""
        return Source(state) if state.keys() == self.role._first.keys() else None

    def step(self, source: Source, timer: Timer) -> tuple[Json, bytes, list[list[Any]], Any]:
        """The next state, its key, the effects of the handler, and a *shape* that decides all effects and probes."""
        reached.clear()
        outcome = self._run(source, timer)
        if orders.counts:
            self._require_in_all_orders(outcome, lambda: self._run(source, timer))
        state, key, effects, effects_key = outcome
        probes = frozenset(reached)
        if not self.role._actions:
            return state, key, effects, (effects_key, probes, _NO_ACTIONS, None, _NO_ACTIONS)

        if source.enabled is None:
            source.enabled = self._enabled(source.state, key_of(source.state))
        after = self._enabled(state, key)
        return state, key, effects, (effects_key, probes, source.enabled, timer, after)

    def completed(self, effects: list[list[Any]], shape: Any) -> tuple[list[list[Any]], frozenset[int]]:
        """All effects and all probes of a step."""
        _, probes, before, timer, after = shape
        context.effects = effects

        calls, acted = before.calls, timer and timer.action
        if acted:
            taken = action_key(acted, encode_named(timer.arguments))
            calls = {call: value for call, value in calls.items() if call != taken}
        emit_action_changes(self._node, calls, after.calls, acted)
        return checked_effects(), probes | before.probes | after.probes

    def _load(self, source: Source) -> None:
        self._fields.update(source.values)
        for name, field in source.mutable.items():
            self._fields[name] = field.copy()
        context.effects = []

    def _run(self, source: Source, timer: Timer) -> tuple[Json, bytes, list[list[Any]], bytes]:
        self._load(source)
        result = timer.method(self._node, **timer.arguments)

        state, values, seen = source.state.copy(), source.values, self._seen
        seen.clear()
        for name, value in self._fields.items():
            if value is values[name]:
                continue
            if values[name] is _MUTABLE and source.mutable[name].is_kept_in(value) and id(value) not in seen:
                seen.add(id(value))
            else:
                state[name] = encode(value, seen)

        self._end_run()
        if result is not None or loose or seen.handles or len(self._fields) != len(values):
            _not_plain()
        effects = context.effects
        return state, marshal.dumps(state, _NO_REFERENCES), effects, marshal.dumps(effects, _NO_REFERENCES)

    def _require_in_all_orders(self, first: object, run: Callable[[], object]) -> None:
        for pick in orders.others():
            orders.begin(pick)
            if run() != first:
                _not_plain()
        orders.begin(first_order)

    def _enabled(self, state: Json, key: bytes) -> Enabled:
        if key in self._by_state:
            return self._by_state[key]

        source = Source(state)
        reached.clear()
        calls = self._run_guards(source)
        if orders.counts:
            self._require_in_all_orders(calls.keys(), lambda: self._run_guards(source).keys())

        content = key_of([list(calls), sorted(reached)])
        enabled = self._by_content.get(content) or self._by_content.add(content, Enabled(calls, frozenset(reached)))
        return self._by_state.add(key, enabled)

    def _run_guards(self, source: Source) -> dict[tuple[str, str], Json]:
        """A guard that changes a field, or has an effect, takes part in each step."""
        self._load(source)
        calls = enabled_actions(self._node, _EMPTY_LOOP)
        self._end_run()

        fields = self._fields
        is_same = all(value is _MUTABLE or fields[name] is value for name, value in source.values.items())
        if context.effects or loose or not is_same or len(fields) != len(source.values):
            _not_plain()
        for name, field in source.mutable.items():
            if not field.is_kept_in(fields[name]) and fields[name] != field.copy():
                _not_plain()
        return calls


class PlainScene:
    """What a condition reads of the one node, if it reads only fields. It lacks what a failure needs."""

    def __init__(self, condition: Condition, end_run: Callable[[], None]) -> None:
        self._condition, self._end_run = condition, end_run
        self._fields: Json = {}
        self._read: Json = {}
        """The fields that this run has read."""

    def judge(self, fields: Json) -> Json:
        """The answer to `judge`. It raises an exception unless the call is plain."""
        context.phase, context.scene = PROPERTY, self
        self._fields, self._read = fields, {}
        found = self._condition.call()

        self._end_run()
        if orders.counts:
            _not_plain()
        return {"found": found, "read": [("scene", "nodes", 0, "fields", name) for name in self._read]}

    def attribute(self, subject: Any, view: Any, name: str) -> Any:
        value = self._read.get(name, _MUTABLE)
        if view is not subject or name not in self._fields:
            _not_plain()
        if value is _MUTABLE:
            value = self._read[name] = _shared_value(name, self._fields[name])
        if type(value) is _Mutable:
            return value.copy()
        return value

    __getattr__ = _not_plain


_EMPTY_LOOP = Loop()
