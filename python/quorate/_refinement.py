"""Refinement: each step of the model is an action of an abstract role, or changes nothing there.

One mapping makes three conditions: on steps, on the initial state, and a witness that the abstract state changes. Only
the mapping reads nodes, so the checker skips every step that leaves its fields alone.
"""

from __future__ import annotations

from functools import lru_cache
from json import dumps, loads

from ._context import OTHER, PROPERTY, context, refuse, suggestion
from ._frames import Resumable
from ._history import comparable
from ._nodes import Node, background, parameters, prepare
from ._order import orders
from ._properties import Condition, conditions, new_name
from ._values import decode, encode_named, fields_of, restore

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable, Iterable
    from typing import Any, TypeVar

    Mapping = TypeVar("Mapping", bound=Callable[[], dict[str, Any]])
    Json = dict[str, Any]

_SHOWN_MAX = 4
"""How many of the possible actions a failure lists."""
_CACHED_MAX = 1 << 12
"""For how many abstract states the actions are kept."""


class _State:
    """The fields of the abstract role. Two states are equal if their values are equal in Python."""

    def __init__(self, fields: Json) -> None:
        self.fields = fields
        """Encoded."""
        self.values = {name: comparable(decode(value)) for name, value in fields.items()}

    def differences(self, other: _State) -> list[str]:
        return [name for name, value in self.values.items() if value != other.values[name]]

    def text(self, names: Iterable[str]) -> str:
        return ", ".join(f"{name} = {decode(self.fields[name])!r}" for name in names)


class _Abstract:
    """The abstract role as a transition system."""

    def __init__(self, role: Any) -> None:
        prepare(role)
        self.role = role
        self.name: str = role.__name__
        self.first = _State(role._first)
        self._cached = lru_cache(_CACHED_MAX)(self._in_all_orders)
        if not role._actions:
            refuse(f"`{self.name}` has no action; mark its steps with `@action`")
        for name, method in role._methods.items():
            has_count = name in role._actions and role._actions[name].times is not None
            if name in ("start", "run", "on_tick") or method in background or has_count:
                context.function = method
                refuse(f"an abstract role has only fields, and actions without `times`; change `{self.name}.{name}`")

    def successors(self, state: _State) -> dict[str, _State]:
        """By each call that is possible: its result."""
        return self._cached(dumps(state.fields))

    def _in_all_orders(self, text: str) -> dict[str, _State]:
        """The result outlives this call of the property, so it must depend neither on nodes nor on an order."""
        of_property = dict(vars(orders))
        function = context.function
        context.phase = OTHER
        try:
            first = self._run(text, lambda _: 0)
            for pick in orders.others() if orders.counts else ():
                if _values(self._run(text, pick)) != _values(first):
                    refuse(f"an action of `{self.name}` depends on the order of a set or a dict; use `sorted`")
        finally:
            context.phase = PROPERTY
            vars(orders).update(of_property)
        context.function = function
        return first

    def _run(self, text: str, pick: Callable[[int], int]) -> dict[str, _State]:
        orders.begin(pick)
        fields = loads(text)
        results = {}
        for name, action in self.role._actions.items():
            context.function = method = self.role._methods[name]
            for arguments in action.arguments(restore(self.role, fields)):
                node = restore(self.role, fields)
                values = {key: decode(value) for key, value in arguments.items()}
                call = f"{name}({', '.join(f'{key}={value!r}' for key, value in values.items())})"
                if isinstance(method(node, **values), Resumable):
                    refuse(f"an abstract action is one step; remove `async` from `{parameters(method)[0].__name__}`")
                results[call] = _State(fields_of(node, set()))
        return results


def _values(results: dict[str, _State]) -> Json:
    return {call: state.values for call, state in results.items()}


class _Mapped(Condition):
    """A condition whose function returns the fields of an abstract role."""

    def __init__(self, kind: str, function: Any, reads: Iterable[str], card: Json, abstract: _Abstract) -> None:
        super().__init__(kind, function, reads, card)
        self.abstract = abstract

    def mapped(self, end: str = "scene") -> _State:
        context.scene.end = end
        fields = self.function()
        known = self.abstract.first.fields
        name = self.function.__name__
        if not isinstance(fields, dict):
            refuse(f"`{name}` must return a dict with the fields of `{self.abstract.name}`: `{'`, `'.join(known)}`")
        for key in dict.keys(fields):
            if key not in known:
                refuse(f"`{self.abstract.name}` has no field `{key}`{suggestion(str(key), known)}")
        for key in known:
            if key not in fields:
                refuse(f"the result of `{name}` lacks the field `{key}` of `{self.abstract.name}`")
        return _State(encode_named({key: fields[key] for key in known}))


class _Start(_Mapped):
    def call(self) -> str | None:
        start = self.mapped()
        first = self.abstract.first
        if names := start.differences(first):
            return f"the run starts with {start.text(names)}, and {self.abstract.name} with {first.text(names)}"
        return None


class _Moves(_Mapped):
    def call(self) -> str | None:
        now = self.mapped()
        names = now.differences(self.abstract.first)
        return f"{self.abstract.name} has {now.text(names)}" if names else None


class _Step(_Mapped):
    def call(self) -> str | None:
        before = self.mapped("before")
        after = self.mapped()
        names = before.differences(after)
        if not names:
            return None
        results = self.abstract.successors(before)
        if any(result.values == after.values for result in results.values()):
            return None
        nearest = sorted(results.items(), key=lambda it: (len(it[1].differences(after)), it[0]))
        shown = [f"{call}, to {it.text(it.differences(before)) or 'the same'}" for call, it in nearest[:_SHOWN_MAX]]
        shown += [f"and {len(results) - _SHOWN_MAX} more"] * (len(results) > _SHOWN_MAX)
        possible = f"Possible there: {'; '.join(shown)}" if shown else "No action is possible there"
        change = f"from {before.text(before.fields)} to {after.text(names)}"
        return f"no action of {self.abstract.name} leads {change}. {possible}"


def refines(role: type[Node], *, name: str = "", reads: Iterable[str] = ()) -> Callable[[Mapping], Mapping]:
    """Marks a *mapping*: a function that reads the model as a property does, and returns the fields of `role`.

    The model must start with the first values of `role`. Each step must keep the fields, or change them as one
    `@action` of `role` does. The role needs no nodes. This is safety only: no action has to happen.

    A constant mapping would pass, so this also adds the `sometimes` property `NAME-moves`.
    """
    if not (isinstance(role, type) and issubclass(role, Node)):
        refuse("`refines` needs a subclass of `Node`: `@refines(Role)`")

    def declare(mapping: Mapping) -> Mapping:
        own = new_name(mapping, name)
        moves = new_name(mapping, f"{own}-moves")
        abstract = _Abstract(role)
        named = list(reads)
        about = " ".join((mapping.__doc__ or f"each step is one of {abstract.name}, or changes nothing there").split())
        claim = {"name": own, "kind": "always-step", "about": about}
        witness = {"name": moves, "kind": "sometimes", "about": f"the state of {abstract.name} changes"}
        conditions[own] = _Step("always-step", mapping, named, claim, abstract)
        conditions[f"{own}:when"] = _Start("when", mapping, named, {}, abstract)
        conditions[moves] = _Moves("sometimes", mapping, named, witness, abstract)
        return mapping

    return declare
