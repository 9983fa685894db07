"""Which tests a call of `.ci/select` takes. The census asks the same code.

`search forgetting::` takes `oracles::forgetting::nightly::audit_keeps_every_call` in a thorough run, and not in a quick
one. `search forgetting::nightly::` always takes it, because the filter names the tier.
"""

import argparse
import os
from dataclasses import dataclass

from . import Refused

EFFORTS = ("quick", "thorough", "nightly")
TOOLS = {"needs_chromium::": "chromedriver", "needs_xmllint::": "xmllint"}
LONG = "nightly::"
ON_REQUEST = ("needs_server::", "by_hand::")
TIERS = (LONG, *TOOLS, *ON_REQUEST)
PYTHON_SUITES = {"python": "python/tests", "servers": "python/tests/servers"}
SUITES_OF_JOB = {
    "engine": ["core", "search", "reductions", "checker"],
    "tool": ["lib", "commands", "protocol_macro"],
    "library": ["suite", "short_forks", "own_rust", "examples"],
}
"""The suites in Rust, by the job of `.ci/run` that runs them. The name of a job selects all of its suites."""


def includes(asked: str, suite: str) -> bool:
    """Whether the first argument of `.ci/select` stands for this suite."""
    return suite not in PYTHON_SUITES if asked == "rust" else suite in SUITES_OF_JOB.get(asked, [asked])


@dataclass(frozen=True, order=True)
class Test:
    suite: str
    name: str
    is_marked: bool = False
    """Whether it has `#[ignore]` or `@long`."""

    @property
    def is_rust(self) -> bool:
        return self.suite not in PYTHON_SUITES

    def __str__(self) -> str:
        return f"{self.suite} {self.name}"


@dataclass(frozen=True)
class Selection:
    suite: str
    filters: list[str]
    skips: list[str]
    effort: str

    def __post_init__(self) -> None:
        if self.effort not in EFFORTS:
            raise Refused(f"QUORATE_TEST_EFFORT must be quick, thorough or nightly, and is `{self.effort}`")

    def names_tier(self, tier: str) -> bool:
        return any(tier in text for text in self.filters)

    def all_skips(self) -> list[str]:
        """The given skips, and the tiers that this run leaves out."""
        tiers = [LONG, *ON_REQUEST] if self.effort == "quick" else ON_REQUEST
        return [*self.skips, *(tier for tier in tiers if not self.names_tier(tier))]

    def is_in_suite(self, test: Test) -> bool:
        return includes(self.suite, test.suite)

    def takes(self, test: Test) -> bool:
        if not self.is_in_suite(test) or any(text in test.name for text in self.all_skips()):
            return False
        if test.is_marked and not test.is_rust and self.effort == "quick":
            return False
        return not self.filters or any(text in test.name for text in self.filters)

    def mistakes(self, tests: list[Test]) -> list[str]:
        """The filters that select nothing. Cargo and unittest accept them."""
        tests = [test for test in tests if self.is_in_suite(test)]
        found = [f"`--skip {text}` matches no test" for text in self.skips if all(text not in it.name for it in tests)]

        for text in self.filters or [""]:
            matching = [test for test in tests if text in test.name]
            if not any(map(self.takes, matching)):
                remedy = f": {self._remedy(matching[0])}" if matching else ""
                found.append(f"`{text or self.suite}` selects no test{remedy}")
        return found

    def _remedy(self, left_out: Test) -> str:
        if any(text in left_out.name for text in self.skips):
            return f"`--skip` leaves out {left_out.name}"
        if any(tier in left_out.name for tier in ON_REQUEST):
            return f"name the tier too, as in {left_out.name}"
        return f"{left_out.name} is long, so set QUORATE_TEST_EFFORT=thorough"


def asked_multiple() -> str:
    """The user's QUORATE_TEST_MULTIPLE, as the start of a command. A failure may need it to repeat."""
    multiple = os.environ.get("QUORATE_TEST_MULTIPLE")
    return f"QUORATE_TEST_MULTIPLE={multiple} " if multiple else ""


def parse(words: list[str], effort: str) -> tuple[Selection, argparse.Namespace]:
    """The selection in the arguments of `.ci/select`, and its other options."""
    parser = argparse.ArgumentParser(".ci/select", description="Runs tests by name. tests/README.md lists the suites.")
    parser.add_argument("suite", metavar="SUITE", help="a suite such as core or python, a job such as engine, or rust")
    parser.add_argument("filters", metavar="FILTER", nargs="*", default=[], help="a part of a test's name")
    parser.add_argument("--skip", metavar="FILTER", action="append", default=[], help="leaves these tests out")
    parser.add_argument("--release", action="store_true", help="takes the profile `release` instead of `quick`")
    parser.add_argument("--nocapture", action="store_true", help="also shows the output of tests that pass")
    parser.add_argument("--list", action="store_true", help="prints the names, and runs nothing")

    options = parser.parse_intermixed_args(words)
    return Selection(options.suite, options.filters, options.skip, effort), options
