"""PostgreSQL's wire format, version 3: https://www.postgresql.org/docs/current/protocol-message-formats.html."""

import re
from collections.abc import Callable, Iterator
from typing import NamedTuple

from ..check import Refused
from ..text import shortened, shown
from .store import Request, Statement, Talk

ENCRYPTION_CODES = (80877103, 80877104)
CANCEL_CODE = 80877102
MESSAGE_BYTES_MAX = 16 << 20


class Frame(NamedTuple):
    kind: bytes
    body: bytes

    def encoded(self) -> bytes:
        return self.kind + (len(self.body) + 4).to_bytes(4, "big") + self.body


def number(data: bytes) -> int:
    return int.from_bytes(data, "big", signed=True)


def frames(data: bytes) -> Iterator[Frame]:
    """The complete frames at the start."""
    at = 0
    while at + 5 <= len(data):
        length = number(data[at + 1 : at + 5])
        if not 4 <= length <= MESSAGE_BYTES_MAX:
            raise Refused("a message is not in PostgreSQL's format, or has over 16 MiB")
        if at + 1 + length > len(data):
            return
        yield Frame(data[at : at + 1], data[at + 5 : at + 1 + length])
        at += 1 + length


def query(text: str) -> bytes:
    return Frame(b"Q", text.encode() + b"\0").encoded()


def cells(body: bytes) -> tuple[bytes | None, ...]:
    """The values of a row, or the parameters of a `Bind`."""
    found: list[bytes | None] = []
    at = 2
    for _ in range(int.from_bytes(body[:2], "big")):
        size = number(body[at : at + 4])
        found.append(None if size < 0 else body[at + 4 : at + 4 + size])
        at += 4 + max(size, 0)
    return tuple(found)


def error_fields(body: bytes) -> dict[str, str]:
    return {chr(field[0]): field[1:].decode(errors="replace") for field in body.split(b"\0") if field}


def error_of(reply: bytes) -> dict[str, str] | None:
    return next((error_fields(body) for kind, body in frames(reply) if kind == b"E"), None)


def is_answer(request: bytes, reply: bytes) -> bool:
    """Whether the reply is complete. After a `Flush` no `ReadyForQuery` comes, so the completions are counted."""
    if reply[-6:-5] != b"Z" and request[-5:-4] != b"H":
        return False
    sent = [it.kind for it in frames(request)]
    received = list(frames(reply))
    kinds = [it.kind for it in received]
    if sum(len(it.body) + 5 for it in received) < len(reply):
        return False
    if sent[-1:] != [b"H"]:
        return kinds[-1:] == [b"Z"]
    return b"E" in kinds or sum(kind in b"123TnCIs" for kind in kinds) >= sum(kind in b"PBCDE" for kind in sent)


def repeatable(reply: bytes, last_table: int = 0) -> bytes:
    """Without the numbers of processes, transactions and temporary tables, which differ between two runs."""

    def column(found: re.Match[bytes]) -> bytes:
        return found[1] + bytes(4) + found[3] if number(found[2]) > last_table else found[0]

    def cleaned(frame: Frame) -> Frame:
        if frame.kind == b"K":
            return Frame(b"K", bytes(len(frame.body)))
        if frame.kind == b"T":
            return Frame(b"T", frame.body[:2] + re.sub(rb"(?s)([^\0]*\0)(.{4})(.{14})", column, frame.body[2:]))
        if frame.kind == b"E" and error_fields(frame.body).get("C", "").startswith("40"):
            kept = [field for field in frame.body.split(b"\0") if field and field[:1] not in b"DW"]
            return Frame(b"E", b"\0".join([*kept, b"\0"]))
        return frame

    return b"".join(cleaned(frame).encoded() for frame in frames(reply))


def handles(request: Request) -> list[bytes]:
    return [body.partition(b"\0")[0] for kind, body in frames(request.data) if kind == b"P"]


def with_handles(request: Request, names: dict[bytes, bytes]) -> Request:
    """With other names for its prepared statements."""

    def renamed(frame: Frame) -> Frame:
        kind, body = frame
        if kind not in b"PB" and not (kind in b"DC" and body[:1] == b"S"):
            return frame
        start = {b"P": 0, b"B": body.find(b"\0") + 1}.get(kind, 1)
        name, end, rest = body[start:].partition(b"\0")
        return Frame(kind, body[:start] + names.get(name, name) + end + rest)

    return request._replace(data=b"".join(renamed(frame).encoded() for frame in frames(request.data)))


def is_whole(request: Request, reply: bytes) -> bool:
    """Whether it has run each portal that it has opened to its end, and no other."""

    def portals(wanted: bytes) -> list[bytes]:
        return [body.partition(b"\0")[0] for kind, body in frames(request.data) if kind == wanted]

    return portals(b"B") == portals(b"E") and all(frame.kind != b"s" for frame in frames(reply))


def executes(request: Request) -> bool:
    return any(frame.kind in b"QE" for frame in frames(request.data))


def _value(value: bytes | None) -> str:
    if value is None:
        return "NULL"
    text = shown(value)
    return str(number(value)) if len(value) in (1, 2, 4, 8) and text == "0x" + value.hex() else text


def request_text(request: Request) -> str:
    def one(statement: Statement) -> str:
        text = statement.text.decode(errors="replace")
        # The SQL of an ORM is easier to read without its quotes, and without the name of its only table.
        if len(set(re.findall(r'"(\w+)"\."', text))) == 1:
            text = re.sub(r'"\w+"\.(?=")', "", text)
        text = re.sub(r"""('[^']*')|"(\w+)\"""", lambda found: found[1] or found[2], text)
        return text + (f" [{', '.join(map(_value, statement.values))}]" if statement.values else "")

    text = shortened("; ".join(map(one, request.statements)))
    return text if executes(request) else f"prepares {text}" if text else "synchronises"


def reply_text(reply: bytes) -> str:
    rows = [f"({', '.join(map(_value, cells(body)))})" for kind, body in frames(reply) if kind == b"D"]
    tags = [body[:-1].decode() for kind, body in frames(reply) if kind == b"C"]
    if error := error_of(reply):
        return shortened(f"error {error.get('C')}: {error.get('M')}")
    return shortened(" ".join(rows), 200) or "; ".join("no rows" if tag == "SELECT 0" else tag for tag in tags) or "ok"


class PgTalk(Talk):
    def __init__(self, hello: Callable[[bytes], bytes]) -> None:
        self._hello, self._data = hello, b""
        self._greeting: bytes | None = None
        self._prepared: dict[bytes, bytes] = {}

    def feed(self, data: bytes) -> tuple[bytes, list[Request]]:
        self._data += data
        if self._greeting is None:
            return self._greet(), []
        requests, batch = [], []
        for frame in list(frames(self._data)):
            batch.append(frame)
            self.is_over |= frame.kind == b"X"
            if frame.kind in b"QSH":
                sent = b"".join(map(Frame.encoded, batch))
                requests.append(Request(self._greeting, sent, self._statements(batch)))
                self._data, batch = self._data[len(sent) :], []
        return b"", requests

    def _greet(self) -> bytes:
        length, code = number(self._data[:4]), number(self._data[4:8])
        if len(self._data) >= 8 and not 8 <= length <= 10_000:
            raise Refused("it does not speak PostgreSQL's protocol, or begins with TLS; use the URL as it is")
        if len(self._data) < max(length, 8):
            return b""
        greeting, self._data = self._data[:length], self._data[length:]
        if code == CANCEL_CODE:
            raise Refused("it cancels a statement, which is not explored; turn off the driver's timeout")
        if code in ENCRYPTION_CODES:
            return b"N"
        # The parameters are a map, and Go's drivers send them in a random order.
        parameters = dict(re.findall(rb"([^\0]+\0)([^\0]*\0)", greeting[8:]))
        self._greeting = Frame(
            b"", greeting[4:8] + b"".join(map(b"".join, sorted(parameters.items()))) + b"\0"
        ).encoded()
        return self._hello(self._greeting)

    def _statements(self, batch: list[Frame]) -> tuple[Statement, ...]:
        statements: list[Statement] = []
        for kind, body in batch:
            first, second, rest = (*body.split(b"\0", 2), b"", b"")[:3]
            if kind == b"Q":
                statements.append(Statement(first, ()))
            elif kind == b"P":
                self._prepared[first] = second
                statements.append(Statement(second, ()))
            elif kind == b"B":
                text = self._prepared.get(second, b"EXECUTE " + second)
                if statements[-1:] == [Statement(text, ())]:
                    statements.pop()
                statements.append(Statement(text, cells(rest[2 + 2 * int.from_bytes(rest[:2], "big") :])))
        return tuple(statements)
