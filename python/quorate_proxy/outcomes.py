"""Judges the state in which all clients have ended."""

import functools
from collections.abc import Iterator

from .check import Refused
from .server import Tick
from .store import Row, shortened
from .tokens import without_numbers
from .world import Kind, Move, State, World, name


def row_text(row: Row) -> str:
    """A key's value stands alone."""
    cells = [("NULL" if value is None else str(value), column) for column, value in row]
    return ", ".join(text if column == "value" else f"{column}={text}" for text, column in cells)


class Outcomes:
    def __init__(self, world: World, start: State) -> None:
        self._world, self._start = world, start

    def fault_of(self, state: State) -> str | None:
        """Why this final state is wrong."""
        for ix, client in enumerate(state.clients):
            if not client.has_succeeded():
                self._require_success(ix)
        if (condition := self._world.store.check.condition) is None:
            return self._unlike_serial_runs(state)
        succeeded = sum(client.has_succeeded() for client in state.clients)
        found = self._world.server.judge(state.server, condition, succeeded)
        return found and f"{found}; {succeeded} of {len(state.clients)} clients have succeeded"

    def _serial_runs(self, state: State, order: tuple[int, ...] = ()) -> Iterator[tuple[tuple[int, ...], State]]:
        """The states in which some clients have run one after the other, and the rest has not begun."""
        yield order, state
        for ix in [ix for ix in range(len(state.clients)) if ix not in order]:
            after = state
            if Move(ix, Kind.SEE_TIME) in self._world.moves(after._replace(lost_replies=0)):
                after, _ = self._world.step(after, Move(ix, Kind.SEE_TIME))
            while not after.clients[ix].is_done() and not after.server.view.waits:
                after, _ = self._world.step(after, Move(ix, Kind.RUN))
            if after.clients[ix].is_done():
                yield from self._serial_runs(after, (*order, ix))
        if state.ticks_ms:
            yield from self._serial_runs(self._world.step(state, Tick(state.ticks_ms[0]))[0], order)

    def _require_success(self, ix: int) -> None:
        """A client with a typo would fail in every run, and make any condition hold."""
        status = "waits forever"
        for order, state in self._serial_runs(self._start):
            if ix in order and state.clients[ix].has_succeeded():
                return
            status = state.clients[ix].status() if order == (ix,) else status
        raise Refused(
            f"{name(ix)} (`{self._world.store.check.clients[ix]}`) succeeds in no serial run, so no verdict would "
            f"mean anything; alone it {status}"
        )

    def _rows(self, state: State) -> dict[str, str]:
        rows = self._world.store.comparable(state.server.view)
        return {without_numbers(label): without_numbers(row_text(row)) for label, row in rows.items()}

    @functools.cached_property
    def _serial_outcomes(self) -> list[tuple[tuple[int, ...], State, dict[str, str]]]:
        return [(order, state, self._rows(state)) for order, state in self._serial_runs(self._start)]

    def _unlike_serial_runs(self, state: State) -> str | None:
        """A client that has failed may count as one that has run, or as one that has not."""
        succeeded = {ix for ix, client in enumerate(state.clients) if client.has_succeeded()}
        rows, nearest = self._rows(state), None
        for order, serial, serial_rows in self._serial_outcomes:
            if not succeeded <= set(order):
                continue
            differences = [
                f"{label} is {rows.get(label, 'missing')} instead of {serial_rows.get(label, 'missing')}"
                for label in sorted({*rows, *serial_rows})
                if rows.get(label) != serial_rows.get(label)
            ]
            for ix in sorted(succeeded):
                if _result(state, ix) != _result(serial, ix):
                    own, other = state.clients[ix].status(), serial.clients[ix].status()
                    differences.append(f"{name(ix)} {own}, but there it {other}")
            if not differences:
                return None
            if nearest is None or len(differences) < len(nearest[1]):
                nearest = order, differences
        if nearest is None:
            return "no serial run lets these clients end"
        names = ", ".join(map(name, nearest[0])) or "no client"
        return shortened(f"no serial run ends like this; the nearest is {names}: {'; '.join(nearest[1])}", 600)


def _result(state: State, ix: int) -> tuple[int, str] | None:
    end = state.clients[ix].end()
    return (end.code, without_numbers(end.output.decode("latin1"))) if end else None
