"""Redis, with the names, arguments and results of redis-py. A method may lack the last parameters."""

from __future__ import annotations

from .._clock import deadline_commands
from .._context import Lacking, context, refuse, suggestion
from .._environment import milliseconds, note_duration, settings
from .._nodes import Local, label, local
from .._order import items_of
from .._tasks.waits import running
from .._values import known
from ._comparisons import BYTES, FLAG, NOT_SET, expects_none, warn_of
from ._key_budget import key_budget, release_keys
from ._node import Queued, Store, as_is, as_list, caveat, command, flag, form, forms, number, observed_by, only_remote
from ._session import Session, ignored, open_stream

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Awaitable
    from datetime import timedelta
    from typing import Any, Literal, overload

    from .._types import Reply
    from ._session import Stream

    Time = int | timedelta

_DURABILITIES = ("none", "everysec", "always")
_CONVERTED = ("HGETALL", "LRANGE", "MGET", "MSET", "PING", "PSETEX", "SET", "SETEX")
"""The commands whose plain reply is not equal to what redis-py makes of it."""
_REPEATS = "a command that runs twice, because redis-py repeats it after a lost connection"
_INSTEAD = {
    "eval": "write the script as a method of a subclass",
    "lock": "use `set(name, unique_token(), nx=True, ex=...)` and `compare_and_delete`",
    "pipeline": "use `watch` and `multi`",
    "pubsub": "use `subscribe`",
    "register_script": "write the script as a method of a subclass",
    "smembers": "use `sismember` and `scard`, or a hash",
    "transaction": "use `watch` and `multi`",
    "xadd": "it has no streams, so use a list or a `Queue`",
    "zadd": "it has no sorted sets, so keep the scores in a hash, and sort in a method of a subclass",
}


@known
class ResponseError(Exception):
    """Redis has replied with an error, such as `WRONGTYPE`."""


@known
class WatchError(Exception):
    """A watched key was written, so the transaction has not run."""


@form
def _is_set(reply: Any) -> bool:
    return reply is not None


@form
def _true_or_none(reply: Any) -> bool | None:
    return reply is not None or None


@form
def _no_items(_: Any) -> list[Any]:
    return []


@form
def _pairs(reply: Any) -> dict[Any, Any]:
    return dict(zip(reply[::2], reply[1::2], strict=True))


@form
def _payload(reply: Any) -> Any:
    return reply[2]


@form
def _results(reply: Any, *names: str) -> list[Any]:
    if reply is None:
        raise WatchError("a watched key was written")
    return [forms[name](each) for name, each in zip(names, reply, strict=True)]


def _flat(mapping: dict[Any, Any]) -> list[Any]:
    if not isinstance(mapping, dict):
        refuse(f"`mapping` is a dict, not {mapping!r}")
    return [word for pair in sorted(dict.items(mapping), key=repr) for word in pair]


def _keys(keys: Any) -> list[Any]:
    if type(keys) is tuple:
        refuse("a tuple may be one key or several; pass a list of keys")
    return keys if isinstance(keys, list) else [keys]


def _whole(time: Any, units_per_second: int) -> Any:
    if type(time) is bool:
        refuse(f"a time to live is a number, and not {time}; pass a flag by its name, as in `nx=True`")
    return int(time.total_seconds() * units_per_second) if type(time).__module__ == "datetime" else time


def _seconds(timeout: float | None) -> int | str:
    """A message has no floats."""
    ms = milliseconds(timeout or 0)
    return str(ms / 1000) if ms % 1000 else ms // 1000


def _comparison(ifeq: Any, ifne: Any, has_other_condition: bool = False) -> list[Any]:
    given = [pair for pair in (("IFEQ", ifeq), ("IFNE", ifne)) if pair[1] is not None]
    if len(given) + has_other_condition > 1:
        refuse("a command has one condition: pass only one of `nx`, `xx`, `ifeq` and `ifne`")
    return [word for pair in given for word in pair]


def _conditions(nx: bool, xx: bool, gt: bool, lt: bool) -> list[str]:
    return [word for word, is_given in (("NX", nx), ("XX", xx), ("GT", gt), ("LT", lt)) if is_given]


def _creation(key: Any, value: Any) -> tuple[Any, ...]:
    if not isinstance(value, dict | list | set):
        return "SET", key, value
    if not value:
        refuse(f"`{key}` is empty, and Redis has no empty collections; leave the key out")
    if isinstance(value, dict):
        return "HSET", key, *[word for pair in dict.items(value) for word in pair]
    return ("RPUSH", key, *value) if isinstance(value, list) else ("SADD", key, *items_of(value))


def _remember(store: Any, watch: tuple[Any, Session] | None) -> Any:
    """Replaces the first keys and the session of this task's open `WATCH`. Returns the old ones."""
    watches = dict(running.task.watches)
    old = watches.pop(store, None)
    running.task.watches = tuple(sorted({**watches, store: watch}.items() if watch else watches.items()))
    return old


def _watching(store: Any, names: Any) -> tuple[Session, str]:
    """The session for a `WATCH`, and how that opens it."""
    session = Session(store)
    if old := _remember(store, (names, session)):
        if old[0] != names and old[1].is_open:
            _remember(store, old)
            return old[1], "never"
        old[1].is_replaced = True
    return session, "again"


class Redis(Store):
    """`Redis.one(data={"n": 0}, ttl={"n": 30_000}, durability="none")`. A value keeps its Python type.

    In `data`, a dict becomes a hash, and lists and sets become those of Redis. `ttl` is in milliseconds.

    `on_change` is a method of the history. It gets `client, key, old, new` for each value that a command or an expiry
    changes, also within `multi`. A missing value is None, and so is the client of an expiry. A restart reports nothing.

    Without timed mode a key with a time to live may expire at any moment. With `expiries`, that happens only so often.
    Otherwise a key then lasts until the client that has set its time loses the connection.
    """

    _kind = "redis"
    _shown_as = {"stored": "data"}
    _method_caveat = None
    _expires_on_access = True

    @classmethod
    def _unknown(cls, name: str) -> str:
        if name in _INSTEAD:
            raise Lacking(f"the model of Redis lacks `{name}`; {_INSTEAD[name]}")
        return super()._unknown(name)

    @classmethod
    def _configure(
        cls,
        data: Any = None,
        ttl: Any = None,
        durability: str = "none",
        on_change: Any = None,
        expiries: int | None = None,
    ) -> dict[str, Any]:
        if durability not in _DURABILITIES:
            refuse(f"`durability` is one of {', '.join(_DURABILITIES)}{suggestion(str(durability), _DURABILITIES)}")
        first = [_creation(key, value) for key, value in dict.items(data or {})]
        for key, ms in dict.items(ttl or {}):
            if key not in (data or {}) or type(ms) is not int or ms <= 0:
                refuse("`ttl` gives keys of `data` their time to live, in whole milliseconds")
            note_duration(ms)
            first.append(("PEXPIRE", key, ms))
        budget = cls._with_budget(expiries, key_budget(expiries))
        return {"_first_commands": first, "_durability": durability, **observed_by(on_change), **budget}

    @classmethod
    def _omissions(cls) -> list[str]:
        is_limited = cls._has_budget and not settings.is_timed()
        return ["keys that expire while their client is connected, beyond `Redis.one(expiries=)`"] * is_limited

    @classmethod
    def _countdown(cls) -> str:
        if deadline_commands():
            return "always"
        saves_deadlines = cls._durability != "none" or any(words[0] == "PEXPIRE" for words in cls._first_commands)
        return "for-restarts" if saves_deadlines else "never"

    def _act(self, action: str, fields: dict[str, Any]) -> list[Any]:
        # The keys that have expired in a pause are no change of this client.
        if self._change_observer and action in ("call", "script") and self._stored_part("left_ms"):
            super()._act("catch_up", {})
        return super()._act(action, fields)

    def _name_assumptions(self, has_crashed: bool) -> None:
        super()._name_assumptions(has_crashed)
        warn_of(BYTES)
        if has_crashed and any(settings.is_connected(self.me, node) for node in context.nodes):
            caveat("not-explored", _REPEATS)

    def disconnected(self) -> None:
        super().disconnected()
        caveat("not-explored", _REPEATS)
        if self._has_budget:
            release_keys(self)

    @property
    def data(self) -> dict[Any, Any]:
        """The keys with their values. A hash is a dict."""
        return self._contents["data"]  # type: ignore[no-any-return]

    @local
    def execute_command(self, *words: Any) -> Reply[Any]:
        """Any command that the model has, with the plain reply: `execute_command("GETSET", "k", 1)`."""
        if not words or type(words[0]) is not str or words[0].upper() in ("MULTI", "WATCH", "SUBSCRIBE"):
            refuse("expected the name of a command; for sessions use `watch`, `multi` and `subscribe`")
        if words[0].upper() in _CONVERTED:
            caveat("warning", f"`execute_command` returns the plain reply to {words[0]}, which redis-py converts")
        return command(self, as_is, words, blocks=words[0].upper() in ("BLMOVE", "BLPOP", "BRPOP"))

    @local
    def get(self, name: Any) -> Reply[Any]:
        """The value, or None."""
        return command(self, as_is, ("GET", name))

    @local
    def mget(self, keys: Any, *args: Any) -> Reply[list[Any]]:
        """`keys` is a list, or the first key. The values, with None for each missing key."""
        if type(keys) is tuple and not args:
            caveat("warning", "`mget` has taken a tuple for one key, and redis-py takes it for several; pass a list")
        names = *(keys if isinstance(keys, list) else [keys]), *args
        return command(self, as_list, ("MGET", *names)) if names else command(self, _no_items, ("PING",))

    @local
    def mset(self, mapping: dict[Any, Any]) -> Reply[bool]:
        """Sets all keys of a dict in one step. Always True."""
        return command(self, _is_set, ("MSET", *_flat(mapping)))

    @local
    def getset(self, name: Any, value: Any) -> Reply[Any]:
        """Sets the key. Returns its old value, or None."""
        return command(self, as_is, ("GETSET", name, value))

    @local
    def getdel(self, name: Any) -> Reply[Any]:
        """Deletes the key. Returns its old value, or None."""
        return command(self, as_is, ("GETDEL", name))

    if TYPE_CHECKING:

        @overload
        def set(
            self,
            name: Any,
            value: Any,
            ex: Time | None = ...,
            px: Time | None = ...,
            nx: bool = ...,
            xx: bool = ...,
            keepttl: bool = ...,
            get: Literal[False] = ...,
        ) -> Reply[bool]: ...

        @overload
        def set(
            self,
            name: Any,
            value: Any,
            ex: Time | None = ...,
            px: Time | None = ...,
            nx: bool = ...,
            xx: bool = ...,
            keepttl: bool = ...,
            *,
            get: bool = ...,
            ifeq: Any = ...,
            ifne: Any = ...,
        ) -> Reply[Any]: ...

    @local
    def set(
        self,
        name: Any,
        value: Any,
        ex: Time | None = None,
        px: Time | None = None,
        nx: bool = False,
        xx: bool = False,
        keepttl: bool = False,
        get: bool = False,
        *,
        ifeq: Any = None,
        ifne: Any = None,
    ) -> Reply[Any]:
        """Whether the key was set, or with `get` its old value. It lives `ex` seconds, or `px` milliseconds.

        `ifeq` sets it only if it has that value, and `ifne` only if it does not. Otherwise the result is None.

        Where redis-py returns None because of `nx` or `xx`, this returns False. A model that compares the result with
        None, and never with False, gets None.
        """
        comparison = _comparison(ifeq, ifne, bool(nx or xx))
        its_form: Any = as_is if get else _true_or_none if comparison else _is_set
        if (nx or xx) and not get:
            if expects_none():
                its_form = _true_or_none
            else:
                warn_of(NOT_SET)
        flags = [word for word, is_given in (("NX", nx), ("XX", xx), ("KEEPTTL", keepttl), ("GET", get)) if is_given]
        times = [
            word for pair in (("PX", _whole(px, 1000)), ("EX", _whole(ex, 1))) if pair[1] is not None for word in pair
        ]
        return command(self, its_form, ("SET", name, value, *comparison, *flags, *times))

    @local
    def setex(self, name: Any, time: Time, value: Any) -> Reply[bool]:
        """Sets a key that lives `time` seconds. Always True."""
        return command(self, _is_set, ("SETEX", name, _whole(time, 1), value))

    @local
    def psetex(self, name: Any, time_ms: Time, value: Any) -> Reply[bool]:
        """Sets a key that lives `time_ms` milliseconds. Always True."""
        return command(self, _is_set, ("PSETEX", name, _whole(time_ms, 1000), value))

    @local
    def setnx(self, name: Any, value: Any) -> Reply[bool]:
        """Sets the key if it is missing. Whether it was set."""
        return command(self, flag, ("SETNX", name, value))

    @local
    def incr(self, name: Any, amount: int = 1) -> Reply[int]:
        """The new number. A missing key counts as 0. Raises `ResponseError` if the value is no number."""
        return command(self, number, ("INCR", name) if amount == 1 else ("INCRBY", name, amount))

    @local
    def decr(self, name: Any, amount: int = 1) -> Reply[int]:
        """Like `incr`, and subtracts."""
        return command(self, number, ("DECR", name) if amount == 1 else ("DECRBY", name, amount))

    incrby = incr
    decrby = decr

    @local
    def unlink(self, *names: Any) -> Reply[int]:
        """Like `delete`."""
        return command(self, number, ("UNLINK", *names))

    @local
    def delete(self, *names: Any) -> Reply[int]:
        """The number of keys that were deleted."""
        return command(self, number, ("DEL", *names))

    @local
    def delex(self, name: Any, ifeq: Any = None, ifne: Any = None) -> Reply[int]:
        """Deletes the key if its value is `ifeq`, or is not `ifne`. Returns 1 or 0. It is new in Redis 8.4."""
        return command(self, number, ("DELEX", name, *_comparison(ifeq, ifne)))

    @local
    def exists(self, *names: Any) -> Reply[int]:
        """How many of the keys exist."""
        return command(self, number, ("EXISTS", *names))

    @local
    def expire(
        self, name: Any, time: Time, nx: bool = False, xx: bool = False, gt: bool = False, lt: bool = False
    ) -> Reply[bool]:
        """Lets the key live `time` seconds from now. Whether it exists, and meets the conditions.

        With `nx` it must have no time to live, and with `xx` it must have one. With `gt` the new time must be longer
        than what it has left, and with `lt` shorter. Those two need timed mode.
        """
        return command(self, flag, ("EXPIRE", name, _whole(time, 1), *_conditions(nx, xx, gt, lt)))

    @local
    def pexpire(
        self, name: Any, time: Time, nx: bool = False, xx: bool = False, gt: bool = False, lt: bool = False
    ) -> Reply[bool]:
        """Like `expire`, in milliseconds."""
        return command(self, flag, ("PEXPIRE", name, _whole(time, 1000), *_conditions(nx, xx, gt, lt)))

    @local
    def pttl(self, name: Any) -> Reply[int]:
        """The milliseconds that the key has left, in timed mode. -1 if it never expires, and -2 if it is missing."""
        return command(self, number, ("PTTL", name))

    @local
    def ttl(self, name: Any) -> Reply[int]:
        """Like `pttl`, rounded to the nearest second."""
        return command(self, number, ("TTL", name))

    @local
    def persist(self, name: Any) -> Reply[bool]:
        """Removes the time to live. Whether the key had one."""
        return command(self, flag, ("PERSIST", name))

    @local
    def hget(self, name: Any, key: Any) -> Reply[Any]:
        """The value of a field of a hash, or None."""
        return command(self, as_is, ("HGET", name, key))

    @local
    def hgetall(self, name: Any) -> Reply[dict[Any, Any]]:
        """All fields of a hash. A missing key has none."""
        return command(self, _pairs, ("HGETALL", name))

    @local
    def hset(
        self,
        name: Any,
        key: Any = None,
        value: Any = None,
        mapping: dict[Any, Any] | None = None,
        items: list[Any] | None = None,
    ) -> Reply[int]:
        """Sets one field, or those of `mapping`. Returns how many are new."""
        pair = () if key is None else (key, value)
        return command(self, number, ("HSET", name, *(items or ()), *pair, *_flat(mapping or {})))

    @local
    def hlen(self, name: Any) -> Reply[int]:
        """The number of fields."""
        return command(self, number, ("HLEN", name))

    @local
    def hsetnx(self, name: Any, key: Any, value: Any) -> Reply[bool]:
        """Sets the field if it is missing. Whether it was set."""
        warn_of(FLAG)
        return command(self, flag, ("HSETNX", name, key, value))

    @local
    def hincrby(self, name: Any, key: Any, amount: int = 1) -> Reply[int]:
        """Like `incr`, for a field."""
        return command(self, number, ("HINCRBY", name, key, amount))

    @local
    def hexists(self, name: Any, key: Any) -> Reply[bool]:
        """Whether the hash has the field."""
        return command(self, flag, ("HEXISTS", name, key))

    @local
    def hdel(self, name: Any, *keys: Any) -> Reply[int]:
        """The number of fields that were deleted."""
        return command(self, number, ("HDEL", name, *keys))

    @local
    def lpush(self, name: Any, *values: Any) -> Reply[int]:
        """Puts each value at the start of a list. Returns the new length."""
        return command(self, number, ("LPUSH", name, *values))

    @local
    def rpush(self, name: Any, *values: Any) -> Reply[int]:
        """Appends the values to a list. Returns the new length."""
        return command(self, number, ("RPUSH", name, *values))

    @local
    def lpop(self, name: Any) -> Reply[Any]:
        """Removes the first item and returns it, or None."""
        return command(self, as_is, ("LPOP", name))

    @local
    def rpop(self, name: Any) -> Reply[Any]:
        """Removes the last item and returns it, or None."""
        return command(self, as_is, ("RPOP", name))

    @local
    def lmove(self, first_list: Any, second_list: Any, src: str = "LEFT", dest: str = "RIGHT") -> Reply[Any]:
        """Moves an item from one end of a list to one end of another. Returns the item, or None."""
        return command(self, as_is, ("LMOVE", first_list, second_list, src, dest))

    @local
    def blpop(self, keys: Any, timeout: float | None = 0) -> Reply[tuple[Any, Any] | None]:
        """Waits for an item in a list, or in any of several. Returns its key and the item, or None after `timeout`."""
        return command(self, as_is, ("BLPOP", *_keys(keys), _seconds(timeout)), blocks=True)

    @local
    def brpop(self, keys: Any, timeout: float | None = 0) -> Reply[tuple[Any, Any] | None]:
        """Like `blpop`, for the last item."""
        return command(self, as_is, ("BRPOP", *_keys(keys), _seconds(timeout)), blocks=True)

    @local
    def blmove(
        self, first_list: Any, second_list: Any, timeout: float, src: str = "LEFT", dest: str = "RIGHT"
    ) -> Reply[Any]:
        """Like `lmove`, and waits for an item. None after `timeout` seconds; 0 waits forever."""
        return command(self, as_is, ("BLMOVE", first_list, second_list, src, dest, _seconds(timeout)), blocks=True)

    @local
    def lrem(self, name: Any, count: int, value: Any) -> Reply[int]:
        """Removes `count` equal items: from the end if it is negative, and all if it is 0. Returns their number."""
        return command(self, number, ("LREM", name, count, value))

    @local
    def llen(self, name: Any) -> Reply[int]:
        """The length of a list."""
        return command(self, number, ("LLEN", name))

    @local
    def lrange(self, name: Any, start: int, end: int) -> Reply[list[Any]]:
        """The items between two indices, including both. -1 is the last item."""
        return command(self, as_list, ("LRANGE", name, start, end))

    @local
    def sadd(self, name: Any, *values: Any) -> Reply[int]:
        """Adds members to a set. Returns how many are new."""
        return command(self, number, ("SADD", name, *values))

    @local
    def srem(self, name: Any, *values: Any) -> Reply[int]:
        """The number of members that were removed."""
        return command(self, number, ("SREM", name, *values))

    @local
    def sismember(self, name: Any, value: Any) -> Reply[bool]:
        """Whether the set has the value."""
        warn_of(FLAG)
        return command(self, flag, ("SISMEMBER", name, value))

    @local
    def scard(self, name: Any) -> Reply[int]:
        """The number of members."""
        return command(self, number, ("SCARD", name))

    @local
    def publish(self, channel: Any, message: Any) -> Reply[int]:
        """The number of subscribers. A message without one is gone."""
        return command(self, number, ("PUBLISH", channel, message))

    @local
    def subscribe(self, channel: Any) -> Awaitable[Stream[Any]]:
        """The messages from now on. The channel `__keyspace__` gets each key that is written or expires.

        That is like `CLIENT TRACKING ON BCAST`.
        """
        if channel == "__keyspace__" and settings.is_timed():
            caveat("not-explored", "the notice of an expiry that comes late, as it does from a Redis with many keys")
        return open_stream(only_remote(self, "subscribe"), ("SUBSCRIBE", channel), _payload)

    @local
    async def watch(self, *names: Any) -> Session:
        """`WATCH`. Pass the result to `multi`. Until then, a further call of this task adds its keys.

        A call with the same keys as the first is the next attempt of a loop, and starts over.
        """
        session, opens = _watching(only_remote(self, "watch"), names)
        await session.call(ignored, ("WATCH", *names), opens=opens)
        return session

    @local
    async def unwatch(self) -> bool:
        """Ends the `WATCH` of this task."""
        if old := _remember(only_remote(self, "unwatch"), None):
            await old[1].call(ignored, ("UNWATCH",), opens=None)
        return True

    @local
    def multi(self, watch: Session | None, *calls: tuple[Any, ...]) -> Reply[list[Any]]:
        """Runs calls such as `("set", "k", 1)` in one step. `watch` is the result of `watch`, or None.

        Raises `WatchError` if a watched key was written.
        """
        commands, names = [], []
        for name, *args in calls:
            if name in ("multi", "subscribe", "unwatch", "watch") or type(vars(Redis).get(name)) is not Local:
                refuse(f"`{name}` is no command for a transaction{suggestion(name, vars(Redis))}; add a method instead")
            words, its_form = vars(Redis)[name].__get__(Queued())(*args)
            commands.append(words)
            names.append(its_form)
        if watch is None:
            return command(self, _results, ("MULTI", *commands), *names)
        if type(watch) is not Session or watch.store is not self:
            refuse("the first argument of `multi` is what `watch` of this server has returned, or None")
        if watch.is_replaced:
            caveat("warning", "a task has watched the same keys again, which starts over; pass its last `watch`")
        _remember(self, None)
        return watch.call(_results, ("MULTI", *commands), *names)  # type: ignore[return-value]

    @label("DEL {key} if it is {value}")
    def compare_and_delete(self, key: Any, value: Any) -> Reply[bool]:
        """The script that releases a lock only for its owner. Whether the key had this value."""
        return bool(self.get(key) == value and self.delete(key))  # type: ignore[return-value]

    @label("PEXPIRE {key} {px} if it is {value}")
    def compare_and_expire(self, key: Any, value: Any, px: int) -> Reply[bool]:
        """The script that renews a lock only for its owner. Whether the key had this value."""
        return bool(self.get(key) == value and self.pexpire(key, px))  # type: ignore[return-value]
