"""Texts for reports, and digests."""

import hashlib
from os.path import commonprefix


def digest(*parts: object) -> str:
    return hashlib.sha256(repr(parts).encode()).hexdigest()


def shortened(text: str, length: int = 400) -> str:
    text = " ".join(text.split())
    return text if len(text) <= length else text[: length - 1] + "…"


def is_text(value: bytes) -> bool:
    text = value.decode(errors="replace")
    return "\ufffd" not in text and "".join(text.split()).isprintable()


def shown(value: bytes) -> str:
    """Text as it is, and anything else in hexadecimal."""
    return value.decode() if is_text(value) else "0x" + value.hex()


def contrasted(one: str, other: str) -> tuple[str, str]:
    """Both texts around their first difference."""
    equal = len(commonprefix([one, other]))
    start = equal - 40 if equal > 100 else 0
    cut = "…" if start else ""
    return cut + shortened(one[start:], 160), cut + shortened(other[start:], 160)
