"""A port on the loopback interface that serves only this user. Behind it is a server without a password."""

import contextlib
import os
import select
import socket
import threading
from collections.abc import Callable


class Door:
    def __init__(self) -> None:
        self.listener = socket.create_server(("127.0.0.1", 0))
        self.port: int = self.listener.getsockname()[1]

    def accept(self) -> socket.socket | None:
        """The connection that waits, unless it belongs to another user."""
        link, (_, port) = self.listener.accept()
        if self._owner(port) != os.geteuid():
            link.close()
            return None
        link.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        return link

    def _owner(self, port: int) -> int | None:
        ends = [f"0100007F:{port:04X}", f"0100007F:{self.port:04X}"]
        for table in ["tcp", "tcp6"]:
            with contextlib.suppress(OSError), open(f"/proc/net/{table}") as lines:
                for fields in map(str.split, lines):
                    # A socket that its process has closed has no inode, and seems to belong to root.
                    if [end[-13:] for end in fields[1:3]] == ends and fields[9] != "0":
                        return int(fields[7])
        return None

    def forward(self, connect: Callable[[], socket.socket], until_readable: int) -> int:
        """Passes all bytes on, in both directions. Returns the number of connections."""
        links: list[socket.socket] = []
        watched: list[socket.socket | int] = [self.listener, until_readable]
        while until_readable not in select.select(watched, [], [])[0]:
            if client := self.accept():
                links += [client, server := connect()]
                server.settimeout(None)
                for ends in [(client, server), (server, client)]:
                    threading.Thread(target=_copy, args=ends, daemon=True).start()
        for link in links:
            _hang_up(link)
        return len(links) // 2


def _copy(source: socket.socket, target: socket.socket) -> None:
    with contextlib.suppress(OSError):
        while data := source.recv(1 << 16):
            target.sendall(data)
    _hang_up(target)


def _hang_up(link: socket.socket) -> None:
    with contextlib.suppress(OSError):
        link.shutdown(socket.SHUT_RDWR)
