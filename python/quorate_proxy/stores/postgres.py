"""A real PostgreSQL, one request at a time."""

import dataclasses
import hashlib
import os
import re
import shutil
import signal
import socket
import time
import uuid
from contextlib import AbstractContextManager
from pathlib import Path

from ..check import Caveat, Check, Mistake, Refused
from ..host.clock import EPOCH_MS, Clock
from . import pgwire, sql
from .pgcatalog import Catalog
from .pggate import Gate
from .pglink import Link
from .pgtables import Tables
from .pgwire import Frame, PgTalk, error_of, frames, query
from .store import (
    PATIENCE_SECONDS,
    TICKS_REMEDY,
    Fact,
    Footprint,
    Ids,
    Pause,
    Request,
    Row,
    Session,
    Signal,
    Store,
    Talk,
    View,
)

ADMIN = "quorate_admin"
USER = "quorate"
DATABASE = "postgres"
#: The default, and one for sessions that raise it. The clock stands still, and a session that waits is stopped. So it
#: looks for a deadlock only when the search lets this time pass for it.
DEADLOCK_TIMEOUTS_MS = (1000, 3_600_000)
IDLE_LINKS_MAX = 40
#: Wrong syntax, grouping or types, and names that are unknown or ambiguous.
_INVALID_CODES = {"42601", "42803", "42804", "22P02", "42703", "42704", "42883", "42P01", "42P10", "42702", "42725"}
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
    "timezone": "UTC",
    "track_counts": "off",
    "log_min_messages": "fatal",
}
#: `Postgres.uuids` computes the same values.
_COUNTED_UUID = """returns uuid language sql as $$
    select overlay(overlay(md5(nextval('pg_catalog.quorate_uuids')::text)
        placing '4' from 13) placing '9' from 17)::uuid $$"""
_BEFORE_SETUP = f"""
    create role {USER} login superuser createdb createrole;
    alter database {DATABASE} owner to {USER};
    set allow_system_table_mods = on;
    create sequence pg_catalog.quorate_uuids;
    grant usage on pg_catalog.quorate_uuids to public;
    alter function pg_catalog.gen_random_uuid rename to quorate_random_uuid;
    create function pg_catalog.gen_random_uuid() {_COUNTED_UUID}"""
#: A superuser ignores even forced row security. The user keeps its access to all objects and roles.
_OBEY_ROW_SECURITY = f"""do $$ declare it text; begin
    if not exists (select from pg_class where relforcerowsecurity) then return; end if;
    alter role {USER} nosuperuser noinherit;
    for it in select nspname from pg_namespace where nspname !~ '^pg_|^information_schema$' loop
        execute format('grant all on schema %1$I to {USER}; grant all on all tables in schema %1$I to {USER};
            grant all on all sequences in schema %1$I to {USER};
            grant all on all routines in schema %1$I to {USER}', it);
    end loop;
    for it in select rolname from pg_roles where rolname !~ '^pg_' and not pg_has_role(oid, '{USER}', 'member') loop
        execute format('grant %I to {USER}', it);
    end loop;
    end $$"""
#: What `ALTER DATABASE` and `ALTER ROLE` have changed in the meaning of a client's query. The last one wins.
_CLIENT_SETTINGS = f"""
    select format('select set_config(%L, %L, true)', option_name, replace(option_value, '"$user"', '{USER}'))
    from pg_db_role_setting, pg_options_to_table(setconfig)
    where setrole in (0, '{USER}'::regrole::oid)
        and setdatabase in (0, (select oid from pg_database where datname = '{DATABASE}'))
        and option_name ~* '^(search_path|timezone|datestyle|intervalstyle|lc_|default_text_search_config)|[.]'
    order by setrole, setdatabase"""
_SESSIONS = """prepare sessions as
    with locks as (select pid, mode from pg_lock_status() where mode <> 'AccessShareLock' and locktype <> 'virtualxid')
    select pid, pg_blocking_pids(pid), (select count(*) from locks where locks.pid = own.pid), backend_xmin is not null,
        exists (select from locks where mode = 'SIReadLock')
    from pg_stat_get_activity(null) own where datid is not null and pid <> pg_backend_pid()"""


def _programs() -> Path:
    """The folder on the path that has the server, or else Debian's newest."""
    folders = sorted(Path("/usr/lib/postgresql").glob("[0-9][0-9]/bin"), reverse=True)
    if found := shutil.which("postgres"):
        folders.insert(0, Path(found).absolute().parent)
    for folder in folders:
        if (folder / "initdb").is_file() and (folder / "postgres").is_file():
            return folder
    raise Refused("cannot find `postgres` and `initdb`; install the package postgresql of Debian or conda-forge")


class Postgres(Store):
    name = "postgres"
    variable = "DATABASE_URL"
    #: `BEGIN` fixes the value of `now()`.
    sessions_keep_time = True

    def __init__(self, check: Check, folder: Path, clock: Clock) -> None:
        super().__init__(check, folder, clock)
        programs = _programs()
        options = ["--pgdata=data", "--no-sync", "--no-locale", "--encoding=UTF8", "--auth=trust", "-U", ADMIN]
        if self.launch([programs / "initdb", *options], {}).wait():
            raise self.failure("initdb has failed")
        settings = [f"--{name}={value}" for name, value in SETTINGS.items()]
        server = self.launch([programs / "postgres", "-D", "data", "-k", self.home, *settings], clock.variables)
        self.await_start(server, self._open_admin)
        self._admin.ask(_BEFORE_SETUP)
        if float(self._admin.ask("select extract(epoch from now())")[0][0]) != EPOCH_MS / 1000:
            raise Refused("the server's clock cannot be controlled; TMPDIR must be a folder that allows programs")
        self._links: dict[Session, Link] = {}
        self._idle: dict[tuple[Session, bytes], Link] = {}
        self._hellos: dict[bytes, bytes] = {}
        self._stopped: set[Session] = set()
        self._has_set_sequence = False

    def _open_admin(self) -> None:
        greeting = Frame(b"", f"\0\3\0\0user\0{ADMIN}\0database\0{DATABASE}\0\0".encode()).encoded()
        self._admin = Link(self.connect(), greeting)

    def connect(self) -> socket.socket:
        return self.connect_to(".s.PGSQL.5432")

    @staticmethod
    def variables(port: int) -> dict[str, str]:
        url = f"postgresql://{USER}@127.0.0.1:{port}/{DATABASE}"
        return {
            "DATABASE_URL": url,
            "PGHOST": "127.0.0.1",
            "PGPORT": str(port),
            "PGUSER": USER,
            "PGDATABASE": DATABASE,
            "PGSSLMODE": "disable",
        }

    def talk(self) -> Talk:
        return PgTalk(self._hello)

    def _hello(self, greeting: bytes) -> bytes:
        if greeting not in self._hellos:
            if f"\0database\0{DATABASE}\0".encode() not in greeting:
                raise Refused("it connects to another database than that of DATABASE_URL; use the URL as it is")
            link = Link(self.connect(), greeting)
            self._hellos[greeting] = link.hello
            link.close()
        return self._hellos[greeting]

    def review_setup(self, sent: bytes, received: bytes) -> list[str]:
        # `N` declines encryption.
        return [pgwire.error_fields(body).get("M", "") for kind, body in frames(received.lstrip(b"N")) if kind == b"E"]

    def remember(self) -> None:
        ask = self._admin.ask
        ask("select pg_terminate_backend(pid, 5000) from pg_stat_activity where datid > 0 and pid <> pg_backend_pid()")
        # Restoring rows must not run triggers, or check references.
        ask("set session_replication_role = replica")
        for (function,) in ask("select oid::regproc from pg_proc where proname = 'uuid_generate_v4'"):
            ask(f"create or replace function {function}() {_COUNTED_UUID}")
        for table, default in ask("select adrelid::regclass, pg_get_expr(adbin, adrelid) from pg_attrdef"):
            if re.search(sql.RANDOM, default):
                raise Refused(f"a column of {table} has the default {default}, which is random; change it in `setup`")
        ask(_OBEY_ROW_SECURITY)
        # `finally` finds the tables that the clients find.
        ask(f"set search_path = {USER}, public")
        self._client_settings = [statement for (statement,) in ask(_CLIENT_SETTINGS)]
        ask(_SESSIONS)
        self._last_table = int(ask("select max(oid) from pg_class")[0][0])
        self._catalog = Catalog(ask)
        self._gate = Gate(ask)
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
        self._has_set_sequence = False

    def admit(self, request: Request) -> None:
        for statement in sql.bare(request):
            sql.admit(statement, has_ticks=bool(self.check.ticks_ms))
            self._catalog.admit(statement)
        reach = self._catalog.reach(request)
        if reach.reads_clock and self.check.ticks_ms is None:
            raise Refused(f"it reads the server's clock; {TICKS_REMEDY}")
        self.caveats.update(reach.caveats)
        if len(self.check.clients) > 1 and pgwire.executes(request):
            for what in reach.compounds:
                text = f"{what} ran as one step; in PostgreSQL, other clients can act between its statements"
                self.caveats.add(Caveat("warning", text))

    def _close(self, session: Session) -> None:
        if link := self._links.pop(session, None):
            link.clear()
            if link.is_reusable:
                self._idle[session, link.greeting] = link
            else:
                link.close()
            if len(self._idle) > IDLE_LINKS_MAX:
                self._idle.pop(next(iter(self._idle))).close()

    def _link(self, session: Session, request: Request) -> Link:
        if session not in self._links:
            idle = self._idle.pop((session, request.greeting), None)
            self._links[session] = idle or Link(self.connect(), request.greeting)
        return self._links[session]

    def may_pause(self, request: Request, reply: bytes, pause: Pause) -> bool:
        if not pgwire.executes(request):
            return False
        if pause is Pause.AFTER_SNAPSHOT:
            return self._catalog.reach(request).joins_in_write
        is_outside_transaction = reply.endswith(Frame(b"Z", b"I").encoded())
        return is_outside_transaction and bool(self._catalog.reach(request).written)

    def pausing(self, session: Session, request: Request, pause: Pause) -> AbstractContextManager[None]:
        return self._gate.closed(pause, self._link(session, request).pid)

    def perform(self, session: Session, action: Request | Signal, is_answered: bool) -> bytes | None:
        if action is Signal.CLOSE:
            self._close(session)
            return b""
        if isinstance(action, Request):
            link = self._link(session, action)
            reach = self._catalog.reach(action)
            self._tables.expect_writes(reach.written)
            self._has_set_sequence |= reach.sets_sequence
            link.is_reusable &= reach.is_discardable
            link.send(action.data)
        else:
            link = self._links[session]
            self._stopped.remove(session)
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
        if (error := error_of(reply)) and error.get("C") in _INVALID_CODES:
            self.note_invalid(error.get("M", ""))
        return pgwire.repeatable(reply, self._last_table)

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
        link = self._links[session]
        now_ms = self.clock.date_ms()
        for timeout_ms in DEADLOCK_TIMEOUTS_MS:
            self.clock.set(now_ms + timeout_ms + 1)
            os.kill(link.pid, signal.SIGALRM)
            os.kill(link.pid, signal.SIGCONT)
            reply = link.poll(PATIENCE_SECONDS / 6)
            self.clock.set(now_ms)
            if reply is not None:
                return pgwire.repeatable(reply, self._last_table)
        self._stopped.add(session)
        raise Refused("this deadlock ends by a new order of the waiters, which is not explored")

    def look(self) -> View:
        sessions = {link.pid: session for session, link in self._links.items()}
        holders = {}
        waits = {}
        snapshots = set()
        tracks_reads = False
        for pid, blockers, locks, has_snapshot, has_read_locks in self._admin.ask("execute sessions"):
            if session := sessions.get(int(pid)):
                tracks_reads = has_read_locks == "t"
                if has_snapshot == "t":
                    snapshots.add(session)
                if session in self._stopped:
                    waits[session] = tuple(sorted({sessions[int(it)] for it in re.findall(r"\d+", blockers)}))
                if int(locks) or session in snapshots or session in waits:
                    holders[session] = int(locks)
        return dataclasses.replace(
            self._tables.look(),
            holders=holders,
            waits=dict(sorted(waits.items())),
            snapshots=frozenset(snapshots),
            tracks_reads=tracks_reads,
            has_set_sequence=self._has_set_sequence,
        )

    def is_harmless(self, request: Request, reply: bytes, holds: bool) -> bool:
        # An error ends the transaction, and releases its locks.
        if holds and error_of(reply) or not pgwire.is_whole(request, reply):
            return False
        if not pgwire.executes(request):
            return not holds
        statements = sql.bare(request)
        return bool(statements) and all(sql.is_harmless(text, holds) for text in statements)

    def is_handshake(self, request: Request) -> bool:
        return False

    def footprint(self, request: Request, reply: bytes | None) -> Footprint:
        if not pgwire.is_whole(request, reply or b""):
            return Footprint.UNKNOWN
        footprint = self._catalog.reach(request).footprint
        # A read that waits, fails or ends a transaction changes locks.
        is_in_transaction = reply and reply.endswith(Frame(b"Z", b"T").encoded())
        return Footprint.PLAIN if footprint is Footprint.READ and not is_in_transaction else footprint

    def judge(self, condition: str, succeeded: int) -> str | None:
        text = re.sub(r"('[^']*')|(?<!:):succeeded\b", lambda found: found[1] or str(succeeded), condition)
        self._admin.ask(";".join(["begin read only", *self._client_settings]))
        self._admin.send(query(text))
        reply = self._admin.read()
        self._admin.ask("rollback")
        if error := error_of(reply):
            raise Mistake(f"the query of `finally` fails: {error.get('M')}")
        if not any(kind == b"T" for kind, _ in frames(reply)):
            raise Mistake("`finally` is no query; select the rows that must not exist")
        return f"`finally` finds {pgwire.reply_text(reply)}" if any(kind == b"D" for kind, _ in frames(reply)) else None

    def request_text(self, request: Request) -> str:
        return pgwire.request_text(request)

    def reply_text(self, reply: bytes) -> str:
        return pgwire.reply_text(reply)

    def named_rows(self, view: View) -> dict[str, Row]:
        return self._tables.named(view)

    def facts(self, view: View) -> list[Fact]:
        return self._tables.facts(view)

    def shift_ids(self) -> None:
        self._tables.shift_ids()

    def shifted_ids(self, view: View) -> list[Ids]:
        return self._tables.shifted_ids(view)

    def uuids(self, view: View) -> list[bytes]:
        hashes = (hashlib.md5(b"%d" % number).hexdigest() for number in self._tables.uuid_numbers(view))
        return [str(uuid.UUID(f"{it[:12]}4{it[13:16]}9{it[17:]}")).encode() for it in hashes]

    def handles(self, request: Request) -> list[bytes]:
        return pgwire.handles(request)

    def with_handles(self, request: Request, names: dict[bytes, bytes]) -> Request:
        return pgwire.with_handles(request, names)
