"""A client's command as a function from its replies to what it does next."""

from collections.abc import Iterator
from dataclasses import dataclass, field
from pathlib import Path

from .check import Refused
from .process import Call, End
from .store import Request, Store, digest
from .tokens import Token, without_numbers
from .twins import CHANCE_REMEDY, Twins, described

REQUESTS_MAX = 500
#: How often a client may get the same reply to the same request.
REPEATS_MAX = 8
#: The processes that are kept, because their next reply may come soon.
WAITING_MAX = 12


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
    tokens: tuple[Token, ...]

    def past(self) -> "Iterator[History]":
        """From this one back to the start."""
        history: History | None = self
        while history:
            yield history
            history = history.parent


@dataclass
class Program:
    """Clients with the same command share it. Their own tokens have the owner 0 here."""

    command: str
    store: Store
    library: Path
    _histories: dict[str, History] = field(default_factory=dict)
    _waiting: dict[History, Twins] = field(default_factory=dict)

    def after(self, parent: History | None, reply: bytes | None, now_ms: int) -> History:
        """Without a parent it is the start."""
        key = digest(parent.key if parent else self.command, reply, now_ms)
        if key not in self._histories:
            self._limit(parent, reply)
            twins = self._resumed(parent) if parent else Twins(self.command, self.store, self.library, now_ms)
            try:
                if parent and isinstance(parent.act, Call):
                    twins.answer(parent.act, reply, now_ms)
                history = History(key, parent, reply, now_ms, twins.next(), tuple(twins.tokens))
            except Refused:
                twins.stop()
                raise
            self._keep(history, twins)
            self._histories[key] = history
        return self._histories[key]

    def _limit(self, parent: History | None, reply: bytes | None) -> None:
        past = list(parent.past()) if parent else []
        if len(past) > REQUESTS_MAX:
            raise Refused(f"it sends over {REQUESTS_MAX} requests; let it do one small job")
        # Tokens and connections may be new in each attempt, so the texts are compared.
        replies = [reply, *(history.reply for history in past)]
        exchanges = [
            (without_numbers(self.store.request_text(it.act.action)), answer)
            for it, answer in zip(past, replies, strict=False)
            if isinstance(it.act, Call)
            and isinstance(it.act.action, Request)
            and answer == reply
            and (answer is None or not self.store.is_harmless(it.act.action, answer, False))
        ]
        if exchanges and exchanges.count(exchanges[0]) > REPEATS_MAX:
            raise Refused(
                f"it gets the same reply to `{exchanges[0][0]}` over {REPEATS_MAX} times, so it may retry without end; "
                "limit it to two or three attempts"
            )

    def _resumed(self, history: History) -> Twins:
        """Processes that wait for the reply to this history's call."""
        if twins := self._waiting.pop(history, None):
            if twins.can_resume():
                return twins
            twins.stop()
        past = list(history.past())[::-1]
        twins = Twins(self.command, self.store, self.library, past[0].now_ms)
        try:
            for step in past:
                if step.parent and isinstance(step.parent.act, Call):
                    twins.answer(step.parent.act, step.reply, step.now_ms)
                if (again := twins.next()) != step.act:
                    first, second = (described(self.store, act) for act in (step.act, again))
                    raise Refused(
                        f"it is not deterministic: with the same replies its next step was {first}, and is now "
                        f"{second}; it must not keep anything in files, and {CHANCE_REMEDY}"
                    )
        except Refused:
            twins.stop()
            raise
        return twins

    def _keep(self, history: History, twins: Twins) -> None:
        if isinstance(history.act, End):
            twins.stop()
            return
        self._waiting[history] = twins
        if len(self._waiting) > WAITING_MAX:
            self._waiting.pop(next(iter(self._waiting))).stop()

    def rest(self) -> None:
        """Ends the processes that wait."""
        while self._waiting:
            self._waiting.popitem()[1].stop()
