"""Where the search of the base is undecided, `--against` replays a new counterexample on the base."""

import json
from typing import Any

from support import Case

# With `size = 2`, one run reads the clock beyond the horizon. It is cut there, so `ends` has no proof.
WORKER = """
    from quorate import *

    timing(delay=1, horizon=2)
    SIZE = param("size", 1, high=2)

    class Worker(Node):
        result = 0

        def start(self):
            spawn(self.work())

        async def work(self):
            if SIZE > 1 and await choose(False, True):
                await sleep(5)
                now()
            await sleep(1)
            self.result = SIZE

    worker = Worker.one()

    @eventually
    def ends():
        return worker.result > 0
"""

# The noise keeps a search of 100 states from reaching the count of 8.
COUNTER = """
    from quorate import *

    class Counter(Node):
        count, noise = 0, 0

        @action(times=8)
        def add(self):
            self.count += 1

        @action(over=lambda self: range(1, 20))
        def stir(self, value):
            self.noise = value

    counter = Counter.one()

    @always
    def is_small():
        assert counter.count < 8

    @no_deadlock
    def ends_early():
        assert counter.count < 8
"""
QUIET = COUNTER.replace("range(1, 20)", "range(0)")


class Against(Case):
    def compare(self, base: str, new: str, options: str, code: int) -> dict[str, Any]:
        self.write("old/model.py", base)
        self.write("model.py", new)
        printed = self.quorate(f"check model.py --against old/model.py {options} --output json", code)
        return dict(json.loads(printed)["against"])

    def flips(self, base: str, name: str) -> list[tuple[str, str]]:
        """The verdicts of a property in both versions, if they differ. The limit ends the search of the base."""
        against = self.compare(base, QUIET, f"--property {name} --max-states 100 --work 0", 1)
        checks = [check for change in against["changes"] for check in change["checks"]]
        return [(flip["before"], flip["after"]) for check in checks for flip in check["verdicts"]]

    def test_a_violation_in_a_neighbour_fails_the_run_unless_the_base_has_it(self) -> None:
        [edit] = self.compare(WORKER, WORKER.replace("result > 0", "result == 1"), "", 1)["edits"]

        self.assertIn("ends is violated with size = 2, where the base is undecided", edit["title"])
        self.assertEqual(edit["regression"]["trace"]["property"], "ends")

    def test_the_edit_is_not_blamed_for_a_run_that_violates_the_base_too(self) -> None:
        self.assertEqual(self.flips(COUNTER, "is-small"), [])

    def test_the_edit_is_blamed_if_the_base_has_no_violation_at_the_end_of_the_run(self) -> None:
        self.assertEqual(self.flips(COUNTER.replace("< 8", "< 9"), "is-small"), [("undecided", "violated")])

    def test_the_edit_is_blamed_if_the_base_cannot_take_the_run(self) -> None:
        self.assertEqual(self.flips(COUNTER.replace("times=8", "times=7"), "is-small"), [("undecided", "violated")])

    def test_the_edit_is_blamed_for_a_deadlock_from_which_the_base_continues(self) -> None:
        self.assertEqual(self.flips(COUNTER, "ends-early"), [("undecided", "violated")])
