"""One running copy of a client, behind a proxy of its own."""

import collections
import contextlib
import os
import select
import signal
import socket
import subprocess
import tempfile
import time
from dataclasses import dataclass, field
from pathlib import Path
from typing import IO, NamedTuple

from . import keeper
from .check import Refused
from .clock import Clock
from .door import Door
from .store import PATIENCE_SECONDS, Request, Signal, Store, Talk, shortened

OUTPUT_BYTES_MAX = 1 << 16
#: Variables that could lead a program to a server of the user.
_OTHER_SERVERS = ("DATABASE_URL", "REDIS_URL", "PGHOST", "PGPORT", "PGSERVICE", "PGPASS", "PGSSL", "PGDATABASE")


class Call(NamedTuple):
    """A request, or the end of a connection. Connections are numbered in the order of their first requests."""

    connection: int
    action: Request | Signal


@dataclass(frozen=True)
class End:
    code: int
    output: bytes
    #: A line of its standard error, for reports.
    error: str = field(default="", compare=False, repr=False)


class Command:
    """A command of the spec that runs in a shell, with the URL of a new port."""

    def __init__(self, text: str, store: Store, library: Path, now_ms: int = 0) -> None:
        self.door, self.clock = Door(), Clock(library)
        self.clock.set(now_ms, now_ms)
        self._output, self._errors = tempfile.TemporaryFile(), tempfile.TemporaryFile()  # noqa: SIM115
        variables = {name: value for name, value in os.environ.items() if not name.startswith(_OTHER_SERVERS)}
        variables |= store.variables(self.door.port) | self.clock.variables | {"PYTHONHASHSEED": "0"}
        self._child = subprocess.Popen(
            text, shell=True, env=variables, stdout=self._output, stderr=self._errors, start_new_session=True
        )
        #: Readable once it has ended.
        self.exit = os.pidfd_open(self._child.pid)

    def pids(self) -> list[int]:
        return [self._child.pid, *keeper.descendants(self._child.pid)]

    def end(self) -> End:
        # It stays a zombie, so that its id still names its group.
        status = os.waitid(os.P_PID, self._child.pid, os.WEXITED | os.WNOWAIT)
        assert status
        code = status.si_status if status.si_code == os.CLD_EXITED else 128 + status.si_status
        lines = [line for line in _tail(self._errors).decode(errors="replace").splitlines() if line.strip()]
        # Python ends with the exception. Node and Rust print more lines after it.
        errors = [line for line in lines if not line[0].isspace() and ("rror" in line or "xception" in line)]
        return End(code, _tail(self._output), shortened("".join((errors or lines)[-1:]), 200))

    def stop(self) -> None:
        keeper.send(self.pids(), signal.SIGKILL)
        with contextlib.suppress(ProcessLookupError):
            os.killpg(self._child.pid, signal.SIGKILL)
        self._child.wait()
        os.close(self.exit)
        for resource in (self.door.listener, self.clock, self._output, self._errors):
            resource.close()


def _tail(file: IO[bytes]) -> bytes:
    size = os.fstat(file.fileno()).st_size
    return os.pread(file.fileno(), OUTPUT_BYTES_MAX, max(size - OUTPUT_BYTES_MAX, 0))


def _states(pids: list[int]) -> str:
    """A letter for each thread."""
    states = ""
    for pid in pids:
        with contextlib.suppress(OSError):
            for thread in os.listdir(f"/proc/{pid}/task"):
                with open(f"/proc/{pid}/task/{thread}/stat", "rb") as stat:
                    states += stat.read().rpartition(b") ")[2][:1].decode()
    return states


@dataclass(eq=False)
class _Connection:
    link: socket.socket
    talk: Talk
    #: What has no reply yet. A client may send further requests before the reply to the first.
    actions: collections.deque[Request | Signal] = field(default_factory=collections.deque)
    is_open: bool = True

    def send(self, data: bytes) -> None:
        with contextlib.suppress(OSError):
            self.link.sendall(data)
            if self.talk.is_over and not self.actions:
                self.link.shutdown(socket.SHUT_WR)


class Process:
    def __init__(self, text: str, store: Store, library: Path, now_ms: int) -> None:
        self._command, self._store = Command(text, store, library, now_ms), store
        self._connections: list[_Connection] = []
        self._numbered: list[_Connection] = []
        #: How many requests and ends of connections have arrived.
        self._arrivals = 0
        self._has_ended = False

    def _pump(self, seconds: float) -> bool:
        """Reads what has come. Returns whether there was anything."""
        door, links = self._command.door, {it.link.fileno(): it for it in self._connections if it.is_open}
        poll = select.poll()
        for file in [door.listener.fileno(), *links, *([] if self._has_ended else [self._command.exit])]:
            poll.register(file, select.POLLIN)
        readable = [file for file, _ in poll.poll(seconds * 1000)]
        self._has_ended |= self._command.exit in readable
        if door.listener.fileno() in readable and (link := door.accept()):
            link.settimeout(PATIENCE_SECONDS)
            self._connections.append(_Connection(link, self._store.talk()))
        for connection in [links[file] for file in readable if file in links]:
            self._read(connection)
        return bool(readable)

    def _read(self, connection: _Connection) -> None:
        data = b""
        with contextlib.suppress(ConnectionError):
            data = connection.link.recv(1 << 16)
        before = len(connection.actions)
        if data:
            answer, requests = connection.talk.feed(data)
            connection.actions += requests
            connection.send(answer)
        else:
            connection.is_open = False
            connection.actions += [Signal.CLOSE] if connection.actions or connection in self._numbered else []
        self._arrivals += len(connection.actions) - before

    def _settle(self) -> None:
        """Waits until no thread runs, and nothing is left to read."""
        deadline = time.monotonic() + PATIENCE_SECONDS
        while set(_states(self._command.pids())) & set("RD") or self._pump(0):
            if time.monotonic() > deadline:
                raise Refused("it keeps running while it waits for a reply; end its other threads")
            self._pump(0.001)

    def next(self) -> Call | End:
        """What it does next."""
        while not any(it.actions for it in self._connections):
            if self._has_ended and not self._pump(0):
                # A process that it has left behind may keep a connection open.
                if any(it.is_open and it in self._numbered for it in self._connections):
                    raise Refused("it ends and leaves a process with a connection behind; let it wait for that process")
                return self._command.end()
            if not self._has_ended and not self._pump(PATIENCE_SECONDS):
                raise Refused(
                    f"it neither sends a request nor ends within {PATIENCE_SECONDS} s; a client does one job and "
                    "exits, so close its pool"
                )
        self._settle()
        waiting = [it for it in self._connections if it.actions]
        closed = [it for it in self._numbered if it.actions and it.actions[0] is Signal.CLOSE]
        if not closed and len(waiting) > 1:
            texts = [self._store.request_text(it.actions[0]) for it in waiting if isinstance(it.actions[0], Request)]
            raise Refused(
                f"it has requests open on two connections: {' and '.join(sorted(texts))}; await each request, and make "
                "concurrent work a client of its own"
            )
        connection = (closed or waiting)[0]
        if connection not in self._numbered:
            self._numbered.append(connection)
        return Call(self._numbered.index(connection), connection.actions[0])

    def is_undisturbed(self) -> bool:
        """Whether it has done nothing since it was last asked."""
        before = self._arrivals, self._has_ended
        self._settle()
        return before == (self._arrivals, self._has_ended)

    def let_pass(self, now_ms: int) -> bool:
        """Moves its clocks while it waits for a reply. Returns whether it keeps waiting."""
        if now_ms == self._command.clock.date_ms():
            return True
        self._command.clock.set(now_ms, now_ms)
        # These signals interrupt the call in which an event loop sleeps, so that it looks at its timers.
        pids = self._command.pids()
        keeper.send(pids, signal.SIGSTOP)
        deadline = time.monotonic() + 1
        while set(_states(pids)) - set("TtZX") and time.monotonic() < deadline:
            time.sleep(0.0002)
        keeper.send(pids, signal.SIGCONT)
        return self.is_undisturbed()

    def answer(self, number: int, reply: bytes | None) -> None:
        """With `None` the connection breaks instead."""
        connection = self._numbered[number]
        connection.actions.popleft()
        if reply is None:
            connection.actions.clear()
            connection.is_open = False
            connection.link.close()
        else:
            connection.send(reply)

    def stop(self) -> None:
        self._command.stop()
        for connection in self._connections:
            connection.link.close()
