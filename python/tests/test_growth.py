"""Growth of models in Python: `check --grow`, beside the checks of `--against`, and beside a long check."""

import json
import re
import signal
import subprocess

from support import long
from test_neighbours import AGAINST, ONE_MORE, SHOP, Shop

RESTARTS = """
    from quorate import Node, always, durable

    class Shop(Node):
        starts = durable(0)

        def start(self):
            self.starts += 1
            self.save()
            self.set_timer(self.open)

        def open(self):
            pass

    shop = Shop.one()

    @always
    def fresh():
        assert shop.starts <= 1
"""
# Many counters have too many states. The deviation shows only there.
COUNTERS = """
    from quorate import Node, action, always, deviation, param

    COUNT = param("counters", 1, high=14)
    EAGER = deviation("eager", breaks="bounded")

    class Counter(Node):
        count = 0

        @action
        def add(self):
            if self.count < 3 or EAGER and COUNT > 13:
                self.count += 1

    counters = Counter.many(COUNT)

    @always
    def bounded():
        assert counters[0].count <= 3
"""
# Each start of this model leaves a line in a file. It has thousands of instances within three steps.
MANY_PARAMETERS = """
    from quorate import Node, always, param

    VALUES = [param(f"p{number}", 1, 0, 9) for number in range(10)]
    with open("loads.txt", "a") as loads:
        print(VALUES, file=loads)

    class Adder(Node):
        total = 0

        def start(self):
            self.set_timer(self.add)

        def add(self):
            self.total = sum(VALUES)

    adder = Adder.one()

    @always
    def small():
        assert adder.total < 1000
"""


class Growth(Shop):
    def test_a_model_grows_and_its_spec_names_its_file(self) -> None:
        self.versions(ONE_MORE)
        command = "quorate check shop.py -p buyers=3 --property not-oversold"
        self.quorate("check shop.py --grow=1 --output spec=specs/grown.toml", 1, command)
        self.quorate("check specs/grown.toml", 0)

    def test_a_regression_two_steps_from_the_check_is_found(self) -> None:
        self.versions(("<= 9", "<= 2"), base=RESTARTS.replace("<= 1", "<= 9"))
        self.quorate(f"check shop.py {AGAINST} --deny missed", 1, "fresh is now violated with 2 crashes")

    def test_a_new_value_is_not_blamed_for_a_fault_that_the_base_fails_too(self) -> None:
        self.versions(
            ("import Node", "import param, Node"), ("Shop.one()", 'Shop.one()\n    param("spare", 0)'), base=RESTARTS
        )
        self.quorate(f"check shop.py {AGAINST} --deny missed", 0, "the base violates fresh there")

    def test_a_variant_is_told_how_much_more_it_survives(self) -> None:
        self.versions(("<= 1", "<= 2"), base=RESTARTS)
        head = 'protocol = "../shop.py"\n[[check]]\nname = "one"\n'
        self.write("quorate.toml", "")
        self.write("specs/shop.toml", head)
        self.write("original/checks.toml", f'{head}faults.crashes = 1\nexpect.fresh = "violated"')
        self.quorate(f"check {AGAINST}", 0, "fresh holds with a crash, and not with 2 crashes")

    def test_a_proof_that_has_become_undecided_is_a_change(self) -> None:
        self.versions(('"buyers", 2', '"buyers", 4'), base=SHOP)
        command = f"check shop.py {AGAINST} --max-states 5 --work 0"
        self.assertNotIn("UNNOTICED", self.quorate(command, 3, "not-oversold held, and is now undecided"))

    def test_the_title_counts_the_undecided_neighbours(self) -> None:
        self.versions(("sold < LIMIT", "sold + 1 <= LIMIT"))
        [edit] = json.loads(self.quorate(f"check shop.py {AGAINST} --work 0 --output json", 0))["against"]["edits"]
        self.assertRegex(edit["title"], r"(\d+) of \1 neighbours stayed undecided")

    def test_loading_an_instance_counts_as_work(self) -> None:
        self.model(MANY_PARAMETERS)
        self.quorate("check model.py --grow --work 1", 0, "--work")
        instances = set((self.folder / "loads.txt").read_text().splitlines())
        self.assertIn(len(instances), range(2, 16))

    def test_a_growth_names_the_limit_that_has_ended_its_searches(self) -> None:
        self.model(COUNTERS)
        printed = self.quorate("check model.py --grow --search full --max-states 30", 0, "--max-states")
        self.assertNotIn("--work", printed)

    def test_a_new_fault_is_named_with_the_options_that_the_model_gives_it(self) -> None:
        self.model(RESTARTS + '\n    from quorate import faults\n    faults(crashes={"total": 0, "restart": False})\n')
        self.quorate("check model.py --grow=1", 0, "a crash (crashes = { total = 1, restart = false })")
        self.quorate("check model.py --crashes 1", 1)

    def test_an_interrupted_growth_blames_no_limit(self) -> None:
        self.model(MANY_PARAMETERS)
        loads = self.folder / "loads.txt"
        process = self.start("check model.py --grow=9 --work 100000", stdout=subprocess.PIPE)
        self.wait_until(lambda: loads.exists() and len(set(loads.read_text().splitlines())) > 2)

        process.send_signal(signal.SIGTERM)
        printed = process.stdout.read()
        self.assertEqual(process.wait(), 130)
        self.assertIn("it was interrupted", printed)
        self.assertNotIn("--work", printed)

    def test_variables_apply_to_a_growth_as_their_options_do(self) -> None:
        self.versions(ONE_MORE)
        self.env["QUORATE_OUTPUT"] = "json=grown.json"
        self.quorate("check shop.py --grow=1", 1)
        self.assertIn("buyers=3", (self.folder / "grown.json").read_text())

        del self.env["QUORATE_OUTPUT"]
        self.quorate("check shop.py --grow=1 --artifacts found", 2, "--grow")
        self.env["QUORATE_ARTIFACTS"] = "found"
        self.quorate("check shop.py --grow=1", 2, "--grow")

    def test_a_comment_at_the_end_of_a_line_is_no_edit(self) -> None:
        self.versions(("LIMIT = 2", "LIMIT = 2  # what the shelf holds"))
        self.assertNotIn("UNNOTICED", self.quorate(f"check shop.py {AGAINST}", 0, "1 unchanged"))

        self.versions(("LIMIT = 2", 'LIMIT, MARK = 2, "# new"'), base=SHOP.replace("sold = 0", "sold = 0  # old"))
        self.quorate(f"check shop.py {AGAINST} --work 0", 0, "UNNOTICED")

    @long
    def test_a_partial_result_is_about_an_open_property_and_keeps_the_faults(self) -> None:
        self.model(COUNTERS + "\n    @always\n    def idle():\n        assert counters[0].count == 0\n")
        command = "check model.py -p counters=14 --crashes 1 --keep-going --search full --max-states 9000000"
        printed = self.quorate(f"{command} --output json", 1)
        self.assertRegex(printed, r"first \d+ steps are multiplied by \d+ with crashes")

        [partial] = re.findall(r'partial result: [^"]*', printed)[:1]
        self.assertRegex(partial, r"^partial result: bounded holds with counters = \d+(;|$)")

    @long
    def test_a_long_check_names_a_smaller_instance_and_stays_undecided(self) -> None:
        self.model(COUNTERS)
        printed = self.quorate("check model.py -p counters=14 --max-states 9000000 --output json", 3)
        self.assertRegex(printed, r"partial result: bounded holds with counters = \d+; the deviation eager is")
