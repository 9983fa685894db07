"""The functions of a row that a statement of SQL has, as its condition or as a new value.

They are Python, and stand for SQL. Two things differ. `now()` is the start of the transaction. And a comparison with
NULL is never true, while `None != "w"` is. A function may test for None first, so only running it shows whether that
matters.
"""

from __future__ import annotations

import dis
import sys
from itertools import count

from .._context import refuse
from .._tasks.waits import running
from .._values import encode

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable
    from types import FrameType
    from typing import Any, NoReturn


class _Clock:
    ticks: int | None = None
    """The present time of the database, while a function runs."""


_clock = _Clock()


def evaluate(statement_part: Any, row: dict[str, Any], began_ticks: int | None) -> Any:
    """The encoded result of a function. That of a condition is True or None."""
    use, function, _ = statement_part
    if began_ticks is None:
        return _result(use, function, row)

    _clock.ticks = running.loop.ticks
    running.loop.ticks = began_ticks
    try:
        return _result(use, function, row)
    finally:
        running.loop.ticks = _clock.ticks
        _clock.ticks = None


def at_present(read: Callable[[], int]) -> int:
    """Reads the clock at the time of the evaluation, instead of the start of the transaction."""
    if _clock.ticks is None:
        refuse(
            "the clock of the database needs `timing(delay=, horizon=)`, and only a function in a statement can read "
            "it: `until=lambda row: db.clock_timestamp() + 5`"
        )

    began_ticks = running.loop.ticks
    running.loop.ticks = _clock.ticks
    try:
        return read()
    finally:
        running.loop.ticks = began_ticks


def _result(use: str, function: Callable[[Any], Any], row: dict[str, Any]) -> Any:
    try:
        result = function(row)
    except TypeError as error:
        if "NoneType" in str(error):
            _require_test_for_null(function, row)
        raise

    if use == "set":
        return encode(result)
    if result:
        _require_test_for_null(function, row)
    return bool(result) or None


def _require_test_for_null(function: Callable[[Any], Any], row: dict[str, Any]) -> None:
    """Replaces each None that the function reads with a value that compares the other way.

    One that is compared stays replaced for the later ones, since either of two comparisons can make an `or` true.
    """
    compared: list[int] = []
    for place in count():
        probe = _ProbedRow(row, compared, place)
        is_true = _is_true_or_fails(function, probe)
        if probe.null is None:
            return
        if probe.null.is_operand or probe.null.is_compared and not is_true:
            _refuse_null(probe.null.column)
        if probe.null.is_compared:
            compared.append(place)


def _is_true_or_fails(function: Callable[[Any], Any], probe: _ProbedRow) -> bool:
    """A probe can take the function where no real row does, so its exceptions mean nothing."""
    try:
        return bool(function(probe))
    except (AssertionError, AttributeError, NameError, TypeError):  # `_mistakes` keeps these from the next clause.
        return True
    except Exception:
        return True


def _refuse_null(column: str) -> NoReturn:
    value = f'row["{column}"]'
    refuse(
        f"a function of a row uses `{value}`, which is NULL. In SQL the result is then NULL, and a condition is not "
        f"true. For that meaning, write `{value} is not None and ...`. If the real statement has `IS NULL OR` or "
        f"`IS DISTINCT FROM`, write `{value} is None or ...`"
    )


class _Null:
    """Stands for None, and notes what the function does with it."""

    def __init__(self, column: str) -> None:
        self.column = column
        self.is_compared = False
        self.is_operand = False
        """Whether it is used in a way for which None raises a `TypeError`."""

    def __bool__(self) -> bool:
        return False

    def __hash__(self) -> int:
        return hash(None)

    def __eq__(self, other: object) -> bool:
        return self._compare(other, sys._getframe(1))

    def __ne__(self, other: object) -> bool:
        return not self._compare(other, sys._getframe(1))

    def _compare(self, other: object, frame: FrameType) -> bool:
        """Whether it counts as equal. `== None` is `IS NULL`, but a value that happens to be None is NULL."""
        is_null = other is None or type(other) is _Null
        if other is None and _follows_literal_none(frame):
            return True
        if self._may_be_tested(frame):
            return True
        self.is_compared = True
        return not is_null

    def _operate(self, _: object) -> NoReturn:
        self.is_operand |= not self._may_be_tested(sys._getframe(1))
        raise TypeError

    __lt__ = __le__ = __gt__ = __ge__ = __add__ = __radd__ = __sub__ = __rsub__ = __mul__ = __rmul__ = _operate

    def _may_be_tested(self, frame: FrameType) -> bool:
        """Whether it is in a variable, and an `is None` may have kept the real None from this use."""
        variables = [name for name, value in dict.items(dict(frame.f_locals)) if value is self]
        # The library wraps the operand of a test in a call.
        instructions = [it for it in dis.get_instructions(frame.f_code) if "CALL" not in it.opname]
        return any(_tests_for_none(instructions[at : at + 3], variables) for at in range(len(instructions) - 2))


def _tests_for_none(instructions: list[dis.Instruction], variables: list[str]) -> bool:
    load, second, third = instructions
    # One instruction can have two variables, and `x := value` leaves the value for the test.
    name = load.argval[-1] if type(load.argval) is tuple and load.argval else load.argval
    if "FAST" not in load.opname and "DEREF" not in load.opname or name not in variables:
        return False
    return second.opname.endswith("_NONE") or _loads_constant(second) and third.opname == "IS_OP"


def _follows_literal_none(frame: FrameType) -> bool:
    """Whether the right side of the running comparison is the constant None, or a constant tuple with it."""
    earlier = [it for it in dis.get_instructions(frame.f_code) if it.offset < frame.f_lasti and "CALL" not in it.opname]
    return bool(earlier) and _loads_constant(earlier[-1])


def _loads_constant(instruction: dis.Instruction) -> bool:
    """From Python 3.15 on, None is a common constant."""
    return instruction.opname in ("LOAD_CONST", "LOAD_COMMON_CONSTANT")


class _ProbedRow(dict):  # type: ignore[type-arg]
    """A row in which some reads of a None give a `_Null`: those with the numbers in `earlier`, and then `place`."""

    def __init__(self, row: dict[str, Any], earlier: list[int], place: int) -> None:
        super().__init__(dict.items(row))
        self._earlier = earlier
        self._place = place
        self._reads = 0
        self.null: _Null | None = None

    def __getitem__(self, column: str) -> Any:
        value = super().__getitem__(column)
        if value is not None or self.null is not None:
            return value

        number = self._reads
        self._reads += 1
        if number < self._place:
            return _Null(column) if number in self._earlier else None
        self.null = _Null(column)
        return self.null

    def get(self, column: str, default: Any = None) -> Any:
        """A column that a row lacks is NULL too."""
        if column not in self and default is not None:
            return default
        self.setdefault(column)
        return self[column]
