"""Runs without faults in which one client runs after the other. Time may pass at any moment."""

import functools
import itertools
from collections.abc import Iterator
from dataclasses import replace
from typing import NamedTuple

from ..stores.server import Tick
from ..stores.store import Blocking
from .moves import Moves
from .state import Kind, Move, State, is_fault
from .world import World


class SerialRun(NamedTuple):
    #: These clients have ended, and the others have not begun.
    order: tuple[int, ...]
    state: State
    #: A client has begun with an earlier time than the one before it has seen.
    is_stale: bool = False


def _begins_stale(state: State, move: Move | Tick) -> bool:
    if isinstance(move, Tick) or move.kind is Kind.SEE_TIME:
        return False
    own = state.clients[move.client].history
    latest_ms = max(it.history.now_ms for it in state.clients if it.history)
    return bool(own and not own.parent and own.now_ms < latest_ms)


def _whole_steps(final: State, ix: int) -> Iterator[tuple[int, Move]]:
    """A client's steps with their times, and one for each request. The server's `now()` is the time of its arrival."""
    sent_ms = 0
    for before, move, reply in final.steps():
        if isinstance(move, Move) and move.client == ix:
            if before.blockers(ix) is None:
                sent_ms = before.now_ms()
            if move.kind is Kind.SEE_TIME or move.kind is Kind.RUN and reply is not None:
                yield sent_ms, move


class SerialRuns:
    def __init__(self, world: World, moves: Moves) -> None:
        self._world = world
        self._moves = moves
        self._clients = range(len(world.check.clients))
        #: By the lives of the clients, which determine their random numbers.
        self._runs: dict[tuple[int, ...], list[SerialRun]] = {}

    def _search(self, lives: tuple[int, ...], takes_turns: bool) -> Iterator[SerialRun]:
        start = replace(self._world.start(lives), crashes=0, reruns=0, lost_replies=0)
        seen = set()
        # The last of the order is the client that runs.
        waiting = [SerialRun((), start)]
        while waiting:
            order, state, is_stale = run = waiting.pop()
            if (key := (state.key, frozenset(order), order[-1:], is_stale)) in seen:
                continue
            seen.add(key)
            if all(state.clients[ix].is_done() for ix in order):
                yield run
            moves: list[Move | Tick] = [Tick(ms) for ms in state.ticks_ms[:1]]
            moves += self._moves.of(state, order[-1]) if order else []
            for move in moves:
                waiting.append(SerialRun(order, self._moves.take(state, move), is_stale or _begins_stale(state, move)))
            if not order or state.clients[order[-1]].is_done() or takes_turns and self._waits(state, order[-1]):
                others = [ix for ix in reversed(self._clients) if not state.clients[ix].is_done()]
                waiting += [SerialRun((*(it for it in order if it != ix), ix), state, is_stale) for ix in others]

    def _waits(self, state: State, ix: int) -> bool:
        is_blocked = state.blockers(ix) or self._world.blocking(state, ix) is not Blocking.NOT
        return bool(is_blocked or self._moves.loops.of(state, ix))

    def _can_succeed(self, ix: int, takes_turns: bool) -> bool:
        return any(run.state.clients[ix].has_succeeded() for run in self._search((), takes_turns))

    @functools.cached_property
    def _takes_turns(self) -> bool:
        """Clients that need each other, such as a caller and its worker, let another one run while they wait."""
        return not all(self._can_succeed(ix, False) for ix in self._clients)

    @functools.cached_property
    def hopeless(self) -> list[int]:
        """The clients that succeed in none of the runs."""
        return [ix for ix in self._clients if self._takes_turns and not self._can_succeed(ix, True)]

    def all(self, lives: tuple[int, ...] = ()) -> list[SerialRun]:
        if lives not in self._runs:
            self._runs[lives] = list(self._search(lives, self._takes_turns))
        return self._runs[lives]

    def like(self, final: State) -> Iterator[SerialRun]:
        """The runs that share the random numbers of this one."""
        for lives in itertools.product(*(range(client.life + 1) for client in final.clients)):
            yield from self.all(lives if any(lives) else ())

    def regroupings(self, final: State) -> Iterator[SerialRun]:
        """Runs that share the times of this one. Their clock may go back between two clients."""
        if final.now_ms() and not any(is_fault(step.move) for step in final.steps()):
            for order in itertools.permutations(self._clients):
                if state := self._regrouped(final, order):
                    yield SerialRun(order, state)

    def _regrouped(self, final: State, order: tuple[int, ...]) -> State | None:
        """The steps of a run, client by client, each at its own time: one tick can fall within several clients."""

        def at(state: State, now_ms: int) -> State:
            return state if now_ms == state.now_ms() else self._world.step(state, Tick(now_ms - state.now_ms()))

        state = self._world.start()
        for ix in order:
            for now_ms, move in _whole_steps(final, ix):
                state = at(state, now_ms)
                if move.kind is Kind.RUN and not self._world.can_run(state, ix):
                    return None
                state = self._world.step(state, move)
        return at(state, final.now_ms()) if state.is_final() else None
