"""A discarded run never makes a property hold. Each model in `cuts/` has a run that some rule could discard."""

import json

from support import PYTHON, Case, long

HOLDS, VIOLATED, UNDECIDED = 0, 1, 3
HORIZON = "`timing(horizon=)`"
LATE = "`timing(late=)`"


class Cuts(Case):
    def check(self, command: str, code: int, *texts: str, edits: dict[str, str] | None = None) -> str:
        name = command.split()[0]
        source = (PYTHON / "tests/cuts" / name).read_text()
        for old, new in (edits or {}).items():
            self.assertIn(old, source)
            source = source.replace(old, new)
        self.write(name, f"from quorate import *\n{source}")
        printed = self.quorate(f"check {command} --threads 1 --output text --output json=report.json", code, *texts)
        if code == VIOLATED:
            self.quorate(f"replay report.json --load {name}", 0, "confirmed")
        return printed

    def test_an_assumption_is_a_guard_and_the_run_names_the_blocked_step(self) -> None:
        self.check("assumption.py --assume patient", VIOLATED, "give_up(), by the assumption patient")
        for search in ("full", "decoupled"):
            self.check(f"assume_bystander.py --assume few-beats --search {search}", VIOLATED)

    def test_what_holds_without_an_assumption_holds_with_it(self) -> None:
        timed = {"client = ": "timing(delay=0)\nclient = "}
        for edits in ({}, timed):
            self.check("assume_possible.py --assume small", HOLDS, "without it proves can-finish", edits=edits)

    def test_a_declared_guard_and_an_expected_violation_are_part_of_the_model(self) -> None:
        self.check("assume_possible.py --assume small", VIOLATED, edits={"@assumption": "@assumption(guard=True)"})
        self.copy("tests/cuts/assume_possible.py")
        spec = 'name = "stuck"\nassume = ["small"]\nexpect = { can-finish = "violated" }'
        self.write("spec.toml", f'protocol = "assume_possible.py"\n[[check]]\n{spec}')
        self.quorate("check spec.toml", 0, "1 as expected")

    def test_a_timeout_is_free_if_an_assumption_blocks_its_answer(self) -> None:
        for search in ("full", "decoupled"):
            command = f"assume_unanswered.py --timeouts 0 --search {search}"
            self.check(f"{command} --assume read-only", VIOLATED, "never-gives-up is violated after 1 step")
            self.check(f"{command} --assume few-beats", HOLDS)

    def test_an_assumption_that_stops_time_cuts_the_run(self) -> None:
        edits = {"client = ": "timing(delay=0)\nclient = ", "self.done = True": "self.done = n == 1"}
        self.check("assume_possible.py --assume small", UNDECIDED, "so time stops", edits=edits)

    @long
    def test_a_goal_that_is_open_at_a_bound_is_undecided(self) -> None:
        self.check("late_polling_api.py", UNDECIDED, LATE, edits={"class Holder": "timing(late=1)\nclass Holder"})
        for search in ("full", "decoupled"):
            self.check(f"horizon_leak.py --search {search}", UNDECIDED, HORIZON)
        for kind in (
            "eventually",
            "eventually_always",
            "always_possible",
            "no_deadlock",
            "leads_to(when=lambda: True)",
        ):
            self.check("horizon_goal.py", UNDECIDED, HORIZON, edits={"@eventually": f"@{kind}"})
            self.check("horizon_goal.py", HOLDS, HORIZON, edits={"@eventually": f"@{kind}", '"active"': '"running"'})

    def test_no_report_claims_every_run_after_a_cut(self) -> None:
        accepted = self.check("horizon_goal.py --allow bound-reached", HOLDS)
        for printed in (accepted, self.check("horizon_goal.py", HOLDS, edits={'"active"': '"running"'})):
            self.assertNotRegex(printed, r"every\s+(run|reachable)")

    def test_a_share_keeps_what_a_cut_leaves_open(self) -> None:
        self.copy("tests/cuts/horizon_leak.py")
        self.write("spec.toml", 'protocol = "horizon_leak.py"\n[[check]]\nname = "leak"')
        self.quorate("check spec.toml --share 1/1 --output json=share.json", UNDECIDED)
        merged = self.report("report merge share.json --load horizon_leak.py", UNDECIDED)
        self.assertEqual(merged["properties"][0]["verdict"], "undecided")

    def test_a_walk_that_ends_at_a_bound_is_cut(self) -> None:
        self.copy("tests/cuts/horizon_goal.py")
        command = "simulate horizon_goal.py --walks 20 --seed 1 --threads 1 --output text --output json=walks.json"
        self.quorate(command, 3, "0 walks at rest, 20 cut", HORIZON)
        self.assertEqual(json.loads((self.folder / "walks.json").read_text())["checks"][0]["walks_cut"], 20)

    def test_a_transaction_beyond_the_bound_is_cut_and_not_nested(self) -> None:
        edits = {"class Api": "timing(late=0)\nclass Api"}
        self.check("retried_transaction.py --crashes 1", HOLDS, LATE, edits=edits)

    def test_bystanders_hide_no_free_timeout(self) -> None:
        self.check("lookahead_readers.py", VIOLATED, "never-forced is violated")

    @long
    def test_bystanders_hide_no_run_that_misses_its_goal(self) -> None:
        self.check("lookahead_liveness.py", VIOLATED, "served is violated")

    def test_a_deadline_repairs_no_starvation(self) -> None:
        for name, of_decoupled in ("deadline_spin.py", UNDECIDED), ("deadline_retry.py", VIOLATED):
            self.check(name, VIOLATED, "gets-lock is violated")
            self.check(f"{name} --search decoupled", of_decoupled)

    def test_a_deadline_that_ends_the_starvation_reaches_the_goal(self) -> None:
        gives_up = {"                return\n": "                return\n        self.has_lock = True\n"}
        self.check("deadline_spin.py", HOLDS, edits=gives_up)
        self.check("deadline_spin.py", HOLDS, edits={"while True": "for _ in range(2)"})

    @long
    def test_a_database_has_a_clock(self) -> None:
        self.check("now_in_where.py", VIOLATED)
        self.check("db_clock.py", VIOLATED, "after 8 steps")
        self.check("now_in_set.py", HOLDS)

    @long
    def test_the_clock_shows_the_times_between_two_ticks(self) -> None:
        self.check("tick_check_then_write.py", VIOLATED, "ticks of 1000 ms")
        self.check("tick_strict_ms.py", VIOLATED, "ticks of 500 ms")
        self.check("tick_strict_ms.py", VIOLATED, edits={"< expires": "< expires - 800"})
        self.check("tick_strict_ms.py", UNDECIDED, "only multiples of 10 ms", edits={"< expires": "<= expires - 1000"})

    def test_a_refinement_judges_its_start_without_a_step(self) -> None:
        for search in ("full", "decoupled"):
            self.check(f"refine_start_mutex.py --search {search}", VIOLATED, "is-mutex is violated at the start")
        self.quorate("simulate refine_start_mutex.py --walks 1", VIOLATED, "at the start")

    def test_each_call_to_a_dead_server_fails(self) -> None:
        for edits in ({}, {"connect(client, server)": "connect(server, client)"}):
            self.check("refused.py --crashes '{total=1,of=[\"server\"],restart=false}'", VIOLATED, edits=edits)

    def test_the_lease_of_the_manual(self) -> None:
        self.copy("examples/sql_lease.py")
        self.assertNotIn(HORIZON, self.quorate("check sql_lease.py", HOLDS))
        self.quorate("check sql_lease.py --deviation test-then-write", VIOLATED, "a former owner has written")
        self.quorate("check sql_lease.py --deviation trust-the-clock", VIOLATED, "no-write-after-end is violated")
