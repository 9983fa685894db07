"""A TCP relay on loopback, between a real client and a real server, that breaks connections at chosen requests."""

from __future__ import annotations

import socket
import threading
from contextlib import suppress

TIMEOUT_S = 60


class Break:
    """What happens to the next request that has `text`. Its client's end of the connection closes, or stays silent."""

    def __init__(self, text: bytes, is_silent: bool = False) -> None:
        self.text = text
        self.is_silent = is_silent
        self.has_happened = threading.Event()
        self.is_released = threading.Event()
        self.is_answered = threading.Event()

    def release(self) -> None:
        """Lets the request arrive, and waits until the server has answered it."""
        self.is_released.set()
        assert self.is_answered.wait(TIMEOUT_S), "the server has not answered"


class Relay:
    """Use it in a `with`, and connect the client to `port`."""

    def __init__(self, server_port: int) -> None:
        self._server_port = server_port
        self._listener = socket.create_server(("127.0.0.1", 0))
        self._sockets: list[socket.socket] = []
        self._next: Break | None = None
        self.port = self._listener.getsockname()[1]
        self.is_down = False
        """Whether each new connection is closed at once."""
        threading.Thread(target=self._accept, daemon=True).start()

    def __enter__(self) -> Relay:
        return self

    def __exit__(self, *_: object) -> None:
        with suppress(OSError):
            self._listener.shutdown(socket.SHUT_RDWR)
        self._listener.close()
        self.cut()

    def lose_answer(self, text: bytes) -> Break:
        """The server executes the next request with this text. The client's connection closes without an answer."""
        self._next = lost = Break(text)
        lost.is_released.set()
        return lost

    def withhold_answer(self, text: bytes) -> Break:
        """The server executes the next request with this text. The client's connection stays open without an answer."""
        self._next = silent = Break(text, is_silent=True)
        silent.is_released.set()
        return silent

    def hold_request(self, text: bytes) -> Break:
        """The client's connection closes at the next request with this text. That arrives after `release`, or never."""
        self._next = Break(text)
        return self._next

    def cut(self) -> None:
        """Closes all connections."""
        sockets, self._sockets = self._sockets, []
        for each in sockets:
            _close(each)
            each.close()

    def _accept(self) -> None:
        with suppress(OSError):
            while True:
                client, _ = self._listener.accept()
                if self.is_down:
                    client.close()
                    continue

                server = socket.create_connection(("127.0.0.1", self._server_port))
                self._sockets += [client, server]
                broken: list[Break] = []
                for copy in (self._copy_requests, self._copy_answers):
                    threading.Thread(target=copy, args=(client, server, broken), daemon=True).start()

    def _copy_requests(self, client: socket.socket, server: socket.socket, broken: list[Break]) -> None:
        with suppress(OSError):
            while data := client.recv(65536):
                if (it := self._next) and it.text in data:
                    self._next = None
                    broken.append(it)
                    it.has_happened.set()
                    if not it.is_released.is_set():
                        _close(client)
                    if it.is_released.wait(TIMEOUT_S):
                        server.sendall(data)
                    return
                server.sendall(data)
        _close(server)

    def _copy_answers(self, client: socket.socket, server: socket.socket, broken: list[Break]) -> None:
        with suppress(OSError):
            while (data := server.recv(65536)) and not broken:
                client.sendall(data)
        for it in broken:
            it.is_answered.set()
        if not any(it.is_silent for it in broken):
            _close(client)
        _close(server)


def _close(end: socket.socket) -> None:
    with suppress(OSError):
        end.shutdown(socket.SHUT_RDWR)
