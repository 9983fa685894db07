"""Random values and times in requests.

A *token* is a long word that differs between two copies of a client, such as a UUID. It gets a name of the same length,
so that every run sends the same bytes. A word that only looks random is equal in both copies, and stays as it is.
"""

import re
import uuid
from collections.abc import Iterable
from typing import NamedTuple

from .clock import EPOCH_MS
from .store import Request, Statement, shown

_UUID = rb"[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}"
#: From the narrowest, which keeps a prefix such as `worker-`, to the widest.
_WORDS = [re.compile(b"(" + _UUID + rb"|[0-9a-f]{12,})"), re.compile(rb"([A-Za-z0-9_+/-]{12,})")]
#: A moment near the start of a run, as a date or as a number.
_TIME = re.compile(
    rb"20(?:29|3\d)-\d\d-\d\d[ T]\d\d:\d\d:\d\d(?:\.\d+)?|(?<![\w-])189\d{7}(?:\d{3}){0,3}(?:\.\d+)?(?!\w)"
)
#: PostgreSQL's binary timestamps count microseconds from the year 2000.
_BINARY_EPOCH_US = (EPOCH_MS - 946_684_800_000) * 1000
_YEAR_US = 365 * 24 * 3600 * 10**6

Pairs = list[tuple[bytes, bytes]]


def spellings(word: bytes) -> list[bytes]:
    """The forms in which a server may return a word. One of 128 bits may be a UUID."""
    if re.fullmatch(_UUID + rb"|[0-9a-f]{32}", word):
        value = uuid.UUID(word.decode())
    elif len(word) == 16 and _is_binary(word):
        value = uuid.UUID(bytes=word)
    else:
        return [word]
    return [str(value).encode(), value.hex.encode(), value.bytes]


class Token(NamedTuple):
    #: How many tokens the client had before.
    number: int
    #: `None` for a UUID.
    length: int | None

    def names(self, owner: int) -> list[bytes]:
        """Its name in each of its spellings. The digits of other names are valid in most alphabets."""
        if self.length is None:
            return spellings(b"00000000-0000-4000-8000-%08d%04d" % (owner, self.number))
        return [b"1" + (b"77%03d%04d" % (owner, self.number)).rjust(self.length - 1, b"0")]


def without_numbers(text: str) -> str:
    """Keeps only the owner of each token. A client that retries may draw more of them."""
    return re.sub(r"(00000000-?0000-?4000-?8000-?\d{8}|10+77\d{3})\d{4}", r"\g<1>0000", text)


def replaced(data: bytes, pairs: Pairs) -> bytes:
    for old, new in pairs:
        data = data.replace(old, new)
    return data


def renamed(request: Request, pairs: Pairs) -> Request:
    statements = [
        Statement(replaced(text, pairs), tuple(value and replaced(value, pairs) for value in values))
        for text, values in request.statements
    ]
    return Request(replaced(request.greeting, pairs), replaced(request.data, pairs), tuple(statements))


def _is_binary(part: bytes) -> bool:
    return shown(part) == "0x" + part.hex()


def timeless_parts(request: Request) -> list[bytes | None]:
    """Its texts and values, with one word for all times."""

    def timeless(part: bytes) -> bytes:
        is_time = len(part) == 8 and abs(int.from_bytes(part, "big") - _BINARY_EPOCH_US) < _YEAR_US
        return b"(time)" if is_time else _TIME.sub(b"(time)", part)

    parts = [part for text, values in request.statements for part in (text, *values)]
    return [part and timeless(part) for part in [*request.greeting.split(b"\0"), *parts]]


def differing_words(one: Request, other: Request) -> Iterable[tuple[bytes, bytes]]:
    """The tokens of the same request of two copies."""
    for first, second in zip(timeless_parts(one), timeless_parts(other), strict=False):
        if first is None or second is None or first == second or len(first) != len(second):
            continue
        for words in _WORDS:
            left, right = words.split(first), words.split(second)
            if left[::2] == right[::2] and list(map(len, left)) == list(map(len, right)):
                yield from ((a, b) for a, b in zip(left[1::2], right[1::2], strict=True) if a != b)
                break
        else:
            if len(first) >= 12 and (_is_binary(first) or _is_binary(second)):
                yield first, second
