"""ZooKeeper, with the names, arguments and results of kazoo.

Each node has one client for each ensemble. As in kazoo, it reconnects by itself, fires its watches when it loses the
connection, and opens a new session after one has expired. The server prompts it to reconnect, so that it needs no task.
What kazoo does in its own threads is a choice with one option: it opens the new session, or runs the next callback.
"""

from __future__ import annotations

import ast
from contextlib import suppress
from functools import cache

from .._context import PROPERTY, context, emit, refuse
from .._declare import chosen
from .._environment import NOTICE, milliseconds, note_duration, settings
from .._mentions import mentions
from .._nodes import Ref, local, message
from .._order import items_of
from .._tasks import send, spawn
from .._tasks.answers import ANY_ORDER
from .._tasks.waits import RETURN, current_loop, running, until
from .._values import decode, encode
from ._kazoo import (
    ConnectionClosedError,
    ConnectionLoss,
    NodeExistsError,
    NoNodeError,
    SessionExpiredError,
    WatchedEvent,
    ZnodeStat,
)
from ._node import Store, caveat, checked_count, command, form, observed_by, only_remote, take_detour

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable
    from typing import Any, ClassVar, Literal, overload

    from .._types import Reply

    Json = dict[str, Any]
    Watcher = Callable[["WatchedEvent"], Any] | None

_NOTIFICATIONS = {
    "RECONNECT": "is reachable again",
    "CONNECTED": "session resumed",
    "SUSPENDED": "closes the connection",
    "LOST": "session expired",
}
_STOPPED = "STOPPED"
"""The state of a client between `stop` and `start`."""
_NEW_SESSION = "opens a new session"
_CALLBACK = "runs the next callback of a watch"
_ORDERED_CHILDREN_MAX = 5
"""A step is computed once for each order of the children."""


@cache
def _has_bytes() -> bool:
    """Whether the model writes bytes as a literal, or decodes some."""
    nodes = (node for text in context.texts.values() for node in ast.walk(ast.parse(text)))
    return mentions.has_name("decode") or any(isinstance(it, ast.Constant) and type(it.value) is bytes for it in nodes)


def _data(value: Any) -> Any:
    """A node without data has "", which is b"" for a model that uses bytes, as kazoo does."""
    return b"" if value == "" and _has_bytes() else value


@form
def _znode(reply: Any, part: str, *_: Any) -> Any:
    """The further arguments are the session and the watch, for `_pass_on`."""
    if part == "done":
        return True
    value, stat = reply
    return value if part == "value" else (_data(value), ZnodeStat(*stat)) if part == "both" else ZnodeStat(*stat)


class _Client:
    """What the library keeps in a node. A callback is the name of one of its methods."""

    def __init__(self) -> None:
        self.session_number = 0
        self.state = "CONNECTED"
        self.listeners: list[str] = []
        self.watches: frozenset[tuple[str, bool, str]] = frozenset()
        """Each is a path, whether the watch is on its children, and a callback."""
        self.callbacks: list[tuple[str, WatchedEvent]] = []
        """Those of the watches that have fired, oldest first. They wait for kazoo's thread for callbacks."""

    def session_id(self) -> Any:
        return running.node.me, running.loop.restarts, self.session_number

    def enter(self, state: str) -> list[tuple[str, Any]]:
        """Returns the callbacks that are due, each with its argument, as the next methods do."""
        if self.state == _STOPPED:
            return []
        due = [(name, state) for name in self.listeners if state != self.state]
        self.state = state
        return due

    def suspend(self) -> list[tuple[str, Any]]:
        if self.state == "LOST":
            return []
        names = sorted(name for *_, name in items_of(self.watches))
        self.watches = frozenset()
        return self.enter("SUSPENDED") + [(name, WatchedEvent("NONE", "CONNECTING", None)) for name in names]

    def expire(self, store: Any) -> list[tuple[str, Any]]:
        """Until `renew`, calls still name the old session, and so fail."""
        due = self.suspend() + self.enter("LOST")
        _offer(store, _NEW_SESSION)
        return due

    def renew(self) -> list[tuple[str, Any]]:
        self.session_number += 1
        return self.enter("CONNECTED")

    def stop(self) -> list[tuple[str, Any]]:
        self.session_number += 1
        self.watches = frozenset()
        due = self.enter("LOST")
        self.state = _STOPPED
        return due

    def start(self) -> list[tuple[str, Any]]:
        if self.state != _STOPPED:
            return []
        self.state = "LOST"
        return self.enter("CONNECTED")

    def call_listeners(self, due: list[tuple[str, Any]]) -> list[tuple[str, Any]]:
        """Calls those that are plain methods, and removes one that returns True. Returns the other callbacks."""
        others = []
        for name, argument in due:
            if type(argument) is WatchedEvent or name in mentions.coroutines:
                others.append((name, argument))
            elif name in self.listeners and getattr(running.node, name)(argument) is True:
                self.listeners.remove(name)
        return others

    def announce(self, due: list[tuple[str, Any]]) -> None:
        """Calls listeners from a task."""
        for name, state in self.call_listeners(due):
            spawn(getattr(running.node, name)(state))

    def fire(self, kind: str, path: str) -> list[tuple[str, Any]]:
        on_path = sorted(it for it in items_of(self.watches) if it[0] == path)
        fired = [it for it in on_path if kind == "DELETED" or it[1] == (kind == "CHILD")]
        self.watches = self.watches.difference(fired)
        return [(name, WatchedEvent(kind, "CONNECTED", path)) for *_, name in fired]

    def queue_callbacks(self, store: Any, due: list[tuple[str, Any]]) -> list[tuple[str, Any]]:
        """Later answers can overtake the callback of a watch. Returns the listeners, which run at once."""
        if not store._role._has_late_callbacks:
            return due
        if events := [it for it in due if type(it[1]) is WatchedEvent]:
            if not self.callbacks:
                _offer(store, _CALLBACK)
            self.callbacks += events
        return [it for it in due if it not in events]

    def next_callback(self, store: Any) -> list[tuple[str, Any]]:
        due, self.callbacks = self.callbacks[:1], self.callbacks[1:]
        if self.callbacks:
            _offer(store, _CALLBACK)
        return due


def _offer(store: Any, step: str) -> None:
    """Lets the client library take a step of its own."""
    option = {"Notification": {"text": step, "~store": encode(store), "~for_client": step}}
    emit("choose", f"the client of {store} {step}", [option])


def _client(store: Any, method: str) -> _Client:
    client: _Client = current_loop().clients.setdefault(only_remote(store, method), _Client())
    return client


def _callback(method: Any) -> str:
    ((tag, _),) = running.node._own_call(method, (None,)).items()
    return str(running.node._handlers[tag].__name__)


def _path(path: str, keeps_end: bool = False) -> str:
    """kazoo adds the first slash, and removes the spare ones."""
    if type(path) is not str:
        refuse(f"a path of ZooKeeper is a string, not {path!r}")
    names = [name for name in path.split("/") if name]
    return "/" + "/".join([*names, ""] if keeps_end and path.endswith("/") else names)


def _ancestors(path: str) -> list[str]:
    """From the top, without the root."""
    return [path[:place] for place, char in enumerate(path) if char == "/" and place]


def _fail_open_calls(store: Any, are_answered: bool) -> None:
    calls = current_loop().calls
    for key in sorted((key for key in calls.open if key[0] is store), key=repr):
        keeps_tag = are_answered and key not in calls.excess
        calls.close(key, None, store._role._lost(f"the connection to {store} is lost"))
        if keeps_tag:
            calls.open[key] = None


def _session_for(store: Any, name: str) -> Any:
    client = _client(store, name)
    if client.state == _STOPPED and name not in ("Close", "Ping", "Resume"):
        raise ConnectionClosedError("the client is stopped")
    return client.session_id()


def _request(store: Any, part: str, request: Any, watch: Any = None) -> Reply[Any]:
    is_remote = type(store) is Ref and context.phase is not PROPERTY
    session = _session_for(store, request[0]) if is_remote else None
    return command(store, _znode, (session, request), part, session, watch)


def _read(store: Any, part: str, name: str, path: str, watch: Watcher) -> Reply[Any]:
    if watch is None:
        return _request(store, part, (name, _path(path), False))
    only_remote(store, "watch")
    return _request(store, part, (name, _path(path), True), (_path(path), name == "Children", _callback(watch)))


def _close(store: Any) -> Reply[Any] | None:
    """The request that ends the session. None if the client has no connection over which to send it."""
    state = _client(store, "stop").state
    if state == "CONNECTED":
        return _request(store, "done", ("Close",))

    # The server may have resumed the session already, and then sees the new connection close.
    if state == "SUSPENDED":
        send(_request(store, "done", ("Abandon",)))
    return None


async def _create_with_parents(store: Any, part: str, request: Any) -> Any:
    while True:
        with suppress(NoNodeError):
            return await _request(store, part, request)
        await store.ensure_path(request[1].rpartition("/")[0])


class ZooKeeper(Store):
    """`ZooKeeper.one(nodes={"/config": 1}, timeout=10)`.

    A session expires `timeout` seconds after its last request or ping, and up to `tick_time` later. So it lasts at
    least two thirds of `timeout` after its client has lost the connection. In each long pause of the check, one may
    also expire at any moment. `expiries` adds more of those.

    A read may be stale, as in an ensemble. `stale_reads=False` is a single server. Later answers may overtake the
    callback of a watch, as in kazoo. `late_callbacks=False` is a client that keeps their order. Both save many
    states. In timed mode a server may take any time to apply a write, or at most `longest_lag` seconds.

    `on_change` is as for Redis. It gets paths and data, also when the end of a session deletes a node.
    """

    _kind = "zookeeper"
    _shown_as = {"stored": "nodes"}
    _is_connected = _is_ordered = True
    _has_unordered_answers = True
    _has_late_callbacks: ClassVar[bool]

    @classmethod
    def _configure(
        cls,
        nodes: Any = None,
        timeout: float = 10,
        tick_time: float = 2,
        expiries: int = 0,
        stale_reads: bool = True,
        late_callbacks: bool = True,
        on_change: Any = None,
        longest_lag: float | None = None,
    ) -> Json:
        for name, flag in (("stale_reads", stale_reads), ("late_callbacks", late_callbacks)):
            if type(flag) is not bool:
                refuse(f"`{name}` is True or False, not {flag!r}")
        options = {
            "tick_time_ms": milliseconds(tick_time),
            "longest_lag_ms": None if longest_lag is None else milliseconds(longest_lag),
            "expiries": checked_count("expiries", expiries),
            "stale_reads": stale_reads,
        }
        for seconds in (timeout, tick_time, longest_lag or 0):
            note_duration(milliseconds(seconds))

        given = {_path(path): data for path, data in dict.items(nodes or {})}
        first = {parent: "" for path in given for parent in _ancestors(path)} | given
        return {
            "_first_stored": {"timeout": milliseconds(timeout)},
            "_first_commands": [(None, ("Create", path, first[path], (False, False))) for path in sorted(first)],
            "_options": options,
            "_has_late_callbacks": late_callbacks,
            **({"take_detour": take_detour} if expiries or chosen.get("pauses") else {}),
            **observed_by(on_change),
        }

    @classmethod
    def _lost(cls, message: str) -> Exception:
        return ConnectionLoss(message)

    @classmethod
    def _has_wider_races(cls) -> bool:
        return bool(cls._options["stale_reads"])

    @classmethod
    def _omissions(cls) -> list[str]:
        is_untimed = not settings.is_timed()
        return ["sessions that expire in a pause, beyond `--pauses` and `ZooKeeper.one(expiries=)`"] * is_untimed

    @classmethod
    def _countdown(cls) -> str:
        return "for-sessions"

    @classmethod
    def _value_of_entry(cls, entry: Any) -> Any:
        return _data(entry[0])

    @property
    def nodes(self) -> dict[str, Any]:
        """The data of each node but the root, by path."""
        return {path: _data(data) for path, (data, _) in sorted(dict.items(self._contents["nodes"])) if path != "/"}

    if TYPE_CHECKING:

        @overload
        def create(
            self,
            path: str,
            value: Any = ...,
            acl: None = ...,
            ephemeral: bool = ...,
            sequence: bool = ...,
            makepath: bool = ...,
            include_data: Literal[False] = ...,
        ) -> Reply[str]: ...

        @overload
        def create(
            self,
            path: str,
            value: Any = ...,
            *,
            ephemeral: bool = ...,
            sequence: bool = ...,
            makepath: bool = ...,
            include_data: Literal[True],
        ) -> Reply[tuple[str, ZnodeStat]]: ...

    @local
    def create(
        self,
        path: str,
        value: Any = "",
        acl: None = None,
        ephemeral: bool = False,
        sequence: bool = False,
        makepath: bool = False,
        include_data: bool = False,
    ) -> Any:
        """The path of the new node, and with `include_data` its `ZnodeStat`. `sequence` appends ten digits.

        Raises `NodeExistsError`, `NoNodeError` or `NoChildrenForEphemeralsError`.
        """
        if acl is not None:
            refuse("the model of ZooKeeper lacks access control; leave out `acl`")
        if ephemeral or makepath:
            only_remote(self, "ephemeral" if ephemeral else "makepath")
        request = "Create", _path(path, sequence), value, (ephemeral, sequence)
        return (_create_with_parents if makepath else _request)(self, "both" if include_data else "value", request)

    @local
    async def ensure_path(self, path: str) -> bool | str:
        """Creates what is missing of the node and its parents. Returns True, or the path if it has created that."""
        if await self.exists(path):
            return True
        with suppress(NodeExistsError):
            return await self.create(path, makepath=True)
        return True

    @local
    def delete(self, path: str, version: int = -1) -> Reply[bool]:
        """Returns True. Raises `NoNodeError`, `NotEmptyError`, or `BadVersionError` unless `version` is -1 or fits."""
        return _request(self, "done", ("Delete", _path(path), None if version == -1 else version))

    @local
    def set(self, path: str, value: Any, version: int = -1) -> Reply[ZnodeStat]:
        """The new `ZnodeStat`. Raises `NoNodeError`, or `BadVersionError` unless `version` is -1 or fits."""
        return _request(self, "stat", ("Set", _path(path), value, None if version == -1 else version))

    @local
    def exists(self, path: str, watch: Watcher = None) -> Reply[ZnodeStat | None]:
        """A `ZnodeStat`, or None. `watch` is a public method of the caller, which gets one `WatchedEvent`."""
        return _read(self, "stat or none", "Exists", path, watch)

    @local
    def get(self, path: str, watch: Watcher = None) -> Reply[tuple[Any, ZnodeStat]]:
        """The data and the `ZnodeStat`. Raises `NoNodeError`."""
        return _read(self, "both", "Get", path, watch)

    if TYPE_CHECKING:

        @overload
        def get_children(
            self, path: str, watch: Watcher = ..., include_data: Literal[False] = ...
        ) -> Reply[list[str]]: ...

        @overload
        def get_children(
            self, path: str, watch: Watcher = ..., *, include_data: Literal[True]
        ) -> Reply[tuple[list[str], ZnodeStat]]: ...

    @local
    def get_children(self, path: str, watch: Watcher = None, include_data: bool = False) -> Reply[Any]:
        """The names, in any order. More than five get the remark [`fixed-order`](warnings.md#all-names). With
        `include_data`, also the `ZnodeStat` of the parent. Raises `NoNodeError`.
        """
        return _read(self, "both" if include_data else "value", "Children", path, watch)

    @local
    async def sync(self, path: str) -> str:  # type: ignore[override]
        """Later reads of the caller see every write that has ended before this call. Returns the path."""
        await _request(only_remote(self, "sync"), "done", ("Sync",))
        return _path(path)

    @local
    def add_listener(self, listener: Callable[[str], Any]) -> None:
        """`listener` is a public method of the caller, which gets "SUSPENDED", "LOST" and "CONNECTED". No `await`."""
        client = _client(self, "add_listener")
        client.listeners = sorted({*client.listeners, _callback(listener)})

    @local
    def remove_listener(self, listener: Callable[[str], Any]) -> None:
        """A listener can also return True for that. No `await`."""
        client = _client(self, "remove_listener")
        client.listeners = [name for name in client.listeners if name != _callback(listener)]

    @local
    def session_id(self) -> Any:
        """kazoo's `client_id[0]`. So it raises `TypeError` unless the state is "CONNECTED". No `await`."""
        client = _client(self, "session_id")
        if client.state != "CONNECTED":
            raise TypeError(f"kazoo's `client_id` is None while the client is {client.state}; read it when connected")
        return client.session_id()

    @local
    async def stop(self) -> None:
        """Ends the session and its watches. Listeners get "LOST". `await zk.start()` opens a new session.

        A client that is "SUSPENDED" only gives up, so its ephemeral nodes stay until the session expires.
        """
        closing = _close(self)
        due = _client(self, "stop").stop()
        with suppress(ConnectionLoss, ConnectionError, SessionExpiredError):
            if closing is not None:
                await closing
        if _client(self, "stop").callbacks:
            await until(lambda: not _client(self, "stop").callbacks)
        _client(self, "stop").announce(due)

    def start(self) -> None:
        if self.sender is None:
            super().start()
        elif self._options["stale_reads"]:
            # This is kazoo's `start`, after which the server of the client can lag again.
            _request(self, "done", ("Ping",))

    def execute(self, request: Any, form: Any, session: Any = None, opens: str | None = None) -> None:
        super().execute(request, form, session, opens)
        if request[1][0] == "Children":
            _open_order(context.effects)

    def _notify(self, session: Any, event: str, path: str | None = None) -> None:
        text = _NOTIFICATIONS.get(event) or f"watch event: {path} {event}"
        fields = {"text": encode(text), "~for_client": encode((session, event, path))}
        emit("send", session[0]._id, {"Notification": fields})

    @classmethod
    def _result(cls, caller: Any, outcome: Any) -> Any:
        return None if (caller[2], outcome[0]) == ("stat or none", "NoNodeError") else super()._result(caller, outcome)

    def _pass_on(self, caller: Any, outcome: Any) -> None:
        reply, _, _, session, watch = caller
        if reply is None:
            return refuse("a read with a watch needs `await`") if watch else None
        super()._pass_on(caller, outcome)
        # A watch begins with its answer, so that an event before that does not use it up.
        (answer,) = context.effects[-1][2].values()
        if watch and "error" not in answer:
            answer["~watch"] = encode((session, watch))

    @classmethod
    def _has_callbacks(cls, client: _Client) -> bool:
        return bool(client.watches or client.listeners)

    @classmethod
    def _receive(cls, client: _Client, store: Any, node: Any, value: Json) -> list[Json]:
        """Runs in the client, before each message of the server. Returns the messages for its callbacks."""
        (fields,) = value.values()
        if fields.get("~for_client") == _CALLBACK:
            due = client.next_callback(store)
        else:
            due = client.queue_callbacks(store, client.call_listeners(_handle(client, store, value)))
        return [message(name, node._methods[name], (argument,), {}) for name, argument in due]


def _open_order(effects: list[list[Any]]) -> None:
    """Lets the caller of `get_children` get each order."""
    for answer in [it[2][RETURN] for it in effects if it[:1] == ["send"] and "value" in it[2].get(RETURN, ())]:
        result = decode(answer["value"])
        if len(result if type(result) is list else result[0]) <= _ORDERED_CHILDREN_MAX:
            answer[ANY_ORDER] = True
        else:
            caveat("fixed-order", f"other orders of over {_ORDERED_CHILDREN_MAX} names from `get_children`")


def _handle(client: _Client, store: Any, value: Json) -> list[tuple[str, Any]]:
    """Returns the callbacks that are due."""
    (fields,) = value.values()
    if value == NOTICE:
        _fail_open_calls(store, are_answered=False)
        return client.suspend()
    if RETURN in value:
        return client.start() if fields["call"] == "Start" else _handle_answer(client, store, fields)
    if fields.get("~for_client") == _NEW_SESSION:
        return client.renew() if client.state == "LOST" else []
    return _handle_notification(client, store, *decode(fields["~for_client"])) if "~for_client" in fields else []


def _handle_answer(client: _Client, store: Any, fields: Json) -> list[tuple[str, Any]]:
    if "~watch" in fields:
        session, watch = decode(fields["~watch"])
        if session == client.session_id():
            client.watches = client.watches.union([watch])

    # A call that has waited for the next connection is answered only after kazoo has announced that.
    calls = current_loop().calls
    is_awaited = calls.open.get(calls.answered_by(store, fields)) is not None
    is_resumed = client.state == "SUSPENDED" and is_awaited
    is_expired = fields.get("error", {}).get("name") == SessionExpiredError.__name__
    return client.enter("CONNECTED") if is_resumed and not is_expired else []


def _handle_notification(client: _Client, store: Any, session: Any, event: str, path: Any) -> list[tuple[str, Any]]:
    if event == "RECONNECT":
        if client.state not in ("LOST", _STOPPED):
            send(_request(store, "done", ("Resume",)))
        return []
    if session != client.session_id() or client.state == "LOST":
        return []

    if event == "SUSPENDED":
        _fail_open_calls(store, are_answered=True)
        return client.suspend()
    return client.fire(event, path) if path else client.expire(store) if event == "LOST" else client.enter(event)
