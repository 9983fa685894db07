"""A port on the loopback interface that serves only this user. Behind it is a server without a password."""

import contextlib
import os
import socket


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
