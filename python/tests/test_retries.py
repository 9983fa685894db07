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
# A model in `retries/` for each guard of the proof, with the verdicts of `claim` in the full search and in the resend
# search. Without its guard, the resend search proves that claim. The model says why.
WITNESSES = {
    "orphans": ("violated", "violated"),
    "prompt_answers": ("violated", "undecided"),
    "free_timeouts": ("violated", "violated"),
    "waiting_timers": ("violated", "violated"),
    "renamed_calls": ("violated", "violated"),
}
# The server may get more copies than `late` allows, which only `few_copies` notices.
PARTLY_BOUNDED = """
    timing(late=1, timeouts=0)
    faults(crashes={"total": 1, "of": "server"})

    class Server(Node):
        copies = 0

        def write(self):
            self.copies = min(self.copies + 1, 6)

    class Client(Node):
        done = False

        async def run(self):
            while not self.done:
                try:
                    await wait_for(server.write(), 5)
                    self.done = True
                except TimeoutError:
                    pass

    server, client = Server.one(), Client.one()

    @always
    def few_copies():
        return server.copies < 6

    @eventually
    def finishes():
        return client.done
"""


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
            has_store = seed % 3 == 0
            source = self.model(retriers(Random(seed), has_store=has_store)).read_text()
            # Another fault gives a store connections, which the resend search lacks.
            faults = " --loss 0 --crashes 0 --partitions 0" * has_store
            violated = [it for it in self.properties(ORACLE + faults) if it["verdict"] == "violated"]
            violated_kinds.update(it["kind"] for it in violated)

            for options in SEARCHES:
                with self.subTest(seed=seed, options=options):
                    held = [it for it in self.properties(options + faults) if it["verdict"] == "holds"]
                    proved = [it for it in held if it.get("search") == "resend"]
                    proved_kinds.update(it["kind"] for it in proved)

                    self.assertEqual({it["name"] for it in proved} & {it["name"] for it in violated}, set(), source)

        self.assertTrue(proved_kinds & LIVENESS, "the resend search has proved no liveness")
        self.assertTrue(violated_kinds & LIVENESS, "no liveness is violated")

    def test_each_guard_prevents_a_wrong_proof(self) -> None:
        for name, verdicts in WITNESSES.items():
            self.copy(f"tests/retries/{name}.py").replace(self.folder / "model.py")
            for options, verdict in zip(SEARCHES, verdicts, strict=True):
                with self.subTest(model=name, options=options):
                    (claim,) = (it for it in self.properties(options) if it["name"] == "claim")
                    self.assertEqual(claim["verdict"], verdict)

    def test_only_a_property_without_that_proof_holds_up_to_a_bound(self) -> None:
        self.model(PARTLY_BOUNDED)
        printed = self.quorate("check model.py", 0, "2 properties hold (1 in every run, 1 up to a bound)")
        self.assertRegex(printed, r"few-copies +always +holds up to a bound\n")
        self.assertRegex(printed, r"finishes +eventually +holds\n")

        self.write("spec.toml", "".join(f'[[check]]\nname = "{name}"\nprotocol = "model.py"\n' for name in "ab"))
        self.quorate("check spec.toml", 0, "1 holds, 1 holds up to a bound")
