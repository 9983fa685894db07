"""etcd, with the names of python-etcd3 where it has them. A result is a `KeyValue`, not a value and its metadata."""

from __future__ import annotations

from typing import Any, NamedTuple

from .._ambient import has_token, note_order
from .._context import context, refuse
from .._environment import milliseconds, settings
from .._mentions import mentions
from .._nodes import action, durable, label, local
from .._values import decode, encode, known
from ._node import Store, as_is, caveat, command, form, incomplete, observed_by, only_remote
from ._pairs import check_uses_as_pairs
from ._session import Stream, open_stream

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Awaitable, Iterable

    from .._types import Reply

_RELATIONS = {"==": "Equal", "!=": "NotEqual", "<": "Less", ">": "Greater"}
_TARGETS = ("value", "created", "modified", "version")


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
class LeaseNotFound(Exception):
    """The lease has expired, or was revoked."""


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
    if not oldest_first and sum(has_token(key) for key, *_ in reply[2][0]) > 1:
        note_order(is_used=True)
    return sorted(map(_event, reply[2][0]), key=lambda found: found.created * oldest_first)


@form
def _response(reply: Any) -> RangeResponse:
    return RangeResponse(ResponseHeader(reply[1]), tuple(_found(reply, False)), len(reply[2][0]))


@form
def _deleted(reply: Any) -> int:
    return sum(map(len, reply[2]))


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
            caveat("warning", "`watch` has reported a longer key, unlike that of python-etcd3; use `watch_prefix`")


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

    `on_change` is as for Redis. It gets values without their revisions, also when the end of a lease deletes a key.
    """

    _kind = "etcd"
    _shown_as = {"stored": "keys"}

    @classmethod
    def _configure(cls, keys: Any = None, expiries: int | None = None, on_change: Any = None) -> dict[str, Any]:
        first = [_txn([], [("put", key, value)]) for key, value in dict.items(keys or {})]
        budget = {"expiries_left": durable(expiries), "miss_renewal": _Budget.miss_renewal}
        return {"_first_commands": first, **observed_by(on_change), **cls._with_budget(expiries, budget)}

    @classmethod
    def _omissions(cls) -> list[str]:
        if settings.is_timed():
            return ["keys of etcd that outlive their lease, until the server revokes it"]
        return ["leases that expire while their client is connected, beyond `Etcd.one(expiries=)`"] * cls._has_budget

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
    def delete(self, key: Any, if_modified: int | None = None) -> Reply[int]:
        """The number of keys that were deleted."""
        return command(self, _deleted, _txn(_unchanged(key, if_modified), [("delete", key)]))

    @local
    def delete_prefix(self, prefix: Any) -> Reply[int]:
        """The number of keys that were deleted."""
        return command(self, _deleted, _txn([], [("delete_prefix", prefix)]))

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
        """A new lease, for `ttl` seconds. Without a time only `revoke` ends it."""
        return command(self, as_is, ("Grant", None if ttl is None else milliseconds(ttl)))

    @local
    def keep_alive(self, lease: Any) -> Reply[Any]:
        """Gives a lease its whole time again, and returns None. Raises `LeaseNotFound` if it has ended."""
        return command(self, as_is, ("KeepAlive", lease))

    @local
    def revoke(self, lease: Any) -> Reply[Any]:
        """Ends a lease, and deletes its keys. Raises `LeaseNotFound` if it has ended already."""
        return command(self, as_is, ("Revoke", lease))

    @local
    def watch(
        self, prefix: Any, existing: bool | None = None, *, start_revision: int | None = None
    ) -> Awaitable[Stream[KeyValue]]:
        """Like `watch_prefix`. Without `start_revision`, the keys that exist come first, unless `existing` is false."""
        if existing is None and start_revision is None:
            existing = True
            gap = "`watch` begins with the keys that exist, so missing an earlier put is not explored"
            caveat("kinder-store", f"{gap}; pass `existing=False`, or True if your client lists them")
        return open_stream(
            only_remote(self, "watch"), _watch(prefix, bool(existing), start_revision), _event, _KeyStream
        )

    @local
    def watch_prefix(self, key_prefix: Any, *, start_revision: int | None = None) -> Awaitable[Stream[KeyValue]]:
        """A `KeyValue` for each change from now on, or from this revision on."""
        return open_stream(only_remote(self, "watch_prefix"), _watch(key_prefix, False, start_revision), _event)
