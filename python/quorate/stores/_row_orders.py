"""The orders in which a `SELECT` may return its rows.

A statement that takes no locks reads all rows at one moment. So the server returns them all, and the client chooses
among the orders that `ORDER BY` allows. Then only one answer is in flight, and a choice without effect ends at once.
"""

from __future__ import annotations

from itertools import groupby, permutations

from .._context import refuse
from .._tasks import choose
from ._node import caveat

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

    Row = dict[str, Any]
    SortKeys = tuple[tuple[str, bool], ...]

ANY_ORDER_DEFAULT = 4
"""The number of rows of which every order is explored, unless the model has a bound."""


def sort_keys(order_by: Any) -> SortKeys:
    """Each column of `ORDER BY`, and whether it is descending."""
    names = (order_by,) if isinstance(order_by, str) else order_by
    if not isinstance(names, tuple | list) or not all(isinstance(it, str) and len(it.split()) == 1 for it in names):
        refuse(f'`order_by` is a column, or a tuple of columns such as `("-priority", "id")`, not {order_by!r}')
    return tuple([(name.removeprefix("-"), name.startswith("-")) for name in names])


def ranks(rows: list[Row], keys: SortKeys) -> list[list[Row]]:
    """Splits sorted rows into those that are equal under `ORDER BY`."""
    return [list(rank) for _, rank in groupby(rows, lambda row: [row.get(column) for column, _ in keys])]


async def in_any_order(rows: list[Row], keys: SortKeys, limit: int | None, any_order: int | None) -> list[Row]:
    """The first rows in one of their orders."""
    wanted = len(rows) if limit is None else limit
    taken: list[Row] = []
    for rank in ranks(rows, keys):
        if len(rank) > 1 and len(taken) < wanted:
            by_id = {row["id"]: row for row in rank}
            ids = await choose(*_orders([row["id"] for row in rank], wanted - len(taken), any_order))
            taken += [by_id[id] for id in ids]
        else:
            taken += rank
    return taken[:wanted]


def _orders(ids: list[Any], limit: int, any_order: int | None) -> list[tuple[Any, ...]]:
    if limit == 1 or len(ids) <= (any_order or ANY_ORDER_DEFAULT):
        return list(permutations(ids, min(limit, len(ids))))

    if any_order:
        caveat("not-explored", "other orders of the result of a `select` that has more rows than `any_order`")
    else:
        problem = f"a `select` finds more than {ANY_ORDER_DEFAULT} rows, and only two of their orders are explored"
        remedy = f"add `order_by=`, or accept or raise this one with `Sql.one(any_order={ANY_ORDER_DEFAULT})`"
        caveat("default-bound", f"{problem}. The model sets no bound: {remedy}")
    return [tuple(ids[:limit]), tuple(ids[::-1][:limit])]
