"""Keeps apart the tasks that only their own answers and timers can affect.

Quorate leaves them out of a step, and so calls the model once for all their states (`src/external/dormant.rs`). Tasks
that share an object, or refer to one another, form a group. It is *dormant* if no field reaches it, it holds no part of
a field, and each of its tasks waits for an answer, a timer or another of them.

So a step may see a loop without some tasks and their calls. Code that depends on those must say so with `Loop.touch`.
"""

from __future__ import annotations

from .._values import decode, encode
from .names import task_of
from .sessions import of_tasks, task_of_session
from .task import key_of
from .waits import RETURN

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

    from .names import Key
    from .writer import Writer

    Json = dict[str, Any]


def addressee(value: Json) -> Any:
    """The encoded key of the task that an answer, a timer or an option is meant for."""
    ((tag, fields),) = value.items()
    if tag == RETURN and "call" in fields and "await" in fields:
        return encode(task_of(decode(fields["await"])))
    return encode(key_of(fields)) if "~task" in fields else None


def dormant_groups(loop: Any, writer: Writer) -> list[set[Key]]:
    """The keys in each group, once `writer` has written the loop. They include the keys in the tags of its calls."""
    idle = {key for key, task in loop.tasks.items() if _is_idle(task, writer.node)}
    # The client library of a store looks at all open calls.
    if not idle or loop.clients or writer.node._is_store:
        return []
    ties = [*writer.ties, *((key, key if key in idle else None) for key in loop.tasks)]
    # A later task with the same key must see that the name is held.
    ties += [(owner, task_of_session(session.name)) for session, owner in of_tasks(writer)]
    for key, asking in loop.calls.open.items():
        if id(asking) in writer.seen:
            ties.append((writer.seen[id(asking)][2], None if key in loop.calls.excess else task_of(key[1])))
        elif writer.holds(asking):
            ties.append((None, task_of(key[1])))
    groups: list[set[Any]] = []
    for tie in ties:
        joined = set(tie).union(*(it for it in groups if not it.isdisjoint(tie)))
        groups = [*(it for it in groups if it.isdisjoint(tie)), joined]
    return [it for it in groups if None not in it]


def _is_idle(task: Any, node: Any) -> bool:
    """An action is enabled only while it has no task."""
    is_waiting = task.wait is not None and task.wait.is_passive and not task.wait.is_over()
    return is_waiting and not task.is_main() and task.name not in node._actions
