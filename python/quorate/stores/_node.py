"""What all stores share: a node whose commands quorate executes.

A method builds a command, and names the *form* that turns the reply into its result. What happens then depends on its
`self`: a reference in a handler sends the command, the node itself executes it, and a property reads.
"""

from __future__ import annotations

import json
import re

from .._context import PROPERTY, context, emit, refuse, suggestion
from .._nodes import Node, Ref, durable
from .._tasks import answer, defer
from .._values import Opaque, decode, encode, known_classes

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable, Iterator
    from typing import Any, ClassVar, TypeVar

    Json = dict[str, Any]
    Result = TypeVar("Result")
    Form = TypeVar("Form", bound=Callable[..., Any])

_ANSWERS_MAX = 50_000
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


def _ask(kind: str, action: str, fields: Json) -> Json:
    request = _to_json({"store": kind, "action": action, **fields})
    if request not in _answers:
        if len(_answers) >= _ANSWERS_MAX:
            _answers.clear()
        _answers[request] = context.ask(request)
    answered: Json = json.loads(_answers[request])
    return refuse(answered["refusal"]) if "refusal" in answered else answered


def _with_names(value: Any) -> Any:
    """An encoded value with the name of each node in the place of its number, for a label."""
    if type(value) is dict:
        return repr(decode(value)) if "#node" in value else {key: _with_names(item) for key, item in value.items()}
    return list(map(_with_names, value)) if type(value) is list else value


def _run(kind: str, action: str, fields: Json) -> Json:
    """Computes the functions of rows that the action needs, one at a time."""
    results: list[Any] = []
    while "needs" in (done := _ask(kind, action, {**fields, "results": results})):
        (use, function, _), row = decode(done["needs"])
        result = function(row)
        results.append([done["needs"], encode(result) if use == "set" else bool(result) or None])
    return done


def _result(caller: Any, outcome: Any) -> Any:
    """A caller is whom to answer, the name of a form, and the further arguments of that."""
    (_, name, *arguments), (error, value) = caller, outcome
    if error is not None:
        raise known_classes.get(error, ConnectionError)(value)
    return forms[name](value, *arguments)


def _replies(done: Json) -> Iterator[list[Any]]:
    return map(decode, done["replies"])


def _pass_on(caller: Any, outcome: Any) -> None:
    try:
        value = _result(caller, outcome)
    except Exception as error:
        if known_classes.get(type(error).__name__) is not type(error) and type(error) is not ConnectionError:
            raise
        answer(caller[0], error=error)
    else:
        answer(caller[0], value)


class Queued:
    """Stands for the store while a command is built for a transaction."""


def command(on: Any, its_form: Callable[..., Result], request: Any, *arguments: Any, blocks: bool = False) -> Result:
    """Sends or executes a command outside of any session. With `blocks`, a late reply is no fault."""
    caller = "here", its_form.__name__, *arguments
    result: Any
    if type(on) is Queued:
        result = request, caller[1]
    elif context.phase is PROPERTY:
        before = encode(on.stored)
        fields = {"stored": before, "client": {"#node": 0}, "caller": encode(caller), "command": encode(request)}
        done = _run(on._kind, "call", fields)
        if before is not None and encode(decode(done["stored"])) != before or done["timers"] or not done["replies"]:
            refuse("a property can only read a store")
        result = _result(*next(_replies(done)))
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


class Store(Node):
    """The base of the stores."""

    stored: Any = durable(None)
    """What survives a crash. It is one field, so that no fault tears it."""
    live = Opaque(None)
    """Sessions, locks and waiting calls."""

    _is_store = True
    _blocking = ("execute_blocking",)
    _kind: ClassVar[str]
    _first_commands: ClassVar[Any] = ()
    _durability: ClassVar[str] = "always"

    def __init_subclass__(cls) -> None:
        for name in vars(Store):
            if name in vars(cls) and name[0] != "_" and name not in ("many", "one"):
                refuse(f"rename `{name}` in `{cls.__name__}`: every store has that name; give first contents to `one`")
        super().__init_subclass__()

    def __getattr__(self, name: str) -> Any:
        if name.startswith("_"):
            raise AttributeError(name)
        self._unknown(name)

    @classmethod
    def _unknown(cls, name: str) -> str:
        near = super()._unknown(name) or "; add it as a method of a subclass, from the commands that it has"
        refuse(f"the model of `{cls.__name__}` lacks `{name}`{near}")

    @classmethod
    def _configure(cls) -> Json:
        """The private class attributes for the options of `one` and `many`."""
        return {}

    @classmethod
    def many(cls, count: int, symmetric: bool = False, *, name: str | None = None, **firsts: Any) -> list[Ref]:
        """Adds independent servers, each with these first contents."""
        code = cls._configure.__code__
        options = code.co_varnames[1 : code.co_argcount]
        for key in firsts:
            if key not in options and (key not in cls._fields or key in Store._fields):
                near = suggestion(key, options) or f"; it takes {', '.join(options)}"
                refuse(f"`{cls.__name__}` has no option `{key}`{near}")
        given = cls._configure(**{key: firsts.pop(key) for key in options if key in firsts})
        kind: Any = type(cls.__name__, (cls,), {**given, "__module__": cls.__module__})
        return super(Store, kind).many(count, symmetric, name=name, **firsts)

    @classmethod
    def _omissions(cls) -> list[str]:
        """What the real server may do, and the model does not. Reports print it beside the verdicts."""
        return []

    @classmethod
    def _for_label(cls, request: Any) -> Any:
        return request

    @classmethod
    def _named(cls, value: Any) -> Any:
        """A command or a timer, encoded, with names in the place of its nodes."""
        return _with_names(encode(value))

    @classmethod
    def _text(cls, what: str, value: Any) -> str:
        label = _ask(cls._kind, "label", {what: cls._named(value)})["label"]
        return re.sub(r"(?<=lease )Id\((\d+)\)", lambda found: repr(context.nodes[int(found[1])]), label)

    @classmethod
    def _label(cls, name: str, arguments: Json) -> Any:
        if name == "expiry":
            return cls._text("timer", arguments["timer"])
        if name in ("execute", "execute_blocking") and arguments["request"] is not None:
            return cls._text("command", cls._for_label(arguments["request"]))
        closed = {"end_session": "closes its connection", "disconnected": "connection closed"}
        return {"execute_blocking": "next event", "fsync": "fsync", **closed}.get(name)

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
        is_first = self.stored is None
        self._act("restart", {})
        for request in self._first_commands if is_first else ():
            self._execute_now(request, ("here", "as_is"))
        context.effects[:] = [it for it in context.effects if it[0] == "set_timer" and "Fsync" not in it[1]]
        if is_first:
            self._save()

    def execute(self, request: Any, form: Any, session: Any = None, opens: str | None = None) -> None:
        """The handler of all commands."""
        fields = {"command": encode(request), "session": encode(session), "opens": opens}
        self._act("call", {**fields, "client": encode(self.sender), "caller": encode((defer(), *form))})

    def execute_blocking(self, request: Any, form: Any, session: Any = None, opens: str | None = None) -> None:
        self.execute(request, form, session, opens)

    def end_session(self, session: Any) -> None:
        self._act("close", {"client": encode(self.sender), "session": encode(session)})

    def disconnected(self) -> None:
        self._act("close", {"client": encode(self.sender)})

    def expiry(self, timer: Any) -> None:
        self._act("expire", {"timer": encode(timer)})

    def fsync(self) -> None:
        self._save()

    def _execute_now(self, request: Any, caller: Any) -> Any:
        fields = {"client": encode(self.sender or self.me), "caller": encode(caller), "command": encode(request)}
        for reply in self._act("call", fields):
            return _result(*reply)
        refuse("a method of a store runs in one step, so it cannot wait for a lock or a message; do that in the client")

    def _act(self, action: str, fields: Json) -> list[Any]:
        """Carries out an action. Returns the reply to a command of the running method."""
        before = encode(self.stored)
        done = _run(self._kind, action, {**fields, "stored": before, "live": self.live.json})
        self.stored, self.live = decode(done["stored"]), Opaque(done["live"])
        if encode(self.stored) != before:
            if self._durability == "always":
                self._save()
            elif self._durability == "everysec":
                self.set_timer(self.fsync)
        # Without a note, a report would show the field `stored`.
        if done["changes"] or all(effect[:1] != ["note"] for effect in context.effects):
            context.effects[:] = [effect for effect in context.effects if effect != ["note", ""]]
            emit("note", done["changes"])
        for timer, *ms in done["timers"]:
            if ms:
                self.set_timer(self.expiry, decode(timer), ms=(ms[0], ms[1]))
            else:
                self.cancel_timer(self.expiry, decode(timer))
        replies = list(_replies(done))
        for caller, outcome in replies:
            if caller[0] != "here":
                _pass_on(caller, outcome)
        return [reply for reply in replies if reply[0][0] == "here"]

    def _save(self) -> None:
        """A step has one save, before all its replies, so that a crash cannot split a script."""
        context.effects[:] = [["save", self._disk()], *(it for it in context.effects if it[:1] != ["save"])]
