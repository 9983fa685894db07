"""Timers, deadlines, bounds and calls, each with a small model from `calls/` whose verdict depends on the rule."""

import json

from support import PYTHON, Case, long

HOLDS, VIOLATED, REFUSED, UNDECIDED = 0, 1, 2, 3
TIMED = "--timing '{mode=\"timed\",delay=0,tick_ms=1000}'"
BOUND = "timing(late=)"
CUT = "blocks a run, but a search without it proves"


class Calls(Case):
    def check(self, command: str, code: int, *texts: str, edits: dict[str, str] | None = None) -> str:
        name = command.split()[0]
        source = (PYTHON / "tests/calls" / name).read_text()
        for old, new in (edits or {}).items():
            self.assertIn(old, source)
            source = source.replace(old, new)
        self.write(name, f"from quorate import *\n{source}")
        return self.quorate(f"check {command} --threads 1 --max-states 50000", code, *texts)

    def test_a_timer_that_is_set_again_forever_need_not_fire(self) -> None:
        self.check("leaked_watchdog.py", VIOLATED, "all-finish is violated")
        self.check("slow_work_retry.py", VIOLATED, "finishes is violated")
        self.check("timer_set_again.py --verbose", VIOLATED, "the renewal of")
        self.check("timer_set_again.py", VIOLATED, "set again forever", edits={"self.parity ^= 1": "pass"})
        self.check("timer_set_again.py --search commuting", UNDECIDED, "a timer may be set again forever")
        self.check("timer_set_again.py --fairness strong", HOLDS)

    def test_a_deadline_that_stays_set_fires(self) -> None:
        self.check("deadline_poll.py", HOLDS)
        self.check("chain_beat.py --loss 1", HOLDS)
        busy = {"await sleep(1)": "pass", "@eventually": "@always_possible"}
        self.check("deadline_poll.py --timeouts 0", HOLDS, edits=busy)

    def test_the_budget_limits_only_timeouts_whose_answer_can_come(self) -> None:
        self.check("mute_twice_beat.py", VIOLATED, "never-bad is violated")
        self.check("slow_server.py", HOLDS, "at most 1 early timeout")
        self.check("slow_server.py --timeouts unlimited", VIOLATED, "finishes is violated")

    def test_the_bound_on_abandoned_calls_applies_only_to_repeated_ones(self) -> None:
        self.check("batch_undo.py", VIOLATED, "nothing-left is violated")
        for name in ("quorum_gap.py", "queue_poll.py", "retry.py"):
            self.assertNotIn(BOUND, self.check(name, HOLDS))

    def test_the_bound_cuts_the_search_and_is_named(self) -> None:
        # On this network the resend search cannot take the place of the bound.
        self.check("retry.py --network fifo --crashes '{total=1,in_flight=\"lost\"}'", UNDECIDED, BOUND)
        self.check("retry.py --network fifo --crashes 1", UNDECIDED, BOUND)
        loop = {"for n in range(5):": "n = -1\n        while (n := n + 1) < 5:"}
        self.check("quorum_gap.py --allow bound-reached", HOLDS, "up to a bound", edits=loop)
        self.assertNotIn(BOUND, self.check("quorum_gap.py", HOLDS, edits=loop))

    def test_the_bound_hides_no_client_that_retries_in_vain(self) -> None:
        self.check("retry.py --crashes '{total=1,of=[\"server\"],restart=false}'", VIOLATED, "may repeat that")
        self.check("retry.py --loss unlimited --timeouts 0", VIOLATED, "by a loop")
        mute = {"def ping": "async def ping", "return True": "await until(lambda: False)"}
        for options in ("", "--network fifo", TIMED):
            self.check(f"retry.py {options}", VIOLATED, "finishes is violated", edits=mute)

    def test_a_goal_before_which_every_run_is_cut_is_undecided(self) -> None:
        self.check(f"slow_server.py {TIMED}", UNDECIDED, BOUND, edits={"sleep(2)": "sleep(9)"})

    def test_the_search_for_an_answer_goes_past_many_other_nodes(self) -> None:
        self.check("mute_twice_beat.py", VIOLATED, "never-bad is violated", edits={"Clock.one()": "Clock.many(9)"})

    def test_the_copy_of_an_answer_resumes_no_other_call(self) -> None:
        self.check("echo_handler.py --duplicates 1", HOLDS)
        line = "self.bad = await api.ask(self.me.index) != self.me.index"
        loop = "n = 0\n        while (n := n + 1) < 3: self.bad |= await api.ask(n) != n"
        self.check("echo_handler.py --duplicates 1", HOLDS, edits={line: loop, "many(2)": "many(1)"})
        of_nodes = "n = api\n        while n: self.bad, n = await api.ask(n) != n, n == api and server"
        self.check("echo_handler.py --duplicates 1", HOLDS, edits={line: of_nodes, "many(2)": "many(1)"})
        symmetric = {".me.index": ".me", "many(2)": "many(2, symmetric=True)"}
        self.check("echo_handler.py --duplicates 1 --reduce symmetry", HOLDS, edits=symmetric)

    def test_each_task_of_a_handler_gets_its_turn(self) -> None:
        self.check("starved_handler.py", HOLDS)
        self.check("starved_read.py --network fifo", HOLDS)

    def test_a_ready_task_runs_before_time_passes(self) -> None:
        self.check(f"timed_flag_spawn.py {TIMED}", HOLDS)

    def test_cancelled_tasks_do_not_pile_up(self) -> None:
        self.check("cancelled_pile.py", HOLDS)
        self.check("cancelled_pile.py", HOLDS, edits={"await sleep(10)": "try: await sleep(10)\n        finally: pass"})

    def test_a_cancelled_receive_takes_no_message(self) -> None:
        self.check("dead_receive.py", HOLDS)

    def test_a_write_of_a_closed_connection_can_undo_a_later_one(self) -> None:
        self.check("old_connection_late.py --partitions 1", VIOLATED, "gone is violated")

    def test_a_blocked_run_is_no_counterexample_to_what_holds_without_the_assumption(self) -> None:
        self.check("assume_eventually.py --assume small", HOLDS, f"{CUT} finishes, not-stuck, can-finish")

    def test_no_note_is_about_cut_runs_if_no_run_can_wait_for_what_is_cut(self) -> None:
        safety = {"@eventually": "@always", "return client.done": "return client.n < 2"}
        guard = {"@assumption": "@assumption(guard=True)", "choose(1, 2)": "choose(1, 2); self.n = n"}
        fault = {"client.n < 2": "client.up"}
        for options, edits in ("--property finishes", safety), ("", guard), ("--crashes 1", fault):
            self.assertNotIn(CUT, self.check(f"assume_eventually.py --assume small {options}", HOLDS, edits=edits))

    def test_a_run_that_needs_what_a_guard_forbids_is_stuck(self) -> None:
        guard = {"@assumption": "@assumption(guard=True)"}
        self.check("assume_eventually.py --assume small", VIOLATED, "not-stuck is violated", edits=guard)

    def test_an_action_that_is_not_fair_need_not_happen(self) -> None:
        self.check("batch.py", VIOLATED, "flushed is violated after 2 steps")
        self.check("batch.py -p linger=true", HOLDS)
        self.check("batch.py --search commuting", UNDECIDED, "is not fair")
        self.check("hold_and_wait.py --keep-going", VIOLATED, "not-stuck is violated", "all-end is violated")
        self.check("hold_and_wait.py -p ordered=true", HOLDS)
        self.check("hold_and_wait.py --property all-end", HOLDS, edits={"@eventually": "@always_possible"})
        self.check("batch.py", REFUSED, "`fair` is True or False", edits={"fair=False": "fair='weak'"})

    def test_a_connection_can_close_before_the_task_with_its_last_answer_continues(self) -> None:
        self.check("answer_then_close.py --crashes '{total=1,of=[\"server\"]}'", VIOLATED, "is-connected is violated")
        self.check("answer_then_close.py", HOLDS)

    def test_a_call_in_a_field_is_done_before_its_task_continues(self) -> None:
        self.check("done_window.py", VIOLATED, "loaded is violated")
        self.check("done_window.py", HOLDS, edits={"return self.value if": "return self.loading.result() if"})

    @long
    def test_a_call_after_a_restart_can_overtake_the_old_connection(self) -> None:
        for model, name in (("own_zombie.py", "drained"), ("old_write.py", "is-newest")):
            self.check(model, HOLDS)
            for network in ("unordered", "fifo"):
                options = f"--crashes '{{total=1,of=[\"worker\"]}}' --network {network}"
                self.check(f"{model} {options}", VIOLATED, f"{name} is violated")

    def test_the_search_for_the_point_of_no_return_makes_a_bounded_number_of_calls(self) -> None:
        many_of_handlers = {"self.value + 1": "self.value * 3 + digit", "< 12": "< 3**20", "many(6)": "many(1)"}
        for edits in ({}, {**many_of_handlers, "sum(it.value for it in counters) >= 0 and ": ""}):
            printed = self.check("inevitable.py --output json", VIOLATED, edits=edits)
            (found,) = (it for it in json.loads(printed)["checks"][0]["properties"] if it["name"] == "whole")
            self.assertLess(found["trace"]["no_return"]["unknown"], 20_000)
