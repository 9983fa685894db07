"""What the resend search proves of a retry loop must also hold with more abandoned calls."""

import json
import subprocess
from random import Random

from effort import case_count, seeds
from laws.retriers import retriers
from support import Case

LIVENESS = {"eventually", "eventually-always", "leads-to"}
# The full search calls the resend search only if it has reached the bound.
SEARCHES = ("--search full", "--search resend --max-states 20000")
# A violation is real also if the search ends at this limit.
ORACLE = "--search full -p late=3 --max-states 20000"
# The first has liveness that holds and liveness that is violated. The second has violations that `late=1` hides.
FIXED_SEEDS = (2, 5)


class Proofs(Case):
    def properties(self, options: str) -> list[dict[str, str]]:
        """The properties in the report, with any exit code."""
        command = f"check model.py {options} --threads 1 --keep-going --output json"
        printed, errors = self.start(command, stdout=subprocess.PIPE, stderr=subprocess.PIPE).communicate()

        (check,) = json.loads(printed)["checks"]
        self.assertIn("properties", check, errors)
        return list(check["properties"])

    def test_no_proof_is_violated_with_more_abandoned_calls(self) -> None:
        proved_kinds: set[str] = set()
        violated_kinds: set[str] = set()

        for seed in sorted({*FIXED_SEEDS, *seeds(case_count(4, 40))}):
            source = self.model(retriers(Random(seed))).read_text()
            violated = [it for it in self.properties(ORACLE) if it["verdict"] == "violated"]
            violated_kinds.update(it["kind"] for it in violated)

            for options in SEARCHES:
                with self.subTest(seed=seed, options=options):
                    held = [it for it in self.properties(options) if it["verdict"] == "holds"]
                    proved = [it for it in held if it.get("search") == "resend"]
                    proved_kinds.update(it["kind"] for it in proved)

                    self.assertEqual({it["name"] for it in proved} & {it["name"] for it in violated}, set(), source)

        self.assertTrue(proved_kinds & LIVENESS, "the resend search has proved no liveness")
        self.assertTrue(violated_kinds & LIVENESS, "no liveness is violated")
