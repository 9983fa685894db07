"""The names of tasks and of their calls.

A name says what a task is for. With the lowest free number instead, a state would record which task came first,
although no program can tell: four tasks of 12 states each would give their node thousands. So a server without fields
has as many states as one node for each request. Names are tuples and no checksums, so symmetry renames their nodes.

| name | parts |
|---|---|
| the key of a task | its function, the sender that it serves, a number, and its origin if it has one |
| an origin | the tag of the request and the restarts of its caller; or None and the arguments of a one-way message |
| the tag of a call | the position of the task with a number; for any task but `run`, that and its key |

The numbers alone keep names apart: each is the lowest that is free. So the other parts affect counts, and no verdict.
"""

from __future__ import annotations

from .._values import NodeId

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

    Key = tuple[Any, ...]
    Tag = str | tuple[str, Key]
    Origin = tuple[Any, ...] | None

MAIN = ("run", None, 0)
_READ = "#read"
_CALLERS_MAX = 3
"""How many tasks of a chain of calls an origin names."""


def task_key(name: str, sender: Any, number: int, origin: Origin) -> Key:
    return (name, sender, number, origin) if origin else (name, sender, number)


def origin_of(key: Key) -> Origin:
    return key[3] if len(key) > 3 else None


def _request_of(key: Key) -> Origin:
    """The origin of a task that serves a call."""
    origin = origin_of(key)
    return origin if origin and origin[0] is not None else None


def origin_of_request(reply: tuple[Any, ...]) -> Origin:
    """Takes the result of `reply_to`. Calls that go round in a circle must not give ever longer names."""
    _, _, tag, stamp = reply
    callers = _callers(tag)
    if len(callers) > _CALLERS_MAX or any(it[0] == callers[0][0] for it in callers[1:]):
        return origin_of(callers[0])
    return tag, stamp[0] if isinstance(stamp, tuple) else stamp


def origin_of_message(node: Any, arguments: dict[str, Any]) -> Origin:
    """In a node with fields, the task may long outlive the message, as a leader outlives the last vote."""
    values = [repr(it) if type(it) is bool else it for _, it in sorted(arguments.items())]  # True would equal 1.
    simple = [it for it in values if type(it) in (int, str) or isinstance(it, NodeId)]
    return (None, *simple) if simple and not node._fields else None


def _callers(tag: Tag) -> list[Key]:
    """The task that has made a call, the task that has called that one, and so on."""
    key = task_of(tag)
    if key is None:
        return []
    request = _request_of(key)
    return [key, *(_callers(request[0]) if request else ())]


def call_tag(place: str, number: int, key: Key | None) -> Tag:
    text = f"{place}#{number}" if number else place
    return text if key is None or key == MAIN else (text, key)


def read_tag(place: str, number: int, signature: str, key: Key) -> Tag:
    """Reads have tags of their own, which a retry may take again."""
    return call_tag(f"{place}{_READ}{signature}", number, key)


def is_of_read(tag: Tag) -> bool:
    return _READ in (tag if isinstance(tag, str) else tag[0])


def task_of(tag: Tag) -> Key | None:
    return None if isinstance(tag, str) else tag[1]


def place_of(tag: Tag) -> str:
    """The position of the task that has made a call."""
    return (tag if isinstance(tag, str) else tag[0]).partition("#")[0]


def hanging_up(tag: Tag) -> Tag:
    """The tag of the call that ends a blocking one."""
    return f"!{tag}" if isinstance(tag, str) else (f"!{tag[0]}", tag[1])


def shown(key: Key) -> str:
    """A task as readers see it: `order for client0`, or `reserve for api for client0`."""
    name, sender, number = key[:3]
    request = _request_of(key)
    served = [sender, *(it[1] for it in (_callers(request[0]) if request else ()))]
    return str(name) + (f" {number + 1}" if number else "") + "".join(f" for {it}" for it in served if it)
