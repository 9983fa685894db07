"""What all stores share: a node that passes each input to the store's actor in Rust, and carries out the answer.

A method builds a command, and names the *form* that turns the reply into its result. What happens then depends on its
`self`: a reference in a handler sends the command, the node itself executes it, and a property reads.
"""

from __future__ import annotations

import json
import re
from functools import cache, partial
from types import SimpleNamespace

from .._context import HANDLER, PROPERTY, Lacking, context, emit, refuse, suggestion
from .._dialogue import dialogue
from .._environment import settings
from .._labels import message_label
from .._mentions import is_expected
from .._nodes import Node, Ref, action, deliver, durable, replace_choices
from .._tasks import answer, defer
from .._tasks.calls import HANG_UP, bound_reached
from .._tasks.names import task_of
from .._tokens import is_text
from .._values import BYTES_KEY, Encoded, Opaque, decode, encode, is_same, known_classes
from ._row_functions import evaluate

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable, Iterator
    from typing import Any, ClassVar, TypeVar

    from typing_extensions import Self

    from .._types import Reply

    Json = dict[str, Any]
    Result = TypeVar("Result")
    Class = TypeVar("Class", bound=type)
    Form = TypeVar("Form", bound=Callable[..., Any])

_OF_LOST_REQUESTS = {
    "lose_request": "{} on the closed connection",
    "execute_late": "late {}",
    "keep_request": "{} is delayed",
}
"""The labels, by handler."""
_PLAIN_LABELS = {
    "cancel_statement": "cancel the statement",
    "disconnected": "connection closed",
    "end_session": "closes its connection",
    "execute_blocking": "next event",
    "fsync": "fsync",
    "make_due": "a lost connection is about to end",
    "pass_bound": "further late requests",
}
_COMMANDS = ("Execute", "ExecuteBlocking")
_STRANDED_AS = {"late": "LoseRequest", "kept": "KeepRequest"}
"""The message that a request becomes when its connection closes, by its fate."""
_ANSWERS_MAX = 50_000
_REMEMBERED_CHARS_MAX = 10_000
_answers: dict[str, str] = {}
"""By request. Each call of a handler is repeated, and many states of a node have the same store."""
_to_json = json.JSONEncoder(check_circular=False, separators=(",", ":")).encode

forms: dict[str, Callable[..., Any]] = {}
"""By name, which is what a message has."""


def form(function: Form) -> Form:
    forms[function.__name__] = function
    return function


@form
def as_is(reply: Any) -> Any:
    return reply


@form
def as_list(reply: Any) -> list[Any]:
    return list(reply)


@form
def flag(reply: Any) -> bool:
    return bool(reply)


@form
def number(reply: Any) -> int:
    return int(reply)


def _ask(kind: str, question: Json) -> Json:
    request = _to_json({"store": kind, **question})
    # The other stores would take `b"1"` for an opaque value, which is no number and has no prefix.
    if kind != "zookeeper" and f'"{BYTES_KEY}":' in request:
        refuse("only `ZooKeeper` takes bytes; use a string")
    text = _answers.get(request) or context.ask(request)
    if len(_answers) >= _ANSWERS_MAX:
        _answers.clear()
    if len(request) <= _REMEMBERED_CHARS_MAX:
        _answers[request] = text
    answered: Json = json.loads(text)
    return refuse(answered["refusal"]) if "refusal" in answered else answered


def _with_names(value: Any) -> Any:
    """An encoded value with the name of each node in the place of its number, for a label."""
    if type(value) is dict:
        if any(is_text(tag, fields) for tag, fields in value.items()):
            return decode(value)
        is_name = "#node" in value or "UniqueToken" in value or "OrderedToken" in value
        return repr(decode(value)) if is_name else {key: _with_names(item) for key, item in value.items()}
    return list(map(_with_names, value)) if type(value) is list else value


def _name_of_node(found: re.Match[str]) -> str:
    return repr(context.nodes[int(found[1])])


def _run(ask: Callable[[Json], Json], question: Json) -> Json:
    """Asks again until the store has the results of all functions of rows that it needs."""
    results: list[Any] = []
    while "needs" in (done := ask({**question, "results": results.copy()})):
        for place, need in enumerate(done["needs"]):
            try:
                result = evaluate(*decode(need))
            except Exception:
                # A `limit` or a lock may end the statement before it comes to a later row.
                if place == 0:
                    raise
                break
            results.append([need, result])
    return done


def _replies(done: Json) -> Iterator[list[Any]]:
    return map(decode, done["replies"])


def caveat(kind: str, text: str) -> None:
    """Adds a line to the verdict, if a run takes this step."""
    if context.phase is HANDLER and ["caveat", kind, text] not in context.effects:
        emit("caveat", kind, text)


def incomplete(kind: Class) -> Class:
    """Marks a class that has only some attributes of the real client's. A type checker does not see `__getattr__`."""
    kind.__getattr__ = _missing_attribute  # type: ignore[attr-defined]
    return kind


def _missing_attribute(value: Any, name: str) -> Any:
    if name.startswith("_"):
        raise AttributeError(name)
    has = [it for it in dir(type(value)) if it[0] != "_" and it not in dir(tuple)]
    raise Lacking(f"the model's `{type(value).__name__}` lacks `{name}`; it has {', '.join(has)}")


class _Script:
    """The commands that a user's method has executed. Each step has a new object for its node."""

    node: Any = None
    length = 0


_script = _Script()


class Queued:
    """Stands for the store while a command is built for a transaction."""


def command(
    on: Any, its_form: Callable[..., Result], request: Any, *arguments: Any, blocks: bool = False
) -> Reply[Result]:
    """Sends or executes a command outside of any session. With `blocks`, a late reply is no fault."""
    caller = "here", its_form.__name__, *arguments
    result: Any
    if type(on) is Queued:
        result = request, caller[1]
    elif context.phase is PROPERTY:
        fields = {"client": {"#node": 0}, "caller": encode(caller), "command": encode(request)}
        done = _run(partial(_ask, on._kind), on._question("read", {**fields, "stored": encode(on.stored)}))
        result = on._result(*next(_replies(done)))
    elif type(on) is Ref:
        result = (on.execute_blocking if blocks else on.execute)(request, caller[1:])
    else:
        result = on._execute_now(request, caller)
    return result  # type: ignore[no-any-return]


def only_remote(on: Any, method: str) -> Ref:
    if type(on) is not Ref or context.phase is PROPERTY:
        refuse(
            f"`{method}` needs a connection, so only another node can call it; a method of a store is atomic already"
        )
    return on


def retried(retries: Any) -> Json:
    """The class attribute for the option `retries`."""
    if retries is not None and (type(retries) is not int or not 0 <= retries < 256):
        refuse(f"`retries` is a whole number from 0 to 255, not {retries!r}")
    return {"_retries": retries}


def checked_count(name: str, count: Any) -> int | None:
    if count is not None and (type(count) is not int or not 0 <= count < 2**32 - 1):
        refuse(f"`{name}` is a whole number from 0, not {count!r}")
    return count


@action(over=lambda self: self._detours(), fair=False)
def take_detour(self: Any, option: Any) -> None:
    """The method of a store that has steps which it may take, and never has to."""
    self.continue_command(option)


@cache
def _setting() -> Any:
    return encode(settings.of_stores())


def _is_fsync(effect: list[Any]) -> bool:
    return bool(effect[0] == "set_timer" and "Fsync" in effect[1])


def _stranded_as(name: str, fields: Json | None = None) -> list[Json]:
    return [{name: {**(fields or {}), "~stranded": True}}]


def observed_by(on_change: Any) -> Json:
    """The class attribute for the option `on_change`."""
    if on_change is not None and not callable(on_change):
        refuse("`on_change` is a method of the history, which takes `client, key, old, new`")
    return {"_change_observer": on_change and staticmethod(on_change)}


class Store(Node):
    """The base of the stores."""

    stored: Any = durable(None)
    """What survives a crash. It is one field, so that no fault tears it."""
    live = Opaque(None)
    """Sessions, locks and waiting calls."""

    _is_store = True
    _blocking = ("execute_blocking",)
    _encoded_field = "stored"
    _calls_functions: ClassVar[bool] = False
    """Whether commands may have functions of the model, which can read the clock of the store."""
    _kind: ClassVar[str]
    _tokens: ClassVar[dict[str, str]] = {}
    _handlers: ClassVar[dict[str, Any]]
    _first_stored: ClassVar[Any] = None
    _method_refusal: ClassVar[str | None] = (
        "a method runs several commands in one step, and the server has no scripts; let the client await each one"
    )
    _first_commands: ClassVar[Any] = ()
    _options: ClassVar[Json] = {}
    """Those of the server, for its actor."""
    _retries: ClassVar[int | None] = None
    """How often its client repeats a call, if the model says so."""
    _timeout_ms: ClassVar[int | None] = None
    """The same for how long its client waits for an answer. 0 stands for no limit."""
    _has_unordered_answers: ClassVar[bool] = False
    _change_observer: ClassVar[Callable[[Any, Any, Any, Any], object] | None] = None
    _expires_on_access: ClassVar[bool] = False
    """Whether each command tests deadlines, so that the store needs a clock if it can pause."""

    def __init_subclass__(cls) -> None:
        for name in () if cls.__module__.startswith("quorate.") else vars(Store):
            if name in vars(cls) and name[0] != "_" and name not in ("many", "one"):
                refuse(f"rename `{name}` in `{cls.__name__}`: every store has that name; give first contents to `one`")
        super().__init_subclass__()

    if TYPE_CHECKING:
        # To a type checker, the reference to a store is the store, so that it has the signatures of the commands.
        index: int
        up: bool

        @classmethod
        def one(cls, *, name: str | None = None, **firsts: Any) -> Self: ...  # type: ignore[override]

        def _notify(self, session: Any, event: str, path: str | None = None) -> None: ...

    else:

        def __getattr__(self, name):
            if name.startswith("_"):
                raise AttributeError(name)
            self._unknown(name)

    @property
    def _contents(self) -> Any:
        stored = self.stored
        if type(stored) is Encoded:
            stored = decode(stored.json)
            if context.phase is HANDLER:
                self.stored = stored
        return stored

    @classmethod
    def _unknown(cls, name: str) -> str:
        near = super()._unknown(name) or "; add it as a method of a subclass, from the commands that it has"
        raise Lacking(f"the model of `{cls.__name__}` lacks `{name}`{near}")

    @classmethod
    def _configure(cls) -> Json:
        """The private class attributes for the options of `one` and `many`."""
        return {}

    @classmethod
    def many(  # type: ignore[override]
        cls, count: int, symmetric: bool = False, *, name: str | None = None, **firsts: Any
    ) -> list[Self]:
        """Adds independent servers, each with these first contents."""
        code = cls._configure.__code__
        options = code.co_varnames[1 : code.co_argcount]
        for key in firsts:
            if key not in options and (key not in cls._fields or key in Store._fields):
                near = suggestion(key, options) or f"; it takes {', '.join(options)}"
                refuse(f"`{cls.__name__}` has no option `{key}`{near}")
        given = cls._configure(**{key: firsts.pop(key) for key in options if key in firsts})
        kind: Any = type(cls.__name__, (cls,), {**given, "__module__": cls.__module__})
        return super(Store, kind).many(count, symmetric, name=name, **firsts)  # type: ignore[return-value]

    @classmethod
    def _with_expiries(cls, expiries: Any, options: Json) -> Json:
        """The class attributes for these options of the server, and for `expiries`. That needs connections."""
        # A subclass may have a field of this name.
        if expiries is not None and "expiries" in cls._fields:
            return {"_options": options, "expiries": cls._with_firsts({"expiries": expiries})._fields["expiries"]}
        budget = {} if expiries is None else {"take_detour": take_detour, "_is_connected": True}
        return {"_options": {**options, "expiries": checked_count("expiries", expiries)}, **budget}

    @classmethod
    def _question(cls, action: str, fields: Json) -> Json:
        return {"action": action, "options": cls._server_options(), "setting": _setting(), **fields}

    @classmethod
    def _server_options(cls) -> Json:
        return cls._options

    @classmethod
    @cache
    def _client(cls) -> Any:
        """What the usual client does in this check."""
        is_paused = any(node._role is cls for node in settings.paused_nodes())
        stated = {"is_paused": is_paused, "retries": cls._retries, "timeout_ms": cls._timeout_ms}
        return SimpleNamespace(**_ask(cls._kind, {"action": "client", "setting": _setting(), **stated}))

    @classmethod
    def _has_two_clients(cls) -> bool:
        """Whether a call can fail, and the model does not say if its client is the one that repeats it."""
        return False

    @classmethod
    def _classify(cls, fields: Json) -> Json:
        """Whether the call in the message `Execute` is a read, and its fate if its connection closes."""
        call = {"command": fields["request"], "session": fields.get("session"), "opens": fields.get("opens")}
        return _ask(cls._kind, cls._question("classify", call))

    @classmethod
    def _has_wider_races(cls) -> bool:
        """Whether it has races that a check adds only once a request could have noticed one."""
        return False

    @classmethod
    def _lost(cls, message: str) -> Exception:
        """What the usual client raises if its connection is lost."""
        return ConnectionError(message)

    @classmethod
    def _answers_at_once(cls) -> bool:
        """Whether it keeps no session and no call from one step to the next."""
        return False

    @classmethod
    def _fails_with_none(cls, message: Json) -> bool:
        """Whether the answer None to this message means that the command was not carried out."""
        return False

    @classmethod
    def _omissions(cls) -> list[str]:
        """What the real server may do, and the model does not. Reports print it beside the verdicts."""
        return []

    @classmethod
    def _countdown(cls) -> str:
        """When a timed check counts its deadlines down: "never", "for-restarts", "for-sessions" or "always"."""
        return "never"

    @classmethod
    def _for_label(cls, request: Any) -> Any:
        return request

    @classmethod
    def _named(cls, value: Any) -> Any:
        """A command or a timer, encoded, with names in the place of its nodes."""
        return _with_names(encode(value))

    @classmethod
    def _label_of_command(cls, request: Any) -> str:
        text = _ask(cls._kind, cls._question("label", {"command": cls._named(cls._for_label(request))}))["label"]
        return re.sub(r"(?<=lease )Id\((\d+)\)", _name_of_node, text)

    @classmethod
    def _label(cls, name: str, arguments: Json) -> Any:
        match name, arguments:
            case "expiry" | "continue_command" | "take_detour", _:
                own = ("expiry" if name == "expiry" else "continue_command", *arguments.values())
                text = _ask(cls._kind, cls._question("label", {"own": encode(own)}))["label"]
                return re.sub(r"Id\((\d+)\)", _name_of_node, text)
            case "execute" | "execute_blocking", {"request": request} if request is not None:
                return cls._label_of_command(request)
            case "end_leftover", {"leftover": (client, None, *_)}:
                return f"the lost connection of {client} closes"
            case "end_leftover", {"leftover": (client, (request, *_), *_)}:
                return f"late {cls._label_of_command(request)} of {client} arrives"
            case _, {"request": request} if name in _OF_LOST_REQUESTS:
                return _OF_LOST_REQUESTS[name].format(cls._label_of_request(request))
        return _PLAIN_LABELS.get(name)

    @classmethod
    def _label_of_request(cls, request: Opaque) -> Any:
        ((tag, fields),) = request.json.items()
        return message_label(tag, fields, [cls])

    @classmethod
    def _label_answer(cls, name: str, value: Any, error: BaseException | None) -> str | None:
        if name not in ("execute", "execute_blocking", "end_session"):
            return None
        if error is not None:
            return f"raises {type(error).__name__}"
        if isinstance(value, dict):
            value = dict(sorted(dict.items(value), key=repr))
        return "done" if name == "end_session" else f"returns {value!r}"

    def start(self) -> None:
        if self.sender is not None:
            refuse("a store starts by itself; remove this call")
        is_first = self.stored is None
        if is_first:
            self.stored = self._first_stored
        commands = self._first_commands if is_first else ()
        self._act("start", {"client": encode(self.me), "is_restart": not is_first, "commands": encode(commands)})

        # The first contents are on the disk at once, and a start has no note.
        context.effects[:] = [it for it in context.effects if it[0] not in ("note", "save") and not _is_fsync(it)]
        if is_first:
            self._save(is_last_version=False)

    @classmethod
    def _stranded(cls, name: str, fields: Json) -> list[Json]:
        """What a message becomes when its connection closes, or when the notice overtakes it."""
        match name:
            case "Disconnected":
                return _stranded_as("PassBound")
            case "LoseRequest":
                return _stranded_as("ExecuteLate", fields)
            case "ExecuteLate":
                return _stranded_as("LoseRequest", fields)
            case _ if "~stranded" in fields or name in (HANG_UP, "CancelStatement", "EndSession"):
                return []

        fate = cls._classify(fields)["fate"] if name in _COMMANDS else "lost" if cls._is_ordered else "late"
        if fate not in _STRANDED_AS:
            return _stranded_as(name, fields) if fate == "last" else []

        # A trace has no opaque value, and finds labels by what it has. So the message repeats its request.
        arguments = {key: value for key, value in sorted(fields.items()) if key != "await" and key[0] != "~"}
        late = {"request": encode(Opaque({name: arguments})), "shown": {"#tuple": [name, *arguments.values()]}}
        return _stranded_as(_STRANDED_AS[fate], late)

    def execute(self, request: Any, form: Any, session: Any = None, opens: str | None = None) -> None:
        """The handler of all commands."""
        reply = defer()
        fields = {"task": encode(reply and task_of(reply[2])), "caller": encode((reply, *form))}
        self._act_for_sender("call", {"command": encode(request), "session": encode(session), "opens": opens, **fields})

    def execute_blocking(self, request: Any, form: Any, session: Any = None, opens: str | None = None) -> None:
        self.execute(request, form, session, opens)

    def end_session(self, session: Any) -> None:
        self._act_for_sender("end_session", {"session": encode(session)})

    def cancel_statement(self, session: Any) -> None:
        self._act_for_sender("call", {"command": encode(("Cancel",)), "session": encode(session), "opens": "never"})

    def disconnected(self) -> None:
        self._act_for_sender("lose", {})

    def lose_request(self, request: Any, shown: Any) -> None:
        pass

    def execute_late(self, request: Any, shown: Any) -> Any:
        if not request.json.keys().isdisjoint(_COMMANDS):
            return self._act_on_stranded("late", request)

        # The actor still learns that this has come from a lost connection.
        result = self._run_late_method(lambda: deliver(self, request.json))
        self._act_for_sender("late", {})
        return result

    def keep_request(self, request: Any, shown: Any) -> None:
        self._act_on_stranded("keep", request)

    def pass_bound(self) -> None:
        emit(*bound_reached())

    def make_due(self, leftover: Any) -> None:
        self._act("perform", {"own": encode(("make_due", leftover))})

    def end_leftover(self, leftover: Any) -> None:
        object.__setattr__(self, "sender", leftover[0])
        self._act("perform", {"own": encode(("end_leftover", leftover))})

    def _run_late_method(self, call: Callable[[], Any]) -> Any:
        """No caller receives its exception."""
        try:
            return call()
        except Exception as error:
            if not is_expected(error):
                raise
            return None

    def expiry(self, timer: Any) -> None:
        self._act("perform", {"own": encode(("expiry", timer))})

    def continue_command(self, option: Any) -> None:
        self._act("perform", {"own": encode(("continue_command", option))})

    def fsync(self) -> None:
        self._save(is_last_version=False)

    def _execute_now(self, request: Any, caller: Any) -> Any:
        _script.length = _script.length + 1 if _script.node is self else 1
        _script.node = self
        fields = {"client": encode(self.sender or self.me), "caller": encode(caller), "command": encode(request)}
        for reply in self._act("script", fields):
            return self._result(*reply)
        refuse("a method of a store runs in one step, so it cannot wait for a lock or a message; do that in the client")

    def _end_step(self) -> None:
        if _script.node is self:
            self._act("end_script", {})
            if _script.length > 1 and self._method_refusal:
                refuse(self._method_refusal)

    def _ask_about_contents(self, question: Json) -> Json:
        return dialogue.ask(self, {"store": self._kind, **question}, partial(_ask, self._kind))

    def _stored_part(self, name: str) -> Any:
        """In a handler: one item of `_contents`, or None. The step then depends on no other item."""
        return decode(self._ask_about_contents({"action": "part", "name": name})["part"])

    def _detours(self) -> list[Any]:
        return list(decode(self._ask_about_contents(self._question("detours", {}))["detours"]))

    def _withdraw(self, reply: Any) -> bool:
        """Forgets the waiting call for which `defer` has returned `reply`. Whether there was one."""
        before = self.live
        self._act("withdraw", {"reply": encode(reply)})
        return self.live is not before

    def _act_for_sender(self, action: str, fields: Json) -> None:
        self._act(action, {"client": encode(self.sender), **fields})

    def _act_on_stranded(self, action: str, request: Opaque) -> None:
        (fields,) = request.json.values()
        self._act_for_sender(
            action, {"command": fields["request"], "session": fields["session"], "opens": fields["opens"]}
        )

    def _act(self, action: str, fields: Json) -> list[Any]:
        """Gives the actor an input, and carries out its answer. Returns the reply to the running method."""
        if self._change_observer and action != "start":
            fields = {**fields, "observed": self._shown_as["stored"]}
        done = _run(self._ask_about_contents, self._question(action, fields))

        if "stored" in done and done["saving"] == "at-once":
            self._save(is_last_version=True)
        elif "stored" in done and done["saving"] == "later":
            self.set_timer(self.fsync)
        # Without a note, a report would show the field `stored`.
        if done["changes"] or all(effect[:1] != ["note"] for effect in context.effects):
            context.effects[:] = [effect for effect in context.effects if effect != ["note", ""]]
            emit("note", done["changes"])

        for timer in decode(done["timers"]):
            self._update_timer(*timer)
        replace_choices(self, self.continue_command, decode(done["choices"]))
        replace_choices(self, self.end_leftover, [decode(done["leftovers"])] if done["leftovers"] else [])
        for note in decode(done["notes"]):
            self._take_note(*note)

        replies = list(_replies(done))
        for caller, outcome in replies:
            if caller[0] != "here":
                self._pass_on(caller, outcome)
        for changes in decode(done.get("observed", [])):
            self._report_changes(None if action == "catch_up" else self.sender, changes)
        return [reply for reply in replies if reply[0][0] == "here"]

    def _update_timer(self, timer: tuple[str, Any], ms: list[int], client_of_session: Any) -> None:
        """A timer is the name of a handler with its argument. `ms` has its bounds, and is empty to cancel it."""
        handler, argument = getattr(self, timer[0]), timer[1]
        if not ms:
            return self.cancel_timer(handler, argument)
        self.set_timer(handler, argument, ms=(ms[0], ms[1]))
        if client_of_session is not None:
            emit("ends_session", client_of_session._id)

    def _take_note(self, kind: str, *parts: Any) -> None:
        match kind:
            case "event":
                self._notify(*parts)
            case "remark":
                self.note(*parts)
            case "passes-late":
                emit(*bound_reached())
            case "withholds-races":
                emit("withholds_races")
            case _:
                caveat(kind, *parts)

    def _report_changes(self, client: Any, changes: list[Any]) -> None:
        """Each change is a key, with its entries before and after a command. A missing one is None."""
        observer: Any = type(self)._change_observer
        for key, *entries in sorted(changes, key=lambda change: repr(change[0])):
            old, new = (None if entry is None else self._value_of_entry(entry) for entry in entries)
            if None in entries or not is_same(encode(old), encode(new)):
                observer(client, key, old, new)

    @classmethod
    def _value_of_entry(cls, entry: Any) -> Any:
        """The value of a key, without its metadata."""
        return entry

    @classmethod
    def _result(cls, caller: Any, outcome: Any) -> Any:
        """A caller is whom to answer, the name of a form, and the further arguments of that."""
        (_, name, *arguments), (error, value) = caller, outcome
        if error is not None:
            raise known_classes[error](value) if error in known_classes else cls._lost(value)
        return forms[name](value, *arguments)

    def _pass_on(self, caller: Any, outcome: Any) -> None:
        try:
            value = self._result(caller, outcome)
        except Exception as error:
            if known_classes.get(type(error).__name__) is not type(error) and type(error) is not ConnectionError:
                raise
            answer(caller[0], error=error)
        else:
            answer(caller[0], value)

    def _save(self, is_last_version: bool) -> None:
        """A step has one save, before all its replies, so that a crash cannot split a script.

        `is_last_version` says that each later write of this step saves again.
        """
        disk = dialogue.pass_on(self, self._disk) if is_last_version else self._disk()
        context.effects[:] = [["save", disk], *(it for it in context.effects if it[:1] != ["save"])]
