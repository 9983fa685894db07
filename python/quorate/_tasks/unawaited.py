"""Takes an answer that no task awaits, without decoding the tasks.

With timeouts and crashes such answers are about half of all messages. One to an abandoned call frees its tag, and one
from before a restart changes nothing. No task can notice either, so the step has no effects.
"""

from __future__ import annotations

from .excess import BEHIND
from .waits import RETURN

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

    Json = dict[str, Any]


def loop_after_unawaited(request: Json, loop: Json) -> Json | None:
    """The encoded loop of the node after a message. None unless that is such an answer."""
    fields = request["value"].get(RETURN)
    # The client library of a store sees each answer, and the bound on abandoned calls each step.
    if fields is None or "clients" in loop or BEHIND in request["state"]:
        return None
    # Where the network makes copies, the stamp is also a part of the key.
    stamp = fields.get("~id", 0)
    if type(stamp) is not int:
        return None
    if stamp != loop.get("restarts", 0):
        return loop

    key = {"#tuple": [{"#node": request["from"]}, fields["await"]]}
    abandoned = loop.get("abandoned", {}).get("#set", [])
    if key not in abandoned:
        return None

    rest = [it for it in abandoned if it != key]
    others = {name: value for name, value in loop.items() if name != "abandoned"}
    return {**others, "abandoned": {"#set": rest}} if rest else others
