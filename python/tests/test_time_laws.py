"""Laws between two checks of one random timed model with a store."""

import json
import subprocess
from collections.abc import Iterator
from typing import ClassVar

from effort import case_count, seeds
from laws.leases import Lease, draw
from support import Case

HOLDS_AT_TICKS = "holds, and names its tick or a bound"


def leases() -> Iterator[tuple[int, Lease]]:
    return ((seed, draw(seed)) for seed in seeds(case_count(3, 14)))


class TimeLaws(Case):
    known: ClassVar[dict[tuple[str, str], dict[str, str]]] = {}

    def check(self, source: str, faults: str, ticks_per_second: int = 1) -> dict[str, str]:
        """The verdicts that a small search decides."""
        options = faults.format(second=ticks_per_second)
        if (source, options) not in self.known:
            self.write("model.py", source)
            command = f"check model.py {options} --keep-going --search full --max-states 20000 --output json"
            printed, errors = self.start(command, stdout=subprocess.PIPE, stderr=subprocess.PIPE).communicate()
            self.assertIn('"verdict"', printed, printed + errors)

            is_plain = "no multiple of" not in printed and "bound-reached" not in printed
            self.known[source, options] = {
                it["name"]: HOLDS_AT_TICKS if it["verdict"] == "holds" and not is_plain else it["verdict"]
                for it in json.loads(printed)["checks"][0]["properties"]
                if it["verdict"] != "undecided"
            }
            self.assertNotEqual(self.known[source, options].get("handlers-behave"), "violated", source)
        return self.known[source, options]

    def assert_keeps_violations(self, before: dict[str, str], after: dict[str, str]) -> None:
        for name in before.keys() & after.keys():
            if before[name] == "violated":
                self.assertEqual(after[name], "violated", name)

    def test_one_more_fault_removes_no_violation(self) -> None:
        for seed, lease in leases():
            with self.subTest(seed=seed):
                more = self.check(lease.source(), f"{lease.faults} {lease.further_fault}")
                self.assert_keeps_violations(self.check(lease.source(), lease.faults), more)

    def test_a_shorter_tick_removes_no_violation_and_adds_none_to_a_plain_proof(self) -> None:
        for seed, lease in leases():
            with self.subTest(seed=seed):
                longer = self.check(lease.source(), lease.faults)
                shorter = self.check(lease.source(tick=0.5), lease.faults, ticks_per_second=2)

                self.assert_keeps_violations(longer, shorter)
                self.assert_keeps_violations(shorter, {name: it for name, it in longer.items() if it == "holds"})

    def test_a_countdown_that_nothing_reads_changes_no_verdict(self) -> None:
        for seed, lease in leases():
            with self.subTest(seed=seed):
                plain = self.check(lease.source(), lease.faults)
                counting = self.check(lease.source(has_countdowns=True), lease.faults)

                self.assert_keeps_violations(plain, counting)
                self.assert_keeps_violations(counting, plain)

    def test_a_worker_that_only_renews_is_deadlocked(self) -> None:
        for seed, lease in leases():
            if lease.is_endless:
                with self.subTest(seed=seed):
                    self.assertEqual(self.check(lease.source(), "")["finishes"], "violated")
