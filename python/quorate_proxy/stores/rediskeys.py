"""The contents of Redis: reading them, and restoring those of the start."""

import contextlib
from collections.abc import Iterator
from typing import NamedTuple

from ..check import Check, Refused
from ..host.clock import EPOCH_MS
from ..text import digest
from .resp import Link, Value
from .store import ROWS_MAX, TICKS_REMEDY, Fact, Row, View, row_text

_CONTENTS = """
    local readers = {string = {'GET'}, hash = {'HGETALL'}, set = {'SMEMBERS'}, list = {'LRANGE', 0, -1},
        zset = {'ZRANGE', 0, -1, 'WITHSCORES'}, stream = {'XRANGE', '-', '+'}}
    local found = {}
    for _, key in ipairs(redis.call('KEYS', '*')) do
        local kind = redis.call('TYPE', key).ok
        local reader = readers[kind] or {'DUMP'}
        local value = redis.call(reader[1], key, unpack(reader, 2))
        local fields = {}
        for at = 1, kind == 'hash' and #value or 0, 2 do
            -- Fields expire since Redis 7.4.
            local expiry = redis.pcall('HPEXPIRETIME', key, 'FIELDS', 1, value[at])[1]
            if not expiry then break end
            if expiry >= 0 then fields[#fields + 1] = {value[at], expiry} end
        end
        local groups = {}
        for _, group in ipairs(kind == 'stream' and redis.call('XINFO', 'GROUPS', key) or {}) do
            groups[#groups + 1] = {group[2], 'delivered up to ' .. group[8]}
            for _, entry in ipairs(redis.call('XPENDING', key, group[2], '-', '+', group[6])) do
                local count = entry[4] == 1 and '' or ' after ' .. entry[4] .. ' deliveries'
                groups[#groups + 1] = {group[2] .. ', ' .. entry[1], 'pending at ' .. entry[2] .. count}
            end
        end
        -- A HyperLogLog caches its count in its header when it is read.
        if kind == 'string' and value:sub(1, 4) == 'HYLL' and value:byte(6) == 0 then
            value = value:sub(1, 8) .. value:sub(17)
        end
        found[#found + 1] = {key, kind, value, redis.call('PEXPIRETIME', key), fields, groups,
            redis.call('OBJECT', 'ENCODING', key), redis.call('DUMP', key)}
    end
    return found"""


class _Key(NamedTuple):
    name: Value
    kind: Value
    value: Value
    expiry: Value
    field_expiries: Value
    #: The consumer groups of a stream, and their pending entries.
    groups: Value
    encoding: Value
    dump: Value

    def expiries(self) -> Row:
        times = sorted((f"{field.text()}.", at) for field, at in map(Value.items, self.field_expiries.items()))
        times += [("", self.expiry)] if int(self.expiry.raw()) >= 0 else []
        return tuple((f"{field}expires_at_ms", int(at.raw()) - EPOCH_MS) for field, at in times)

    def members(self) -> list[tuple[str, ...]]:
        """Those of a set, or those of a hash or a sorted set with their values."""
        texts = [item.text() for item in self.value.items()]
        if self.kind.raw() in (b"hash", b"zset"):
            return sorted(zip(texts[::2], texts[1::2], strict=True))
        return sorted((text,) for text in texts) if self.kind.raw() == b"set" else []

    def row(self) -> Row:
        members = ", ".join(text for member in self.members() for text in member)
        return ("key", self.name.text()), ("value", f"[{members}]" if members else self.value.text()), *self.expiries()

    def facts(self) -> list[Fact]:
        name = self.name.text()
        members = [Fact("member", f"{name}[{member}]", "".join(value)) for member, *value in self.members()]
        value = f"a {self.kind.text()}" if members else self.value.text()
        members += [
            Fact("member", f"{name}[{it.text()}]", text.text()) for it, text in map(Value.items, self.groups.items())
        ]
        return [Fact("key", name, row_text((("value", value), *self.expiries()))), *members]


class Keys:
    def __init__(self, admin: Link, check: Check) -> None:
        self._admin = admin
        self._check = check
        self._start = self._read()

    def _read(self) -> list[_Key]:
        if (count := int(self._admin.ask("DBSIZE").raw())) > ROWS_MAX:
            raise Refused(f"there are {count:,} keys, and each step reads all; keep to {ROWS_MAX:,}")
        keys = [_Key(*key.items()) for key in self._admin.ask("EVAL", _CONTENTS, "0").items()]
        return sorted(keys, key=lambda key: key.name.data)

    def reset(self) -> None:
        self._admin.ask("FLUSHALL")
        for key in self._start:
            self._admin.ask("RESTORE", key.name.raw(), str(max(int(key.expiry.raw()), 0)), key.dump.raw(), "ABSTTL")

    @contextlib.contextmanager
    def expiring(self) -> Iterator[None]:
        """Removes what expires meanwhile. The server would do that at a moment of its own."""
        keys = [key for key in self._read() if key.expiries()]
        yield
        for key in keys:
            self._admin.ask("EXISTS", key.name.raw())
            for field, _ in map(Value.items, key.field_expiries.items()):
                self._admin.ask("HEXISTS", key.name.raw(), field.raw())

    def look(self) -> View:
        """The table `keys` has a row for each key, and `facts` one for each `Fact`."""
        keys = self._read()
        for key in keys:
            if key.expiries() and self._check.ticks_ms is None:
                raise Refused(f"the key {key.name.text()} expires; {TICKS_REMEDY}")
        facts = tuple(tuple(fact._asdict().items()) for key in keys for fact in key.facts())
        # A dump has all that the server keeps for a key. That of a hash table has a random order.
        dumps = [key.encoding.raw() == b"hashtable" or key.dump.data for key in keys]
        return View({"keys": tuple(key.row() for key in keys), "facts": facts}, hidden=digest(dumps))
