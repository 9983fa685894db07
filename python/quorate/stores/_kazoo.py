"""The errors, results and constants of kazoo."""

from __future__ import annotations

from typing import Any, NamedTuple

from .._values import known
from ._node import incomplete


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
class ConnectionLoss(ZookeeperError):
    """The connection has closed during the call, which may have taken effect.

    It is no `ConnectionError`. In a model without ZooKeeper, it is another name for that.
    """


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
    """The session has expired. Calls fail until the client has opened a new one, in a step of its own."""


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
