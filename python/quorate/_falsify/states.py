"""Made-up states. A field gets its value when the property reads it."""

from __future__ import annotations

from functools import cached_property

from .._context import context
from .changes import Changes, Dice

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable
    from typing import Any

    from .source import Source

    Json = dict[str, Any]
    Slot = tuple[str, int | None, str, str]
    """The end of the step, the node, the part of the scene, and the field."""

_RANKS = 1 << 16
_CHARS_PER_PART = 3
_WORK_OF_CALL = 60


class _Field:
    """The values that a field of one node, or of the history, can get. `of_role` has those of each node of its role."""

    def __init__(self, name: str, own: list[Any], of_role: list[list[Any]], source: Source, dice: Dice) -> None:
        self._source = source
        self._dice = dice
        self.is_constant = all(len(values) < 2 for values in of_role)
        # What only other nodes of the role get, this one is kept from. That is how a slip in a guard shows.
        self.values = own + [it for it in source.constants(name) if all(it not in values for values in of_role)]
        self.may_change = len(own) > 1 or self.is_constant and source.is_computed(name)
        self.size = 1 + len(repr(own)) // len(own) // _CHARS_PER_PART

    @cached_property
    def changes(self) -> Changes:
        return Changes(self.values, self._source.texts, self._dice)


class _Record(dict):  # type: ignore[type-arg]
    """A part of a scene. `Scene` reads its leaves with `get`."""

    def __init__(self, read: Callable[[Slot, Any], Any], where: tuple[str, int | None, str], **inner: Any) -> None:
        super().__init__(inner)
        self._read = read
        self._where = where

    def get(self, name: str, first: Any = None) -> Any:
        return self._read((*self._where, name), first)


class States:
    """Draws one state after the other. Half of them vary an earlier one that took the property further."""

    def __init__(self, values: Json, source: Source, is_step: bool) -> None:
        self.work = 0
        self._values = values
        self._source = source
        self._dice = Dice()
        self._fields: dict[tuple[int | None, str], _Field] = {}
        self._scenes = {end: self._scene(end) for end in ("scene", "before")[: 1 + is_step]}
        self._state: dict[Slot, Any] = {}
        self._parent: dict[Slot, Any] = {}
        self._promising: list[dict[Slot, Any]] = [{}]
        self._may_change = False
        self._ranks: dict[str, int] | None = None
        """By field, if the nodes of this state are alike. Chance alone would never finish all of twenty clients."""

    def _scene(self, end: str) -> Json:
        def record(node: int | None, part: str, **inner: Any) -> Json:
            return _Record(self._read, (end, node, part), **inner)

        numbers = range(len(self._values["nodes"]))
        nodes = [record(it, "up", fields=record(it, "fields"), disk=record(it, "disk")) for it in numbers]
        return record(None, "in_flight", nodes=nodes, history=record(None, "history"), in_flight=None)

    def new(self, may_change: bool) -> Json:
        """The scenes of a request to judge the next state."""
        self.work += _WORK_OF_CALL
        self._state = {}
        self._parent = self._dice.pick(self._promising[-4:]) if self._dice.one_in(2) else {}
        self._ranks = {} if self._dice.one_in(4) else None
        self._may_change = may_change
        return self._scenes

    def review(self, has_new_lines: bool) -> None:
        if has_new_lines or len(self._state) > max(map(len, self._promising)):
            self._promising.append(self._state)

    def constant_fields(self) -> list[str]:
        """Those of the model's own that were read, and have one value in all real states."""
        own = [it for it in self._fields.items() if it[0][0] is None or not context.nodes[it[0][0]]._role._is_store]
        return sorted({name for (_, name), _ in own} - {name for (_, name), field in own if not field.is_constant})

    def _read(self, slot: Slot, first: Any) -> Any:
        _, node, part, name = slot
        field = None if part in ("up", "in_flight") else self._field(node, name, first)
        self.work += field.size if field else 1
        if slot not in self._state:
            self._state[slot] = self._draw(slot, field)
        return self._state[slot]

    def _field(self, node: int | None, name: str, first: Any) -> _Field:
        if (node, name) not in self._fields:
            if node is None:
                own = self._values["history"][name]
                of_role = [own]
            else:
                nodes = self._values["nodes"]
                own = nodes[node][name] or [first]
                of_role = [nodes[it._id][name] for it in context.nodes if it._role is context.nodes[node]._role]
            self._fields[node, name] = _Field(name, own, of_role, self._source, self._dice)
        return self._fields[node, name]

    def _draw(self, slot: Slot, field: _Field | None) -> Any:
        dice = self._dice
        end, node, part, name = slot
        other_end = "scene" if end == "before" else "before", node, part, name
        if slot in self._parent and not dice.one_in(min(len(self._parent), 4)):
            return self._parent[slot]
        if field is None:
            return self._messages() if part == "in_flight" else not dice.one_in(6)
        if other_end in self._state and dice.one_in(2):
            value = self._state[other_end]
        elif slot in self._parent and dice.one_in(2):
            value = self._parent[slot]
        else:
            rank = dice.below(_RANKS)
            rank = rank if self._ranks is None else self._ranks.setdefault(name, rank)
            value = field.values[rank * len(field.values) // _RANKS]
        # Each further field is less likely to change, or no large state would be well formed.
        if self._may_change and field.may_change and dice.one_in(2 + len(self._state) // 3):
            for _ in range(dice.pick((1, 1, 2, 3))):
                value = field.changes.apply(value)
                self.work += field.size
        return value

    def _messages(self) -> list[Json]:
        dice = self._dice
        sent = self._values["in_flight"]
        messages = [dice.pick(sent) for _ in range(dice.below(dice.pick((3, 12))) if sent else 0)]
        if messages and self._may_change and dice.one_in(2):
            messages[0] = self._message_changes.apply(messages[0])
        return messages

    @cached_property
    def _message_changes(self) -> Changes:
        return Changes(self._values["in_flight"], self._source.texts, self._dice)
