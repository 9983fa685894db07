"""One running copy of a client, behind a proxy of its own."""

import collections
import contextlib
import os
import select
import signal
import socket
import time
from dataclasses import dataclass, field
from typing import NamedTuple

from ..check import Refused, StoreName
from ..host import keeper
from ..host.clock import Clock, Hurry
from ..stores.store import PATIENCE_SECONDS, Request, Signal, Store, Talk
from .command import Command, End, Site


class Call(NamedTuple):
    """A request, or the end of a connection. Connections are numbered in the order of their first requests."""

    store: StoreName
    connection: int
    action: Request | Signal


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
    store: Store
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
    def __init__(self, text: str, site: Site, clock: Clock) -> None:
        self._command = Command(["/bin/sh", "-c", text], site, clock)
        self._site = site
        #: The length of each request that was answered, with the reply.
        self._answered: set[tuple[int, bytes | None]] = set()
        self._connections: list[_Connection] = []
        self._numbered: list[_Connection] = []
        #: How many requests and ends of connections have arrived.
        self._arrivals = 0
        self._has_ended = False

    def _pump(self, seconds: float) -> bool:
        """Reads what has come. Returns whether there was anything."""
        doors = {door.listener.fileno(): name for name, door in self._command.doors.items()}
        links = {it.link.fileno(): it for it in self._connections if it.is_open}
        poll = select.poll()
        for file in [*doors, *links, *([] if self._has_ended else [self._command.exit])]:
            poll.register(file, select.POLLIN)
        readable = [file for file, _ in poll.poll(seconds * 1000)]
        self._has_ended |= self._command.exit in readable
        for name in [doors[file] for file in readable if file in doors]:
            if link := self._command.doors[name].accept():
                link.settimeout(PATIENCE_SECONDS)
                store = self._site.store(name)
                self._connections.append(_Connection(link, store, store.talk()))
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

    def _is_running(self) -> bool:
        return bool(set(_states(self._command.pids())) & set("RD"))

    def _settle(self) -> None:
        """Waits until no thread runs, and nothing is left to read."""
        deadline = time.monotonic() + PATIENCE_SECONDS
        while self._is_running() or self._pump(0):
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
            if not self._has_ended:
                self._await_event()
        self._settle()
        self._command.clock.stop()
        connection = self._first_waiting()
        if connection not in self._numbered:
            self._numbered.append(connection)
        return Call(connection.store.name, self._numbered.index(connection), connection.actions[0])

    def _await_event(self) -> None:
        """Its monotonic clock runs only once it sleeps, so that the speed of this machine changes nothing."""
        start = time.monotonic()
        while not self._pump(0.005 + (time.monotonic() - start) / 4):
            if not self._is_running():
                if self._pump(0):
                    return
                self._command.clock.run()
            if time.monotonic() - start > PATIENCE_SECONDS:
                raise Refused(
                    f"it neither sends a request nor ends within {PATIENCE_SECONDS} s; a client does one job and "
                    "exits, so close its pool, or use the mode of a worker that ends when its queue is empty"
                )

    def _first_waiting(self) -> _Connection:
        if closed := [it for it in self._numbered if it.actions and it.actions[0] is Signal.CLOSE]:
            return closed[0]
        waiting = [(it, it.actions[0]) for it in self._connections if it.actions]
        requests = {it: action for it, action in waiting if isinstance(action, Request)}
        # A driver may set up one connection while the client uses another.
        if handshakes := [it for it, request in requests.items() if it.store.is_handshake(request)]:
            return handshakes[0]
        if len(requests) > 1:
            # A library that listens for notifications does so on a second connection. That has a better remedy.
            for it, request in requests.items():
                it.store.admit(request)
            texts = sorted(it.store.request_text(request) for it, request in requests.items())
            raise Refused(
                f"it has requests open on two connections: {' and '.join(texts)}; make each concurrent job a client of "
                "its own, or limit the library's pool to one connection"
            )
        return waiting[0][0]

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
        if isinstance(request := connection.actions.popleft(), Request):
            exchange = len(request.data), reply
            self._command.clock.hurry(Hurry.IN_LOOP if exchange in self._answered else Hurry.AFTER_REPLY)
            self._answered.add(exchange)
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
