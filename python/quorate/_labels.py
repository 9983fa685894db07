"""How reports show messages, timers and options."""

from __future__ import annotations

import re

from ._ambient import RANKS
from ._context import context
from ._environment import NOTICE
from ._history import kinds
from ._nodes import RETURN, SAVE_ENDS, labels, parameters
from ._tasks.calls import HANG_UP
from ._tasks.names import MAIN, shown
from ._tasks.retries import GIVE_UP, REPEAT, TIME_OUT, TIME_OUT_FINALLY
from ._tasks.task import key_of
from ._values import decode, decode_error

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

    Json = dict[str, Any]

_EVENTS = {"Resume": "continues", "Timeout": "times out", "Wake": "wakes"}
_NAMES = {
    RETURN: "answer",
    "Resume": "turn of a task",
    "Timeout": "deadline",
    "Wake": "sleep",
    "Disconnected": "closed connection",
}
"""What diagnoses call the messages, timers and fields of the library."""
_STORE_NAMES = {
    "Execute": "command",
    "ExecuteBlocking": "blocking command",
    "ContinueCommand": "next row of a statement",
    "EndSession": "end of a session",
    "MissPings": "missed pings",
    "Expiry": "time to live",
    "Disconnected": "closed connection",
    "Fsync": "fsync",
    "live": "sessions",
}


def arguments_of(fields: Json) -> Json:
    """The arguments in a message, without what the library has added."""
    return {name: decode(value) for name, value in fields.items() if name != "await" and name[0] != "~"}


def action_of(fields: Json) -> str | None:
    """The action that a timer belongs to. Those with the same `~action` share their fairness."""
    return fields.get("~action") or fields.get("~each")


def label(request: Json) -> Json:
    ((tag, fields),) = request["value"].items()
    if tag == HANG_UP or tag == RETURN and fields.get("call") == HANG_UP:
        return {"label": "stops waiting" if tag == HANG_UP else "done"}
    if tag in (TIME_OUT, TIME_OUT_FINALLY):
        return {"label": f"its call to {decode(fields['~call'])[0]} times out"}
    if tag in (GIVE_UP, REPEAT):
        return {"label": f"{'gives up' if tag == GIVE_UP else 'repeats'} its call to {decode(fields['~call'])[0]}"}
    if tag == RETURN and "call" in fields and "end" not in fields:
        text = _answer(fields, _roles(request.get("from")))
    elif "~for_client" in fields:
        text = decode(fields["text"])
    elif RANKS in fields:
        text = f"its tokens get the ranks {list(decode(fields[RANKS]))}"
    elif tag == RETURN or "~task" in fields:
        text = _event(tag, fields)
    else:
        text = message_label(tag, fields, _roles(request.get("node")))
    caption = {"label": _without_addresses(text)}
    if text is not None and action_of(fields):
        caption["kind"] = "action"
    for role in _roles(request.get("node")):
        if role._handlers.get(tag) in labels and "~task" not in fields:
            caption["full"] = _without_addresses(_call(role._handlers[tag], arguments_of(fields)))
    return caption


def _without_addresses(text: str | None) -> str | None:
    """An object without a `repr` of its own would show its address."""
    return text and re.sub(r"<(?:function )?(?:[\w<>]+\.)*(<lambda>|\w+)(?: object)? at 0x\w+>", r"\1", text)


def declarations(role: Any) -> Json:
    """The keys of a role's description that only reports use."""
    names = {tag: name for tag, name in _NAMES.items() if tag not in role._handlers}
    if not role._is_store:
        return {"fields": list(role._fields), "names": names}
    return {"store": role._kind, "names": {**names, **_STORE_NAMES, **role._shown_as}, "tokens": role._tokens}


def _roles(node: int | None) -> list[Any]:
    """The classes that may have the handler. Without a node it is an operation of the sequential object."""
    if node is not None:
        return [context.nodes[node]._role]
    return [*filter(None, [kinds.get("object")]), *(ref._role for ref in context.nodes)]


def _event(tag: str, fields: Json) -> str:
    if "end" in fields:
        outcome, is_stored = SAVE_ENDS[fields["end"]]
        return f"save {outcome}, {'written' if is_stored else 'not written'}"
    key = key_of(fields)
    task = shown(key)
    if "~order" in fields:
        return f"{task} gets the answers in the order {decode(fields['value'])!r}"
    if tag == RETURN:
        return f"{'choose' if key == MAIN else task + ' chooses'} {decode(fields['value'])!r}"
    return f"{task} {_EVENTS[tag]}"


def _answer(fields: Json, roles: list[Any]) -> str | None:
    role = next((role for role in roles if fields["call"] in role._handlers), None)
    if role is None:
        return None
    name, value = role._handlers[fields["call"]].__name__, decode(fields.get("value"))
    error = decode_error(fields["error"]) if "error" in fields else None
    if own := hasattr(role, "_label_answer") and role._label_answer(name, value, error):
        return str(own)
    if error is not None:
        return f"{name} raises {error!r}".removesuffix("()")
    is_shown = value is not None or _has_result(role._handlers[fields["call"]])
    return f"{name} returns" + (f" {value!r}" if is_shown else "")


def _has_result(method: Any) -> bool:
    """Whether a method can return something other than `None`, which then is an answer too."""
    from dis import get_instructions

    previous = None
    for step in get_instructions(parameters(method)[0]):
        # The instruction that loads a constant depends on the version of Python. No variable is called `None`.
        is_after_none = previous is not None and previous.argrepr == "None"
        if step.opname == "RETURN_VALUE" and (step.is_jump_target or not is_after_none):
            return True
        if step.opname == "RETURN_CONST" and step.argval is not None:
            return True
        previous = step
    return False


def message_label(tag: str, fields: Json, roles: list[Any]) -> str | None:
    role = next((role for role in roles if tag in role._handlers), None)
    if role is None:
        return "disconnected()" if tag in NOTICE else None
    method, arguments = role._handlers[tag], arguments_of(fields)
    if method in labels:
        return labels[method].format(**arguments)
    if own := hasattr(role, "_label") and role._label(method.__name__, arguments):
        return str(own)
    return _call(method, arguments)


def _call(method: Any, arguments: Json) -> str:
    names = dict.fromkeys([*(name for name in parameters(method)[1] if name in arguments), *arguments])
    return f"{method.__name__}({', '.join(f'{name}={arguments[name]!r}' for name in names)})"
