"""How many cases the tests take, and which. `tests/support/effort.rs` reads the same two variables.

A test with `seeds(by_effort(10, 40, 500))` takes 10 cases in a quick run, 40 in a thorough one, and 500 at night.
"""

import os
import unittest
from typing import TypeVar

T = TypeVar("T")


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


FIRST_SEED = _first_seed()
IS_NIGHTLY = by_effort(False, False, True)

long = unittest.skipUnless(by_effort(False, True, True), "long: QUORATE_TEST_EFFORT=thorough runs it")


def seeds(count: int) -> range:
    return range(FIRST_SEED, FIRST_SEED + count)
