"""Ordinary protocols whose timers resend without a bound."""

from support import Case

FAULTS = "--crashes 1 --loss 1"


class Resends(Case):
    def decided(self, model: str, options: str, code: int) -> set[str]:
        """The verdicts of a check, each once."""
        self.copy(f"tests/resends/{model}.py")
        return set(self.verdicts(f"check {model}.py {options}", code).values())

    def test_the_default_search_proves_the_alternating_bit(self) -> None:
        self.assertEqual(self.decided("stop_and_wait", f"-p numbers=2 --network fifo {FAULTS}", 0), {"holds"})

    def test_correct_protocols_hold(self) -> None:
        sizes = {"stop_and_wait": "", "commit": "-p members=2", "pair": "-p clients=2", "heartbeats": ""}
        for model, options in sizes.items():
            with self.subTest(model):
                verdicts = self.decided(model, f"{options} {FAULTS} --search resend", 0)
                self.assertEqual(verdicts - {"reachable"}, {"holds"})

    def test_protocols_that_need_order_fail_without_it(self) -> None:
        for model, options in [("stop_and_wait", "-p numbers=2 --property in-order"), ("pair", "")]:
            with self.subTest(model):
                self.copy(f"tests/resends/{model}.py")
                self.quorate(f"check {model}.py {options} --network unordered --search resend", 1, "is violated")

    def test_resending_in_vain_is_a_loop_a_deadlock_and_a_trap(self) -> None:
        self.copy("tests/resends/stop_and_wait.py")
        verdicts = self.verdicts("check stop_and_wait.py --deviation one-ack --loss 1 --search resend", 1)
        violated = {name for name, verdict in verdicts.items() if verdict == "violated"}
        self.assertEqual(violated, {"finishes", "never-stuck", "can-finish"})

    def test_a_deep_loop_is_found_along_the_path_of_the_graph(self) -> None:
        options = f"--deviation one-ack --property ends {FAULTS} --search resend --max-states 400000"
        self.assertIn("violated", self.decided("commit", options, 1))

    def test_unlimited_loss_needs_strong_fairness(self) -> None:
        options = "--property finishes --loss unlimited --search resend"
        self.assertIn("violated", self.decided("stop_and_wait", options, 1))
        self.assertEqual(self.decided("stop_and_wait", f"{options} --fairness strong", 0), {"holds"})
