"""etcd, with the names of python-etcd3 where it has them. A result is a `KeyValue`, not a value and its metadata."""

from __future__ import annotations

from typing import Any, NamedTuple

from .._ambient import note_order
from .._context import context, refuse
from .._environment import milliseconds, settings
from .._mentions import mentions
from .._nodes import Ref, action, durable, label, local
from .._tasks.waits import running
from .._values import decode, encode, known
from ._node import Store, as_is, caveat, command, form, incomplete, observed_by, only_remote
from ._pairs import check_uses_as_pairs
from ._session import Stream, open_stream

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Awaitable, Iterable
    from typing import ClassVar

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


@form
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


def _watch(prefix: Any, existing: bool, start_revision: int | None) -> Any:
    if start_revision is None:
        return "ListAndWatch" if existing else "Watch", ("Prefix", prefix)
    if existing or not _keeps_history():
        refuse("write `start_revision=` in the call, and leave out `existing`")
    return "WatchFrom", ("Prefix", prefix), start_revision


class _KeyStream(Stream):
    """The events of `watch`, which in python-etcd3 are those of one key."""

    def _received(self, event: Any) -> None:
        _, (_, key), *_ = self.session.name[-1]
        if type(key) is str and event.key != key:
            problem = f"`watch({key!r})` is on one key in python-etcd3, and here on {event.key!r} too"
            refuse(f"{problem}; use `watch_prefix`, or keys of which none begins with another")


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


def _open_watch(store: Any, request: Any, kind: type[Stream] = Stream) -> Awaitable[Stream[KeyValue]]:
    if request[0] != "WatchFrom":
        return open_stream(store, request, _event, kind)
    if store._role._compacts:
        return _open_past_watch(store, request, kind)
    caveat("not-explored", "a watch of etcd that fails because its revision is compacted; `compacts=True` adds that")
    return open_stream(store, request, _event, kind)


async def _open_past_watch(store: Any, request: Any, kind: type[Stream]) -> Stream[KeyValue]:
    try:
        return await open_stream(store, request, _event, kind)
    except RevisionCompactedError as error:
        return _CompactedStream(error.args[0])


class _Compaction:
    """What `compacts` adds to the role."""

    @action(when=lambda self: self.compacted < self._stored_part("revision"), fair=False)
    @label("compacts its history")
    def compact_history(self: Any) -> None:
        self.compacted = self._stored_part("revision")
        self._save()


class _Budget:
    """What `expiries` adds to the role. Without that option its states have none of this."""

    @action(when=lambda self: self.expiries_left, over=lambda self: self._expiring(), fair=False)
    @label("lease {lease[0]} expires before its renewal")
    def miss_renewal(self: Any, lease: Any) -> None:
        self.expiries_left -= 1
        self.expiry(("Lease", lease))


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
    _min_ttl_ms: ClassVar[int]
    _revokes_within_ms: ClassVar[int]
    _compacts: ClassVar[bool]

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
        budget = {"expiries_left": durable(expiries), "miss_renewal": _Budget.miss_renewal}
        compaction = {"compacted": durable(1), "compact_history": _Compaction.compact_history}
        is_former = settings.has_former_orders()
        return {
            "_first_commands": first,
            "_min_ttl_ms": 0 if is_former else milliseconds(min_ttl),
            "_revokes_within_ms": 0 if is_former else milliseconds(revokes_within),
            "_compacts": compacts,
            **(compaction if compacts and _keeps_history() else {}),
            **observed_by(on_change),
            **cls._with_budget(expiries, budget),
        }

    @classmethod
    def _omissions(cls) -> list[str]:
        if settings.is_timed():
            return []
        return ["leases that expire while their client is connected, beyond `Etcd.one(expiries=)`"] * cls._has_budget

    def execute(self, request: Any, form: Any, session: Any = None, opens: str | None = None) -> None:
        if self._compacts and request and request[0] == "WatchFrom" and 0 < request[2] < vars(self)["compacted"]:
            raise _compacted(vars(self)["compacted"])
        super().execute(request, form, session, opens)

    def _update_timer(self, timer: Any, ms: list[int]) -> None:
        """The server looks for leases that have ended only now and then."""
        is_late = ms and ms[1] and settings.is_timed()
        super()._update_timer(timer, [ms[0], ms[1] + self._revokes_within_ms] if is_late else ms)

    @classmethod
    def _result(cls, caller: Any, outcome: Any) -> Any:
        """The renewal of a lease that has ended is no error."""
        return super()._result(caller, (None, None) if caller[1] == _renewal.__name__ else outcome)

    def _expiring(self) -> list[Any]:
        return [lease for lease, ttl in dict.items(self._stored_part("leases")) if ttl is not None]

    def _act(self, action: str, fields: dict[str, Any]) -> list[Any]:
        """With a budget, the timer of a lease runs only from a lost connection to the next renewal."""
        replies = super()._act(action, fields)
        if not self._has_budget or settings.is_timed() or action == "restart":
            return replies
        # Most commands set no timer, and then their steps need not depend on the leases.
        if action != "close" and not any(effect[:1] == ["set_timer"] for effect in context.effects):
            return replies
        for lease in self._expiring():
            if action != "close":
                renewal = ["set_timer", self._own_call(self.expiry, (("Lease", lease),))]
                if any(effect[:2] == renewal and effect[2] for effect in context.effects):
                    self.cancel_timer(self.expiry, ("Lease", lease))
            elif "session" not in fields and lease[0] is self.sender:
                self.set_timer(self.expiry, ("Lease", lease))
        return replies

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
        its_form: Any = _deleted if settings.has_former_orders() else _has_deleted
        return command(self, its_form, _txn(_unchanged(key, if_modified), [("delete", key)]))

    @local
    def delete_prefix(self, prefix: Any) -> Reply[DeleteRangeResponse]:
        """Deletes all keys that begin with the prefix."""
        its_form: Any = _deleted if settings.has_former_orders() else _deletion
        return command(self, its_form, _txn([], [("delete_prefix", prefix)]))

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
        role = self._role if type(self) is Ref else type(self)
        return command(self, as_is, ("Grant", None if ttl is None else max(milliseconds(ttl), role._min_ttl_ms)))

    @local
    def keep_alive(self, lease: Any) -> Reply[list[LeaseKeepAliveResponse]]:
        """Gives a lease its whole time again. Like python-etcd3's `lease.refresh()`, it raises nothing if the lease has
        ended: test the `TTL` of the one response.
        """
        if settings.has_former_orders():
            return command(self, as_is, ("KeepAlive", lease))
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
        if existing is None and start_revision is None and settings.has_former_orders():
            existing = True
        kind = _KeyStream if existing is None and not settings.has_former_orders() else Stream
        return _open_watch(only_remote(self, "watch"), _watch(prefix, bool(existing), start_revision), kind)

    @local
    def watch_prefix(self, key_prefix: Any, *, start_revision: int | None = None) -> Awaitable[Stream[KeyValue]]:
        """A `KeyValue` for each change from now on, or from this revision on. python-etcd3 returns the
        stream in a pair. Reading it can raise `RevisionCompactedError`.
        """
        return _open_watch(only_remote(self, "watch_prefix"), _watch(key_prefix, False, start_revision))
