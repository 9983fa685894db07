"""A real PostgreSQL, one request at a time."""

import os
import re
import select
import shutil
import signal
import socket
import time
from pathlib import Path

from . import pgwire
from .check import Check, Refused
from .clock import EPOCH_MS, Clock
from .pgtables import Tables
from .pgwire import Frame, PgTalk, bare, cells, error_of, frames, is_answer, query
from .store import (
    PATIENCE_SECONDS,
    TICKS_REMEDY,
    Request,
    Row,
    Session,
    Signal,
    Store,
    Talk,
    View,
    receive,
    shortened,
)

USER, DATABASE = "quorate", "postgres"
#: Longer than all ticks together. A session looks for a deadlock only when the search lets this time pass for it.
DEADLOCK_TIMEOUT_MS = 20 * 24 * 3600 * 1000
IDLE_LINKS_MAX = 40
SETTINGS = {
    "listen_addresses": "",
    "fsync": "off",
    "full_page_writes": "off",
    "synchronous_commit": "off",
    "autovacuum": "off",
    "jit": "off",
    "shared_buffers": "16MB",
    "dynamic_shared_memory_type": "mmap",
    "max_connections": "100",
    "max_locks_per_transaction": "256",
    "max_parallel_workers_per_gather": "0",
    # The plans of large tables. A scan of a whole table conflicts with every write under `SERIALIZABLE`.
    "enable_seqscan": "off",
    "deadlock_timeout": str(DEADLOCK_TIMEOUT_MS),
    "timezone": "UTC",
    "track_counts": "off",
    "log_min_messages": "fatal",
}
_COUNTED_UUID = """returns uuid language sql as
    $$ select ('00000000-0000-4000-9000-' || lpad(nextval('pg_catalog.quorate_uuids')::text, 12, '0'))::uuid $$"""
_BEFORE_SETUP = f"""
    set allow_system_table_mods = on;
    create sequence pg_catalog.quorate_uuids;
    grant usage on pg_catalog.quorate_uuids to public;
    alter function pg_catalog.gen_random_uuid rename to quorate_random_uuid;
    create function pg_catalog.gen_random_uuid() {_COUNTED_UUID}"""
_SESSIONS = """prepare sessions as
    select pid, pg_blocking_pids(pid), backend_xid is not null or backend_xmin is not null
        or pid in (select pid from pg_lock_status() where mode <> 'AccessShareLock' and locktype <> 'virtualxid')
    from pg_stat_get_activity(null) where datid is not null and pid <> pg_backend_pid()"""

_RANDOM = r"\b(random|random_normal|gen_random_bytes|gen_salt|uuid_generate_v1\w*|uuidv[47])\s*\("
#: What cannot be explored, and the remedy.
_REFUSED = [
    (r"^(CREATE|ALTER|DROP|TRUNCATE|REINDEX|CLUSTER|VACUUM|ANALYZE|REFRESH|GRANT|REVOKE)\b", "do that in `setup`"),
    (r"^LISTEN\b", "let the client poll once"),
    (r"^COPY\b", "use INSERT or SELECT"),
    (r"^(PREPARE TRANSACTION|COMMIT PREPARED|ROLLBACK PREPARED)\b", "use an ordinary transaction"),
    (r"^LOCK\b(?!.* IN (?!ACCESS EXCLUSIVE))", "name a mode that lets others read, such as IN EXCLUSIVE MODE"),
    (r"^(?:BEGIN|START|SET)\b.*(?<!NOT )\b(DEFERRABLE)\b", "leave it out"),
    (_RANDOM, "let the client choose the value"),
    (r"\b(pg_sleep\w*|pg_terminate_backend|pg_cancel_backend|lo_\w+|dblink\w*)\s*\(", "leave it out"),
    (r"\b(pg_backend_pid|txid_\w+|pg_current_xact_id\w*|xmin|pg_stat_activity|pg_locks)\b", "use a column instead"),
]
_CLOCK = re.compile(
    r"\b(now\s*\(|current_(timestamp|date|time)\b|localtime(stamp)?\b|(clock|statement|transaction)_timestamp\b)", re.I
)
_HARMLESS = re.compile(r"(BEGIN|START TRANSACTION|SHOW|SAVEPOINT|SET(?! CONSTRAINTS))\b.*", re.I)
_HARMLESS_WITHOUT_LOCKS = re.compile(
    r"COMMIT|ROLLBACK|DEALLOCATE .*|SELECT (1|(pg_catalog\.)?(version|current_schema|set_config)\([^()]*\))", re.I
)


def _programs() -> Path:
    """The folder on the path that has the server, or else Debian's newest."""
    folders = sorted(Path("/usr/lib/postgresql").glob("[0-9][0-9]/bin"), reverse=True)
    if found := shutil.which("postgres"):
        folders.insert(0, Path(found).absolute().parent)
    for folder in folders:
        if (folder / "initdb").is_file() and (folder / "postgres").is_file():
            return folder
    raise Refused("cannot find `postgres` and `initdb`; install the package postgresql of Debian or conda-forge")


class _Link:
    """A connection to the server."""

    def __init__(self, link: socket.socket, greeting: bytes) -> None:
        self._link, self._request, self._reply, self.greeting = link, b"", b"", greeting
        link.sendall(greeting)
        while not (is_answer(b"", self._reply) or error_of(self._reply)):
            self._reply += receive(link)
        if error := error_of(self._reply):
            raise Refused(f"the server refuses the connection: {error.get('M')}; use the URL as it is")
        self.pid = next(pgwire.number(body[:4]) for kind, body in frames(self._reply) if kind == b"K")
        self.hello = pgwire.repeatable(self._reply)

    def send(self, request: bytes) -> None:
        self._request, self._reply = request, b""
        self._link.sendall(request)

    def poll(self, seconds: float) -> bytes | None:
        """The reply, if it is complete before the server is silent for this time."""
        while not is_answer(self._request, self._reply):
            if not select.select([self._link], [], [], seconds)[0]:
                return None
            self._reply += receive(self._link)
        return self._reply

    def read(self) -> bytes:
        while not is_answer(self._request, self._reply):
            self._reply += receive(self._link)
        return self._reply

    def ask(self, text: str) -> list[list[str]]:
        self.send(query(text))
        if error := error_of(reply := self.read()):
            raise Refused(f"{shortened(text, 200)}: {error.get('M')}")
        rows = [cells(body) for kind, body in frames(reply) if kind == b"D"]
        return [["NULL" if cell is None else cell.decode(errors="replace") for cell in row] for row in rows]

    def clear(self) -> None:
        """Ends the transaction and releases all locks, as closing would, and returns when that is done."""
        if self._request[-5:] == Frame(b"H", b"").encoded():
            # An error undoes the work of the implicit transaction, which a `Sync` alone would commit.
            self.send(Frame(b"E", b"quorate_no_portal\0" + bytes(4)).encoded() + Frame(b"S", b"").encoded())
            self.read()
        self.ask("rollback")
        self.ask("discard all")

    def close(self) -> None:
        self._link.close()


class Postgres(Store):
    #: `BEGIN` fixes the value of `now()`.
    harmless_reads_clock = True

    def __init__(self, check: Check, folder: Path, clock: Clock) -> None:
        super().__init__(check, folder, clock)
        programs = _programs()
        options = ["--pgdata=data", "--no-sync", "--no-locale", "--encoding=UTF8", "--auth=trust", "-U", USER]
        if self.launch([programs / "initdb", *options], {}).wait():
            raise self.failure("initdb has failed")
        settings = [f"--{name}={value}" for name, value in SETTINGS.items()]
        server = self.launch([programs / "postgres", "-D", "data", "-k", self.home, *settings], clock.variables)
        self.await_start(server, self._open_admin)
        self._admin.ask(_BEFORE_SETUP)
        if float(self._admin.ask("select extract(epoch from now())")[0][0]) != EPOCH_MS / 1000:
            raise Refused("the server's clock cannot be controlled; TMPDIR must be a folder that allows programs")
        self._links: dict[Session, _Link] = {}
        self._idle: dict[tuple[Session, bytes], _Link] = {}
        self._hellos: dict[bytes, bytes] = {}
        self._stopped: set[Session] = set()

    def _open_admin(self) -> None:
        greeting = Frame(b"", f"\0\3\0\0user\0{USER}\0database\0{DATABASE}\0\0".encode()).encoded()
        self._admin = _Link(self.connect(), greeting)

    def connect(self) -> socket.socket:
        return self.connect_to(".s.PGSQL.5432")

    def variables(self, port: int) -> dict[str, str]:
        url = f"postgresql://{USER}@127.0.0.1:{port}/{DATABASE}"
        return {"DATABASE_URL": url, "PGHOST": "127.0.0.1", "PGPORT": str(port), "PGUSER": USER, "PGDATABASE": DATABASE}

    def talk(self) -> Talk:
        return PgTalk(self._hello)

    def _hello(self, greeting: bytes) -> bytes:
        if greeting not in self._hellos:
            if f"\0database\0{DATABASE}\0".encode() not in greeting:
                raise Refused("it connects to another database than that of DATABASE_URL; use the URL as it is")
            link = _Link(self.connect(), greeting)
            self._hellos[greeting] = link.hello
            link.close()
        return self._hellos[greeting]

    def remember(self) -> None:
        ask = self._admin.ask
        ask("select pg_terminate_backend(pid, 5000) from pg_stat_activity where datid > 0 and pid <> pg_backend_pid()")
        # Restoring rows must not run triggers, or check references.
        ask("set session_replication_role = replica")
        for (function,) in ask("select oid::regproc from pg_proc where proname = 'uuid_generate_v4'"):
            ask(f"create or replace function {function}() {_COUNTED_UUID}")
        for table, default in ask("select adrelid::regclass, pg_get_expr(adbin, adrelid) from pg_attrdef"):
            if re.search(_RANDOM, default):
                raise Refused(f"a column of {table} has the default {default}, which is random; change it in `setup`")
        ask(_SESSIONS)
        self._tables = Tables(ask)

    def reset(self) -> None:
        for session in self._stopped:
            link = self._links[session]
            os.kill(link.pid, signal.SIGINT)
            os.kill(link.pid, signal.SIGCONT)
        stopped, self._stopped = self._stopped, set()
        for session in [session for session in self._links if session not in stopped]:
            self._close(session)
        # A function may catch the cancellation and wait again, so take the sessions as they answer.
        deadline = time.monotonic() + PATIENCE_SECONDS
        while self._links:
            if time.monotonic() > deadline:
                raise Refused("a statement does not end when it is cancelled")
            for session in [session for session, link in self._links.items() if link.poll(0.001) is not None]:
                self._close(session)
        self._tables.reset()

    def admit(self, request: Request) -> None:
        for statement in bare(request):
            for pattern, remedy in _REFUSED:
                if found := re.search(pattern, statement, re.I):
                    raise Refused(f"{found[found.lastindex or 0]} is not explored; {remedy}")
            if self.check.ticks_ms is None and _CLOCK.search(statement):
                raise Refused(f"it reads the server's clock; {TICKS_REMEDY}")
            if self.check.ticks_ms and re.match(r"SET .*_timeout\b(?! ?(=|TO) ?0)", statement, re.I):
                raise Refused("a timeout of the server is not explored together with `ticks`; set it to 0")

    def _close(self, session: Session) -> None:
        if link := self._links.pop(session, None):
            link.clear()
            self._idle[session, link.greeting] = link
            if len(self._idle) > IDLE_LINKS_MAX:
                self._idle.pop(next(iter(self._idle))).close()

    def perform(self, session: Session, action: Request | Signal, is_answered: bool) -> bytes | None:
        if action is Signal.CLOSE:
            self._close(session)
            return b""
        if isinstance(action, Request):
            if session not in self._links:
                idle = self._idle.pop((session, action.greeting), None)
                self._links[session] = idle or _Link(self.connect(), action.greeting)
            words = {word.decode().lower() for it in action.statements for word in re.findall(rb"\w+", it.text)}
            if words & {"insert", "update", "delete", "merge"}:
                self._tables.expect_writes(words)
            self._links[session].send(action.data)
        else:
            self._stopped.remove(session)
        link = self._links[session]
        if action is Signal.VICTIM:
            return self._find_deadlock(session)
        if action is Signal.WAKE:
            os.kill(link.pid, signal.SIGCONT)
        deadline = time.monotonic() + PATIENCE_SECONDS
        # The time only spaces the questions. The answer comes from the table of locks.
        while (reply := link.poll(1 if is_answered else 0.002)) is None:
            if self._admin.ask(f"select pg_blocking_pids({link.pid})") != [["{}"]]:
                # Sessions that wake together would race. So this one is stopped, and waking it is a step.
                self._stop(session)
                return None
            if time.monotonic() > deadline:
                raise Refused(f"the server neither answers within {PATIENCE_SECONDS} s nor waits for a lock")
        return pgwire.repeatable(reply)

    def _stop(self, session: Session) -> None:
        """Waits until it sleeps, so that it holds none of the server's internal locks, and until it has stopped."""
        pid = self._links[session].pid
        while self._admin.ask(f"select wait_event_type from pg_stat_get_activity({pid})") != [["Lock"]]:
            time.sleep(0.0002)
        os.kill(pid, signal.SIGSTOP)
        while Path(f"/proc/{pid}/stat").read_text().rpartition(") ")[2][0] not in "Tt":
            time.sleep(0.0002)
        self._stopped.add(session)

    def _find_deadlock(self, session: Session) -> bytes:
        """Lets the session's `deadlock_timeout` end, so that the server's own detection runs."""
        link, now_ms = self._links[session], self.clock.date_ms()
        self.clock.set(now_ms + DEADLOCK_TIMEOUT_MS + 1)
        os.kill(link.pid, signal.SIGALRM)
        os.kill(link.pid, signal.SIGCONT)
        reply = link.poll(PATIENCE_SECONDS / 3)
        self.clock.set(now_ms)
        if reply is None or (error_of(reply) or {}).get("C") in ("55P03", "57014"):
            self._stopped.update([session] if reply is None else [])
            raise Refused("this deadlock ends by a timeout or by a new order of the waiters, which is not explored")
        return pgwire.repeatable(reply)

    def look(self) -> View:
        sessions = {link.pid: session for session, link in self._links.items()}
        rows = {sessions[int(row[0])]: row for row in self._admin.ask("execute sessions") if int(row[0]) in sessions}
        holders = frozenset(session for session, row in rows.items() if row[2] == "t") | self._stopped
        waits = {
            session: tuple(sorted({sessions[int(pid)] for pid in re.findall(r"\d+", rows[session][1])}))
            for session in sorted(self._stopped)
        }
        return View(*self._tables.look(), holders, waits)

    def is_harmless(self, request: Request, reply: bytes, holds: bool) -> bool:
        if not any(frame.kind in b"QE" for frame in frames(request.data)):
            return not holds
        patterns = [_HARMLESS] if holds else [_HARMLESS, _HARMLESS_WITHOUT_LOCKS]
        statements = bare(request)
        return bool(statements) and all(any(it.fullmatch(text) for it in patterns) for text in statements)

    def judge(self, condition: str, succeeded: int) -> str | None:
        text = re.sub(r"('[^']*')|(?<!:):succeeded\b", lambda found: found[1] or str(succeeded), condition)
        self._admin.ask("begin read only")
        self._admin.send(query(text))
        reply = self._admin.read()
        self._admin.ask("rollback")
        if error := error_of(reply):
            raise Refused(f"the query of `finally` fails: {error.get('M')}")
        if not any(kind == b"T" for kind, _ in frames(reply)):
            raise Refused("`finally` is no query; select the rows that must not exist")
        return f"`finally` finds {pgwire.reply_text(reply)}" if any(kind == b"D" for kind, _ in frames(reply)) else None

    def request_text(self, request: Request) -> str:
        return pgwire.request_text(request)

    def reply_text(self, reply: bytes) -> str:
        return pgwire.reply_text(reply)

    def named_rows(self, view: View) -> dict[str, Row]:
        return self._tables.named(view.tables)

    def comparable(self, view: View) -> dict[str, Row]:
        return self._tables.comparable(view.tables)
