"""etcd, with the names of python-etcd3 where it has them. A result is a `KeyValue`, not a value and its metadata."""

from __future__ import annotations

from typing import Any, NamedTuple

from .._ambient import note_order
from .._context import refuse
from .._environment import milliseconds, settings
from .._mentions import mentions
from .._nodes import local
from .._tasks.waits import running
from .._values import decode, encode, known
from ._node import Store, as_is, caveat, command, form, incomplete, observed_by, only_remote, take_detour
from ._pairs import check_uses_as_pairs
from ._session import Stream, open_stream

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Awaitable, Iterable

    from .._types import Reply

_RELATIONS = {"==": "Equal", "!=": "NotEqual", "<": "Less", ">": "Greater"}
_TARGETS = ("value", "created", "modified", "version")
_TTL_MAX = 9_000_000_000
"""The longest time that etcd grants, in seconds."""


@known
@incomplete
class KeyValue(NamedTuple):
    """A key. In the event of a deletion, `value` is None and `modified` is the revision of the deletion."""

    key: Any
    value: Any
    created: int
    modified: int
    version: int
    lease: Any


@known
@incomplete
class ResponseHeader(NamedTuple):
    """`revision` is that of the whole store."""

    revision: int


@known
@incomplete
class RangeResponse(NamedTuple):
    """Keys, and when they were read. A watch from `header.revision + 1` misses no change."""

    header: ResponseHeader
    kvs: tuple[KeyValue, ...]
    count: int  # type: ignore[assignment]


@known
@incomplete
class DeleteRangeResponse(NamedTuple):
    """`deleted` is the number of keys. The response itself is always true."""

    deleted: int


@known
@incomplete
class LeaseKeepAliveResponse(NamedTuple):
    """`TTL` is the time of the lease in seconds, or 0 if it has ended."""

    ID: Any
    TTL: int


@known
class LeaseNotFound(Exception):
    """The lease has expired, or was revoked. python-etcd3 passes on the error of gRPC for that."""


@known
class RevisionCompactedError(Exception):
    """A watch begins before `compacted_revision`, which is the oldest that the server still has."""


@form
def _event(reply: Any) -> KeyValue:
    return KeyValue(*reply)


@form
def _succeeded(reply: Any) -> bool:
    return bool(reply[0])


@form
def _only_key(reply: Any) -> KeyValue | None:
    return next(map(_event, reply[2][0]), None)


@form
def _found(reply: Any, oldest_first: bool) -> list[KeyValue]:
    if not oldest_first:
        note_order([key for key, *_ in reply[2][0]])
    return sorted(map(_event, reply[2][0]), key=lambda found: found.created * oldest_first)


@form
def _response(reply: Any) -> RangeResponse:
    return RangeResponse(ResponseHeader(reply[1]), tuple(_found(reply, False)), len(reply[2][0]))


def _deleted(reply: Any) -> int:
    return sum(map(len, reply[2]))


@form
def _has_deleted(reply: Any) -> bool:
    return _deleted(reply) > 0


@form
def _deletion(reply: Any) -> DeleteRangeResponse:
    return DeleteRangeResponse(_deleted(reply))


@form
def _renewal(_: Any, lease: Any) -> list[LeaseKeepAliveResponse]:
    ms = running.node._stored_part("leases").get(lease, 0)
    return [LeaseKeepAliveResponse(lease, _TTL_MAX if ms is None else -(-ms // 1000))]


@form
def _branch(reply: Any) -> tuple[bool, list[list[KeyValue]]]:
    return reply[0], [list(map(_event, found)) for found in reply[2]]


def _operation(name: Any = None, key: Any = None, *rest: Any) -> Any:
    if name == "put" and len(rest) in (1, 2):
        if rest[0] is None:
            refuse("a value of etcd cannot be None, which stands for a deletion")
        return "Put", key, *(*rest, None)[:2]
    if name not in ("get", "get_prefix", "delete", "delete_prefix") or rest or key is None:
        refuse(
            'an operation is ("put", key, value[, lease]), or "get", "delete", "get_prefix", "delete_prefix" and a key'
        )
    return name.partition("_")[0].title(), ("Prefix" if "_" in name else "Key", key)


def _condition(*parts: Any) -> Any:
    if len(parts) != 4 or parts[1] not in _TARGETS or parts[2] not in _RELATIONS:
        refuse(f"a condition is (key, one of {', '.join(_TARGETS)}, one of {' '.join(_RELATIONS)}, a value)")
    return parts[0], (_RELATIONS[parts[2]],), (parts[1].title(), parts[3])


def _txn(compare: Iterable[Any], success: Iterable[Any], failure: Iterable[Any] = ()) -> Any:
    branches = [tuple([_operation(*it) for it in branch or ()]) for branch in (success, failure)]
    return "Txn", tuple([_condition(*it) for it in compare]), *branches


def _unchanged(key: Any, revision: int | None) -> list[Any]:
    return [] if revision is None else [(key, "modified", "==", revision)]


def _keeps_history() -> bool:
    """The history multiplies the states, so only a model that can read it has one."""
    return "start_revision" in mentions.keywords


def _watch(keys: tuple[str, Any], existing: bool, start_revision: int | None) -> Any:
    if start_revision is None:
        return "ListAndWatch" if existing else "Watch", keys
    if existing or not _keeps_history():
        refuse("write `start_revision=` in the call, and leave out `existing`")
    return "WatchFrom", keys, start_revision


class _CompactedStream(Stream):
    """The server accepts the watch, and then cancels it."""

    def __init__(self, revision: int) -> None:
        self.revision = revision

    async def __anext__(self) -> Any:
        raise _compacted(self.revision)

    @local
    async def close(self) -> None:
        pass


def _compacted(revision: int) -> RevisionCompactedError:
    error = RevisionCompactedError(revision)
    vars(error)["compacted_revision"] = revision
    return error


async def _open_watch(store: Any, request: Any) -> Stream[KeyValue]:
    try:
        return await open_stream(store, request, _event)
    except RevisionCompactedError as error:
        return _CompactedStream(error.args[0])


class Etcd(Store):
    """`Etcd.one(keys={"config": 1})`. A key is a string, or a tuple, which begins with a shorter one.

    Without timed mode a lease may expire at any moment. With `expiries`, that happens only so often in a run. Otherwise
    a lease then lasts until its client loses the connection.

    In timed mode a lease lasts at least `min_ttl` seconds, and the server revokes it up to `revokes_within` after its
    end. With `compacts`, the server may drop its history at any moment, as it does with auto-compaction.

    `on_change` is as for Redis. It gets values without their revisions, also when the end of a lease deletes a key.
    """

    _kind = "etcd"
    _shown_as = {"stored": "keys"}

    @classmethod
    def _configure(
        cls,
        keys: Any = None,
        expiries: int | None = None,
        on_change: Any = None,
        min_ttl: float = 2,
        revokes_within: float = 0.5,
        compacts: bool = False,
    ) -> dict[str, Any]:
        if type(compacts) is not bool:
            refuse(f"`compacts` is True or False, not {compacts!r}")
        first = [_txn([], [("put", key, value)]) for key, value in dict.items(keys or {})]
        times = {"min_ttl_ms": milliseconds(min_ttl), "revokes_within_ms": milliseconds(revokes_within)}
        server = cls._with_expiries(expiries, {**times, "compacts": compacts})
        compaction = {"take_detour": take_detour} if compacts else {}
        return {"_first_commands": first, **server, **compaction, **observed_by(on_change)}

    @classmethod
    def _omissions(cls) -> list[str]:
        is_limited = cls._options.get("expiries") is not None and not settings.is_timed()
        return ["leases that expire while their client is connected, beyond `Etcd.one(expiries=)`"] * is_limited

    @classmethod
    def _result(cls, caller: Any, outcome: Any) -> Any:
        """The renewal of a lease that has ended is no error."""
        return super()._result(caller, (None, None) if caller[1] == _renewal.__name__ else outcome)

    @classmethod
    def _named(cls, value: Any) -> Any:
        """A lease keeps its node, since it would not be a lease with a name."""
        if type(value) is not tuple or not value:
            return super()._named(value)
        has_lease = value[0] in ("Lease", "KeepAlive", "Revoke") or value[0] == "Put" and len(value) == 4
        named = value[:-1] if has_lease else value
        return encode((*[decode(cls._named(part)) for part in named], *value[len(named) :]))

    @classmethod
    def _value_of_entry(cls, entry: Any) -> Any:
        return _event(entry).value

    @property
    def _first_stored(self) -> Any:
        return {"history": ()} if _keeps_history() else None

    def start(self) -> None:
        super().start()
        check_uses_as_pairs()

    @property
    def keys(self) -> dict[Any, KeyValue]:
        """The keys that exist."""
        keys: dict[Any, Any] = decode(encode(self._contents["keys"]))
        for key, found in list(dict.items(keys)):
            keys[key] = _event(found)
        return keys

    @local
    def get(self, key: Any) -> Reply[KeyValue | None]:
        """The key, or None."""
        return command(self, _only_key, _txn([], [("get", key)]))

    @local
    def get_prefix(self, prefix: Any, oldest_first: bool = False) -> Reply[list[KeyValue]]:
        """In the order of the keys, or of their creation."""
        if oldest_first not in (True, False, None):
            caveat("warning", f"{oldest_first!r} after the prefix counts as `oldest_first={bool(oldest_first)}`")
        return command(self, _found, _txn([], [("get_prefix", prefix)]), oldest_first)

    @local
    def get_response(self, key: Any) -> Reply[RangeResponse]:
        """Like `get`, with the revision of the read."""
        return command(self, _response, _txn([], [("get", key)]))

    @local
    def get_prefix_response(self, key_prefix: Any) -> Reply[RangeResponse]:
        """Like `get_prefix`, with the revision of the read."""
        return command(self, _response, _txn([], [("get_prefix", key_prefix)]))

    @local
    def put(self, key: Any, value: Any, lease: Any = None, if_modified: int | None = None) -> Reply[bool]:
        """With `if_modified`, only if the key was last put in that revision, which is 0 for a missing key.

        Returns whether it has written. Raises `LeaseNotFound` if the lease has ended.
        """
        return command(self, _succeeded, _txn(_unchanged(key, if_modified), [("put", key, value, lease)]))

    @local
    def put_if_not_exists(self, key: Any, value: Any, lease: Any = None) -> Reply[bool]:
        """Whether it has created the key. Raises `LeaseNotFound` if the lease has ended."""
        return command(self, _succeeded, _txn([(key, "created", "==", 0)], [("put", key, value, lease)]))

    @local
    def replace(self, key: Any, old: Any, new: Any) -> Reply[bool]:
        """Puts `new` if the key has the value `old`. Whether it has written."""
        return command(self, _succeeded, _txn([(key, "value", "==", old)], [("put", key, new)]))

    @local
    def delete(self, key: Any, if_modified: int | None = None) -> Reply[bool]:
        """Whether it has deleted the key."""
        return command(self, _has_deleted, _txn(_unchanged(key, if_modified), [("delete", key)]))

    @local
    def delete_prefix(self, prefix: Any) -> Reply[DeleteRangeResponse]:
        """Deletes all keys that begin with the prefix."""
        return command(self, _deletion, _txn([], [("delete_prefix", prefix)]))

    @local
    def transaction(
        self, compare: Iterable[Any], success: Iterable[Any] = (), failure: Iterable[Any] = ()
    ) -> Reply[tuple[bool, list[list[KeyValue]]]]:
        """`transaction([("k", "version", "==", 0)], [("put", "k", 1)], [("get", "k")])`.

        A put may end with a lease. The other operations are "get_prefix", "delete" and "delete_prefix".
        Returns whether the conditions held, and for each operation the keys that it has read, replaced or deleted.
        """
        return command(self, _branch, _txn(compare, success, failure))

    @local
    def grant(self, ttl: float | None = None) -> Reply[Any]:
        """A new lease, for `ttl` seconds. Without a time only `revoke` ends it.

        It is python-etcd3's `lease`, but returns only the id.
        """
        return command(self, as_is, ("Grant", None if ttl is None else milliseconds(ttl)))

    @local
    def keep_alive(self, lease: Any) -> Reply[list[LeaseKeepAliveResponse]]:
        """Gives a lease its whole time again. Like python-etcd3's `lease.refresh()`, it raises nothing if the lease has
        ended: test the `TTL` of the one response.
        """
        return command(self, _renewal, ("KeepAlive", lease), lease)

    @local
    def revoke(self, lease: Any) -> Reply[Any]:
        """Ends a lease, and deletes its keys. Raises `LeaseNotFound` if it has ended already."""
        return command(self, as_is, ("Revoke", lease))

    @local
    def watch(
        self, prefix: Any, existing: bool | None = None, *, start_revision: int | None = None
    ) -> Awaitable[Stream[KeyValue]]:
        """Like `watch_prefix`, for one key. python-etcd3 lacks `existing`. With it the key is a prefix, and with True
        the keys that exist come first.
        """
        keys = "Key" if existing is None else "Prefix", prefix
        return _open_watch(only_remote(self, "watch"), _watch(keys, bool(existing), start_revision))

    @local
    def watch_prefix(self, key_prefix: Any, *, start_revision: int | None = None) -> Awaitable[Stream[KeyValue]]:
        """A `KeyValue` for each change from now on, or from this revision on. python-etcd3 returns the
        stream in a pair. Reading it can raise `RevisionCompactedError`.
        """
        return _open_watch(only_remote(self, "watch_prefix"), _watch(("Prefix", key_prefix), False, start_revision))
