"""A real Redis, one command at a time."""

import hashlib
import re
import shutil
import socket
from pathlib import Path

from .check import Check, Refused
from .clock import EPOCH_MS, Clock
from .resp import RedisTalk, Value, command, parse
from .store import (
    ROWS_MAX,
    TICKS_REMEDY,
    Request,
    Row,
    Session,
    Signal,
    Store,
    Talk,
    View,
    digest,
    receive,
    shortened,
    shown,
)

_RANDOM = "SPOP|SRANDMEMBER|RANDOMKEY|HRANDFIELD|ZRANDMEMBER"
#: What cannot be explored, and the remedy.
_REFUSED = [
    (r"B(L|R|Z|ZM|LM)(POP\w*|MOVE)\b|XREAD(GROUP)?(?= .*\bBLOCK\b)|WAIT\w*", "use the command that does not block"),
    (r"[PS]?SUBSCRIBE|MONITOR|CLIENT (TRACKING|REPLY)", "let the client poll once"),
    (_RANDOM, "let the client choose"),
    (r"SCAN\b", "use KEYS"),
    (r"SELECT(?! 0$)|SWAPDB|MOVE\b", "use the database of REDIS_URL"),
    (r"FUNCTION(?! LIST)|CONFIG(?! GET)|ACL|MODULE", "do that in `setup`"),
    (r"CLIENT (ID|INFO|LIST|KILL|PAUSE)|MIGRATE|REPLICAOF|SLAVEOF|FAILOVER|P?SYNC|SHUTDOWN|DEBUG", "leave it out"),
]
_HARMLESS = {b"HELLO", b"CLIENT", b"PING", b"INFO", b"SELECT", b"MULTI", b"QUIT"}
_CONTENTS = """
    local readers = {string = {'GET'}, hash = {'HGETALL'}, set = {'SMEMBERS'}, list = {'LRANGE', 0, -1},
        zset = {'ZRANGE', 0, -1, 'WITHSCORES'}, stream = {'XRANGE', '-', '+'}}
    local found = {}
    for _, key in ipairs(redis.call('KEYS', '*')) do
        local kind = redis.call('TYPE', key).ok
        local value = redis.call(readers[kind][1], key, unpack(readers[kind], 2))
        found[#found + 1] = {key, kind, value, redis.call('PTTL', key), redis.call('DUMP', key)}
    end
    return found"""


class _Link:
    def __init__(self, link: socket.socket) -> None:
        self._link = link

    def send(self, request: bytes) -> Value:
        self._link.sendall(request)
        data = b""
        while (value := parse(data)) is None:
            data += receive(self._link)
        return value

    def ask(self, *words: bytes | str) -> Value:
        if (value := self.send(command(*words))).kind == b"-":
            raise Refused(f"Redis answers: {shortened(value.text())}")
        return value

    def close(self) -> None:
        self._link.close()


class Redis(Store):
    def __init__(self, check: Check, folder: Path, clock: Clock) -> None:
        super().__init__(check, folder, clock)
        program = shutil.which("redis-server") or shutil.which("valkey-server")
        if not program:
            raise Refused("cannot find `redis-server`; install the package redis-server of Debian or conda-forge")
        # No command may make the server connect to another one.
        removed = [word for name in ["REPLICAOF", "SLAVEOF", "MIGRATE"] for word in ["--rename-command", name, ""]]
        options = ["--port", "0", "--unixsocket", "redis.sock", "--save", "", *removed]
        self.await_start(self.launch([Path(program).absolute(), *options], clock.variables), self._open_admin)
        if int(self._admin.ask("TIME").items()[0].raw()) != EPOCH_MS // 1000:
            raise Refused("the server's clock cannot be controlled; TMPDIR must be a folder that allows programs")
        self._links: dict[Session, _Link] = {}
        self._watchers: set[Session] = set()
        #: Every script that was ever sent, by its name.
        self._scripts: dict[bytes, bytes] = {}
        self._infos: dict[bytes, bytes] = {}

    def _open_admin(self) -> None:
        self._admin = _Link(self.connect())
        self._admin.ask("PING")

    def connect(self) -> socket.socket:
        return self.connect_to("redis.sock")

    def variables(self, port: int) -> dict[str, str]:
        return {"REDIS_URL": f"redis://127.0.0.1:{port}"}

    def talk(self) -> Talk:
        return RedisTalk()

    def _contents(self) -> list[list[Value]]:
        if (count := int(self._admin.ask("DBSIZE").raw())) > ROWS_MAX:
            raise Refused(f"there are {count:,} keys, and each step reads all; keep to {ROWS_MAX:,}")
        return sorted(
            (key.items() for key in self._admin.ask("EVAL", _CONTENTS, "0").items()), key=lambda it: it[0].data
        )

    def _writes(self) -> int:
        info = self._admin.ask("INFO", "persistence").raw()
        return int(info.partition(b"rdb_changes_since_last_save:")[2].split()[0])

    def remember(self) -> None:
        self._start = self._contents()

    def reset(self) -> None:
        for session in list(self._links):
            self.perform(session, Signal.CLOSE, True)
        self._admin.ask("FLUSHALL")
        self._admin.ask("SCRIPT", "FLUSH")
        for key, _, _, left_ms, dump in self._start:
            self._admin.ask("RESTORE", key.raw(), str(max(int(left_ms.raw()), 0)), dump.raw())
        self._first_writes = self._writes()

    def admit(self, request: Request) -> None:
        ((name, arguments),) = request.statements
        words = b" ".join([name, *(word or b"" for word in arguments)]).decode(errors="replace")
        for pattern, remedy in _REFUSED:
            if found := re.match(pattern, words, re.I):
                raise Refused(f"{found[0]} is not explored; {remedy}")
        script = words if name in (b"EVAL", b"EVAL_RO", b"SCRIPT") else ""
        if found := re.search(f"""['"]({_RANDOM})['"]|(math\\.random)\\b""", script, re.I):
            raise Refused(f"{found[1] or found[2]} is not explored; let the client choose")
        if self.check.ticks_ms is None and (name == b"TIME" or re.search(r"""\(\s*['"]TIME['"]""", script, re.I)):
            raise Refused(f"it reads the server's clock; {TICKS_REMEDY}")

    def perform(self, session: Session, action: Request | Signal, is_answered: bool) -> bytes | None:
        if not isinstance(action, Request):
            self._watchers.discard(session)
            if link := self._links.pop(session, None):
                link.close()
            return b""
        ((name, arguments),) = action.statements
        if session not in self._links:
            self._links[session] = _Link(self.connect())
        reply = self._links[session].send(action.data)
        if name == b"WATCH":
            self._watchers.add(session)
        elif name in (b"EXEC", b"DISCARD", b"UNWATCH", b"RESET") and reply.kind != b"-" and reply.raw() != b"QUEUED":
            self._watchers.discard(session)
        elif name in (b"EVAL", b"EVAL_RO", b"SCRIPT") and arguments:
            script = arguments[-1 if name == b"SCRIPT" else 0] or b""
            self._scripts[hashlib.sha1(script).hexdigest().encode()] = script
        return self._repeatable(action, reply)

    def _repeatable(self, request: Request, reply: Value) -> bytes:
        name = request.statements[0].text
        if name == b"INFO":
            return self._infos.setdefault(request.data + reply.kind, reply.data)
        if name == b"HELLO":
            return re.sub(rb"(\$2\r\nid\r\n:)\d+", rb"\g<1>1", reply.data)
        if name in (b"KEYS", b"SMEMBERS") and reply.items():
            return reply.data.partition(b"\n")[0] + b"\n" + b"".join(sorted(item.data for item in reply.items()))
        return reply.data

    def look(self) -> View:
        rows: list[Row] = []
        rest = []
        for key, kind, value, left, dump in self._contents():
            left_ms = int(left.raw())
            if left_ms >= 0 and self.check.ticks_ms is None:
                raise Refused(f"the key {key.text()} expires; {TICKS_REMEDY}")
            if kind.raw() == b"set":
                value = value._replace(content=sorted(value.items(), key=lambda item: item.data))
            expiry = [("expires_at_ms", self.clock.date_ms() + left_ms)] if left_ms >= 0 else []
            rows.append((("key", key.text()), ("value", value.text()), *expiry))
            # The dump of a stream has its groups.
            rest.append((key.data, kind.data, dump.data if kind.raw() == b"stream" else _leaves(value)))
        names = sorted(self._scripts)
        known = self._admin.ask("SCRIPT", "EXISTS", *names).items() if names else []
        scripts = [name for name, is_known in zip(names, known, strict=True) if is_known.raw() == b"1"]
        writes = str(self._writes() - self._first_writes)
        return View({"keys": tuple(rows)}, digest(rest, scripts), writes, frozenset(self._watchers))

    def is_harmless(self, request: Request, reply: bytes, holds: bool) -> bool:
        name = request.statements[0].text
        # A script can give any answer.
        return name in _HARMLESS or reply == b"+QUEUED\r\n" and not name.startswith((b"EVAL", b"FCALL"))

    def judge(self, condition: str, succeeded: int) -> str | None:
        found = self._admin.send(command("EVAL_RO", condition, "0", str(succeeded)))
        if found.kind == b"-":
            raise Refused(f"the script of `finally` fails: {shortened(found.text())}")
        return None if found.content is None else f"`finally` returns {shortened(found.text())}"

    def request_text(self, request: Request) -> str:
        ((name, arguments),) = request.statements
        words = [shortened(shown(word or b""), 60) or '""' for word in arguments]
        if name.startswith(b"EVALSHA") and words:
            words[0] = words[0][:8]
        return shortened(" ".join([shown(name), *words]))

    def reply_text(self, reply: bytes) -> str:
        value = parse(reply)
        is_about_server = b"redis_version:" in reply or b"\r\nproto\r\n" in reply
        return "ok" if value is None or is_about_server else shortened(value.text(), 200)

    def named_rows(self, view: View) -> dict[str, Row]:
        return {str(row[0][1]): row[1:] for row in view.tables["keys"]}


def _leaves(value: Value) -> list[bytes]:
    return [leaf for item in value.items() for leaf in _leaves(item)] or [value.data]
