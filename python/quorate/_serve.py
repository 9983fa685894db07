"""Answers the requests of the checker. `docs/model-protocol.md` defines them."""

from __future__ import annotations

import gc
import io
import json
import signal
import sys

from . import _batches, _caches, _steps
from ._context import (
    HANDLER,
    LOADING,
    OTHER,
    PROPERTY,
    Cut,
    ModelError,
    TickTooLong,
    context,
    is_typo,
    own_places,
    refuse,
    source_line,
)
from ._declare import chosen
from ._dialogue import keep_shared_questions
from ._environment import settings
from ._history import call_at_once, comparable, kinds
from ._labels import declarations
from ._load import Loader
from ._mentions import mentions
from ._nodes import parameters
from ._order import first_order, orders
from ._output import Discard, during_search
from ._probes import reached
from ._properties import conditions, read
from ._reruns import is_rerun_due
from ._tasks import CancelledError
from ._tasks.answers import open_orders
from ._tasks.dormant import addressee
from ._tokens import OTHER_ORDERS, token_texts
from ._values import decode, encode, fields_of, known_classes, restore

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable
    from typing import Any, BinaryIO

    Json = dict[str, Any]

VERSION = 1
TICK_SECONDS = 0.25
"""Of CPU time, so that a busy machine does not make a handler look endless."""
CALL_TICKS, LOAD_TICKS = 8, 60
LINES_MAX = 50_000
"""An endless loop is reported at this line of its execution, which is the same in every run."""

_to_json = json.JSONEncoder(check_circular=False, separators=(",", ":")).encode
_from_json = json.JSONDecoder().raw_decode


def _judge(request: Json) -> Json:
    return {"found": conditions[request["condition"]].evaluate(request)}


def _record(request: Json) -> Json:
    history = restore(kinds["history"], request["history"])
    if call_at_once(history, request["fact"]) is not None:
        refuse("a handler cannot get a result from the history; only a property can read it")
    return {"history": fields_of(history, set())}


def _apply(request: Json) -> Json:
    sequential = restore(kinds["object"], request["object"])
    answer = encode(call_at_once(sequential, request["operation"]))
    return {"object": fields_of(sequential, set()), "answer": answer}


def _show(request: Json) -> Json:
    from ._show import show

    return show(request)


_OPS: dict[str, tuple[str, Callable[[Json], Json]]] = {
    **dict.fromkeys(("start", "message", "timer", "choice", "tick"), (HANDLER, _steps.step)),
    "judge": (PROPERTY, _judge),
    "explain": (PROPERTY, lambda request: {"finding": conditions[request["condition"]].explain(request)}),
    "record": (OTHER, _record),
    "apply": (OTHER, _apply),
    "comparable": (OTHER, lambda request: {"value": comparable(decode(request["value"]))}),
    "corrupt": (OTHER, _steps.corrupt),
    "show": (OTHER, _show),
    "label": (OTHER, _steps.label),
}


def _essence(answer: Json) -> Any:
    """What must be equal in all runs of a call. Between two saves, each receiver and each timer has its own order."""
    if "effects" not in answer:
        return answer["found"] is None if "found" in answer else answer
    saves, effects = 0, []
    for effect in answer["effects"]:
        saves += effect[0] in ("save", "sync")
        lane = repr(effect[1]) if effect[0] in ("send", "set_timer", "cancel_timer", "await", "choose") else ""
        effects += [] if effect[0] in ("note", "caveat") else [(saves, lane, effect)]
    return answer["state"], sorted(effects, key=lambda effect: effect[:2])


def _difference(request: Json, one: Json, other: Json) -> str:
    for name, value in one.get("state", {}).items():
        if value != other["state"].get(name) and name[0] not in "_~":
            if internal := declarations(context.nodes[request["node"]]._role)["names"].get(name):
                return f"the store gets other {internal}"
            return f"`{name}` becomes {decode(value)!r} or {decode(other['state'][name])!r}"
    if "found" in one:
        return "it is true or false"
    return "its effects differ" if one.get("effects") != other.get("effects") else "its results differ"


def _require_same(request: Json, first: Json, other: Json, has_orders: bool) -> None:
    """Refuses two runs of a call that differ."""
    if other == first or _essence(other) == _essence(first):
        return
    difference = _difference(request, first, other)
    if has_orders:
        cause = "it depends on the order of a set, or of a dict from a state or a message"
        refuse(f"{cause}: {difference}; use `sorted`, a list or a choice")
    refuse(f"it gave two results for one call: {difference}; use only the state and the arguments")


def _remedies(error: BaseException, place: tuple[str, int]) -> str | None:
    """For an exception that a fault has caused. None if the model has made it itself."""
    if f"raise {type(error).__name__}" in source_line(*place):
        return None
    if isinstance(error, ConnectionError) or type(error) is known_classes.get("ConnectionLoss"):
        return "catch it around this call, or spare the server: a fault hits only the roles in its `of`"
    if isinstance(error, TimeoutError):
        other = "wait longer" if settings.is_timed() else "rule out early timeouts with `--timeouts 0`"
        return f"catch it around the timeout of this call, or {other}"
    return None


class _Endless(ModelError):
    def __str__(self) -> str:
        return "it does not return; end this endless loop, or let it wait for a message or a timer"


class _Server:
    def __init__(self, path: str, answers: BinaryIO) -> None:
        self.path, self.answers = path, answers
        self.loader = Loader(path, {})
        self.globals: Any = None
        self.ticks_left: int | None = None
        self.ticks = CALL_TICKS
        self.tick_count = 0
        self.batches: _batches.Batches | None = None
        self.discard, self.output = Discard(), during_search()

    def write(self, answer: Json) -> None:
        self.answers.write(_to_json(answer).encode() + b"\n")
        self.answers.flush()

    def ask(self, requests: BinaryIO, line: str) -> str:
        """An endless loop must not be reported between the request and its answer, which would stay unread."""
        ticks_left, self.ticks_left = self.ticks_left, None
        self.answers.write(line.encode() + b"\n")
        self.answers.flush()
        answer = requests.readline().decode()
        self.ticks_left = ticks_left
        return answer

    def tick(self, *_: object) -> None:
        self.tick_count += 1
        if self.ticks_left is not None:
            self.ticks_left -= 1
            if self.ticks_left <= 0:
                raise _Endless

    def answer(self, request: Json) -> Json:
        context.function, open_orders.chosen = None, None
        try:
            if request.get("trace"):
                self.trace(lambda frame: self.write({"at": source_line(frame.f_code.co_filename, frame.f_lineno)}))
            if request["op"] in ("describe", "unreached"):
                return self.describe(request) if request["op"] == "describe" else self.unreached(request)
            if request["op"] == "safeguards":
                from ._safeguards import safeguards

                return {"safeguards": safeguards(self.loader.modules, self.loader.texts)}
            if request["op"] == "falsify":
                from ._falsify import falsify

                context.phase = OTHER
                sys.stdout = self.discard
                return falsify(request, self.loader.modules, lambda made_up: self.run(made_up, first_order))
            if request["op"] in ("expand", "judge_all"):
                return self.batch(request)
            if request["op"] == "diagram":
                return self.diagram(request)
            if request["op"] == "addressee":
                return {"task": addressee(request["value"])}
            reached.clear()
            if request["op"] == "source":
                return self.source(request)
            read.clear()
            sys.stdout = self.output
            answer = self.call_in_all_orders(request)
            if "error" in answer:
                return answer
            if context.phase is HANDLER:
                self.name_order_of_tokens(request, answer)
                answer["reached"] = list(reached)
            elif context.phase is PROPERTY:
                answer["read"] = list(read)
            return answer
        except BaseException as error:
            self.ticks_left = None
            return self.explain(error)
        finally:
            self.output.flush()
            sys.stdout = sys.stderr
            if request.get("trace"):
                sys.settrace(None)

    def describe(self, request: Json) -> Json:
        if request["version"] != VERSION:
            refuse(f"this library has version {VERSION} of the protocol")
        chosen.update(params=request["params"], deviations=request["deviations"], network=request.get("network"))
        chosen.update(duplicates=request.get("duplicates"), timed=request.get("timed"), tick_ms=request.get("tick_ms"))
        chosen.update(all_races=request.get("all_races"), unlimited_timeouts=request.get("unlimited_timeouts"))
        chosen.update(pauses=request.get("pauses"))
        chosen.update(late=request.get("late"), server_crashes=request.get("server_crashes"))
        chosen.update(resets=request.get("resets", 0), partitions=request.get("partitions"))
        self.loader, self.ticks_left = Loader(self.path, request["files"]), LOAD_TICKS
        context.texts = self.loader.texts
        model, self.globals = self.loader.load()
        self.ticks_left = None
        if context.mistake:
            raise context.mistake
        # The code and the syntax trees stay to the end, and each collection would visit them again.
        gc.freeze()
        traits = {"repeats": True, "labels": True, "probes": True, "compares": True, "interpreter": sys.executable}
        traits |= {"sources": True, "explains": True, "shows": True, "falsifies": True}
        traits["diagrams"] = True
        traits["tags_calls"] = settings.has_calls
        traits["store_actions"] = any(node._role._is_store for node in context.nodes)
        traits["partial_steps"] = True
        traits["prints"] = bool({"print", "pprint"} & mentions.names) or mentions.has_name("stdout")
        traits["batches"] = not traits["prints"] and _batches.is_possible()
        files = {"files": self.loader.texts, "inputs": self.loader.inputs}
        return {"version": VERSION, "model": model, **files, **traits}

    def batch(self, request: Json) -> Json:
        # A traced request is the second attempt. The call that has ended the process may be one that no run has.
        if request.get("trace"):
            refuse("a batch is not repeated")

        self.batches = self.batches or _batches.Batches(self)
        answer = self.batches.expand(request) if request["op"] == "expand" else self.batches.judge_all(request)
        self.ticks_left = None
        return answer

    def end_plain_run(self) -> None:
        """Tests what a run of the model's code has left behind, and gives the next one its time."""
        self.ticks_left = self.ticks
        _caches.end_call()
        self.globals.check()
        if context.mistake:
            raise context.mistake

    def undo_plain_run(self) -> None:
        """Restores the globals after a run that has failed, so that its repeat fails in the same way."""
        self.ticks_left = None
        for undo in (_caches.end_call, self.globals.check):
            try:
                undo()
            except ModelError:
                continue

    def failure_of_rerun(self, request: Json, first: Json) -> Json | None:
        """Runs a call that has given the answer `first`. Returns the answer of a failure if that does not repeat."""
        try:
            _require_same(request, first, self.run(request, first_order), has_orders=False)
        except BaseException as error:
            self.ticks_left = None
            return self.explain(error)
        return None

    def diagram(self, request: Json) -> Json:
        from ._diagrams import diagram

        def end_run() -> None:
            self.ticks_left = self.ticks
            _caches.end_call()
            self.globals.check()

        sys.stdout = self.discard
        self.ticks_left = self.ticks
        answer = diagram(request, end_run)
        self.ticks_left = None
        return answer

    def unreached(self, request: Json) -> Json:
        from ._unreached import unreached

        context.phase = OTHER
        return {"code": unreached(set(request["reached"]), self.loader.modules, self.loader.texts)}

    def source(self, request: Json) -> Json:
        """Runs a step once more, and follows its lines. Its failure is one of them."""
        from ._excerpts import Recording

        # The step may end at a choice of the order of answers.
        if mentions.uses("quorum") or settings.has_unordered_answers:
            sys.stdout = self.discard
            self.call_in_all_orders({**request, "op": request["step"]})
            reached.clear()

        recording, printed = Recording(), io.StringIO()
        sys.stdout = printed
        sys.settrace(recording.tracer)
        try:
            self.run({**request, "op": request["step"]}, first_order)
        except BaseException as error:
            recording.fail(error)
        finally:
            sys.settrace(None)
        context.phase = OTHER
        return {"source": recording.excerpts(), "printed": printed.getvalue().encode(errors="replace").decode()}

    def call_in_all_orders(self, request: Json) -> Json:
        """Runs a call with each order of the answers of its quorums. If one matters, that order becomes a choice."""
        answer, open_orders.chosen = self.compare_orders(request)
        if open_orders.chosen is None:
            return answer

        answer, still_open = self.compare_orders(request)
        if still_open is not None:
            lists = "the answers of a `quorum`, or the result of `get_children`"
            refuse(f"it depends on the order of {lists}; use `sorted`, or read them in its task")
        return answer

    def name_order_of_tokens(self, request: Json, answer: Json) -> None:
        """Adds a remark to the answer of a step that depends on the order of the texts of tokens."""
        if not token_texts.may_be_compared():
            return

        sys.stdout, token_texts.is_reversed = self.discard, True
        try:
            other = self.outcome(request)
        finally:
            token_texts.is_reversed = False
        if _essence(other) != _essence(answer):
            answer["effects"] = [*answer["effects"], ["caveat", "fixed-order", OTHER_ORDERS]]
        keep_shared_questions(answer, other)

    def compare_orders(self, request: Json) -> tuple[Json, int | None]:
        """The answer for the first orders, and the number of a list of answers on whose order it depends."""
        first = self.outcome(request)
        try:
            for picks in open_orders.others() if context.phase is HANDLER else ():
                sys.stdout, open_orders.picks = self.discard, picks
                if _essence(self.outcome(request)) != _essence(first):
                    # With 0 in the place of any of these picks, the result was still the first one.
                    return first, next(number for number, pick in enumerate(picks) if pick)
        finally:
            open_orders.picks = ()
        return first, None

    def outcome(self, request: Json) -> Json:
        try:
            return self.call(request)
        except BaseException as error:
            self.ticks_left = None
            return self.explain(error)

    def call(self, request: Json) -> Json:
        """Runs a call in each order of the sets and dicts that it iterates over, or else perhaps twice."""
        try:
            first = self.run(request, first_order)
        except Cut as bound:
            if request["op"] == "tick":
                refuse("`on_tick`, `until` and guards cannot read the clock; use `sleep` or a timer")
            state = request.get("state") or context.nodes[request["node"]]._role._first
            return {"state": state, "effects": [["caveat", "bound-reached", str(bound)], ["cut"]]}
        except _Endless:
            self.locate(request)
            raise
        has_orders = bool(orders.counts)
        if request["op"] in ("label", "show") or not (has_orders or is_rerun_due(request)):
            return first
        sys.stdout = self.discard
        for pick in orders.others() if has_orders else (first_order,):
            other = self.run(request, pick)
            _require_same(request, first, other, has_orders)
            keep_shared_questions(first, other)
        return first

    def run(self, request: Json, pick: Callable[[int], int]) -> Json:
        context.phase, operation = _OPS[request["op"]]
        context.mistake, self.ticks_left = None, self.ticks
        orders.begin(pick)
        open_orders.begin()
        token_texts.begin()
        try:
            answer = operation(request)
        finally:
            self.ticks_left = None
            _caches.end_call()
            self.globals.check()
            if context.mistake:
                raise context.mistake
        return answer

    def locate(self, request: Json) -> None:
        """Runs an endless call again, up to a place that does not depend on time."""
        lines = iter(range(LINES_MAX))

        def count(_: object) -> None:
            if next(lines, None) is None:
                raise _Endless

        # The same loop is often endless for many inputs.
        self.ticks, sys.stdout = 3, self.discard
        self.trace(count)
        try:
            self.run(request, first_order)
        finally:
            sys.settrace(None)

    def trace(self, on_line: Callable[[Any], None]) -> None:
        def tracer(frame: Any, event: str, _: object) -> Any:
            if frame.f_code.co_filename not in context.files:
                return None
            if event == "line":
                on_line(frame)
            return tracer

        sys.settrace(tracer)

    def explain(self, error: BaseException) -> Json:
        """The answer, with the last line of the model that the exception has passed, or else the function's first."""
        if isinstance(error, MemoryError):
            error = ModelError("it needs more memory than there is; keep values small").with_traceback(
                error.__traceback__
            )
        is_refusal = isinstance(error, ModelError)
        text = str(error) if is_refusal else f"{type(error).__name__}: {error}".rstrip(": ")
        if isinstance(error, NameError) and error.name in ("stores", *sys.modules["quorate"].__all__):
            text += f"; add `from quorate import {error.name}`"
        if context.phase is PROPERTY and not is_refusal and is_typo(error):
            is_refusal = True
            text = f"the model has a typo in a property: {text}"
        places = []
        if context.function is not None:
            code = parameters(context.function)[0].__code__
            places.append((code.co_filename, code.co_firstlineno))
        places += own_places(error)
        if isinstance(error, SyntaxError) and context.phase is LOADING:
            text = str(error.msg)
            places.append((error.filename or "", error.lineno or 0))
        own = [place for place in places if place[0] in context.files]
        text = text[:1000].encode(errors="replace").decode()
        place = {"file": context.files[own[-1][0]], "line": own[-1][1]} if own else {}
        if is_refusal and context.phase is not LOADING:
            tick = {"tick_ms": error.tick_ms} if isinstance(error, TickTooLong) else {}
            return {"error": text, "refused": True, **place, **tick}
        if own and context.phase is HANDLER and (remedies := _remedies(error, own[-1])):
            # A deadline is raised at the head of its block, and its cause has the call.
            waits = own_places(error.__cause__) if isinstance(error.__cause__, CancelledError) else []
            return {"error": f"{text} ({source_line(*(waits or own)[-1])}); {remedies}", **place}
        return {"error": f"{text} ({source_line(*own[-1])})" if own else text, **place}


class _Debugged(_Server):
    """Serves `replay --debug`. It gets each step of the run once, and then the property."""

    def describe(self, request: Json) -> Json:
        # Once the folder of the model is on the path, a file there could hide a module of the debugger.
        import pdb  # noqa: F401

        self.output = sys.stderr
        answer = super().describe(request)
        if "breakpoint" not in mentions.called:
            print("note: the model has no `breakpoint()`; add one to a handler or a property")
        return answer

    def source(self, request: Json) -> Json:
        try:
            self.call({**request, "op": request["step"]})
        except BaseException as error:
            print(self.explain(error)["error"])
        return {"source": []}

    def call(self, request: Json) -> Json:
        from bdb import BdbQuit

        try:
            return self.run(request, first_order)
        except (BdbQuit, SystemExit):
            sys.breakpointhook = _ignore
            return {}
        finally:
            sys.settrace(None)


def _ignore(*_: object, **__: object) -> None:
    """What `breakpoint()` does in a search, which has no terminal and runs each call several times."""


def serve(path: str, requests: BinaryIO, answers: BinaryIO, is_debugged: bool = False) -> None:
    server = (_Debugged if is_debugged else _Server)(path, answers)
    context.ask = lambda line: server.ask(requests, line)
    if not is_debugged:
        sys.breakpointhook = _ignore
        signal.signal(signal.SIGPROF, server.tick)
        signal.setitimer(signal.ITIMER_PROF, TICK_SECONDS, TICK_SECONDS)
    for line in requests:
        server.write(server.answer(_from_json(line.decode())[0]))
    signal.setitimer(signal.ITIMER_PROF, 0)
