"""A read that a loop repeats replaces the attempt that the loop has given up.

That attempt can change no node, and neither can its answer. So the retry takes its tag, and the cluster removes both
messages: they have the same *slot*. A client that polls a dead server then has finitely many states, without a bound.

Code of the model may fail in a later state of the server. So of the requests that run such code, only equal ones
replace each other, and the first is never replaced. It can arrive in any state, and each arrival verifies that it only
reads.
"""

from __future__ import annotations

from .._context import context
from .._environment import settings
from .._values import canonical, encode
from .identity import may_recur
from .names import read_tag
from .waits import RETURN, running

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

    from .names import Tag
    from .task import Task

    Json = dict[str, Any]

SLOT = "~slot"
_REPLACES = "~replaces"
"""Marks a request to code of the model that has replaced another."""


def as_read(task: Task | None, place: str, to: Any, request: Json, tags: dict[Tag, Any]) -> tuple[Tag, Json] | None:
    """The tag and the marked request, if the call is a read that its task may give up and repeat.

    `tags` has the future of each open call to that peer, or None if it is abandoned.
    """
    me = running.node.me
    if not settings.replaces_reads or task is None or not _may_retry(task) or settings.may_copy(me, to):
        return None
    from .reads import classify

    ((name, fields),) = request.items()
    if (read := classify(to._role, name, fields)) is None:
        return None
    # Symmetry cannot rename a node inside of a text.
    signature = canonical(read.signature, [me._id]) if read.signature else ""
    if "#node" in signature:
        return None
    number = 0
    is_first = read.runs_model
    while (tag := read_tag(place, number, signature, task.key)) in tags and (tags[tag] is not None or is_first):
        is_first &= tags[tag] is not None
        number += 1
    marks = {_REPLACES: True} if read.runs_model and tag in tags else {}
    return tag, {name: {**fields, **marks, SLOT: encode((me, running.loop.restarts, tag))}}


def _may_retry(task: Task) -> bool:
    """A task that another has started may end at the deadline of that one."""
    return task.key is not None and may_recur(task) and bool(task.deadlines or not (task.is_main() or task.reply))


def verified(request: Json, outcome: Json) -> Json:
    """Passes the slot of a read on to its answer. If the step does more than answer, the run has reached a bound."""
    if request["op"] != "message":
        return outcome
    ((name, fields),) = request["value"].items()
    if name == RETURN or SLOT not in fields:
        return outcome
    effects = [it for it in outcome["effects"] if it[0] not in ("caveat", "note")]
    answers = [it[2][RETURN] for it in effects if it[:2] == ["send", request["from"]] and RETURN in it[2]]
    answers = [it for it in answers if it["await"] == fields["await"]]
    for answer in answers:
        answer[SLOT] = fields[SLOT]
    # A store may open a session at any request, and does so for the retry too.
    is_store = context.nodes[request["node"]]._role._is_store
    if answers and (is_store or len(effects) == 1 and canonical(outcome["state"]) == canonical(request["state"])):
        return outcome
    problem = f"a loop may repeat `{name}`, which looks like a read and has an effect"
    bound = ["caveat", "default-bound", f"{problem}. Let the handler assign a field, so that it counts as a write"]
    if _REPLACES in fields:
        return {"state": request["state"], "effects": [bound, ["cut"]]}
    return {**outcome, "effects": [*outcome["effects"], bound]}
