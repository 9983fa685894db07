"""A connection to PostgreSQL."""

import select
import socket

from ..check import Refused
from ..text import shortened
from . import pgwire
from .pgwire import Frame, cells, error_of, frames, is_answer, query
from .store import receive


class Link:
    def __init__(self, link: socket.socket, greeting: bytes) -> None:
        self._link = link
        self._request = b""
        self._reply = b""
        self.greeting = greeting
        #: Whether `clear` makes it like a new one.
        self.is_reusable = True
        link.sendall(greeting)
        while not (is_answer(b"", self._reply) or error_of(self._reply)):
            self._reply += receive(link)
        if error := error_of(self._reply):
            raise Refused(f"the server refuses the connection: {error.get('M')}; use the URL as it is")
        self.pid = next(pgwire.number(body[:4]) for kind, body in frames(self._reply) if kind == b"K")
        self.hello = pgwire.repeatable(self._reply)

    def send(self, request: bytes) -> None:
        self._request = request
        self._reply = b""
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
