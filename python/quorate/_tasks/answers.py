"""In which order are the answers of a quorum?

In any order. A state has them sorted, so runs that differ only in the order of arrival share their states. A step that
has such a list is computed with each order. For `max(answers)` all results are equal, and the order stays *open*. For
`answers[-1]` they differ, so the task does not continue in that step. It gets a choice of the order instead, and
continues with the option that is taken.
"""

from __future__ import annotations

from functools import cache
from itertools import permutations, product

from .._values import canonical, decode, encode
from .waits import RETURN, Choose, Wait

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Iterable, Iterator
    from typing import Any

    Picks = tuple[int, ...]
    """For each open list of a step: the number of its order. A list that has none keeps its order."""

ANY_ORDER = "~any_order"
"""Marks the answer of a store that is a list in any order, or a tuple that begins with one."""


def _text(answer: Any) -> str:
    return canonical(encode(answer))


@cache
def _distinct_orders(texts: tuple[str, ...]) -> list[tuple[int, ...]]:
    """The orders of sorted texts that differ, as lists of places. Equal texts stay in their order."""
    orders: dict[tuple[str, ...], tuple[int, ...]] = {}
    for places in permutations(range(len(texts))):
        orders.setdefault(tuple(texts[it] for it in places), places)
    return list(orders.values())


class _Orders:
    """The orders of some answers that differ, the sorted one first."""

    def __init__(self, answers: list[Any]) -> None:
        self._answers = sorted(answers, key=_text)
        self._places = _distinct_orders(tuple(map(_text, self._answers)))

    def __len__(self) -> int:
        return len(self._places)

    def __getitem__(self, number: int) -> list[Any]:
        return [self._answers[it] for it in self._places[number]]

    def __iter__(self) -> Iterator[list[Any]]:
        return (self[number] for number in range(len(self)))


class _Open:
    """A list of answers whose order is open."""

    def __init__(self, answers: list[Any], orders: _Orders) -> None:
        self.answers, self.orders = answers, orders
        self.given = list(answers)
        """The list as this run of the step has got it."""


class OpenOrders:
    """The lists of answers in one run of a step. Each run has the same ones, because they exist before its code."""

    def __init__(self) -> None:
        self.picks: Picks = ()
        self.chosen: int | None = None
        """The number of the list whose order is a choice in this step."""
        self._lists: list[_Open] = []
        self._is_offered = False

    def begin(self) -> None:
        """Starts a run."""
        self._lists, self._is_offered = [], False

    def add(self, answers: list[Any]) -> None:
        """Gives a list the order of this run."""
        orders = _Orders(answers)
        if len(orders) > 1:
            number = len(self._lists)
            answers[:] = orders[self.picks[number] if number < len(self.picks) else 0]
            self._lists.append(_Open(answers, orders))

    def close(self, answers: list[Any]) -> None:
        """Its order is known from now on."""
        for it in self._lists:
            if it.answers is answers:
                it.given = []

    def sorted_if_open(self, value: list[Any]) -> list[Any] | None:
        """The form of an open list in a state. A list that the step has changed is a plain one."""
        for it in self._lists:
            if it.answers is value and value and list(map(id, value)) == list(map(id, it.given)):
                return it.orders[0]
        return None

    def others(self) -> Iterator[Picks]:
        """After the first run: the picks of each further one, in ascending order."""
        all_picks = product(*(range(len(it.orders)) for it in self._lists))
        next(all_picks)
        return all_picks

    def take_chosen(self) -> list[Any] | None:
        """The list whose order must be chosen before a task continues. Only one task of a step gets it."""
        if self.chosen is None or self._is_offered or self.chosen >= len(self._lists):
            return None
        self._is_offered = True
        return self._lists[self.chosen].answers


open_orders = OpenOrders()


class ChooseOrder(Choose):
    """Holds back a task that could continue, until the order of a list of answers is chosen."""

    def __init__(self, answers: list[Any], wait: Wait | None, chosen: Any) -> None:
        self.answers = answers
        self.wait = wait if wait is not None and wait.is_over() else None
        """What it has waited for. None for a timer or a choice, whose event is past."""
        self.chosen = chosen
        """The option that it has taken in that event."""

    def options(self, task: Any) -> list[Any]:
        own = {**self.address(task), "~order": True}
        return [{RETURN: {**own, "value": encode(order)}} for order in _Orders(self.answers)]

    def arrange(self, fields: dict[str, Any]) -> None:
        """Gives the list the order of an option."""
        wanted = _text(decode(fields["value"]))
        self.answers[:] = next(order for order in _Orders(self.answers) if _text(order) == wanted)
        open_orders.close(self.answers)

    def interrupt(self, task: Any) -> bool:
        return self.wait is not None and self.wait.interrupt(task)

    def parts(self) -> Iterable[Any]:
        return () if self.wait is None else self.wait.parts()
