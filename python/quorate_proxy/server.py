"""A real server as a function from a state and an action to a state and a reply.

Two schedules lead to the same state if these are equal:

- the committed contents, in their physical order, and the time;
- what each open session has sent and received;
- the *tail*: the order of the steps since no session held a lock or a snapshot.

Without the tail it would be unsound. A transaction can read a value that is later changed back, and write it without
ever seeing it. A step is left out of the tail only if its session holds nothing before and after, and writes nothing.
"""

from dataclasses import dataclass, field
from typing import NamedTuple

from .check import Refused
from .store import Request, Session, Signal, Store, View, digest


class Act(NamedTuple):
    session: Session
    action: Request | Signal


class Tick(NamedTuple):
    ms: int


Event = Act | Tick
#: Events with their replies. The reply to one that waits for a lock is `None`.
Schedule = tuple[tuple[Event, bytes | None], ...]


@dataclass(frozen=True, eq=False)
class ServerState:
    key: str
    #: The first one that was found to lead here.
    schedule: Schedule
    view: View
    #: A digest of the requests and replies of each open session.
    sessions: dict[Session, str]
    tail: str
    now_ms: int
    successors: "dict[Event, tuple[ServerState, bytes | None]]" = field(default_factory=dict)


class Server:
    def __init__(self, store: Store) -> None:
        self._store = store
        #: The schedule that the real server has run, or `None` after a failure.
        self._at: Schedule | None = None
        self._go_to(())
        view = store.look()
        self.start = ServerState("start", (), view, {}, digest(view.tables, view.rest), 0)
        self._states: dict[str, ServerState] = {}

    def _perform(self, event: Event, is_answered: bool) -> bytes | None:
        if isinstance(event, Tick):
            self._store.clock.set(self._store.clock.date_ms() + event.ms)
            return b""
        return self._store.perform(event.session, event.action, is_answered)

    def _go_to(self, schedule: Schedule) -> None:
        at, self._at = self._at, None
        if at is None or schedule[: len(at)] != at:
            self._store.clock.set(0)
            self._store.reset()
            at = ()
        for event, reply in schedule[len(at) :]:
            if (again := self._perform(event, reply is not None)) != reply:
                first, second = ("a wait" if it is None else self._store.reply_text(it) for it in (reply, again))
                raise Refused(
                    f"the server has answered the same requests with {first} and with {second}; a function, a trigger "
                    "or a default must not use random numbers or the ids of transactions"
                )
        self._at = schedule

    def step(self, old: ServerState, event: Event) -> tuple[ServerState, bytes | None]:
        if event not in old.successors:
            if isinstance(event, Act) and isinstance(event.action, Request):
                self._store.admit(event.action)
            self._go_to(old.schedule)
            self._at = None
            reply = self._perform(event, False)
            new = _after(old, event, reply, self._store.look())
            self._at = new.schedule
            old.successors[event] = self._states.setdefault(new.key, new), reply
        return old.successors[event]

    def judge(self, state: ServerState, condition: str, succeeded: int) -> str | None:
        self._go_to(state.schedule)
        return self._store.judge(condition, succeeded)


def _after(old: ServerState, event: Event, reply: bytes | None, view: View) -> ServerState:
    sessions, now_ms, is_marked = dict(old.sessions), old.now_ms, True
    if isinstance(event, Tick):
        now_ms += event.ms
    else:
        sessions[event.session] = digest(sessions.get(event.session), event, reply, now_ms)
        if event.action is Signal.CLOSE:
            del sessions[event.session]
        writes = (view.version, view.rest) != (old.view.version, old.view.rest)
        is_marked = writes or event.session in view.holders | old.view.holders
    contents = digest(view.tables, view.rest)
    tail = contents if not view.holders else digest(old.tail, event, reply) if is_marked else old.tail
    key = digest(contents, sorted(sessions.items()), tail, view.waits, now_ms)
    return ServerState(key, (*old.schedule, (event, reply)), view, sessions, tail, now_ms)
