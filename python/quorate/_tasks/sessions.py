"""Keeps the names of sessions apart.

A session has the name of its task, so that a loop has finitely many states. But it can outlive that task, and a task
can open several. Which ones a node still holds is known only when its state is written. So a new session that has the
name of one of them gets a number then, before its first request leaves.
"""

from __future__ import annotations

from .._context import context
from .._values import Handle, decode, encode, members
from .names import origin_of

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Iterator
    from typing import Any

    from .names import Key
    from .writer import Writer


class Named:
    """What the scheduler knows of a session."""

    store: Any
    name: tuple[Any, ...]
    """The restarts of its node, its task, a count, and its purpose."""
    is_open: bool
    is_replaced = False
    """Whether its task has opened another in its place."""


def task_of_session(name: tuple[Any, ...]) -> Key:
    key: Key = decode(name[1][-1].json) if origin_of(name[1]) else name[1]
    return key


def of_tasks(writer: Writer) -> list[tuple[Named, Key | None]]:
    """The sessions that tasks hold, each with the first of those."""
    return [(value, owner) for value, _, owner in writer.seen.values() if isinstance(value, Named)]


def _of_fields(value: Any) -> Iterator[tuple[Named, None]]:
    if isinstance(value, Named):
        yield value, None
    elif not isinstance(value, Handle):
        for _, part in members(value):
            yield from _of_fields(part)


def rename_apart(opened: list[Named], writer: Writer) -> bool:
    """Numbers the sessions of this step whose names are held. Whether there was one."""
    if not opened:
        return False
    held = [*of_tasks(writer), *_of_fields(writer.node)]
    has_renamed = False
    for session in opened:
        others = [(it, owner) for it, owner in held if it is not session and it.store is session.store]
        for request in _first_requests(session):
            if request["opens"] == "once":  # The store refuses a transaction inside another of the same task.
                others = [(it, owner) for it, owner in others if it.is_open and owner != task_of_session(it.name)]
            taken = [it.name for it, _ in others if not it.is_replaced]
            restarts, task, count, *purpose = session.name
            number = 0
            while session.name in taken:
                number += 1
                session.name = restarts, task, (count, number), *purpose
                request["session"] = encode(session.name)
                has_renamed = True
    return has_renamed


def _first_requests(session: Named) -> list[dict[str, Any]]:
    sent = [fields for it in context.effects if it[:2] == ["send", session.store._id] for fields in it[2].values()]
    return [it for it in sent if it.get("opens") in ("again", "once") and it.get("session") == encode(session.name)]
