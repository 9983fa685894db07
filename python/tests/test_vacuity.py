"""Linearizability without an answer is not tested."""

from support import Case


class Vacuity(Case):
    def test_calls_that_never_return_are_not_tested_in_any_search(self):
        model = self.copy("examples/register.py")
        model.write_text(model.read_text().replace("calls.returned(", "str("))
        for search in ("full", "reduced"):
            with self.subTest(search):
                check = f"check register.py --property linearizable --search {search}"
                self.quorate(check, 3, "not tested: no recorded call returns")
