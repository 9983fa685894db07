"""A run shows its decisive fact: what it records, how much time is left, and where it gets stuck."""

import re

from support import Case

WAITS = "worker0 (for lock1), worker1 (for lock0) in run at trap.py:20"
BYSTANDER = """

class Clock(Node):
    beats = 0

    async def run(self):
        while True:
            await sleep()
            self.beats = 1
            await sleep()
            self.beats = 0


Clock.one()
"""


class Runs(Case):
    def test_step_shows_what_it_records(self):
        self.copy("tests/runs/commit.py")
        (finding,) = self.report("check commit.py", 1)["findings"]
        notes = ["has_copy false -> true", "records is_committed = true; acks 0 -> 1"]
        self.assertEqual([step["note"] for step in finding["steps"]][1:], notes)

    def test_bookkeeping_is_only_in_the_verbose_run(self):
        command = "check redis-lock -p expiry=event --property mutual-exclusion"
        self.assertNotIn("engaged", self.quorate(command, 1))
        self.quorate(f"{command} --verbose", 1, "engaged[client0]")

    def test_deadlock_speaks_of_faults_only_if_one_is_left(self):
        command = "check two-phase-commit --property termination --crashes {total=1,restart=false}"
        self.quorate(command, 1, "no step is possible from here")
        self.quorate(f"{command} --pauses 1", 1, "only faults are possible from here")

    def test_mermaid_numbers_timeouts_too(self):
        self.copy("tests/runs/commit.py")
        report = self.quorate("check commit.py --output markdown", 1)
        self.assertEqual(re.findall(r"n\d: (\d)\. (\w+)", report), [("1", "timeout"), ("2", "store"), ("3", "stored")])

    def test_tick_shows_the_time_and_what_is_left(self):
        self.copy("tests/runs/lease.py")
        self.quorate(
            "check lease.py",
            1,
            "time passes, now 1 s redis: lock expires in 2 s",
            "now 3 s client0: seconds_left = 1; redis: lock expires now",
        )

    def test_trap_continues_to_its_standstill_and_keeps_its_trace(self):
        self.copy("tests/runs/trap.py")
        sequel = "deliver worker1 -> lock0: take()"
        self.quorate("check trap.py --output json=r.json", 1, "after 2 steps", sequel, "the run stands still", WAITS)
        self.quorate("trace show r.json --load trap.py", 0, sequel, WAITS)
        self.quorate("trace convert r.json --load trap.py --to mermaid", 0, "6. take()")
        self.quorate("replay r.json --load trap.py", 0, "all 2 steps")

    def test_task_that_keeps_running_in_a_trap_is_not_waiting(self):
        model = self.copy("tests/runs/trap.py")
        model.write_text(model.read_text().replace(", until", ", sleep, until") + BYSTANDER)
        report = self.quorate("check trap.py", 1, "the same states repeat forever", WAITS)
        self.assertNotIn("await sleep", report)
