"""Answers the requests of `docs/model-protocol.md`. The only node is the store, and each step is one of its choices."""

import json
import select
import sys
from collections.abc import Callable
from pathlib import Path
from typing import IO, Any

from .check import Check, Refused
from .clock import Clock, build_library
from .keeper import kept
from .outcomes import Outcomes, row_text
from .postgres import Postgres
from .process import Command
from .program import Program
from .redis import Redis
from .server import Tick
from .store import Store, digest, shortened
from .world import Client, Move, State, World, name

Json = dict[str, Any]
#: After this time without a request, the search has ended, and the clients that wait are ended too.
IDLE_SECONDS = 5
#: A step shows this many of the rows that differ from the start.
ROWS_SHOWN = 100
PROPERTIES = {
    "outcome": "when all clients have ended, `finally` finds nothing; without it, a serial run ends in the same way",
    "clients-end": "no client waits for a lock forever",
}


def set_up(check: Check, folder: Path, clock_source: str) -> tuple[Store, Path]:
    """Starts the server and runs the set-up. Returns the library for clocks too."""
    library = build_library(folder, clock_source)
    store = (Postgres if check.store == "postgres" else Redis)(check, folder, Clock(library))
    if check.setup is not None:
        command = Command(check.setup, store, library)
        connections = command.door.forward(store.connect, command.exit)
        end = command.end()
        command.stop()
        if end.code:
            raise Refused(f"`setup` (`{check.setup}`) exits with {end.code}: {end.error or 'it has printed no error'}")
        if not connections:
            (url, *_) = store.variables(0)
            raise Refused(f"`setup` (`{check.setup}`) has not connected; it must use {url}")
    store.remember()
    return store, library


def _label(option: str | Json) -> str:
    return option if isinstance(option, str) else str(option["Fault"]["step"])


class Model:
    """One check, with its server."""

    def __init__(self, check: Check, folder: Path, clock_source: str) -> None:
        store, library = set_up(check, folder, clock_source)
        programs = {command: Program(command, store, library) for command in check.clients}
        self.world = World(store, [programs[command] for command in check.clients])
        self._start = self.world.start()
        self._first_rows = store.named_rows(self._start.server.view)
        self._outcomes = Outcomes(self.world, self._start)
        self._states: dict[str, State] = {}

    def start(self) -> Json:
        return self._answer(self._start, [])

    def choose(self, key: str, label: str) -> Json:
        old = self._state(key)
        move = next(it for it in self.world.moves(old) if self.world.label(old, it) == label)
        new, result = self.world.step(old, move)
        # The tag of a command such as `COMMIT` only repeats it.
        notes = [result] if result and result not in label.upper().split()[1:2] else []
        notes += self._changes(old, new)
        for ix, (before, after) in enumerate(zip(old.clients, new.clients, strict=True)):
            notes += [f"{name(ix)} {after.status()}"] if after.end() and before != after else []
        return self._answer(new, notes)

    def _changes(self, old: State, new: State) -> list[str]:
        if old.server.view.tables == new.server.view.tables:
            return []
        before, after = (self.world.store.named_rows(state.server.view) for state in (old, new))
        changes = [f"removes {label}" for label in before if label not in after]
        for label, row in after.items():
            if label not in before:
                changes.append(f"adds {label} {row_text(row)}")
            elif row != before[label]:
                cells = tuple(cell for cell in row if cell not in before[label])
                changes.append(f"sets {label} {row_text(cells or row)}")
        return [shortened("; ".join(changes), 600)]

    def _state(self, key: str) -> State:
        if key not in self._states:
            raise Refused("the process that runs the server has ended; check again")
        return self._states[key]

    def _option(self, state: State, move: Move | Tick) -> str | Json:
        """A fault is a variant, so that reports can name it as a cause."""
        label = self.world.label(state, move)
        return {"Fault": {"step": label}} if isinstance(move, Move) and move.is_fault() else label

    def _answer(self, state: State, notes: list[str]) -> Json:
        def client_key(client: Client) -> tuple[str | None, int]:
            return client.history.key if client.history else None, client.life

        key = digest(state.server.key, list(map(client_key, state.clients)), state[2:])
        self._states[key] = state
        rows = self.world.store.named_rows(state.server.view)
        changed = [(label, row_text(row)) for label, row in rows.items() if self._first_rows.get(label) != row]
        changed += [(label, "removed") for label in self._first_rows if label not in rows]
        options = [self._option(state, move) for move in self.world.necessary_moves(state)]
        return {
            "state": {"~key": key, "changed": {"#map": changed[:ROWS_SHOWN]}},
            "effects": [*(["note", note] for note in notes), ["choose", "next", options]],
        }

    def judge(self, condition: str, key: str) -> str | None:
        state = self._state(key)
        if condition == "outcome":
            return self._outcomes.fault_of(state) if state.is_final() else None
        if state.is_final() or self.world.moves(state):
            return None
        waiting = [name(ix) for ix, client in enumerate(state.clients) if not client.is_done()]
        return f"{' and '.join(waiting)} will wait forever, for a lock of a connection that is idle"


class Service:
    """The checks of one spec. A process serves one of them, and starts its server when the first step is needed."""

    def __init__(self, checks: list[Check], folder: Path, clock_source: str) -> None:
        self._checks, self._check = {check.name: check for check in checks}, checks[0]
        self._make: Callable[[], Model] = lambda: Model(self._check, folder, clock_source)
        self._model: Model | Refused | None = None

    def answer(self, request: Json) -> Json:
        if request["op"] == "describe":
            return self._describe(request["params"])
        if request["op"] == "label":
            return {"label": _label(request["value"])}
        try:
            if request["op"] == "judge":
                # After a refusal the node has no fields.
                key = request["scene"]["nodes"][0]["fields"].get("~key")
                return {"found": key and self._started().judge(request["condition"], key)}
            model = self._started()
            if request["op"] == "choice":
                return model.choose(request["state"]["~key"], _label(request["value"]))
            return model.start()
        except Refused as refusal:
            return {"error": str(refusal), "refused": True}
        except OSError as error:
            return {"error": f"the system reports: {error}", "refused": True}

    def _started(self) -> Model:
        if self._model is None:
            try:
                self._model = self._make()
            except Refused as refusal:
                self._model = refusal
        if isinstance(self._model, Refused):
            raise self._model
        return self._model

    def _describe(self, params: Json) -> Json:
        names = list(self._checks)
        self._check = self._checks[params.get("check", names[0])]
        model = {
            "title": "Unmodified programs against a real server",
            "roles": [{"name": self._check.store}],
            "params": [{"name": "check", "about": "the check of the spec", "default": names[0], "options": names}],
            "properties": [
                {"name": name, "about": about, "kind": "always", "reads": ["~key"]}
                for name, about in PROPERTIES.items()
            ],
        }
        return {"version": 1, "repeats": True, "labels": True, "interpreter": sys.executable, "model": model}

    def rest(self) -> None:
        if isinstance(self._model, Model):
            self._model.world.rest()


def serve(requests: IO[bytes], answers: IO[bytes]) -> None:
    """The first line has the checks, and the source of the library for clocks."""
    given = json.loads(requests.readline())

    def reply(answer: Json) -> None:
        answers.write(json.dumps(answer).encode() + b"\n")
        answers.flush()

    def work(folder: Path) -> None:
        service = Service([Check(**check) for check in given["checks"]], folder, given["clock"])
        for line in requests:
            reply(service.answer(json.loads(line)))
            # Quorate sends nothing before it has the answer, so no request is left in the buffer.
            if not select.select([requests], [], [], IDLE_SECONDS)[0]:
                service.rest()

    if sys.platform == "linux":
        kept(work)
    else:
        reply({"error": "checks of programs need Linux"})
