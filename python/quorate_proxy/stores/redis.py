"""A real Redis, one command at a time."""

import contextlib
import hashlib
import re
import shutil
import socket
from dataclasses import dataclass
from pathlib import Path

from ..check import Caveat, Check, Mistake, Refused
from ..host.clock import EPOCH_MS, Clock
from ..text import digest, shortened, shown
from . import rediscommands
from .rediscommands import SCRIPTS, Commands, words_of
from .rediskeys import Keys
from .resp import Link, RedisTalk, Value, command, parse, values
from .store import Blocking, Fact, Footprint, Request, Row, Session, Signal, Store, Talk, View

_HANDSHAKE = {b"HELLO", b"CLIENT", b"PING", b"INFO", b"SELECT"}
_UNORDERED = {b"KEYS", b"SMEMBERS", b"SUNION", b"SINTER", b"SDIFF"}
_INVALID = re.compile(
    rb"-WRONGTYPE|-NOGROUP|-ERR (wrong number|unknown (sub)?command|syntax error|value is not|(Bad n|N)umber of keys"
    rb"|Function not found|Can not execute a script|.*user_(script|function))"
)
_NOTHING = (b"*-1\r\n", b"_\r\n")


def _name_of(script: bytes) -> bytes:
    return hashlib.sha1(script).hexdigest().encode()


def _never_loaded(script: bytes) -> Caveat:
    return Caveat("warning", f"nothing loads the script {shortened(shown(script))}, so its effect was not checked")


@dataclass
class _Connection:
    link: Link
    #: Its id in the server.
    id: bytes
    watches: bool = False
    is_in_multi: bool = False

    def note(self, name: bytes, reply: Value) -> None:
        if name == b"RESET" or name in (b"EXEC", b"DISCARD") and self.is_in_multi:
            self.watches = self.is_in_multi = False
        elif reply.data == b"+OK\r\n":
            self.is_in_multi |= name == b"MULTI"
            self.watches = name == b"WATCH" or self.watches and name != b"UNWATCH"


class Redis(Store):
    name = "redis"
    variable = "REDIS_URL"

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
        self._connections: dict[Session, _Connection] = {}
        self._commands = Commands(self._admin, check, self.caveats)
        #: Every script that was ever sent, by its name.
        self._scripts: dict[bytes, bytes] = {}
        #: The functions whose library uses `math.random`, perhaps only in others.
        self._random_functions: set[bytes] = set()
        self._infos: dict[bytes, bytes] = {}

    def _open_admin(self) -> None:
        self._admin = Link(self.connect())
        self._admin.ask("PING")

    def connect(self) -> socket.socket:
        return self.connect_to("redis.sock")

    @staticmethod
    def variables(port: int) -> dict[str, str]:
        return {"REDIS_URL": f"redis://127.0.0.1:{port}"}

    def talk(self) -> Talk:
        return RedisTalk()

    def review_setup(self, sent: bytes, received: bytes) -> list[str]:
        # `redis-cli --pipe` may send lines of plain text.
        requests: list[Request] = []
        with contextlib.suppress(Refused):
            requests = RedisTalk().feed(sent)[1]
        for request in requests:
            self._note_script(words_of(request))
        # Drivers try what only newer servers know, and scripts by their names.
        tries = {ix for ix, request in enumerate(requests) if self.is_handshake(request)}
        replies = [it for ix, reply in enumerate(values(received)) if ix not in tries for it in [reply, *reply.items()]]
        return [shown(it.raw()) for it in replies if it.kind == b"-" and not it.raw().startswith(b"NOSCRIPT")]

    def _note_script(self, words: list[bytes]) -> None:
        if words[0] in (b"EVAL", b"EVAL_RO", b"SCRIPT") and words[1:]:
            script = words[-1 if words[0] == b"SCRIPT" else 1]
            name = _name_of(script)
            self._scripts[name] = script
            # A shell drops the last newline of a file, which `sha1sum` has counted.
            self.caveats -= {_never_loaded(name), _never_loaded(_name_of(script + b"\n"))}
        elif words[0] in (b"EVALSHA", b"EVALSHA_RO") and words[1:] and words[1].lower() not in self._scripts:
            # A driver tries the name first, and then sends the script.
            self.caveats.add(_never_loaded(words[1].lower()))

    def _loaded_scripts(self) -> list[bytes]:
        names = sorted(self._scripts)
        known = self._admin.ask("SCRIPT", "EXISTS", *names).items() if names else []
        return [name for name, is_known in zip(names, known, strict=True) if is_known.raw() == b"1"]

    def remember(self) -> None:
        if self._commands.has_written_another_database():
            self.setup_errors.append("it leaves keys outside database 0, which the clients do not get")
        self._first_scripts = self._loaded_scripts()
        cached = re.search(rb"number_of_cached_scripts:(\d+)", self._admin.ask("INFO", "memory").raw())
        self._has_missed_scripts = cached is not None and int(cached[1]) > len(self._first_scripts)
        self._keys = Keys(self._admin, self.check)
        for library in self._admin.ask("FUNCTION", "LIST", "WITHCODE").items():
            *_, functions, _, code = library.items()
            if rediscommands.is_random(code.raw()):
                self._random_functions |= {function.items()[1].raw().lower() for function in functions.items()}

    def reset(self) -> None:
        while self._connections:
            self._connections.popitem()[1].link.close()
        self._keys.reset()
        self._admin.ask("SCRIPT", "FLUSH")
        for name in self._first_scripts:
            self._admin.ask("SCRIPT", "LOAD", self._scripts[name])

    def let_pass(self, ms: int) -> None:
        with self._keys.expiring():
            super().let_pass(ms)

    def admit(self, request: Request) -> None:
        words = words_of(request)
        self._commands.admit(words)
        if words[0] in (b"EVALSHA", b"EVALSHA_RO") and words[1:]:
            if self._has_missed_scripts and words[1].lower() not in self._scripts:
                raise Refused("`setup` sends a script as plain text, which is not kept; load it without `--pipe`")
            rediscommands.admit_lua(self._scripts.get(words[1].lower(), b""))
        elif words[0] in (b"FCALL", b"FCALL_RO") and words[1:] and words[1].lower() in self._random_functions:
            text = f"the library of {shortened(shown(words[1]))} uses math.random, whose other results are not explored"
            self.caveats.add(Caveat("warning", text))

    def perform(self, session: Session, action: Request | Signal, is_answered: bool) -> bytes | None:
        if not isinstance(action, Request):
            if closed := self._connections.pop(session, None):
                closed.link.close()
            return b""
        if session not in self._connections:
            link = Link(self.connect())
            self._connections[session] = _Connection(link, link.ask("CLIENT", "ID").raw())
        connection = self._connections[session]
        words = words_of(action)
        self._note_script(words)
        if rediscommands.blocking(words) is not Blocking.NOT and not connection.is_in_multi:
            return self._without_blocking(connection, action)
        if words[0] == b"SCAN":
            return self._scan(connection, words)
        if words[0] in (*SCRIPTS, b"EXEC") and not is_answered:
            with self._commands.admitting_calls():
                reply = connection.link.send(action.data)
        else:
            reply = connection.link.send(action.data)
        connection.note(words[0], reply)
        for part in [reply, *reply.items()]:
            if _INVALID.match(part.data) and not self.is_handshake(action):
                self.note_invalid(shown(part.raw()).partition(", with args")[0])
        return self._repeatable(session, words, reply)

    @staticmethod
    def _without_blocking(connection: _Connection, request: Request) -> bytes:
        """Within `MULTI` it answers at once. A request that waits is like one that arrives later."""
        if connection.watches:
            raise Refused("it blocks while it watches a key, which is not explored; use two connections")
        connection.link.ask("MULTI")
        queued = connection.link.send(request.data)
        (reply,) = connection.link.send(command("EXEC")).items() or [queued]
        return _NOTHING[0] if reply.data == b"$-1\r\n" else reply.data

    def _scan(self, connection: _Connection, words: list[bytes]) -> bytes:
        """The pages depend on the seed of the server's hash function. `COUNT` is a hint, so one page is valid too."""
        reply = connection.link.send(command(*words, "COUNT", "1000000"))
        self.caveats.add(Caveat("not-explored", "writes between the pages of a SCAN, which ran as one step"))
        return b"*2\r\n$1\r\n0\r\n" + _sorted(reply.items()[1]) if reply.items() else reply.data

    def _repeatable(self, session: Session, words: list[bytes], reply: Value) -> bytes:
        own_id = b"%d%d%03d" % (session.client + 1, session.life, session.connection)
        name = b" ".join(words[:2]).upper() if words[0] == b"CLIENT" else words[0]
        if name == b"INFO":
            return self._infos.setdefault(command(*words) + reply.kind, reply.data)
        if name == b"HELLO":
            return re.sub(rb"(?<=\$2\r\nid\r\n:)\d+", own_id, reply.data)
        if name == b"CLIENT ID" and reply.kind == b":":
            return b":%b\r\n" % own_id
        if name == b"CLIENT INFO" and reply.kind in b"$=":
            # Its other numbers are statistics.
            text = re.sub(rb"( (?!name=|resp=|lib-)[\w-]+=)\d+(?=\s)", rb"\g<1>0", reply.raw())
            text = re.sub(rb"\bid=\d+", b"id=" + own_id, text, count=1)
            return b"%b%d\r\n%b\r\n" % (reply.kind, len(text), text)
        return _sorted(reply) if name in _UNORDERED and reply.items() else reply.data

    def look(self) -> View:
        view = self._keys.look()
        # All that the order of steps leaves behind is this flag: a watched key has changed.
        doomed = [
            session
            for session, it in sorted(self._connections.items())
            if it.watches and re.search(rb" flags=\w*d", self._admin.ask("CLIENT", "LIST", "ID", it.id).raw())
        ]
        return View(view.tables, hidden=digest(view.hidden, self._loaded_scripts(), doomed))

    def is_harmless(self, request: Request, reply: bytes, holds: bool) -> bool:
        name = request.statements[0].text
        # A script can give any answer.
        return name in (*_HANDSHAKE, b"MULTI", b"QUIT") or reply == b"+QUEUED\r\n" and name not in SCRIPTS

    def is_handshake(self, request: Request) -> bool:
        return request.statements[0].text in _HANDSHAKE

    def footprint(self, request: Request, reply: bytes | None) -> Footprint:
        """`admit` refuses all other commands."""
        return Footprint.PLAIN

    def blocking(self, request: Request, reply: bytes) -> Blocking:
        return rediscommands.blocking(words_of(request)) if reply in _NOTHING else Blocking.NOT

    def judge(self, condition: str, succeeded: int) -> str | None:
        found = self._admin.send(command("EVAL_RO", condition, "0", str(succeeded)))
        if found.kind == b"-":
            raise Mistake(f"the script of `finally` fails: {shortened(found.text())}")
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

    def facts(self, view: View) -> list[Fact]:
        return [Fact(*(str(value) for _, value in row)) for row in view.tables["facts"]]


def _sorted(reply: Value) -> bytes:
    return reply.data.partition(b"\n")[0] + b"\n" + b"".join(sorted(item.data for item in reply.items()))
