"""Clients and server together: the steps that are possible, and what each does."""

import contextlib
import enum
from collections.abc import Iterator
from typing import NamedTuple

from .check import Refused
from .process import Call, End
from .program import History, Program
from .server import Act, Server, ServerState, Tick
from .store import Request, Session, Signal, Store
from .tokens import Pairs, renamed, replaced
from .twins import output_of


class Kind(enum.Enum):
    #: The client's request runs, or continues after it has waited.
    RUN = enum.auto()
    #: Its request is in a deadlock, and fails.
    VICTIM = enum.auto()
    LOSE_REQUEST = enum.auto()
    LOSE_REPLY = enum.auto()
    CRASH = enum.auto()
    RERUN = enum.auto()
    #: It was slow, and has read its clock only after the latest tick.
    SEE_TIME = enum.auto()


class Move(NamedTuple):
    client: int
    kind: Kind

    def is_fault(self) -> bool:
        return self.kind in (Kind.LOSE_REQUEST, Kind.LOSE_REPLY, Kind.CRASH, Kind.RERUN)


class Client(NamedTuple):
    #: `None` after a crash.
    history: History | None
    life: int

    def end(self) -> End | None:
        return self.history.act if self.history and isinstance(self.history.act, End) else None

    def is_done(self) -> bool:
        return self.history is None or self.end() is not None

    def has_succeeded(self) -> bool:
        end = self.end()
        return end is not None and end.code == 0

    def status(self) -> str:
        if not (end := self.end()):
            return "runs" if self.history else "was killed"
        printed = f"prints `{text}` and " if (text := output_of(end)) else ""
        return f"{printed}exits with {end.code}" + (f": {end.error}" if end.code and end.error else "")


class State(NamedTuple):
    server: ServerState
    clients: tuple[Client, ...]
    #: What is left of each budget.
    crashes: int
    reruns: int
    lost_replies: int
    ticks_ms: tuple[int, ...]

    def is_final(self) -> bool:
        return all(client.is_done() for client in self.clients)


def name(client: int) -> str:
    return f"client{client}"


class World:
    def __init__(self, store: Store, programs: list[Program]) -> None:
        self.store, self.server, self._programs, self._check = store, Server(store), programs, store.check

    def start(self) -> State:
        check, clients = self._check, [self._started(ix, 0, 0) for ix in range(len(self._programs))]
        ticks_ms = tuple(check.ticks_ms or ())
        return State(self.server.start, tuple(clients), check.crashes, check.reruns, check.lost_replies, ticks_ms)

    @contextlib.contextmanager
    def _blaming(self, client: int, request: Request | Signal | None = None) -> Iterator[None]:
        try:
            yield
        except Refused as refusal:
            sends = f" sends `{self.store.request_text(request)}`" if isinstance(request, Request) else ""
            raise Refused(f"{name(client)} (`{self._check.clients[client]}`){sends}: {refusal}") from None

    def _seen_ms(self, now_ms: int) -> int:
        return now_ms if self._check.client_time == "ticks" else 0

    def _started(self, ix: int, life: int, now_ms: int) -> Client:
        with self._blaming(ix):
            client = Client(self._programs[ix].after(None, None, self._seen_ms(now_ms)), life)
            if client.is_done():
                (url, *_) = self.store.variables(0)
                raise Refused(f"before any request, it {client.status()}; it must connect to {url}")
        return client

    @staticmethod
    def _names(state: State, ix: int) -> Pairs:
        """The names of a client's tokens in its program, and in the server."""
        history, life = state.clients[ix]
        tokens = history.tokens if history else ()
        return [pair for it in tokens for pair in zip(it.names(0), it.names(10 * life + ix + 1), strict=True)]

    def call(self, state: State, ix: int) -> Act | None:
        """What the client asks of the server."""
        history, life = state.clients[ix]
        if not history or not isinstance(history.act, Call):
            return None
        connection, action = history.act
        named = renamed(action, self._names(state, ix)) if isinstance(action, Request) else action
        return Act(Session(ix, life, connection), named)

    def moves(self, state: State) -> list[Move | Tick]:
        """Every step that is possible."""
        moves: list[Move | Tick] = [it for ix in range(len(state.clients)) for it in self._moves_of(state, ix)]
        return moves + [Tick(ms) for ms in state.ticks_ms[:1]]

    def _moves_of(self, state: State, ix: int) -> list[Move]:
        call, history, waits = self.call(state, ix), state.clients[ix].history, state.server.view.waits
        kinds = []
        if call and call.session in waits:
            if not waits[call.session]:
                kinds = [Kind.RUN, *[Kind.LOSE_REPLY] * bool(state.lost_replies)]
            elif _is_in_cycle(call.session, waits):
                kinds = [Kind.VICTIM]
            return [Move(ix, kind) for kind in kinds]
        if call:
            kinds = [Kind.RUN, *[Kind.CRASH] * bool(state.crashes), *[Kind.RERUN] * bool(state.reruns)]
            if state.lost_replies and isinstance(call.action, Request):
                kinds += [Kind.LOSE_REQUEST, *[Kind.LOSE_REPLY] * (self._serve(state, call)[1] is not None)]
        if history and history.now_ms < self._seen_ms(state.server.now_ms) and _reads_clock_after(history):
            kinds.append(Kind.SEE_TIME)
        return [Move(ix, kind) for kind in kinds]

    def necessary_moves(self, state: State) -> list[Move | Tick]:
        """If a client's next request commutes with all that others can do, only its steps. No outcome is lost."""
        follows_ticks = self._check.client_time == "ticks" and self._check.ticks_ms
        if not (follows_ticks or state.ticks_ms and self.store.harmless_reads_clock):
            for ix in range(len(state.clients)):
                if self._is_harmless(state, ix):
                    return list(self._moves_of(state, ix))
        return self.moves(state)

    def _is_harmless(self, state: State, ix: int) -> bool:
        call, view = self.call(state, ix), state.server.view
        if not call or call.session in view.waits:
            return False
        # A fault in its place would release what the client holds.
        has_faults = state.crashes or state.reruns or state.lost_replies
        if has_faults and any(session.client == ix for session in view.holders):
            return False
        holds = call.session in view.holders
        if not isinstance(call.action, Request):
            return not holds
        try:
            server, reply = self._serve(state, call)
        except Refused:
            return False
        acquires = not holds and call.session in server.view.holders
        return reply is not None and not acquires and self.store.is_harmless(call.action, reply, holds)

    def _serve(self, state: State, call: Act, instead: Signal | None = None) -> tuple[ServerState, bytes | None]:
        with self._blaming(call.session.client, call.action):
            return self.server.step(state.server, Act(call.session, instead) if instead else call)

    def step(self, state: State, move: Move | Tick) -> tuple[State, str]:
        """The state after a step, and its result in words."""
        if isinstance(move, Tick):
            return state._replace(server=self.server.step(state.server, move)[0], ticks_ms=state.ticks_ms[1:]), ""
        (ix, kind), call = move, self.call(state, move.client)
        history, life = state.clients[ix]
        assert history
        if kind is Kind.SEE_TIME:
            with self._blaming(ix):
                history = self._programs[ix].after(history.parent, history.reply, state.server.now_ms)
            return _with(state, ix, Client(history, life)), ""
        if kind in (Kind.CRASH, Kind.RERUN):
            return self._killed(state, ix, kind), ""
        assert call
        reply = None
        if kind is not Kind.LOSE_REQUEST:
            waits = call.session in state.server.view.waits
            server, reply = self._serve(
                state, call, Signal.VICTIM if kind is Kind.VICTIM else Signal.WAKE if waits else None
            )
            state = state._replace(server=server)
            if reply is None:
                blockers = sorted({name(session.client) for session in server.view.waits[call.session]})
                return state, f"waits for {' and '.join(blockers)}"
        result = self.store.reply_text(reply) if reply else ""
        if kind in (Kind.LOSE_REQUEST, Kind.LOSE_REPLY):
            state = state._replace(
                server=self._serve(state, call, Signal.CLOSE)[0], lost_replies=state.lost_replies - 1
            )
            reply = None
        own = reply and replaced(reply, [(new, old) for old, new in self._names(state, ix)])
        now_ms = history.now_ms if call.action is Signal.CLOSE else self._seen_ms(state.server.now_ms)
        with self._blaming(ix):
            return _with(state, ix, Client(self._programs[ix].after(history, own, now_ms), life)), result

    def _killed(self, state: State, ix: int, kind: Kind) -> State:
        server, life = state.server, state.clients[ix].life
        for session in sorted(session for session in server.sessions if session.client == ix):
            server, _ = self.server.step(server, Act(session, Signal.CLOSE))
        if kind is Kind.CRASH:
            return _with(state._replace(server=server, crashes=state.crashes - 1), ix, Client(None, 0))
        again = self._started(ix, life + 1, server.now_ms)
        return _with(state._replace(server=server, reruns=state.reruns - 1), ix, again)

    def label(self, state: State, move: Move | Tick) -> str:
        if isinstance(move, Tick):
            return f"{move.ms / 1000:g} s pass"
        who, call = name(move.client), self.call(state, move.client)
        request = self.store.request_text(call.action) if call and isinstance(call.action, Request) else ""
        if call and call.session in state.server.view.waits and move.kind is not Kind.VICTIM:
            request = f"continues {request}"
        return {
            Kind.RUN: f"{who}: {request}" if request else f"{who} disconnects",
            Kind.VICTIM: f"{who} is the victim of a deadlock in {request}",
            Kind.LOSE_REQUEST: f"{who} loses its connection before {request}",
            Kind.LOSE_REPLY: f"{who} loses the reply to {request}",
            Kind.CRASH: f"{who} is killed",
            Kind.RERUN: f"{who} is killed and started again",
            Kind.SEE_TIME: f"{who} reads its clock only now",
        }[move.kind]

    def rest(self) -> None:
        for program in self._programs:
            program.rest()


def _with(state: State, ix: int, client: Client) -> State:
    return state._replace(clients=(*state.clients[:ix], client, *state.clients[ix + 1 :]))


def _reads_clock_after(history: History) -> bool:
    """Whether the client has waited for the step before. It does not wait for the end of a connection."""
    before = history.parent.act if history.parent else None
    return not (isinstance(before, Call) and before.action is Signal.CLOSE)


def _is_in_cycle(session: Session, waits: dict[Session, tuple[Session, ...]]) -> bool:
    seen, open_sessions = set(), list(waits[session])
    while open_sessions:
        if (other := open_sessions.pop()) not in seen:
            seen.add(other)
            open_sessions += waits.get(other, ())
    return session in seen
