"""A *token* is a long word that differs between two copies of a client, such as a UUID.

A word that only looks random is equal in both copies, and is no token.
"""

import re
import uuid
from collections.abc import Iterator
from dataclasses import replace
from os.path import commonprefix

from ..stores.store import Request, Statement
from ..text import is_text
from .command import End
from .process import Call

LENGTH_MIN = 12
_UUID = rb"[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}"
LONG_WORD = re.compile(rb"([A-Za-z0-9_+/-]{%d,})" % LENGTH_MIN)
_HEXADECIMAL = re.compile(rb"(%b|[0-9a-f]{%d,})" % (_UUID, LENGTH_MIN))

#: Words, and those of the same length that replace them.
Pairs = list[tuple[bytes, bytes]]


def spellings(word: bytes) -> list[bytes]:
    """The forms in which a server may return a word. One of 128 bits may be a UUID."""
    if re.fullmatch(_UUID + rb"|[0-9a-f]{32}", word):
        value = uuid.UUID(word.decode())
    elif len(word) == 16 and not is_text(word):
        value = uuid.UUID(bytes=word)
    else:
        return [word]
    return [str(value).encode(), value.hex.encode(), value.bytes]


def texts_of(word: bytes) -> list[str]:
    """The forms in which a report may show it. Within a binary value it is hexadecimal."""
    forms = spellings(word)
    return [it.decode() for it in forms if is_text(it)] + [it.hex() for it in forms]


def translation(one: bytes, other: bytes) -> Pairs:
    """From the bytes of one token that differ to those of the other."""
    if len(spellings(one)) == len(spellings(other)) > 1:
        return list(zip(spellings(one), spellings(other), strict=True))
    start = len(commonprefix([one, other]))
    end = len(one) - len(commonprefix([one[::-1], other[::-1]]))
    # A few bytes would also occur elsewhere.
    return [(one[start:end], other[start:end])] if end - start >= LENGTH_MIN - 2 else [(one, other)]


def former_names(word: bytes, sent: bytes, owner: int, number: int) -> Pairs:
    """What version 0.3 sent for a client's token. Unless that is hexadecimal, it included a prefix such as `job_`."""
    if not _HEXADECIMAL.fullmatch(word):
        word = next((it for it in LONG_WORD.findall(sent) if word in it), word)
    if len(forms := spellings(word)) > 1:
        return list(zip(forms, spellings(b"00000000-0000-4000-8000-%08d%04d" % (owner, number)), strict=True))
    return [(word, b"1" + (b"77%03d%04d" % (owner, number)).rjust(len(word) - 1, b"0"))]


def replaced(data: bytes, pairs: Pairs) -> bytes:
    for old, new in pairs:
        data = data.replace(old, new)
    return data


def renamed_request(request: Request, pairs: Pairs) -> Request:
    statements = [
        Statement(replaced(text, pairs), tuple(value and replaced(value, pairs) for value in values))
        for text, values in request.statements
    ]
    return Request(replaced(request.greeting, pairs), replaced(request.data, pairs), tuple(statements))


def renamed(act: Call | End, pairs: Pairs) -> Call | End:
    if isinstance(act, End):
        error = replaced(act.error.encode(), pairs).decode(errors="replace")
        return replace(act, output=replaced(act.output, pairs), error=error)
    return act._replace(action=renamed_request(act.action, pairs)) if isinstance(act.action, Request) else act


def parts(act: Call | End) -> list[bytes]:
    """Its texts and values."""
    if isinstance(act, End):
        return [act.output]
    if not isinstance(act.action, Request):
        return []
    return [part or b"" for text, values in act.action.statements for part in (text, *values)]


def _without_affixes(one: bytes, other: bytes) -> tuple[bytes, bytes]:
    """Without a common `session_` or `-paid`."""
    start, cut = (len(re.sub(rb"[^_/-]*$", b"", commonprefix([one[::way], other[::way]]) or b"")) for way in (1, -1))
    end = len(one) - cut
    return (one[start:end], other[start:end]) if end - start >= LENGTH_MIN else (one, other)


def differing_words(one: Call | End, other: Call | End) -> Iterator[tuple[bytes, bytes]]:
    """The tokens in the same step of two copies."""

    def with_greeting(act: Call | End) -> list[bytes]:
        if isinstance(act, Call) and isinstance(act.action, Request):
            return parts(act) + act.action.greeting.split(b"\0")
        return parts(act)

    for first, second in zip(with_greeting(one), with_greeting(other), strict=False):
        if first == second or len(first) != len(second):
            continue
        for words in (_HEXADECIMAL, LONG_WORD):
            left = words.split(first)
            right = words.split(second)
            if left[::2] == right[::2] and list(map(len, left)) == list(map(len, right)):
                pairs = [pair for pair in zip(left[1::2], right[1::2], strict=True) if pair[0] != pair[1]]
                yield from pairs if words is _HEXADECIMAL else (_without_affixes(*pair) for pair in pairs)
                break
        else:
            if len(first) >= LENGTH_MIN and not (is_text(first) and is_text(second)):
                # Bytes that are equal by chance belong to a short value. A long one has other contents too.
                yield from translation(first, second) if len(first) > 32 else [(first, second)]
