"""A process that repeats what an earlier one has done.

With the same seed it sends the same bytes. A runtime that bypasses the C library draws other tokens in each process.
The servers get those of the first process, and a later one has its own translated.
"""

import contextlib
import time
from collections.abc import Callable, Iterator
from dataclasses import replace

from ..check import Refused
from ..host.clock import Clock
from ..stores.store import Request, Signal
from ..text import contrasted, shortened, shown
from .command import End, Site
from .process import Call, Process
from .tokens import Pairs, differing_words, parts, renamed, replaced, translation

#: For a late copy, each reply takes this time.
LATE_MS = 60_000


class DependsOnTime(Exception):
    """A late copy behaves differently. The message says how."""


class Copy:
    def __init__(self, command: str, site: Site, clock: Clock, now_ms: int, is_late: bool) -> None:
        self._site = site
        self.is_late = is_late
        self._clock = clock
        # A client may also start after the ticks.
        self._late_ms = sum(site.check.ticks_ms or ()) if is_late else 0
        clock.set(now_ms + self._late_ms, now_ms + self._late_ms)
        self._process = Process(command, site, clock)
        self._tokens: Pairs = []
        self._handles: dict[bytes, bytes] = {}
        #: The real time that it has slept before `act`.
        self.slept_seconds = 0.0
        self._act: Call | End | None = None
        self._asked_at = time.monotonic()

    @contextlib.contextmanager
    def _blaming_time(self) -> Iterator[None]:
        """What only a late copy does is no reason to refuse the client."""
        try:
            yield
        except Refused as refusal:
            if self.is_late:
                raise DependsOnTime("if it is late, it does what cannot be explored") from refusal
            raise

    def act(self) -> Call | End:
        """What it does next."""
        if self._act is None:
            before = self._clock.stopped_seconds()
            with self._blaming_time():
                self._act = self._process.next()
            self.slept_seconds = max(self._clock.stopped_seconds() - before, 0)
            self._asked_at = time.monotonic()
        act = self._act
        if isinstance(act, End) and self._site.check.conditions:
            # Only the comparison with serial runs reads the output. A log would differ between the copies.
            act = replace(act, output=b"")
        if isinstance(act, Call) and isinstance(act.action, Request) and self._handles:
            act = act._replace(action=self._site.stores[act.store].with_handles(act.action, self._handles))
        return renamed(act, self._tokens)

    def adopt(self, expected: Call | End, is_allowed: Callable[[bytes], bool]) -> list[bytes]:
        """Translates its tokens to those of `expected` that are allowed, and returns these."""
        if (act := self.act()) == expected:
            return []
        names = zip(self._handles_of(act), self._handles_of(expected), strict=False)
        self._handles |= {own: other for own, other in names if own and other and own != other}
        pairs = [pair for pair in dict.fromkeys(differing_words(act, expected)) if is_allowed(pair[1])]
        self._tokens += [it for pair in pairs for it in translation(*pair)]
        return [word for _, word in pairs]

    def _handles_of(self, act: Call | End) -> list[bytes]:
        if isinstance(act, Call) and isinstance(act.action, Request):
            return self._site.stores[act.store].handles(act.action)
        return []

    def can_resume(self) -> bool:
        """Whether it still waits. The kernel's timers keep running meanwhile."""
        return time.monotonic() - self._asked_at < 20 and self._process.is_undisturbed()

    def answer(self, reply: bytes | None, now_ms: int) -> None:
        """With `None` the connection breaks. `now_ms` is the time that the client may see."""
        call = self.act()
        assert isinstance(call, Call)
        # A client does not wait for the end of a connection, so it has moved on.
        if call.action is not Signal.CLOSE:
            self._late_ms += LATE_MS if self.is_late else 0
            with self._blaming_time():
                keeps_waiting = self._process.let_pass(now_ms + self._late_ms)
            if not keeps_waiting:
                how = f"a timer acts while it waits for the reply to {_described(self._site, call)}"
                if self.is_late:
                    raise DependsOnTime(how)
                raise Refused(f'{how}; turn the timer off, or let its clock stand still with `client_time = "ignored"`')
        self._process.answer(call.connection, reply and replaced(reply, [(new, old) for old, new in self._tokens]))
        self._act = None

    def stop(self) -> None:
        self._process.stop()


def output_of(end: End) -> str:
    return shortened(end.output.decode(errors="replace"), 100)


def _described(site: Site, act: Call | End) -> str:
    if isinstance(act, End):
        printed = f" after `{text}`" if (text := output_of(act)) else ""
        return f"exit code {act.code}{printed}" + (f" ({act.error})" if act.code and act.error else "")
    if isinstance(act.action, Request):
        return f"`{site.stores[act.store].request_text(act.action)}`"
    return "closing a connection"


def difference(site: Site, one: Call | End, other: Call | End) -> tuple[str, str]:
    """Two different steps, in the most readable form that shows how they differ."""

    def forms(act: Call | End) -> list[str]:
        found = [_described(site, act), f"`{' '.join(map(shown, parts(act)))}`"]
        if isinstance(act, Call):
            found.append(f"{found[0]} on its connection {act.connection + 1}")
        if isinstance(act, Call) and isinstance(act.action, Request):
            settings = shown(act.action.greeting[8:].replace(b"\0", b" ").strip())
            found += [f"connecting with `{settings}`", f"the bytes {act.action.data!r}"]
        return [*found, repr(act)]

    return contrasted(*next(pair for pair in zip(forms(one), forms(other), strict=False) if pair[0] != pair[1]))
