"""Judges the states in which no client can continue."""

import collections
import itertools
import math
import re
from collections.abc import Iterable, Iterator

from ..check import Caveat, Mistake
from ..clients.command import End
from ..stores.store import Fact
from ..text import shortened
from .bijection import has_bijection
from .differences import Facts, difference
from .generated import RESULT, Outcome
from .moves import Moves
from .serial import SerialRun, SerialRuns
from .state import State, is_fault, name
from .wording import Wording
from .world import World


def _failure(end: End | None) -> tuple[int, str] | None:
    """Its exit code, and its output and error without long ids."""
    if not end or not end.code:
        return None
    return end.code, re.sub(r"(?=[\w-]*\d)[\w-]{8,}", "", f"{end.output.decode(errors='replace')}\n{end.error}")


class Outcomes:
    def __init__(self, world: World, moves: Moves) -> None:
        self._world = world
        self._moves = moves
        self._wording = Wording(world)
        self._serial = SerialRuns(world, moves)
        self._first = frozenset(Outcome(world, moves, world.start()).facts)
        self._outcomes: dict[str, Outcome] = {}
        #: The first run for each set of errors.
        self._race_failures: dict[object, Caveat] = {}
        self._has_ended = False
        self._cut: State | None = None
        self._has_renamed_ids = False
        #: The first outcome that needs a serial run whose clock goes back.
        self._backwards: State | None = None

    def caveats(self) -> Iterator[Caveat]:
        yield from self._race_failures.values()
        if self._backwards:
            text = "a run ends like a serial one only if the clock goes back: an older time may follow a newer one"
            yield Caveat("warning", f"{text}; if that matters, use `finally`", self._wording.run(self._backwards))
        if self._has_renamed_ids:
            text = "the order of new ids has no meaning: a run ends like a serial one only after renaming"
            yield Caveat("assumes", f"{text}; if the largest must be the latest, use `finally`")
        if self._cut:
            text = "a client still waits for an expiry or a deadline after the last of `ticks`"
            yield Caveat("bound-reached", text)
        if self._cut and not self._has_ended:
            text = "no run lets all clients end, so no outcome was judged; add a tick that is longer than the wait"
            yield Caveat("warning", text, self._wording.run(self._cut))
        if self._has_ended and not self._has_written():
            yield Caveat("warning", "no client writes anything in any run; check that `setup` makes the data they need")

    def endless_wait(self, state: State) -> str | None:
        """Why this state violates `clients-end`."""
        if not self._moves.is_stuck(state):
            return None
        if self._moves.waits_for_time(state):
            self._cut = self._cut or state
            return None

        def wait(ix: int) -> str:
            how = "for a lock in" if state.blockers(ix) else "repeating" if self._moves.loops.of(state, ix) else "in"
            return f"{name(ix)} will wait forever, {how} `{self._wording.request(state, ix)}`"

        return "; ".join(wait(ix) for ix, client in enumerate(state.clients) if not client.is_done())

    def fault_of(self, state: State) -> str | None:
        """Why this state violates `outcome`."""
        if not state.is_final():
            return None
        self._has_ended = True
        for ix, client in enumerate(state.clients):
            if not client.has_succeeded():
                self._require_success(ix)
        found = self._found_finally(state) if self._world.check.conditions else self._unlike_serial_runs(state)
        return found or self._race_failure(state)

    def require_work(self) -> None:
        """Demands that the clients succeed and write when they run one after the other."""
        for ix in self._serial.hopeless:
            self._require_success(ix)
        # Finding the runs executes their requests.
        self._serial.all()
        if not self._has_written():
            raise Mistake("no client writes anything")

    def _has_written(self) -> bool:
        return any(server.was_written for server in self._world.servers.values())

    def _require_success(self, ix: int) -> None:
        """A client with a typo would fail in every run, and make any condition hold."""
        if ix in self._serial.hopeless:
            alone = (run.state.clients[ix].status() for run in self._serial.all() if run.order == (ix,))
            raise Mistake(
                f"{self._world.title(ix)} succeeds in no serial run, so no verdict would mean anything; alone it "
                + next(alone, "waits forever")
            )

    def _found_finally(self, state: State) -> str | None:
        succeeded = sum(client.has_succeeded() for client in state.clients)
        for store, condition in self._world.check.conditions.items():
            if found := self._world.servers[store].judge(state.servers[store], condition, succeeded):
                return f"{self._wording.stable(found)}; {succeeded} of {len(state.clients)} clients have succeeded"
        return None

    def _race_failure(self, state: State) -> str | None:
        check = self._world.check
        if check.race_failures == "allowed" or any(is_fault(step.move) for step in state.steps()):
            return None
        failures = {ix: failure for ix, client in enumerate(state.clients) if (failure := _failure(client.end()))}

        def is_serial(group: list[int]) -> bool:
            # An expiry in a serial run does not explain a failure before that time.
            ends = (run.state.clients for run in self._serial.all() if run.state.now_ms() <= state.now_ms())
            return any(all(_failure(clients[ix].end()) == failures[ix] for ix in group) for clients in ends)

        # Clients may also turn each other away, although one of them always succeeds in a serial run.
        groups = [[ix] for ix in failures] + [list(failures)] * (len(failures) > 1)
        if not (group := next(itertools.filterfalse(is_serial, groups), None)):
            return None
        who = " and ".join(map(name, group))
        what = "fail together only in a race: the first" if group[1:] else "fails only in a race: it"
        text = self._wording.stable(f"{who} {what} {state.clients[group[0]].status()}")
        if check.race_failures == "violation":
            return text
        if (key := frozenset(failures[ix] for ix in group)) not in self._race_failures:
            text += '; set `race_failures` to "violation" or "allowed"'
            self._race_failures[key] = Caveat("warning", text, self._wording.run(state))
        return None

    def _outcome(self, state: State) -> Outcome:
        if state.key not in self._outcomes:
            self._outcomes[state.key] = Outcome(self._world, self._moves, state, self._first)
        return self._outcomes[state.key]

    def _unlike_serial_runs(self, state: State) -> str | None:
        """A client that has failed may count as one that has run, or as one that has not."""
        succeeded = {name(ix) for ix, client in enumerate(state.clients) if client.has_succeeded()}
        own = Outcome(self._world, self._moves, state, self._first)

        def counts(fact: Fact) -> bool:
            return fact.noun != RESULT or fact.label in succeeded

        def candidates(runs: Iterable[SerialRun]) -> Iterator[tuple[SerialRun, Outcome]]:
            return ((run, self._outcome(run.state)) for run in runs if succeeded <= set(map(name, run.order)))

        def marked(outcome: Outcome, words: set[bytes]) -> Facts:
            return [pair for pair in zip(outcome.facts, outcome.marked(words), strict=True) if counts(pair[0])]

        def is_like(other: Outcome, words: set[bytes]) -> bool:
            return has_bijection(*([text for _, text in marked(it, words)] for it in (own, other)))

        def is_among(runs: Iterable[SerialRun]) -> bool:
            """From the cheapest comparison to those that repeat runs and start processes."""
            facts = collections.Counter(filter(counts, own.facts))
            similar = []
            for _, other in candidates(runs):
                if (others := collections.Counter(filter(counts, other.facts))) == facts:
                    return True
                similar += [other] if others.total() == facts.total() else []
            if any(is_like(it, set()) for it in similar) or any(is_like(it, own.redrawn_words(it)) for it in similar):
                self._has_renamed_ids |= own.has_ids()
                return True
            return False

        if is_among(run for run in self._serial.like(state) if not run.is_stale):
            return None
        count = sum(is_among([run]) for run in self._serial.regroupings(state))
        if count or is_among(run for run in self._serial.like(state) if run.is_stale):
            # If every order ends like this, it does not matter whose times are earlier.
            if count < math.factorial(len(state.clients)):
                self._backwards = self._backwards or state
            return None
        differences = [
            (difference(marked(own, set()), marked(other, set())), run) for run, other in candidates(self._serial.all())
        ]
        if not differences:
            return "no serial run lets these clients end"
        (headline, details), run = min(differences, key=lambda pair: len(pair[0].details))
        names = ", ".join(map(name, run.order)) or "no client"
        return shortened(f"{headline}: {'; '.join(details)}", 500) + f" (the nearest serial run is {names})"
