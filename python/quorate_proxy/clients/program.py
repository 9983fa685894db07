"""A client's command and seed as a function from its replies to what it does next.

Two copies get the same replies, which shows whether it is deterministic. Unless the check says what the clocks of
clients do, the second copy is late, which shows whether it depends on time. If it does, it is refused, because its
clock would stand still.
"""

import contextlib
from collections.abc import Iterator
from dataclasses import dataclass, field

from ..check import Refused
from ..host.clock import Clock
from ..text import digest
from .command import End, Site
from .copy import Copy, DependsOnTime, difference
from .process import Call
from .tokens import Pairs, former_names, parts, spellings

REQUESTS_MAX = 1000
#: The pairs of processes that are kept, because their next reply may come soon.
WAITING_MAX = 6
#: Larger than the seed of any client.
_OTHER_SEED = 1000
#: An id that has a time and a random part, such as a UUID of version 7, is no longer than this.
_ID_BYTES_MAX = 64
_CHANCE_REMEDY = (
    "it must not keep anything in files, or depend on the order of its threads; if a library draws this value, pass it "
    "a fixed one, such as a name for each client"
)
_CLOCK_REMEDY = 'let `ticks` move that clock with `client_time = "ticks"`, or let it stand still with "ignored"'
_TIME_REMEDY = (
    'say how time may pass, as in `ticks = ["30s"]` with `client_time = "ticks"`, or let it stand still with '
    "`ticks = []`"
)


@dataclass(frozen=True, eq=False)
class History:
    """A list of replies, as a node in the tree of all such lists."""

    key: str
    parent: "History | None"
    #: The reply to the parent's call. `None` if the connection broke, or there is no parent.
    reply: bytes | None
    #: The client's time when it got that reply.
    now_ms: int
    act: Call | End
    #: The real time that it has slept before `act`.
    slept_seconds: float = 0
    #: The new tokens in `act`, which differ between copies with the same seed.
    tokens: list[bytes] = field(default_factory=list)

    def past(self) -> "Iterator[History]":
        """From this one back to the start."""
        history: History | None = self
        while history:
            yield history
            history = history.parent

    def has_token(self, word: bytes) -> bool:
        """Two copies may agree on the first or last letters by chance."""
        return any(word in token or token in word for token in self.tokens)


class Program:
    def __init__(self, command: str, site: Site, seed: int) -> None:
        self._command = command
        self._site = site
        self._seed = seed
        self._tests_time = site.check.client_time == "unused" and site.check.ticks_ms != []
        #: A process with another id than the kernel's cannot find itself in /proc, so this is set only if needed.
        self._fixes_pid = False
        self._histories: dict[str, History | Refused] = {}
        #: The steps on which two copies have agreed. They have no new token, so they need only a late second copy.
        self._repeated: set[Call | End] = set()
        self._waiting: dict[History, list[Copy]] = {}
        self._random_words: dict[History, list[bytes]] = {}
        #: The tokens that its seed does not determine, each with the number of those before it in its run.
        self.unseeded: dict[bytes, int] = {}

    def after(self, parent: History | None, reply: bytes | None, now_ms: int) -> History:
        """Without a parent it is the start."""
        key = digest(parent.key if parent else self._seed, reply, now_ms)
        while key not in self._histories:
            try:
                self._explore(key, parent, reply, now_ms)
            except DependsOnTime as how:
                remedy = _CLOCK_REMEDY if self._site.check.ticks_ms else _TIME_REMEDY
                self._histories[key] = Refused(f"its own clock matters: {how}; {remedy}")
            except Refused as refusal:
                self._histories[key] = refusal
        if isinstance(history := self._histories[key], Refused):
            raise history
        return history

    def _explore(self, key: str, parent: History | None, reply: bytes | None, now_ms: int) -> None:
        if parent and sum(1 for _ in parent.past()) > REQUESTS_MAX:
            raise Refused(
                f"it sends over {REQUESTS_MAX:,} requests; let it do one small job, and if it writes in each attempt "
                "while it waits, set its number of attempts to two or three"
            )
        with contextlib.ExitStack() as stops:
            copies = self._resumed(parent, reply, now_ms, stops)
            history = History(key, parent, reply, now_ms, copies[0].act(), copies[0].slept_seconds)
            if len(copies) == 1 and history.act not in self._repeated:
                copies += self._replayed(parent, reply, now_ms, stops, [False])
            if copies[1:] and not self._confirm(history, copies[1]):
                return
            self._histories[key] = history
            self._repeated.add(history.act)
            if isinstance(history.act, Call):
                stops.pop_all()
                self._waiting[history] = copies
                self.rest(WAITING_MAX)

    def is_running(self, history: History | None) -> bool:
        """Whether a process waits for the reply to this history's call."""
        return history in self._waiting

    def _start(self, now_ms: int, stops: contextlib.ExitStack, is_late: bool = False, reseed: int = 0) -> Copy:
        clock = Clock(self._site.library, self._seed + reseed, self._fixes_pid)
        copy = Copy(self._command, self._site, clock, now_ms, is_late)
        stops.callback(copy.stop)
        return copy

    def _resumed(
        self, parent: History | None, reply: bytes | None, now_ms: int, stops: contextlib.ExitStack
    ) -> list[Copy]:
        """Copies that have just got this reply."""
        copies = self._waiting.pop(parent, []) if parent else []
        with contextlib.ExitStack() as kept:
            for copy in copies:
                kept.callback(copy.stop)
            if copies and all(copy.can_resume() for copy in copies):
                stops.push(kept.pop_all())
                for copy in copies:
                    copy.answer(reply, now_ms)
                return copies
        return self._replayed(parent, reply, now_ms, stops, [False, True] if self._tests_time else [False])

    def _replayed(
        self, parent: History | None, reply: bytes | None, now_ms: int, stops: contextlib.ExitStack, late: list[bool]
    ) -> list[Copy]:
        past = list(parent.past())[::-1] if parent else []
        answers = [*((it.reply, it.now_ms) for it in past), (reply, now_ms)]
        copies = [self._start(answers[0][1], stops, is_late) for is_late in late]
        for history, answer in zip(past, answers[1:], strict=True):
            for copy in copies:
                copy.adopt(history.act, history.has_token)
                if copy.is_late:
                    self._require_same(history, copy)
                elif copy.act() != history.act:
                    first, second = difference(self._site, history.act, copy.act())
                    raise Refused(
                        f"it is not deterministic: with the same replies its next step was {first}, and is now "
                        f"{second}; {_CHANCE_REMEDY}"
                    )
                copy.answer(*answer)
        return copies

    def _confirm(self, history: History, second: Copy) -> bool:
        """Finds the tokens of a new step, and refuses other differences. Returns false if the step must be repeated."""
        second.adopt(history.act, history.has_token)
        if second.act() == history.act:
            return True
        with contextlib.ExitStack() as stops:
            punctual = second
            if self._tests_time:
                (punctual,) = self._replayed(history.parent, history.reply, history.now_ms, stops, [False])
            tokens = punctual.adopt(history.act, lambda word: True)
            again = punctual.act()
        if (tokens or again != history.act) and not self._fixes_pid:
            self._fixes_pid = True
            self.rest()
            return False
        if again != history.act:
            one, other = difference(self._site, history.act, again)
            raise Refused(f"it is not deterministic: its next step is {one} or {other}; {_CHANCE_REMEDY}")
        for token in tokens:
            self.unseeded.setdefault(token, sum(len(it.tokens) for it in history.past()))
            history.tokens.append(token)
        if second.is_late:
            self._confirm_late(history, second)
        return True

    def _confirm_late(self, history: History, late: Copy) -> None:
        def is_id(word: bytes) -> bool:
            randoms = (it for known in self.random_words(history) for it in spellings(known))
            return len(word) <= _ID_BYTES_MAX and word in randoms

        late.adopt(history.act, history.has_token)
        history.tokens.extend(late.adopt(history.act, is_id))
        self._require_same(history, late)

    def _require_same(self, history: History, late: Copy) -> None:
        if late.act() != history.act:
            one, other = difference(self._site, history.act, late.act())
            raise DependsOnTime(f"its next step is {one}, and {other} if it is late")

    def random_words(self, history: History) -> list[bytes]:
        """The long words in its steps that another seed changes, as far as that seed leads to the same steps."""
        if history not in self._random_words:
            words = self._random_words[history] = []
            past = list(history.past())[::-1]
            with contextlib.ExitStack() as stops, contextlib.suppress(Refused):
                copy = self._start(past[0].now_ms, stops, reseed=_OTHER_SEED)
                for step in past:
                    if step.parent:
                        copy.answer(step.reply, step.now_ms)
                    words += copy.adopt(step.act, lambda word: True)
                    if copy.act() != step.act:
                        break
        return self._random_words[history]

    def former_names(self, history: History) -> Pairs:
        """Its random words so far, with the names that they have in saved runs of version 0.3."""
        sent = b" ".join(part for step in history.past() for part in parts(step.act))
        words = enumerate(self.random_words(history))
        return [pair for number, word in words for pair in former_names(word, sent, self._seed, number)]

    def rest(self, kept: int = 0) -> None:
        """Ends the processes that have waited longest."""
        while len(self._waiting) > kept:
            for copy in self._waiting.pop(next(iter(self._waiting))):
                copy.stop()
