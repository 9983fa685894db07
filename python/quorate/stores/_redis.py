"""Redis, with the names of redis-py."""

from __future__ import annotations

from .._context import refuse, suggestion
from .._environment import note_duration
from .._nodes import label, local
from .._order import items_of
from .._values import known
from ._node import Queued, Store, as_is, as_list, command, flag, form, forms, number, only_remote
from ._session import Session, ignored, open_stream

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Awaitable
    from typing import Any

    from ._session import Stream

_DURABILITIES = ("none", "everysec", "always")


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


def _creation(key: Any, value: Any) -> tuple[Any, ...]:
    if not isinstance(value, dict | list | set):
        return "SET", key, value
    if not value:
        refuse(f"`{key}` is empty, and Redis has no empty collections; leave the key out")
    if isinstance(value, dict):
        return "HSET", key, *[word for pair in dict.items(value) for word in pair]
    return ("RPUSH", key, *value) if isinstance(value, list) else ("SADD", key, *items_of(value))


class Redis(Store):
    """`Redis.one(data={"n": 0}, ttl={"n": 30_000}, durability="none")`. A value keeps its Python type."""

    _kind = "redis"
    _shown_as = {"stored": "data"}

    @classmethod
    def _configure(cls, data: Any = None, ttl: Any = None, durability: str = "none") -> dict[str, Any]:
        if durability not in _DURABILITIES:
            refuse(f"`durability` is one of {', '.join(_DURABILITIES)}{suggestion(str(durability), _DURABILITIES)}")
        first = [_creation(key, value) for key, value in dict.items(data or {})]
        for key, ms in dict.items(ttl or {}):
            if key not in (data or {}) or type(ms) is not int or ms <= 0:
                refuse("`ttl` gives keys of `data` their time to live, in whole milliseconds")
            note_duration(ms)
            first.append(("PEXPIRE", key, ms))
        return {"_first_commands": first, "_durability": durability}

    @property
    def data(self) -> dict[Any, Any]:
        """The keys with their values. A hash is a dict."""
        return self.stored["data"]  # type: ignore[no-any-return]

    @local
    def execute_command(self, *words: Any) -> Any:
        """Any command that the model has, with the plain reply: `execute_command("GETSET", "k", 1)`."""
        if not words or type(words[0]) is not str or words[0].upper() in ("MULTI", "WATCH", "SUBSCRIBE"):
            refuse("expected the name of a command; for sessions use `watch`, `multi` and `subscribe`")
        if words[0].upper() in ("TTL", "PTTL"):
            refuse("the model of Redis lacks the time that a key has left; wait for the whole time, or retry")
        return command(self, as_is, words)

    @local
    def get(self, key: Any) -> Any:
        return command(self, as_is, ("GET", key))

    @local
    def mget(self, *keys: Any) -> list[Any]:
        return command(self, as_list, ("MGET", *keys))

    @local
    def getdel(self, key: Any) -> Any:
        return command(self, as_is, ("GETDEL", key))

    @local
    def set(
        self,
        key: Any,
        value: Any,
        nx: bool = False,
        px: int | None = None,
        *,
        ex: int | None = None,
        xx: bool = False,
        keepttl: bool = False,
    ) -> bool:
        """Whether the key was set. `px` is a time to live in milliseconds, and `ex` one in seconds."""
        flags = [name for name, is_given in (("NX", nx), ("XX", xx), ("KEEPTTL", keepttl)) if is_given]
        times = [word for pair in (("PX", px), ("EX", ex)) if pair[1] is not None for word in pair]
        return command(self, _is_set, ("SET", key, value, *flags, *times))

    @local
    def setnx(self, key: Any, value: Any) -> bool:
        return command(self, flag, ("SETNX", key, value))

    @local
    def incr(self, key: Any, amount: int = 1) -> int:
        return command(self, number, ("INCR", key) if amount == 1 else ("INCRBY", key, amount))

    @local
    def decr(self, key: Any, amount: int = 1) -> int:
        return command(self, number, ("DECR", key) if amount == 1 else ("DECRBY", key, amount))

    @local
    def delete(self, *keys: Any) -> int:
        return command(self, number, ("DEL", *keys))

    @local
    def exists(self, *keys: Any) -> int:
        return command(self, number, ("EXISTS", *keys))

    @local
    def expire(self, key: Any, ex: int) -> bool:
        return command(self, flag, ("EXPIRE", key, ex))

    @local
    def pexpire(self, key: Any, px: int) -> bool:
        return command(self, flag, ("PEXPIRE", key, px))

    @local
    def persist(self, key: Any) -> bool:
        return command(self, flag, ("PERSIST", key))

    @local
    def hget(self, key: Any, field: Any) -> Any:
        return command(self, as_is, ("HGET", key, field))

    @local
    def hgetall(self, key: Any) -> dict[Any, Any]:
        return command(self, _pairs, ("HGETALL", key))

    @local
    def hset(self, key: Any, field: Any, value: Any) -> int:
        return command(self, number, ("HSET", key, field, value))

    @local
    def hsetnx(self, key: Any, field: Any, value: Any) -> bool:
        return command(self, flag, ("HSETNX", key, field, value))

    @local
    def hincrby(self, key: Any, field: Any, amount: int = 1) -> int:
        return command(self, number, ("HINCRBY", key, field, amount))

    @local
    def hexists(self, key: Any, field: Any) -> bool:
        return command(self, flag, ("HEXISTS", key, field))

    @local
    def hdel(self, key: Any, *fields: Any) -> int:
        return command(self, number, ("HDEL", key, *fields))

    @local
    def lpush(self, key: Any, *values: Any) -> int:
        return command(self, number, ("LPUSH", key, *values))

    @local
    def rpush(self, key: Any, *values: Any) -> int:
        return command(self, number, ("RPUSH", key, *values))

    @local
    def lpop(self, key: Any) -> Any:
        return command(self, as_is, ("LPOP", key))

    @local
    def rpop(self, key: Any) -> Any:
        return command(self, as_is, ("RPOP", key))

    @local
    def lmove(self, source: Any, destination: Any, src: str = "LEFT", dest: str = "RIGHT") -> Any:
        return command(self, as_is, ("LMOVE", source, destination, src, dest))

    @local
    def lrem(self, key: Any, count: int, value: Any) -> int:
        return command(self, number, ("LREM", key, count, value))

    @local
    def llen(self, key: Any) -> int:
        return command(self, number, ("LLEN", key))

    @local
    def lrange(self, key: Any, start: int, end: int) -> list[Any]:
        return command(self, as_list, ("LRANGE", key, start, end))

    @local
    def sadd(self, key: Any, *members: Any) -> int:
        return command(self, number, ("SADD", key, *members))

    @local
    def srem(self, key: Any, *members: Any) -> int:
        return command(self, number, ("SREM", key, *members))

    @local
    def sismember(self, key: Any, member: Any) -> bool:
        return command(self, flag, ("SISMEMBER", key, member))

    @local
    def scard(self, key: Any) -> int:
        return command(self, number, ("SCARD", key))

    @local
    def publish(self, channel: Any, message: Any) -> int:
        """The number of subscribers. A message without one is gone."""
        return command(self, number, ("PUBLISH", channel, message))

    @local
    def subscribe(self, channel: Any) -> Awaitable[Stream]:
        """The messages from now on. The channel `__keyspace__` gets each key that is written or expires."""
        return open_stream(only_remote(self, "subscribe"), ("SUBSCRIBE", channel), _payload)

    @local
    async def watch(self, *keys: Any) -> Session:
        """`WATCH`, on a new connection. Pass the result to `multi`."""
        session = Session(only_remote(self, "watch"))
        await session.call(ignored, ("WATCH", *keys), opens="again")
        return session

    @local
    def multi(self, watch: Session | None, *calls: tuple[Any, ...]) -> Any:
        """Runs calls such as `("set", "k", 1)` in one step. `watch` is the result of `watch`, or None.

        Raises `WatchError` if a watched key was written.
        """
        commands, names = [], []
        for name, *args in calls:
            if name in ("multi", "subscribe", "watch") or type(vars(Redis).get(name)) is not local:
                refuse(f"`{name}` is no command for a transaction{suggestion(name, vars(Redis))}; add a method instead")
            words, its_form = vars(Redis)[name].__wrapped__(Queued(), *args)
            commands.append(words)
            names.append(its_form)
        if watch is None:
            return command(self, _results, ("MULTI", *commands), *names)
        if type(watch) is not Session or watch.store is not self:
            refuse("the first argument of `multi` is what `watch` of this server has returned, or None")
        return watch.call(_results, ("MULTI", *commands), *names)

    @label("DEL {key} if it is {value}")
    def compare_and_delete(self, key: Any, value: Any) -> bool:
        """The script that releases a lock only for its owner."""
        return bool(self.get(key) == value and self.delete(key))

    @label("PEXPIRE {key} {px} if it is {value}")
    def compare_and_expire(self, key: Any, value: Any, px: int) -> bool:
        """The script that renews a lock only for its owner."""
        return bool(self.get(key) == value and self.pexpire(key, px))
