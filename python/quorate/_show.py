"""A node as readers see it: its fields, its tasks with their variables, and the sessions of a database."""

from __future__ import annotations

from enum import Enum

from ._ambient import UniqueToken
from ._context import context, suggestion
from ._frames import Frame
from ._nodes import Node, Ref, labels
from ._steps import TASKS
from ._tasks import names
from ._tasks.calls import Asking
from ._tasks.reader import Reader
from ._tasks.task import Task
from ._tasks.waits import running
from ._values import decode, encode, restore

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Iterable, Iterator
    from typing import Any

    Json = dict[str, Any]

_VALUE_CHARS_MAX = 400
_DEPTH_MAX = 4
"""A variable may contain itself."""
_PLAIN = (type(None), UniqueToken, int, float, str, bytes, range, Ref, Enum, BaseException)
_FURTHER_PARTS = {
    "redis": {"ttl": "full_ttl_ms", "left_ms": "left_ms"},
    "etcd": {"leases": "leases", "revision": "revision"},
}
"""By kind of store: what it may keep besides its contents, and the name that readers see."""


def show(request: Json) -> Json:
    """`state` may also be a disk, which has only the durable fields."""
    state = request["state"]
    me = context.nodes[request["node"]]
    running.node = node = restore(me._role, state)
    object.__setattr__(node, "me", me)
    fields = {name: value for name, value in state.items() if name != TASKS}
    tables = []
    if getattr(me._role, "_is_store", False):
        from .stores._node import Store

        fields = {**_contents(node), **{name: value for name, value in fields.items() if name not in Store._fields}}
        tables = _sessions(node)
    loop = Reader(node, state[TASKS]).read() if TASKS in state else None
    tasks = [shown for task in (loop.ordered() if loop else ()) if (shown := _task(task))]
    used_up = _used_up(node, loop.action_counts) if loop else []
    return {"fields": fields, "label": _lane_label(node, state), "tasks": tasks, "tables": tables, "used_up": used_up}


def _used_up(node: Node, counts: dict[str, int]) -> list[str]:
    """The actions whose `when` is true, and that have run as many `times` as they may."""
    actions = {name: node._actions[name] for name, count in counts.items() if node._actions[name].times == count}
    try:
        return [name for name, action in actions.items() if action.when is not None and action.when(node)]
    except Exception:
        # No search has called that `when` in this state, so its failure is no result.
        return []


def _lane_label(node: Node, state: Json) -> str | None:
    """The `@label` of the role. It is empty while a field lacks the part that it names, as `{vote[1]}` of None."""
    text = next((labels[role] for role in type(node).__mro__ if role in labels), None)
    if text is None:
        return None
    fields = _LabelFields({name: getattr(node, name) for name in state if name != TASKS})
    try:
        return text.format_map(fields)
    except (AttributeError, LookupError, TypeError):
        return ""
    except ValueError as error:
        return f"@label: {error}"


class _LabelFields(dict[str, object]):
    def __missing__(self, name: str) -> object:
        raise ValueError(f"no field `{name}`{suggestion(name, self)}")


def variables(values: Iterable[tuple[str, Any]]) -> list[tuple[str, str]]:
    """The names and texts of the model's own variables. The node itself is shown elsewhere."""
    own = [(name, value) for name, value in values if name.isidentifier() and not name.startswith(("_quorate", "__"))]
    texts = [(name, _text(value)) for name, value in own if not isinstance(value, Node)]
    return [(name, text if len(text) <= _VALUE_CHARS_MAX else text[:_VALUE_CHARS_MAX] + "…") for name, text in texts]


def _text(value: Any, depth: int = 0) -> str:
    """Like `repr`, but equal in all processes: without addresses, and with sets and dicts in order."""
    if isinstance(value, _PLAIN):
        return repr(value)
    if depth == _DEPTH_MAX:
        return "…"

    def part(inner: Any) -> str:
        return _text(inner, depth + 1)

    kind = type(value)
    if isinstance(value, dict):
        return "{" + ", ".join(sorted(f"{part(key)}: {part(item)}" for key, item in dict.items(value))) + "}"
    if isinstance(value, set | frozenset):
        # Iterating over a set of the model would ask the search for an order.
        items = set.__iter__(value) if isinstance(value, set) else frozenset.__iter__(value)
        return "{" + ", ".join(sorted(map(part, items))) + "}" if value else "set()"
    if isinstance(value, list):
        return f"[{', '.join(map(part, value))}]"
    if kind is tuple:
        return f"({', '.join(map(part, value))}{',' * (len(value) == 1)})"
    if kind.__module__.startswith("quorate.") and "__repr__" in vars(kind):
        return repr(value)
    if isinstance(value, tuple) and hasattr(value, "_asdict"):
        attributes = value._asdict()
    elif callable(value) or kind.__module__.partition(".")[0] in ("quorate", "builtins", "itertools"):
        return f"<{kind.__name__.lstrip('_')}>"
    elif hasattr(value, "__dict__") or "__repr__" not in vars(kind):
        attributes = getattr(value, "__dict__", {})
    else:
        return repr(value)
    return f"{kind.__name__}({', '.join(f'{name}={part(item)}' for name, item in attributes.items())})"


def _frames(task: Task) -> Iterator[Frame]:
    """The suspended functions of the model, outermost first."""
    inner = task.coroutine
    while inner is not None:
        if isinstance(inner, Frame) and inner.block is not None and inner.plan.path in context.files:
            yield inner
        inner = inner.inner


def _bound(frame: Frame) -> Iterator[tuple[str, Any]]:
    """A state keeps only the variables that the function may read again."""
    for name, cell in frame.cells().items():
        try:
            yield name, cell.cell_contents
        except ValueError:
            continue


def _task(task: Task) -> Json | None:
    """None for a task that runs only code of the library."""
    frames = list(_frames(task))
    place = frames[-1].place() if frames else None
    if place is None:
        return None
    path, line = place
    file = context.files[path]
    found = variables(_bound(frames.pop()))
    for caller in reversed(frames):
        function = caller.plan.name.rpartition(".")[2].rstrip("'")
        found += [(f"{function}.{name}", text) for name, text in variables(_bound(caller))]
    sender = task.key[1]
    return {
        "name": task.name + (f" for {sender}" if sender else ""),
        "file": file,
        "line": line,
        "text": context.texts[file].split("\n")[line - 1].strip(),
        "locals": found,
        "awaits": sorted({str(peer) for peer in _awaited(task, set())}),
    }


def _awaited(task: Task, seen: set[int]) -> Iterator[Ref]:
    """The nodes whose answers a task waits for, also through other tasks."""
    seen.add(id(task))
    for part in task.wait.parts() if task.wait is not None else ():
        if isinstance(part, Asking):
            yield from running.loop.calls.peers(part)
        elif isinstance(part, Task) and id(part) not in seen:
            yield from _awaited(part, seen)


def _contents(store: Any) -> Json:
    if store.stored is None:
        return {}
    name = store._shown_as["stored"]
    parts = _FURTHER_PARTS.get(store._kind, {})
    further = {shown: encode(store._contents[part]) for part, shown in parts.items() if part in store._contents}
    return {name: encode(getattr(store, name)), **further}


def _sessions(store: Any) -> list[Json]:
    """The table of a database's open transactions, if it has any."""
    if store._kind != "sql" or store.live.json is None:
        return []
    from .stores._node import _ask

    answer = _ask("sql", {"action": "activity", "stored": encode(store.stored), "live": store.live.json})
    rows = [
        [
            _session(*session),
            status,
            "\n".join(f"{table}[{key!r}]" for table, key in locks),
            "\n".join(_write(*write) for write in writes),
            _session(*blocker) if blocker else "",
        ]
        for session, status, locks, writes, blocker in decode(answer["activity"])
    ]
    columns = ["session", "status", "locks", "uncommitted", "waits for"]
    return [{"title": "open transactions", "columns": columns, "rows": rows}] if rows else []


def _session(client: Ref, number: int, task: Any = None) -> str:
    return str(client) + (f" ({names.shown(task)})" if task else "") + (f" #{number + 1}" if number else "")


def _write(table: str, key: Any, columns: Json | None) -> str:
    if columns is None:
        return f"deletes {table}[{key!r}]"
    values = sorted(f"{name}={_text(value)}" for name, value in dict.items(columns))
    return f"{table}[{key!r}] {', '.join(values)}".rstrip()
