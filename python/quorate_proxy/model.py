"""One check as a model. Its only node is the first store, and each step is one of that node's choices."""

import contextlib
import functools
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from .check import Caveat, Check, Mistake, Refused
from .search.moves import Moves
from .search.outcomes import Outcomes
from .search.state import PAUSES, Kind, Move, State, is_fault, name
from .search.wording import Wording
from .search.world import World
from .setup import set_up
from .stores.server import Tick
from .stores.store import row_text

Json = dict[str, Any]
#: A step shows this many of the rows that differ from the start.
ROWS_SHOWN = 100
PROPERTIES = {
    "outcome": "when all clients have ended, `finally` finds nothing; without it, a serial run ends in the same way",
    "clients-end": "no client waits forever",
}


def describe(check: Check, names: list[str]) -> Json:
    clients = [{"name": name(ix), "kind": "client", "command": command} for ix, command in enumerate(check.clients)]
    return {
        "title": "Unmodified programs against a real server",
        "roles": [{"name": check.stores[0]}],
        "lanes": clients + [{"name": store, "kind": "store", "store": store} for store in check.stores],
        "setting": _setting(check),
        "params": [{"name": "check", "about": "the check of the spec", "default": names[0], "options": names}],
        "properties": [
            {"name": name, "about": about, "kind": "always", "reads": ["~key"]} for name, about in PROPERTIES.items()
        ],
    }


def _setting(check: Check) -> str:
    budgets = [
        (check.crashes, "crash", "crashes"),
        (check.reruns, "rerun", "reruns"),
        (check.lost_replies, "lost reply", "lost replies"),
    ]
    faults = ", ".join(f"{count} {one if count == 1 else many}" for count, one, many in budgets if count)
    ticks = " and ".join(f"{ms / 1000:g} s" for ms in check.ticks_ms or ())
    return (f"at most {faults}" if faults else "no faults") + (f"; {ticks} may pass" if ticks else "")


def _option_of(move: Move | Tick, label: str) -> str | Json:
    """Saved runs have these values."""
    return {"Fault": {"step": label}} if is_fault(move) else label


def label_of(option: str | Json) -> str:
    return option if isinstance(option, str) else str(option["Fault"]["step"])


class Model:
    def __init__(self, check: Check, folder: Path, library_source: str) -> None:
        self.world = World(set_up(check, folder, library_source))
        self._moves = Moves(self.world)
        self._wording = Wording(self.world)
        with self._blaming_setup():
            self._outcomes = Outcomes(self.world, self._moves)
            if self.world.site.setup_error:
                self._outcomes.require_work()
        self._first_rows = self._wording.rows(self.world.start())
        self._states: dict[str, State] = {}
        self._has_paused = False
        #: What each label of an option stands for.
        self.meanings: dict[str, Json] = {}
        #: A step with each label.
        self._steps: dict[str, tuple[State, Move | Tick]] = {}
        self.judge = functools.cache(self._judge)

    @contextlib.contextmanager
    def _blaming_setup(self) -> Iterator[None]:
        try:
            yield
        except Mistake as mistake:
            if error := self.world.site.setup_error:
                raise Mistake(f"`setup` has an error: {error}; after that, {mistake}") from None
            raise

    def former(self, label: str) -> str | Json:
        """An option as version 0.3 saved it."""
        if label not in self._steps:
            return label
        state, move = self._steps[label]
        return _option_of(move, self._wording.former_label(state, move))

    def start(self) -> Json:
        return self._answer(self.world.start(), [])

    def choose(self, key: str, label: str) -> Json:
        old = self._state(key)
        move = next(it for it in self._moves.necessary(old) if self._label(old, it) == label)
        new = self._moves.take(old, move)
        if isinstance(move, Move):
            self._moves.run_ahead(new, move.client)
        return self._answer(new, self._wording.notes(new))

    def _judge(self, condition: str, key: str) -> str | None:
        state = self._state(key)
        return self._outcomes.fault_of(state) if condition == "outcome" else self._outcomes.endless_wait(state)

    def caveats(self) -> list[Caveat]:
        caveats = sorted(it for store in self.world.site.stores.values() for it in store.caveats)
        if self._has_paused:
            caveats.append(Caveat("not-explored", "whatever depends on the number of attempts of a client that polls"))
        if unseeded := sorted({name(ix) for (ix, _), program in self.world.programs.items() if program.unseeded}):
            text = f"the random tokens of {' and '.join(unseeded)} are only stored and tested for equality"
            caveats.append(Caveat("assumes", f"{text}: they cannot be seeded, and were renamed between processes"))
        if error := self.world.site.setup_error:
            caveats.append(Caveat("setup-failed", f"`setup` has continued after an error: {error}"))
        return [*self._outcomes.caveats(), *caveats]

    def _state(self, key: str) -> State:
        if key not in self._states:
            raise Refused("the process that runs the server has ended; check again")
        return self._states[key]

    def _label(self, state: State, move: Move | Tick) -> str:
        label = self._wording.label(state, move)
        # A label must determine its lanes.
        call = state.clients[move.client].call() if isinstance(move, Move) else None
        return f"{label} ({call.store})" if call and [call.store] != self.world.check.stores else label

    def _meaning(self, state: State, move: Move | Tick) -> Json:
        label = self._wording.action(state, move)
        if isinstance(move, Tick):
            return {"label": label, "kind": "time"}
        meaning = {"label": label, "kind": "fault" if is_fault(move) else "action", "actor": name(move.client)}
        call = state.clients[move.client].call()
        # A server that the check lacks has no lane.
        if call and call.store in self.world.check.stores and move.kind in (Kind.RUN, Kind.PERSIST, *PAUSES):
            meaning |= {"kind": "request", "target": call.store}
        return meaning

    def _option(self, state: State, move: Move | Tick) -> str | Json:
        label = self._label(state, move)
        self.meanings[label] = self._meaning(state, move)
        self._steps[label] = state, move
        return _option_of(move, label)

    def _answer(self, state: State, notes: list[str]) -> Json:
        state = self._states.setdefault(state.key, state)
        rows = self._wording.rows(state)
        changed = [(label, row_text(row)) for label, row in rows.items() if self._first_rows.get(label) != row]
        changed += [(label, "removed") for label in self._first_rows if label not in rows]
        shown = [list(map(self._wording.stable, pair)) for pair in changed[:ROWS_SHOWN]]
        options = [self._option(state, move) for move in self._moves.necessary(state)]
        self._has_paused |= any(self._moves.loops.of(state, ix) for ix in range(len(state.clients)))
        return {
            "state": {"~key": state.key, "changed": {"#map": shown}},
            "effects": [*(["note", note] for note in notes), ["choose", "next", options]],
        }
