"""What tells a call from the earlier ones with its tag, where the network makes copies.

A copy of an answer may arrive at any time, so a free tag says nothing. A counter would make the states of a loop
infinite. The identity is what the call was made from instead: two calls share it only if the same task makes the same
request, with the same variables and fields.
"""

from __future__ import annotations

from zlib import crc32

from .._context import context
from .._declare import declared
from .._frames import Frame
from .._values import Seen, canonical, decode, fields_of
from .waits import running
from .writer import Writer

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

    from .task import Task


def identity(task: Task | None, request: dict[str, Any]) -> tuple[Any, ...]:
    """The node that the task serves, those in the arguments, and a checksum. Empty if the tag is used only once."""
    if task is not None and task.key is None:  # It has ended, and has left a call behind.
        task = None
    if task is not None and not may_recur(task):
        return ()
    seen = Seen()
    origin: list[Any] = [request, fields_of(running.node, seen), running.loop.action_counts]
    if task is not None:
        writer = Writer(running.node, seen, with_keys=False)
        origin += writer.attributes(task), writer.shared
    # Symmetry cannot rename a node inside of a checksum.
    roles = {role["name"] for role in declared["roles"] if role["symmetric"]}
    checksum = crc32(canonical(origin, [it._id for it in context.nodes if it._role_name in roles]).encode())
    (arguments,) = request.values()
    nodes = [decode(it) for _, it in sorted(arguments.items()) if isinstance(it, dict) and "#node" in it]
    return running.node.sender if task is None else task.key[1], *nodes, checksum


def may_recur(task: Task) -> bool:
    """Whether a task with this key can come to this position again."""
    return not task.is_main() or _is_in_loop(task)


def _is_in_loop(task: Task) -> bool:
    coroutine = task.coroutine
    while coroutine is not None:
        if isinstance(coroutine, Frame) and coroutine.block and coroutine.plan.stops[coroutine.block].recurs:
            return True
        coroutine = coroutine.inner
    return False
