"""Where `print` leads. A search calls a handler thousands of times, so it shows only a few distinct messages."""

from __future__ import annotations

import io
import os
import sys

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import TextIO

MESSAGES_MAX = 20
MORE = (
    "note: the model prints more; a counterexample shows what each of its steps prints, and "
    "QUORATE_PRINT=all shows everything\n"
)


class Discard(io.TextIOBase):
    def write(self, text: str) -> int:
        return len(text)


class _Digest(io.TextIOBase):
    """Passes each message on to standard error once. A message ends with a write that ends a line, as `print` does."""

    def __init__(self) -> None:
        self.shown: set[str] = set()
        self.pending = ""

    def write(self, text: str) -> int:
        if len(self.shown) <= MESSAGES_MAX:
            self.pending += text
            if text.endswith("\n"):
                self.flush()
        return len(text)

    def flush(self) -> None:
        message, self.pending = self.pending, ""
        if message and message not in self.shown:
            self.shown.add(message)
            sys.stderr.write(message if len(self.shown) <= MESSAGES_MAX else MORE)


def during_search() -> TextIO | io.TextIOBase:
    return sys.stderr if os.environ.get("QUORATE_PRINT") == "all" else _Digest()
