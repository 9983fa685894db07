"""How many cases the tests take, and which. `tests/support/effort.rs` reads the same three variables.

A test with `seeds(case_count(10, 40))` takes 10 cases in a quick run, 40 in a thorough one, and 160 at night.
"""

import os
import unittest
from typing import TypeVar

T = TypeVar("T")

NIGHTLY_MULTIPLE = 4
# From this multiple on, one run takes all the items that otherwise take turns.
WHOLE_MULTIPLE = 12


def by_effort(quick: T, thorough: T, nightly: T) -> T:
    """The value for the effort of this run."""
    values = {"quick": quick, "thorough": thorough, "nightly": nightly}
    effort = os.environ.get("QUORATE_TEST_EFFORT") or "quick"
    if effort not in values:
        raise ValueError(f"QUORATE_TEST_EFFORT must be quick, thorough or nightly, and is `{effort}`")
    return values[effort]


def _first_seed() -> int:
    text = os.environ.get("QUORATE_TEST_SEED") or "0"
    if not text.isdecimal():
        raise ValueError(f"QUORATE_TEST_SEED must be a number, and is `{text}`")
    return int(text)


def _nightly_multiple() -> int:
    text = os.environ.get("QUORATE_TEST_MULTIPLE") or str(NIGHTLY_MULTIPLE)
    if not text.isdecimal() or int(text) == 0:
        raise ValueError(f"QUORATE_TEST_MULTIPLE must be a positive number, and is `{text}`")
    return int(text)


FIRST_SEED = _first_seed()
MULTIPLE = by_effort(1, 1, _nightly_multiple())
# For items that are too slow for one night: the number of nights that share them.
TURN_COUNT = by_effort(1, 1, -(-WHOLE_MULTIPLE // MULTIPLE))
IS_NIGHTLY = by_effort(False, False, True)

long = unittest.skipUnless(by_effort(False, True, True), "long: QUORATE_TEST_EFFORT=thorough runs it")


def case_count(quick: int, thorough: int) -> int:
    """The number of random cases of a test. A nightly run takes a multiple of the thorough ones."""
    return by_effort(quick, thorough, thorough * MULTIPLE)


def seeds(count: int) -> range:
    return range(FIRST_SEED, FIRST_SEED + count)
