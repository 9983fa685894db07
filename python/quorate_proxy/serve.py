"""Answers the requests of `docs/model-protocol.md`."""

import json
import select
import sys
from collections.abc import Callable
from pathlib import Path
from typing import IO

from .check import Check, Mistake, Refused
from .host.keeper import kept
from .model import Json, Model, describe, label_of

#: After this time without a request, the search has ended, and the clients that wait are ended too.
IDLE_SECONDS = 5


class Service:
    """The checks of one spec. A process serves one of them, and starts its server when the first step is needed."""

    def __init__(self, checks: list[Check], folder: Path, library_source: str) -> None:
        self._checks = {check.name: check for check in checks}
        self._check = checks[0]
        self._make: Callable[[], Model] = lambda: Model(self._check, folder, library_source)
        self._model: Model | Refused | None = None

    def answer(self, request: Json) -> Json:
        if request["op"] == "describe":
            return self._describe(request["params"])
        running = self._model if isinstance(self._model, Model) else None
        if request["op"] == "label":
            label = label_of(request["value"])
            return running and running.meanings.get(label) or {"label": label}
        if request["op"] == "show":
            return {"fields": {name: value for name, value in request["state"].items() if name != "~key"}}
        if request["op"] == "caveats":
            return {"caveats": [it._asdict() for it in running.caveats()] if running else []}
        try:
            if request["op"] == "judge":
                # After a refusal the node has no fields.
                key = request["scene"]["nodes"][0]["fields"].get("~key")
                return {"found": key and self._started().judge(request["condition"], key)}
            model = self._started()
            if request["op"] == "choice":
                return model.choose(request["state"]["~key"], label_of(request["value"]))
            if request["op"] == "former":
                return {"value": model.former(label_of(request["value"]))}
            return model.start()
        except Refused as refusal:
            return {"error": str(refusal), "refused": True, "mistake": isinstance(refusal, Mistake)}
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
        abilities = dict.fromkeys(["repeats", "labels", "shows", "caveats", "formers"], True)
        return {"version": 1, "interpreter": sys.executable, "model": describe(self._check, names), **abilities}

    def rest(self) -> None:
        if isinstance(self._model, Model):
            self._model.world.rest()


def serve(requests: IO[bytes], answers: IO[bytes]) -> None:
    """The first line has the checks, and the source of the library that is preloaded."""
    given = json.loads(requests.readline())

    def reply(answer: Json) -> None:
        answers.write(json.dumps(answer).encode() + b"\n")
        answers.flush()

    def work(folder: Path) -> None:
        service = Service([Check(**check) for check in given["checks"]], folder, given["library"])
        for line in requests:
            reply(service.answer(json.loads(line)))
            # Quorate sends nothing before it has the answer, so no request is left in the buffer.
            if not select.select([requests], [], [], IDLE_SECONDS)[0]:
                service.rest()

    if sys.platform == "linux":
        kept(work)
    else:
        reply({"error": "checks of programs need Linux"})
