"""Two copies of a client that get the same replies.

Their difference shows which words are random, and whether the client is deterministic. For the second copy each reply
is a minute late, which shows whether the client depends on time.
"""

import time
from dataclasses import replace
from pathlib import Path

from .check import Check, Refused
from .process import Call, End, Process
from .store import TICKS_REMEDY, Request, Signal, Store, shortened
from .tokens import Pairs, Token, differing_words, renamed, replaced, spellings, timeless_parts

LATE_MS = 60_000
_TIME_REMEDY = (
    'let its clock follow `ticks` with `client_time = "ticks"`, or leave it out with `client_time = "ignored"`'
)
CHANCE_REMEDY = (
    "a random value must be a word of 12 or more letters or digits, and must not decide what the client does"
)


def described(store: Store, act: Call | End) -> str:
    if isinstance(act, End):
        return f"exit code {act.code}" + (f" after `{text}`" if (text := output_of(act)) else "")
    return f"`{store.request_text(act.action)}`" if isinstance(act.action, Request) else "closing a connection"


def output_of(end: End) -> str:
    return shortened(end.output.decode(errors="replace"), 100)


class Twins:
    def __init__(self, command: str, store: Store, library: Path, now_ms: int) -> None:
        self._store, self._check = store, store.check
        self._copies = [Process(command, store, library, now_ms) for _ in range(2)]
        #: For each copy, its words and their names.
        self._names: list[Pairs] = [[], []]
        self.tokens: list[Token] = []
        self._late_ms = 0
        self._asked_at = time.monotonic()

    def next(self) -> Call | End:
        """What both do next, with the tokens of owner 0."""
        one, other = acts = [copy.next() for copy in self._copies]
        self._asked_at = time.monotonic()
        if isinstance(one, End) and isinstance(other, End):
            one, other = (self._named_end(it, names) for it, names in zip((one, other), self._names, strict=True))
        elif isinstance(one, Call) and isinstance(other, Call):
            one, other = self._named_calls(one, other)
        if one != other:
            texts = [described(self._store, act) for act in acts]
            if self._late_ms:
                raise Refused(
                    f"it depends on chance or on time: with the same replies its next step is {texts[0]}, and "
                    f"{texts[1]} if each is a minute late; {CHANCE_REMEDY}; if it reads a clock, {_TIME_REMEDY}"
                )
            raise Refused(f"it is not deterministic: its next step is {texts[0]} or {texts[1]}; {CHANCE_REMEDY}")
        return one

    def _named_end(self, end: End, names: Pairs) -> End:
        # Only the comparison with serial runs reads the output. A log would differ between the copies.
        output = replaced(end.output, names) if self._check.condition is None else b""
        return replace(end, output=output, error=replaced(end.error.encode(), names).decode(errors="replace"))

    def _named_calls(self, one: Call, other: Call) -> tuple[Call, Call]:
        if not (isinstance(one.action, Request) and isinstance(other.action, Request)):
            return one, other
        first, second = self._named(one.action, other.action)
        if first != second and timeless_parts(first) == timeless_parts(second) and self._late_ms:
            _admit_times(self._check, described(self._store, one._replace(action=first)))
            second = first
        return one._replace(action=first), other._replace(action=second)

    def _named(self, one: Request, other: Request) -> tuple[Request, Request]:
        def both() -> tuple[Request, Request]:
            return renamed(one, self._names[0]), renamed(other, self._names[1])

        for words in dict.fromkeys(differing_words(*both())):
            forms = [spellings(word) for word in words]
            if len(forms[0]) == len(forms[1]) and all(old != words[0] for old, _ in self._names[0]):
                token = Token(len(self.tokens), len(words[0]) if len(forms[0]) == 1 else None)
                self.tokens.append(token)
                for names, own in zip(self._names, forms, strict=True):
                    names += zip(own, token.names(0), strict=True)
        return both()

    def can_resume(self) -> bool:
        """Whether both still wait. A delay is harmless only as far as the late copy shows that."""
        seconds_max = LATE_MS / 3000 if self._check.client_time == "unused" else 2
        return time.monotonic() - self._asked_at < seconds_max and all(it.is_undisturbed() for it in self._copies)

    def answer(self, call: Call, reply: bytes | None, now_ms: int) -> None:
        """With `None` the connection breaks. `now_ms` is the time that the client may see."""
        # A client does not wait for the end of a connection, so it has moved on.
        if call.action is not Signal.CLOSE:
            self._late_ms += LATE_MS if self._check.client_time == "unused" else 0
            for copy, ms in zip(self._copies, (now_ms, now_ms + self._late_ms), strict=True):
                if not copy.let_pass(ms):
                    raise Refused(
                        f"a timer acts while it waits for the reply to {described(self._store, call)}; turn the timer "
                        'off, or leave it out with `client_time = "ignored"`'
                    )
        for copy, names in zip(self._copies, self._names, strict=True):
            copy.answer(call.connection, reply and replaced(reply, [(new, old) for old, new in names]))

    def stop(self) -> None:
        for copy in self._copies:
            copy.stop()


def _admit_times(check: Check, request: str) -> None:
    if check.ticks_ms is None:
        raise Refused(f"it sends its own time in {request}; {TICKS_REMEDY}")
    if check.ticks_ms:
        raise Refused(f"it sends its own time in {request}; {_TIME_REMEDY}")
