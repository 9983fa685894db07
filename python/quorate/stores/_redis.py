"""Redis, with the names, arguments and results of redis-py. A method may lack the last parameters."""

from __future__ import annotations

from typing import Any, NamedTuple

from .._ambient import UniqueToken
from .._clock import deadline_commands
from .._context import Lacking, refuse, suggestion
from .._environment import milliseconds, note_duration, settings
from .._nodes import Local, Ref, label, local
from .._order import items_of
from .._tasks.waits import running
from .._values import decode, known
from ._node import (
    Queued,
    Store,
    as_is,
    as_list,
    caveat,
    command,
    flag,
    form,
    forms,
    number,
    observed_by,
    only_remote,
    retried,
)
from ._session import Session, ignored, subscribe

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Awaitable
    from datetime import timedelta
    from types import EllipsisType
    from typing import Literal, overload

    from .._types import Reply
    from ._session import Subscription

    Time = int | timedelta

_DURABILITIES = ("snapshots", "none", "everysec", "always")
_INSTEAD = {
    "eval": "write the script as a method of a subclass",
    "lock": "use `set(name, unique_token(), nx=True, ex=...)` and `compare_and_delete`",
    "pipeline": "use `watch` and `multi`",
    "pubsub": "use `subscribe`",
    "register_script": "write the script as a method of a subclass",
    "smembers": "use `sismember` and `scard`, or a hash",
    "transaction": "use `watch` and `multi`",
    "xadd": "it has no streams, so use a list or a `Queue`",
}


@known
class SortedSet(NamedTuple):
    """A sorted set in `data`, and for `on_change`: `SortedSet({"member": 1})`."""

    scores: dict[Any, int]


@known
class ResponseError(Exception):
    """Redis has replied with an error, such as `WRONGTYPE`."""


@known
class WatchError(Exception):
    """A watched key was written, or the connection was lost. After a lost connection the transaction may have run."""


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
def _scored(reply: Any) -> list[tuple[Any, int]]:
    return list(zip(reply[::2], reply[1::2], strict=True))


@form
def _scored_lists(reply: Any) -> list[list[Any]]:
    return list(map(list, _scored(reply)))


@form
def _is_ok(reply: Any) -> bool | None:
    return reply and reply == "OK"  # type: ignore[no-any-return]


@form
def _payload(reply: Any) -> Any:
    return reply[2]


@form
def _results(reply: Any, *names: str) -> list[Any]:
    if reply is None:
        raise WatchError("a watched key was written")
    return [forms[name](each) for name, each in zip(names, reply, strict=True)]


_FORMS: dict[str, Any] = {
    **dict.fromkeys(("EXPIRE", "HEXISTS", "PERSIST", "PEXPIRE", "SETNX"), flag),
    **dict.fromkeys(("LRANGE", "MGET", "ZRANGE", "ZRANGEBYSCORE", "ZREVRANGE"), as_list),
    **dict.fromkeys(("MSET", "PING", "PSETEX", "SETEX"), _is_set),
    **dict.fromkeys(("ZPOPMAX", "ZPOPMIN"), _scored),
    "HGETALL": _pairs,
    "SET": _is_ok,
}
"""What `execute_command` of redis-py makes of a reply. It goes by the name, so `SET` with `GET` is a bool."""


def _flat(mapping: dict[Any, Any]) -> list[Any]:
    if not isinstance(mapping, dict):
        refuse(f"`mapping` is a dict, not {mapping!r}")
    return [word for pair in sorted(dict.items(mapping), key=repr) for word in pair]


def _keys(keys: Any) -> list[Any]:
    """As in redis-py, a tuple has several keys. A unique token stands for a string."""
    return list(keys) if isinstance(keys, list | tuple) and type(keys) is not UniqueToken else [keys]


def _blocking_pop(store: Any, words: tuple[Any, ...]) -> Reply[Any]:
    """The last word is the timeout in seconds. In a transaction or a script, a pop does not wait."""
    limit = store._role._client().timeout_ms / 1000 if type(store) is Ref else 0
    timeout = str(words[-1])
    if limit and timeout.replace(".", "", 1).isdecimal() and not 0 < float(timeout) < limit:
        refuse(
            f"`{words[0].lower()}` waits {f'for {timeout} s' if float(timeout) else 'forever'}, and redis-py gives up "
            f"on its connection after a `socket_timeout` of {limit:g} s; if your client has none, write "
            f"`Redis.one(socket_timeout=None)`, and otherwise pass a shorter timeout, such as `timeout={limit / 5:g}`"
        )
    return command(store, as_is, words, blocks=True)


def _score(score: Any) -> Any:
    """A score or a bound. A message has no floats."""
    return (int(score) if score.is_integer() else str(score)) if type(score) is float else score


def _scores_first(mapping: dict[Any, Any]) -> list[Any]:
    words = _flat(mapping)
    return [word for member, score in _scored(words) for word in (_score(score), member)]


def _options(**options: Any) -> list[str]:
    return [name.upper() for name, is_given in options.items() if is_given]


def _limit(offset: int | None, count: int | None) -> list[Any]:
    if (offset is None) != (count is None):
        refuse("a limit needs both its first place and `num`")
    return [] if offset is None else ["LIMIT", offset, count]


def _read_range(store: Any, words: tuple[Any, ...], withscores: bool) -> Reply[list[Any]]:
    return command(store, _scored if withscores else as_list, (*words, *_options(withscores=withscores)))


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


def _creation(key: Any, value: Any) -> tuple[Any, ...]:
    if not isinstance(value, dict | list | set | SortedSet):
        return "SET", key, value
    if not (value.scores if isinstance(value, SortedSet) else value):
        refuse(f"`{key}` is empty, and Redis has no empty collections; leave the key out")
    if isinstance(value, SortedSet):
        return "ZADD", key, *_scores_first(value.scores)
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


async def _while_watching(call: Awaitable[Any]) -> Any:
    """redis-py does not repeat a command after `WATCH`. It raises `WatchError` for the lost connection."""
    try:
        return await call
    except ConnectionError:
        raise WatchError("the connection is lost while keys are watched") from None


class Redis(Store):
    """`Redis.one(data={"n": 0}, ttl={"n": 30_000}, durability="none")`. A value keeps its Python type.

    Results are those of redis-py with `decode_responses=True`, but for two differences. A number that you store comes
    back as a number, and not as a string. A score is an int, and not a float.

    In `data`, a dict becomes a hash, and lists and sets become those of Redis. `ttl` is in milliseconds.

    A call is repeated after a lost connection or a timeout, up to `retries` times. That is 10 for redis-py's
    `Redis(host=)`, and 0 for a client from `from_url` or with a pool of your own. By default both are explored.

    `on_change` is a method of the history. It gets `client, key, old, new` for each value that a command or an expiry
    changes, also within `multi`. A missing value is None, and so is the client of an expiry. A restart reports nothing.

    Without timed mode a key with a time to live may expire at any moment. With `expiries`, that happens only so often.
    Otherwise a key then lasts until the client that has set its time loses the connection.

    `socket_timeout` is that of the client, in seconds or None, and 5 by default. A blocking pop that may wait so long
    is refused.

    `notice_delay` is how many seconds after its deadline the server may find an expired key, and notify `__keyspace__`.
    """

    _kind = "redis"
    _shown_as = {"stored": "data"}
    _method_refusal = None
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
        durability: str = "snapshots",
        on_change: Any = None,
        expiries: int | None = None,
        retries: int | None = None,
        socket_timeout: float | EllipsisType | None = ...,
        notice_delay: float | None = None,
    ) -> dict[str, Any]:
        if durability not in _DURABILITIES:
            refuse(f"`durability` is one of {', '.join(_DURABILITIES)}{suggestion(str(durability), _DURABILITIES)}")
        timeout_ms = None if socket_timeout is ... else milliseconds(socket_timeout or 0)
        if timeout_ms == 0 and socket_timeout is not None:
            refuse("`socket_timeout` is a number of seconds above 0, or None")
        notice_delay_ms = None if notice_delay is None else milliseconds(notice_delay)
        note_duration(notice_delay_ms or 0)

        first = [_creation(key, value) for key, value in dict.items(data or {})]
        for key, ms in dict.items(ttl or {}):
            if key not in (data or {}) or type(ms) is not int or ms <= 0:
                refuse("`ttl` gives keys of `data` their time to live, in whole milliseconds")
            note_duration(ms)
            first.append(("PEXPIRE", key, ms))
        server = cls._with_expiries(expiries, {"durability": durability, "notice_delay_ms": notice_delay_ms})
        client = {"_timeout_ms": timeout_ms, **retried(retries)}
        return {"_first_commands": first, **server, **client, **observed_by(on_change)}

    @classmethod
    def _omissions(cls) -> list[str]:
        is_limited = cls._options.get("expiries") is not None and not settings.is_timed()
        return ["keys that expire while their client is connected, beyond `Redis.one(expiries=)`"] * is_limited

    @classmethod
    def _has_wider_races(cls) -> bool:
        return cls._retries is None

    @classmethod
    def _has_two_clients(cls) -> bool:
        return cls._retries is None and bool(settings.resets() or cls._client().timeouts_max != 0)

    @classmethod
    def _fails_with_none(cls, message: dict[str, Any]) -> bool:
        its_form = decode(message.get("Execute", {}).get("form"))
        return its_form in ((_true_or_none.__name__,), (_is_ok.__name__,))

    @classmethod
    def _countdown(cls) -> str:
        if deadline_commands():
            return "always"
        has_first_deadlines = any(words[0] == "PEXPIRE" for words in cls._first_commands)
        return "for-restarts" if has_first_deadlines or cls._options["durability"] != "none" else "never"

    def _act(self, action: str, fields: dict[str, Any]) -> list[Any]:
        # The keys that have expired in a pause are no change of this client.
        if self._change_observer and action in ("call", "script") and self._stored_part("left_ms"):
            super()._act("catch_up", {})
        return super()._act(action, fields)

    @property
    def data(self) -> dict[Any, Any]:
        """The keys with their values. A hash is a dict."""
        return self._contents["data"]  # type: ignore[no-any-return]

    @local
    def execute_command(self, *words: Any) -> Reply[Any]:
        """Any command that the model has, with the result of redis-py: `execute_command("GETSET", "k", 1)`."""
        if not words or type(words[0]) is not str or words[0].upper() in ("MULTI", "WATCH", "SUBSCRIBE"):
            refuse("expected the name of a command; for sessions use `watch`, `multi` and `subscribe`")
        name = words[0].upper()
        if name in ("BLMOVE", "BLPOP", "BRPOP") and len(words) > 2:
            return _blocking_pop(self, words)
        if name in ("ZRANGE", "ZRANGEBYSCORE", "ZREVRANGE") and "WITHSCORES" in [str(it).upper() for it in words[4:]]:
            return command(self, _scored_lists, words)
        return command(self, _FORMS.get(name, as_is), words)

    @local
    def get(self, name: Any) -> Reply[Any]:
        """The value, or None."""
        return command(self, as_is, ("GET", name))

    @local
    def mget(self, keys: Any, *args: Any) -> Reply[list[Any]]:
        """`keys` is a list or a tuple of keys, or the first key. The values, with None for each missing key."""
        names = *_keys(keys), *args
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
        ) -> Reply[bool | None]: ...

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
        """True if the key was set, and otherwise None. With `get`, its old value instead.

        It lives `ex` seconds, or `px` milliseconds. `ifeq` sets it only if it has that value, and `ifne` only if it
        does not.
        """
        comparison = _comparison(ifeq, ifne, bool(nx or xx))
        may_be_none = comparison or nx or xx
        its_form: Any = as_is if get else _true_or_none if may_be_none else _is_set
        flags = _options(nx=nx, xx=xx, keepttl=keepttl, get=get)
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
        return command(self, flag, ("EXPIRE", name, _whole(time, 1), *_options(nx=nx, xx=xx, gt=gt, lt=lt)))

    @local
    def pexpire(
        self, name: Any, time: Time, nx: bool = False, xx: bool = False, gt: bool = False, lt: bool = False
    ) -> Reply[bool]:
        """Like `expire`, in milliseconds."""
        return command(self, flag, ("PEXPIRE", name, _whole(time, 1000), *_options(nx=nx, xx=xx, gt=gt, lt=lt)))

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
    def hsetnx(self, name: Any, key: Any, value: Any) -> Reply[int]:
        """Sets the field if it is missing. Returns 1 if it was set, and otherwise 0."""
        return command(self, number, ("HSETNX", name, key, value))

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
        return _blocking_pop(self, ("BLPOP", *_keys(keys), _seconds(timeout)))

    @local
    def brpop(self, keys: Any, timeout: float | None = 0) -> Reply[tuple[Any, Any] | None]:
        """Like `blpop`, for the last item."""
        return _blocking_pop(self, ("BRPOP", *_keys(keys), _seconds(timeout)))

    @local
    def blmove(
        self, first_list: Any, second_list: Any, timeout: float, src: str = "LEFT", dest: str = "RIGHT"
    ) -> Reply[Any]:
        """Like `lmove`, and waits for an item. None after `timeout` seconds; 0 waits forever."""
        return _blocking_pop(self, ("BLMOVE", first_list, second_list, src, dest, _seconds(timeout)))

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
    def sismember(self, name: Any, value: Any) -> Reply[int]:
        """1 if the set has the value, and otherwise 0."""
        return command(self, number, ("SISMEMBER", name, value))

    @local
    def scard(self, name: Any) -> Reply[int]:
        """The number of members."""
        return command(self, number, ("SCARD", name))

    @local
    def zadd(
        self,
        name: Any,
        mapping: dict[Any, Any],
        nx: bool = False,
        xx: bool = False,
        ch: bool = False,
        incr: bool = False,
        gt: bool = False,
        lt: bool = False,
    ) -> Reply[Any]:
        """Gives members of a sorted set their scores, which are whole numbers. Returns how many are new.

        `nx` only adds members, and `xx` only updates them. `gt` only raises a score, and `lt` only lowers it. With
        `ch`, changed members count too. `incr` adds to one score, and returns the sum, or None if a condition is false.
        """
        options = _options(nx=nx, xx=xx, ch=ch, incr=incr, gt=gt, lt=lt)
        if not mapping or nx + gt + lt > 1 or nx and xx or incr and len(mapping) > 1:
            refuse(
                "`zadd` needs a member, and exactly one with `incr`; `nx` excludes `xx`, `gt` and `lt`, "
                "and `gt` excludes `lt`"
            )
        return command(self, as_is, ("ZADD", name, *options, *_scores_first(mapping)))

    @local
    def zincrby(self, name: Any, amount: float, value: Any) -> Reply[int]:
        """The new score. A missing member counts as 0."""
        return command(self, number, ("ZINCRBY", name, _score(amount), value))

    @local
    def zrem(self, name: Any, *values: Any) -> Reply[int]:
        """The number of members that were removed."""
        return command(self, number, ("ZREM", name, *values))

    @local
    def zscore(self, name: Any, value: Any) -> Reply[int | None]:
        """The score of a member, or None."""
        return command(self, as_is, ("ZSCORE", name, value))

    @local
    def zcard(self, name: Any) -> Reply[int]:
        """The number of members."""
        return command(self, number, ("ZCARD", name))

    @local
    def zcount(self, name: Any, min: Any, max: Any) -> Reply[int]:
        """How many scores are between two bounds, including both. `"(5"` excludes 5, and `"-inf"` is no bound."""
        return command(self, number, ("ZCOUNT", name, _score(min), _score(max)))

    @local
    def zrank(self, name: Any, value: Any) -> Reply[int | None]:
        """The place of a member from 0, or None. Members are in the order of their scores, and then of their bytes."""
        return command(self, as_is, ("ZRANK", name, value))

    @local
    def zrevrank(self, name: Any, value: Any) -> Reply[int | None]:
        """Like `zrank`, from the highest score."""
        return command(self, as_is, ("ZREVRANK", name, value))

    @local
    def zrange(
        self,
        name: Any,
        start: Any,
        end: Any,
        desc: bool = False,
        withscores: bool = False,
        *,
        byscore: bool = False,
        offset: int | None = None,
        num: int | None = None,
    ) -> Reply[list[Any]]:
        """The members between two places, or with `byscore` between two bounds. `desc` begins at the highest score.

        With `withscores`, each is a pair of a member and its score. `offset` and `num` need `byscore`.
        """
        options = *_options(byscore=byscore, rev=desc), *_limit(offset, num)
        return _read_range(self, ("ZRANGE", name, _score(start), _score(end), *options), withscores)

    @local
    def zrevrange(self, name: Any, start: int, end: int, withscores: bool = False) -> Reply[list[Any]]:
        """Like `zrange` with `desc`."""
        return _read_range(self, ("ZREVRANGE", name, start, end), withscores)

    @local
    def zrangebyscore(
        self, name: Any, min: Any, max: Any, start: int | None = None, num: int | None = None, withscores: bool = False
    ) -> Reply[list[Any]]:
        """The members between two bounds. Of those it skips `start`, and returns at most `num`."""
        return _read_range(self, ("ZRANGEBYSCORE", name, _score(min), _score(max), *_limit(start, num)), withscores)

    @local
    def zremrangebyrank(self, name: Any, min: int, max: int) -> Reply[int]:
        """Removes the members between two places, including both. Returns their number."""
        return command(self, number, ("ZREMRANGEBYRANK", name, _score(min), _score(max)))

    @local
    def zremrangebyscore(self, name: Any, min: Any, max: Any) -> Reply[int]:
        """Removes the members between two bounds. Returns their number."""
        return command(self, number, ("ZREMRANGEBYSCORE", name, _score(min), _score(max)))

    @local
    def zpopmin(self, name: Any, count: int | None = None) -> Reply[list[tuple[Any, int]]]:
        """Removes the first member, or the first `count`. Returns each with its score."""
        return command(self, _scored, ("ZPOPMIN", name) if count is None else ("ZPOPMIN", name, count))

    @local
    def zpopmax(self, name: Any, count: int | None = None) -> Reply[list[tuple[Any, int]]]:
        """Like `zpopmin`, from the highest score."""
        return command(self, _scored, ("ZPOPMAX", name) if count is None else ("ZPOPMAX", name, count))

    @local
    def publish(self, channel: Any, message: Any) -> Reply[int]:
        """The number of subscribers. A message without one is gone."""
        return command(self, number, ("PUBLISH", channel, message))

    @local
    def subscribe(self, channel: Any) -> Awaitable[Subscription[Any]]:
        """Sends `SUBSCRIBE`, and returns at once, as in redis-py. To miss no message, await its `confirmed()`.

        The channel `__keyspace__` gets each key that is written or expires. That is like `CLIENT TRACKING ON BCAST`.
        """
        return subscribe(only_remote(self, "subscribe"), ("SUBSCRIBE", channel), _payload)

    @local
    async def watch(self, *names: Any) -> Session:
        """`WATCH`. Pass the result to `multi`. Until then, a further call of this task adds its keys.

        A call with the same keys as the first is the next attempt of a loop, and starts over.
        """
        session, opens = _watching(only_remote(self, "watch"), names)
        watching = session.call(ignored, ("WATCH", *names), opens=opens)
        await (watching if opens == "again" else _while_watching(watching))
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

        Raises `WatchError` if a watched key was written, and also if the connection of the `watch` is lost.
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
        return _while_watching(watch.call(_results, ("MULTI", *commands), *names))  # type: ignore[return-value]

    @label("DEL {key} if it is {value}")
    def compare_and_delete(self, key: Any, value: Any) -> Reply[bool]:
        """The script that releases a lock only for its owner. Whether the key had this value."""
        return bool(self.get(key) == value and self.delete(key))  # type: ignore[return-value]

    @label("PEXPIRE {key} {px} if it is {value}")
    def compare_and_expire(self, key: Any, value: Any, px: int) -> Reply[bool]:
        """The script that renews a lock only for its owner. Whether the key had this value."""
        return bool(self.get(key) == value and self.pexpire(key, px))  # type: ignore[return-value]
