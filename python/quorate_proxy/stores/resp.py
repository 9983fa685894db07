"""Redis's wire format, RESP 2 and 3: https://redis.io/docs/latest/develop/reference/protocol-spec/."""

import socket
from collections.abc import Iterator
from typing import NamedTuple

from ..check import Refused
from ..text import shortened, shown
from .store import Request, Statement, Talk, receive

VALUE_BYTES_MAX = 16 << 20


class Value(NamedTuple):
    kind: bytes
    #: `None` for a null.
    content: "bytes | list[Value] | None"
    #: The bytes that it was read from.
    data: bytes

    def items(self) -> "list[Value]":
        return self.content if isinstance(self.content, list) else []

    def raw(self) -> bytes:
        return self.content if isinstance(self.content, bytes) else b""

    def text(self) -> str:
        if isinstance(self.content, list):
            return f"[{', '.join(item.text() for item in self.content)}]"
        return "nil" if self.content is None else ("error " if self.kind in b"-!" else "") + shown(self.content)


def parse(data: bytes, at: int = 0, depth: int = 0) -> Value | None:
    """The value that begins at `at`, or `None` if it is incomplete."""
    end = data.find(b"\r\n", at)
    if end < 0:
        return None
    kind, line, end = data[at : at + 1], data[at + 1 : end], end + 2
    if kind in b"+-:,#(_":
        return Value(kind, None if kind == b"_" else line, data[at:end])
    is_size = line == b"-1" or line.isdigit() and len(line) < 9 and int(line) <= VALUE_BYTES_MAX
    if kind not in b"$=!*%~>" or not is_size or depth > 50:
        raise Refused("a message is not in Redis's format, or has over 16 MiB; use the URL as it is")
    size = int(line)
    if size < 0:
        return Value(kind, None, data[at:end])
    if kind in b"$=!":
        return Value(kind, data[end : end + size], data[at : end + size + 2]) if len(data) >= end + size + 2 else None
    items = []
    for _ in range(size * 2 if kind == b"%" else size):
        if (item := parse(data, end, depth + 1)) is None:
            return None
        items.append(item)
        end += len(item.data)
    return Value(kind, items, data[at:end])


def values(data: bytes) -> Iterator[Value]:
    """The complete values at the start."""
    at = 0
    while value := parse(data, at):
        yield value
        at += len(value.data)


def command(*words: bytes | str) -> bytes:
    encoded = [word.encode() if isinstance(word, str) else word for word in words]
    return b"*%d\r\n" % len(encoded) + b"".join(b"$%d\r\n%b\r\n" % (len(word), word) for word in encoded)


class RedisTalk(Talk):
    def __init__(self) -> None:
        self._data = b""

    def feed(self, data: bytes) -> tuple[bytes, list[Request]]:
        self._data += data
        requests = []
        while value := parse(self._data):
            if not value.items():
                raise Refused("it sends something that is no Redis command; use the URL as it is")
            name, *arguments = (item.raw() for item in value.items())
            self.is_over |= name.upper() == b"QUIT"
            requests.append(Request(b"", value.data, (Statement(name.upper(), tuple(arguments)),)))
            self._data = self._data[len(value.data) :]
        return b"", requests


class Link:
    """A connection to the server."""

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
