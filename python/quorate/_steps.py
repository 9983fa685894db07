"""The steps of nodes, and how reports show their events."""

from __future__ import annotations

from . import _tasks
from ._context import context, emit, refuse
from ._history import kinds
from ._nodes import RETURN, SAVE_ENDS, corruptions, deliver, labels, parameters
from ._values import decode, encode_named, fields_of, restore

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

    Json = dict[str, Any]


def step(request: Json) -> Json:
    op, me = request["op"], context.nodes[request["node"]]
    state = request.get("state") or request.get("disk") or {}
    node, waiting, value = restore(me._role, state), state.get("_run"), request.get("value", {})
    object.__setattr__(node, "me", me)
    object.__setattr__(node, "sender", context.nodes[request["from"]] if op == "message" else None)
    seen: set[int] = set()
    context.effects = []
    _tasks.unawaited.clear()
    if op in ("start", "tick"):
        context.function = handler = node.start if op == "start" else node.on_tick
        handler()
        if op == "start" and "run" in node._methods:
            waiting = _tasks.begin(node, seen)
    elif "end" in value.get(RETURN, ()):
        outcome, is_stored = SAVE_ENDS[value[RETURN]["end"]]
        if is_stored:
            emit("save", value[RETURN]["disk"])
        context.function = node._handlers[value[RETURN]["call"]]
        context.function(node, outcome)
    elif RETURN in value:
        waiting = _tasks.proceed(node, waiting, value[RETURN], seen)
    else:
        result = deliver(node, value)
        ((tag, arguments),) = value.items()
        if "await" in arguments and not _tasks.unawaited:
            answer = {"await": arguments["await"], "call": tag, **encode_named({"value": result})}
            emit("send", request["from"], {RETURN: answer})
    if _tasks.unawaited:
        refuse("a call of an `async def` or of `choose` lacks its `await`, which only `run` and its helpers can use")
    if op == "tick" and context.effects:
        refuse("`on_tick` may only change fields")
    fields = fields_of(node, seen)
    if op != "start" and waiting != state.get("_run") and all(effect[0] != "note" for effect in context.effects):
        # Without a note, a report would show that `_run` has changed.
        changed = [name for name, value in fields.items() if value != state[name]]
        emit("note", ", ".join(f"{name} {decode(state[name])!r} -> {decode(fields[name])!r}" for name in changed))
    return {"state": {**fields, "_run": waiting} if waiting else fields, "effects": context.effects}


def _arguments(fields: Json) -> Json:
    return {name: decode(value) for name, value in fields.items() if name != "await"}


def corrupt(request: Json) -> Json:
    ((tag, fields),) = request["value"].items()
    context.function = function = corruptions.get(context.nodes[request["node"]]._role._handlers.get(tag))
    changes = [encode_named(change) for change in function(**_arguments(fields))] if function else []
    if not all(change.keys() <= fields.keys() for change in changes):
        refuse("a corruption may change only the arguments of the message")
    return {"messages": sorted(({tag: {**fields, **change}} for change in changes), key=repr)}


def label(request: Json) -> Json:
    ((tag, fields),) = request["value"].items()
    if tag == RETURN and "end" in fields:
        outcome, is_stored = SAVE_ENDS[fields["end"]]
        return {"label": f"save {outcome}, {'stored' if is_stored else 'not stored'}"}
    arguments = _arguments(fields)
    own = [context.nodes[request["node"]]._role] if "node" in request else [kinds["object"]]
    owners = [ref._role for ref in context.nodes] if tag == RETURN else own
    name = fields.get("call") if tag == RETURN else tag
    method = next((owner._handlers[name] for owner in owners if name in owner._handlers), None)
    if method is None:
        return {"label": f"choose {arguments['value']!r}"}
    if tag == RETURN:
        return {"label": f"{method.__name__} returns" + ("" if fields["value"] is None else f" {arguments['value']!r}")}
    if method in labels:
        return {"label": labels[method].format(**arguments)}
    names = dict.fromkeys([*(name for name in parameters(method)[1] if name in arguments), *arguments])
    return {"label": f"{method.__name__}({', '.join(f'{name}={arguments[name]!r}' for name in names)})"}
