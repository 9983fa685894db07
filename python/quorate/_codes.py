"""Numbers the functions of the model and of the stores, so that frames and closures can be in a state.

Checkpoints have checksums of those states. So a change to the stores must not move the numbers of other functions.
"""

from __future__ import annotations

import sys
from itertools import count
from types import CodeType

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Iterator
    from typing import Any

codes: dict[int, tuple[CodeType, dict[str, Any]]] = {}
"""The code of each function with its globals. The numbers are the same in all processes."""
code_numbers: dict[int, int] = {}
"""The keys of `codes`, by the identity of the code."""

_ADDED = {
    "<quorate.stores._comparisons>": {"<module>"},
    "<quorate.stores._etcd>": {
        f"<module>.{it}" for it in ("_Budget", "Etcd._act", "Etcd._expiring", "Etcd._omissions")
    },
    "<quorate.stores._node>": {"<module>.Store.continue_command"},
    "<quorate.stores._queue>": {"<module>._Messages.__eq__.<genexpr>"},
    "<quorate.stores._redis>": {"<module>._true_or_none", "<module>.Redis._name_assumptions"},
}
"""The functions that 0.4 lacks. They and their inner functions get negative numbers."""
_ADDED_LATER = {
    "<quorate.stores._redis>": {f"<module>.{it}" for it in ("_comparison", "Redis.delex", "Redis._act")},
}
"""The functions that 0.5 lacks too. Their numbers are far below those."""
_ADDED_SINCE_0_6 = {
    "<quorate.stores._node>": {"<module>.Store._countdown"},
    "<quorate.stores._queue>": {"<module>.Queue._countdown"},
    "<quorate.stores._redis>": {
        f"<module>.{it}" for it in ("_conditions", "Redis._countdown", "Redis.pttl", "Redis.ttl")
    },
}
"""The functions that 0.6 lacks too, with a range of their own."""
_ADDED_SINCE_0_7 = {
    "<quorate.stores._etcd>": {"<module>.Etcd._value_of_entry"},
    "<quorate.stores._node>": {
        "<module>.observed_by",
        *(
            f"<module>.Store.{it}"
            for it in ("_ask_about_contents", "_report_changes", "_stored_part", "_value_of_entry")
        ),
    },
    "<quorate.stores._zookeeper>": {
        f"<module>.ZooKeeper.{it}" for it in ("_countdown", "_may_miss_pings", "_value_of_entry")
    },
}
"""The functions that 0.7 lacks too."""
_ADDED_SINCE_0_8 = {
    "<quorate.stores._key_budget>": {"<module>"},
    "<quorate.stores._node>": {"<module>.Store._update_timer", "<module>.Store._with_budget"},
    "<quorate.stores._redis>": {
        f"<module>.Redis.{it}" for it in ("_name_assumptions.<genexpr>", "_omissions", "disconnected")
    },
}
"""The functions that 0.8 lacks too."""
_RESERVED = {
    "<quorate.stores._node>": 2 if sys.version_info >= (3, 12) else 4,
    "<quorate.stores._pairs>": 25 if sys.version_info >= (3, 12) else 34,
}
"""How many more functions a module has in 0.4. From Python 3.12 on, a comprehension is none."""
_numbers = count()
_added_numbers = count(-1, -1)
_later_numbers = count(-10_000, -1)
_numbers_since_0_6 = count(-20_000, -1)
_numbers_since_0_7 = count(-30_000, -1)
_numbers_since_0_8 = count(-40_000, -1)


def register(module: CodeType, scope: dict[str, Any]) -> None:
    """Numbers the functions of a module."""
    added = _ADDED.get(module.co_filename, ())

    def add(code: CodeType, name: str, numbers: Iterator[int]) -> None:
        if name in added:
            numbers = _added_numbers
        elif name in _ADDED_LATER.get(module.co_filename, ()):
            numbers = _later_numbers
        elif name in _ADDED_SINCE_0_6.get(module.co_filename, ()):
            numbers = _numbers_since_0_6
        elif name in _ADDED_SINCE_0_7.get(module.co_filename, ()):
            numbers = _numbers_since_0_7
        elif name in _ADDED_SINCE_0_8.get(module.co_filename, ()):
            numbers = _numbers_since_0_8
        number = code_numbers[id(code)] = next(numbers)
        codes[number] = (code, scope)
        for inner in code.co_consts:
            if type(inner) is CodeType:
                add(inner, f"{name}.{inner.co_name}", numbers)

    add(module, module.co_name, _numbers)
    for _ in range(_RESERVED.get(module.co_filename, 0)):
        next(_numbers)
