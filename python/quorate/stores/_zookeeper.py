"""ZooKeeper, with the names, arguments and results of kazoo.

Each node has one client for each ensemble. As in kazoo, it reconnects by itself, fires its watches when it loses the
connection, and opens a new session after one has expired. The server prompts it to reconnect, so that it needs no task.
"""

from __future__ import annotations

from contextlib import suppress
from typing import Any, NamedTuple

from .._context import PROPERTY, context, emit, refuse
from .._environment import NOTICE, milliseconds, note_duration, settings
from .._mentions import mentions
from .._nodes import Ref, action, durable, label, local, message
from .._tasks import send, spawn
from .._tasks.waits import RETURN, current_loop, running
from .._values import decode, encode, known
from ._comparisons import has_bytes
from ._node import Store, caveat, command, form, incomplete, observed_by, only_remote

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable
    from typing import Literal, overload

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


class KazooState:
    """What a listener gets."""

    CONNECTED = "CONNECTED"
    SUSPENDED = "SUSPENDED"
    LOST = "LOST"


class EventType:
    """The `type` of a `WatchedEvent`."""

    CREATED = "CREATED"
    DELETED = "DELETED"
    CHANGED = "CHANGED"
    CHILD = "CHILD"
    NONE = "NONE"


@known
class KazooException(Exception):
    """The base of all errors of the client."""


@known
class ZookeeperError(KazooException):
    """A call has failed."""


@known
class ConnectionLoss(ZookeeperError, ConnectionError):
    """The connection has closed during the call, which may have taken effect. kazoo's is no `ConnectionError`."""


@known
class BadVersionError(ZookeeperError):
    """The node has another version."""


@known
class NoChildrenForEphemeralsError(ZookeeperError):
    """The parent is ephemeral."""


@known
class NodeExistsError(ZookeeperError):
    """The node exists already."""


@known
class NoNodeError(ZookeeperError):
    """The node is missing, or the parent of a new one."""


@known
class NotEmptyError(ZookeeperError):
    """The node has children."""


@known
class SessionExpiredError(ZookeeperError):
    """The session has expired. The next call opens a new one."""


@known
class ConnectionClosedError(SessionExpiredError):
    """The call comes after `stop`, and before `start`."""


@known
@incomplete
class ZnodeStat(NamedTuple):
    """The metadata of a node. `ephemeralOwner` is the `session_id()` of its owner, or 0."""

    czxid: int
    mzxid: int
    version: int
    cversion: int
    ephemeralOwner: Any  # noqa: N815
    numChildren: int  # noqa: N815


@known
class WatchedEvent(NamedTuple):
    """`type` is "CREATED", "DELETED", "CHANGED" or "CHILD", or "NONE" when the connection is lost."""

    type: str
    state: str
    path: str | None


def _data(value: Any) -> Any:
    """A node without data has "", which is b"" for a model that uses bytes, as kazoo does."""
    return b"" if value == "" and has_bytes() else value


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
        self.watches: list[tuple[str, bool, str]] = []
        """Each is a path, whether the watch is on its children, and a callback. They are sorted."""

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
        due = [(name, WatchedEvent("NONE", "CONNECTING", None)) for *_, name in self.watches]
        self.watches = []
        return self.enter("SUSPENDED") + due

    def expire(self) -> list[tuple[str, Any]]:
        self.session_number += 1
        return self.suspend() + self.enter("LOST") + self.enter("CONNECTED")

    def stop(self) -> list[tuple[str, Any]]:
        if settings.has_former_rules():
            self.expire()
            return []
        self.session_number += 1
        self.watches = []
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
            if type(argument) is WatchedEvent or name in mentions.coroutines or settings.has_former_rules():
                others.append((name, argument))
            elif name in self.listeners and getattr(running.node, name)(argument) is True:
                self.listeners.remove(name)
        return others

    def announce(self, due: list[tuple[str, Any]]) -> None:
        """Calls listeners from a task."""
        for name, state in self.call_listeners(due):
            spawn(getattr(running.node, name)(state))

    def fire(self, kind: str, path: str) -> list[tuple[str, Any]]:
        fired = [it for it in self.watches if it[0] == path and (kind == "DELETED" or it[1] == (kind == "CHILD"))]
        self.watches = [it for it in self.watches if it not in fired]
        return [(name, WatchedEvent(kind, "CONNECTED", path)) for *_, name in fired]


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
        calls.close(key, None, ConnectionLoss(f"the connection to {store} is lost"))
        if keeps_tag:
            calls.open[key] = None


def _session_for(store: Any, name: str) -> Any:
    client = _client(store, name)
    if client.state == _STOPPED and name not in ("Close", "Ping"):
        # Version 0.4 opened a new session here, and did not have this error.
        if mentions.has_name("ConnectionClosedError"):
            raise ConnectionClosedError("the client is stopped")
        text = "a call after `stop` opens a new session, and raises `ConnectionClosedError` in kazoo"
        caveat("kinder-store", f"{text}; await `start` first, or catch that error")
        client.announce(client.start())
    return client.session_id()


def _request(store: Any, part: str, request: Any, watch: Any = None) -> Reply[Any]:
    is_remote = type(store) is Ref and context.phase is not PROPERTY
    session = _session_for(store, request[0]) if is_remote else None
    return command(store, _znode, (session, request), part, session, watch)


def _read(store: Any, part: str, name: str, path: str, watch: Watcher) -> Reply[Any]:
    if name == "Children" and mentions.uses_order_of_children:
        caveat("fixed-order", "other orders of the result of `get_children`, which the model does not sort")
    if watch is None:
        return _request(store, part, (name, _path(path), False))
    only_remote(store, "watch")
    caveat("not-explored", "a watch whose callback runs after later answers, as it can in kazoo's thread for callbacks")
    return _request(store, part, (name, _path(path), True), (_path(path), name == "Children", _callback(watch)))


async def _create_with_parents(store: Any, part: str, request: Any) -> Any:
    while True:
        with suppress(NoNodeError):
            return await _request(store, part, request)
        await store.ensure_path(request[1].rpartition("/")[0])


class ZooKeeper(Store):
    """`ZooKeeper.one(nodes={"/config": 1}, timeout=10, expiries=0)`.

    A session expires `timeout` seconds after its last request or ping: two thirds of that or more after its client has
    lost the connection. `expiries` is how often one may also expire at any moment, as it does in a long pause.

    `on_change` is as for Redis. It gets paths and data, also when the end of a session deletes a node.
    """

    expiries_left = durable(0)

    _kind = "zookeeper"
    _shown_as = {"stored": "nodes"}
    _is_connected = _is_ordered = True

    @classmethod
    def _configure(cls, nodes: Any = None, timeout: float = 10, expiries: int = 0, on_change: Any = None) -> Json:
        if type(expiries) is not int or expiries < 0:
            refuse(f"`expiries` is a whole number from 0, not {expiries!r}")
        note_duration(milliseconds(timeout))
        given = {_path(path): data for path, data in dict.items(nodes or {})}
        first = {parent: "" for path in given for parent in _ancestors(path)} | given
        return {
            "_first_stored": {"timeout": milliseconds(timeout)},
            "_first_commands": [(None, ("Create", path, first[path], (False, False))) for path in sorted(first)],
            "expiries_left": durable(expiries),
            **observed_by(on_change),
        }

    @classmethod
    def _omissions(cls) -> list[str]:
        early = "sessions that expire in a pause or an unnoticed partition, beyond `ZooKeeper.one(expiries=)`"
        late = "a session that ends late, at the next `tickTime` of its server"
        return [early, late] if settings.is_timed() else [early]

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
        """The names, unsorted. Code that may use their order gets the remark
        [`fixed-order`](warnings.md#all-names). With `include_data`, also the `ZnodeStat` of the parent. Raises
        `NoNodeError`.
        """
        return _read(self, "both" if include_data else "value", "Children", path, watch)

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
        """kazoo's `client_id[0]`. No `await`."""
        return _client(self, "session_id").session_id()

    @local
    async def stop(self) -> None:
        """Ends the session and its watches. Listeners get "LOST". `await zk.start()` opens a new session."""
        closing = _request(self, "done", ("Close",))
        due = _client(self, "stop").stop()
        with suppress(ConnectionError, SessionExpiredError):
            await closing
        _client(self, "stop").announce(due)

    def start(self) -> None:
        if self.sender is not None:  # kazoo's `start`
            return
        is_restart = self.stored is not None
        super().start()
        for node in context.nodes if is_restart else ():
            if not node._role._is_store:
                self._notify((node,), "RECONNECT")

    def disconnected(self) -> None:
        super().disconnected()
        self._notify((self.sender,), "RECONNECT")

    def _ways_to_expire(self) -> list[Any]:
        live = [session for session, is_alive in dict.items(self._stored_part("sessions")) if is_alive]
        if settings.has_former_rules():
            return [("Session", it) for it in live]
        # The server learns of a session by its first request, and that may be the write whose answer is lost.
        idle = [] if settings.has_former_names() else [("Nothing", None)]
        return [(how, it) for how in ("Session", "Connection") for it in live] or idle

    def _may_miss_pings(self) -> bool:
        """Only in version 0.4 does that depend on the sessions."""
        return bool(self.expiries_left and (not settings.has_former_names() or self._ways_to_expire()))

    @action(when=lambda self: self._may_miss_pings(), fair=False)
    @label("misses the pings of a client")
    def miss_pings(self) -> None:
        self.expiries_left -= 1
        self._save()
        self.choose(self.expiry, self._ways_to_expire())

    def expiry(self, timer: Any) -> None:
        """An expiry closes the connection. Open calls get `ConnectionLoss`, and later ones `SessionExpiredError`.

        With "Connection" the client notices that in a step of its own. With "Session" all its calls count as later.
        """
        how, session = timer
        if how == "Connection":
            self._notify(self._stored_part("ids")[session], "SUSPENDED")
        if how != "Nothing":
            super().expiry(("Session", session))

    def execute(self, request: Any, form: Any, session: Any = None, opens: str | None = None) -> None:
        """While pings are missed, the next write is the last of its session: it takes effect, and its answer is lost.

        That removes no run, since the pings can as well be missed after the write.
        """
        choices = current_loop().choices
        session_id, (name, *_) = request
        is_last = "expiry" in choices and name in ("Create", "Delete", "Set") and not settings.has_former_names()
        if not is_last or not self._stored_part("sessions").get(self._session_of(session_id), True):
            return super().execute(request, form, session, opens)
        del choices["expiry"]
        emit("choose", "expiry", [])
        self._notify(session_id, "SUSPENDED")
        super().execute(request, form, session, opens)
        self.note("the session expires before the answer")
        super().expiry(("Session", self._session_of(session_id)))

    def _session_of(self, session_id: Any) -> Any:
        """None before its first request."""
        return next((session for session, it in dict.items(self._stored_part("ids")) if it == session_id), None)

    @classmethod
    def _text(cls, what: str, value: Any) -> str:
        if what == "timer" and value[0] == "Nothing":
            return "the pings arrive again"
        if what == "timer" and value[0] == "Connection":
            return super()._text(what, ("Session", value[1])) + ", which closes its connection"
        return super()._text(what, value)

    def _notify(self, session: Any, event: str, path: str | None = None) -> None:
        text = _NOTIFICATIONS.get(event) or f"watch event: {path} {event}"
        emit("send", session[0]._id, {"Notification": {"text": text, "~for_client": encode((session, event, path))}})

    @classmethod
    def _result(cls, caller: Any, outcome: Any) -> Any:
        return None if (caller[2], outcome[0]) == ("stat or none", "NoNodeError") else super()._result(caller, outcome)

    def _pass_on(self, caller: Any, outcome: Any) -> None:
        reply, _, part, session, watch = caller
        if outcome[0] == "SessionExpiredError":
            self._notify(session, "LOST")
        elif part == "resumed":
            self._notify(session, "CONNECTED")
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
    def _receive(cls, client: _Client, node: Any, value: Json) -> list[Json]:
        """Runs in the client, before each message of the server. Returns the messages for its callbacks."""
        (fields,) = value.values()
        due = []
        if value == NOTICE:
            if not settings.has_former_rules():
                _fail_open_calls(node.sender, are_answered=False)
            due = client.suspend()
        elif RETURN in value and fields["call"] == "Start":
            due = client.start()
        elif "~watch" in fields:
            session, watch = decode(fields["~watch"])
            if session == client.session_id():
                client.watches = sorted({*client.watches, watch})
        elif "~for_client" in fields:
            session, event, path = decode(fields["~for_client"])
            if event == "RECONNECT":
                send(_request(node.sender, "resumed", ("Ping",)))
            elif session == client.session_id() and event == "SUSPENDED":
                _fail_open_calls(node.sender, are_answered=True)
                due = client.suspend()
            elif session == client.session_id():
                due = client.fire(event, path) if path else client.expire() if event == "LOST" else client.enter(event)
        return [message(name, node._methods[name], (argument,), {}) for name, argument in client.call_listeners(due)]
