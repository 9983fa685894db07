"""`check --against` looks beside the checks for what an edit breaks, and blames a line only with evidence."""

import json
import os
import shutil
import textwrap
import unittest

from support import Case, long
from test_account import Reports
from test_against import Repository

ALL_CHECKS = bool(os.environ.get("QUORATE_TEST_ALL_CHECKS"))
AGAINST = "--against old/shop.py"
slow = unittest.skipUnless(ALL_CHECKS, "`.ci/long protocols` runs it")

SHOP = """
    from quorate import Node, always, param

    LIMIT = 2


    class Shop(Node):
        sold = 0

        def buy(self):
            if self.sold < LIMIT:
                self.sold += 1


    class Buyer(Node):
        def start(self):
            shop.buy()


    shop, buyers = Shop.one(), Buyer.many(param("buyers", 2, high=4))


    @always
    def not_oversold():
        assert shop.sold <= LIMIT
"""
READS_SHELF = 'LIMIT, SHELF = 2, int(open("shelf.txt").read())'
ONE_MORE = ("sold < LIMIT", "sold <= LIMIT")


class Shop(Reports):
    def versions(self, *edits, base=SHOP):
        self.write("old/shop.py", base)
        for old, new in edits:
            self.assertIn(old, base)
            base = base.replace(old, new)
        self.write("shop.py", base)

    def against(self, options, code, time="80s"):
        options += f" --neighbour-time {time}"
        return json.loads(self.quorate(f"check shop.py {AGAINST} {options} --output json", code))["against"]


class Neighbours(Shop):
    def test_a_broken_neighbour_is_in_every_format_and_the_result_is_not_plain(self):
        self.versions(ONE_MORE)
        reports = self.reports(f"check shop.py {AGAINST}", 0)
        title = "no check notices this edit, but not-oversold is now violated with buyers = 3"
        self.assert_in_every_format(reports, title, "params.buyers = 3")
        self.assertRegex(reports["text"], r"result: 1 property holds .*, with 1 warning\n$")
        self.assertIn("# quorate: every verdict is as expected, with 1 warning", reports["markdown"])
        self.assertIn("::warning file=shop.py,line=10,", reports["github"])

    def test_a_denied_neighbour_fails_as_a_violation_does(self):
        self.versions(ONE_MORE)
        reports = self.reports(f"check shop.py {AGAINST} --deny missed", 1)
        self.assertIn("result: failed, because missed is denied", reports["text"])
        self.assertIn("missed is denied", reports["junit"])
        self.assertIn("::error file=shop.py,line=10,", reports["github"])

    @long
    def test_the_check_to_add_fails_with_the_edit_and_passes_without(self):
        self.versions(ONE_MORE)
        self.write("spec.toml", self.against("", 0)["edits"][0]["regression"]["spec"].replace("../", ""))
        self.quorate("check spec.toml", 1, "not-oversold is violated")
        self.versions()
        self.quorate("check spec.toml", 0, "1 as expected")

    @long
    def test_a_harmless_edit_is_unnoticed_and_breaks_nothing(self):
        self.versions(("sold < LIMIT", "sold + 1 <= LIMIT"))
        [edit] = self.against("", 0)["edits"]
        self.assertEqual((edit["title"], edit.get("regression")), ("shop.py: no check notices this edit", None))
        self.assertGreater(edit["neighbours"]["cleared"], 2)
        self.assertEqual(edit["neighbours"]["undecided"], 0)
        [edit] = self.against("", 0, time="0")["edits"]
        self.assertEqual(edit["neighbours"]["cleared"], 0)
        self.assertGreater(edit["neighbours"]["undecided"], 2)

    def test_a_violation_that_the_base_has_too_is_not_reported(self):
        self.versions(("sold <= LIMIT:", "sold < LIMIT + 1:"), base=SHOP.replace(*ONE_MORE))
        self.assertNotIn("regression", self.against("", 0)["edits"][0])

    @long
    def test_a_comment_and_a_caught_edit_need_no_neighbours(self):
        self.versions(("LIMIT = 2\n", "# In stock.\n    LIMIT = 2\n"))
        self.assertEqual(self.against("", 0)["edits"], [])
        self.versions(ONE_MORE)
        self.assertEqual(self.against("-p buyers=3", 1)["edits"], [])

    def test_a_changed_data_file_is_an_edit(self):
        self.versions(base=SHOP.replace("sold < LIMIT", "sold < SHELF").replace("LIMIT = 2", READS_SHELF))
        self.write("old/shelf.txt", "2")
        self.write("shelf.txt", "2")
        self.assertEqual(self.against("", 0)["edits"], [])
        self.write("shelf.txt", "3")
        self.assertEqual(self.against("", 0)["edits"][0]["regression"]["difference"], "buyers = 3")

    def test_a_check_with_an_expected_violation_has_neighbours_for_what_holds(self):
        self.versions(ONE_MORE, base=f"{SHOP}\n    @always\n    def unsold():\n        assert not shop.sold\n")
        expect = '{ unsold = "violated", not-oversold = "holds" }'
        self.write("spec.toml", f'protocol = "shop.py"\n[[check]]\nname = "two"\nexpect = {expect}')
        missed = "not-oversold is now violated with buyers = 3"
        self.quorate(f"check spec.toml {AGAINST} --neighbour-time 80s", 0, missed, 'unsold = "violated"')

    def test_a_line_that_begins_with_a_division_is_code(self):
        self.versions(("// 2", "// 1"), base=SHOP.replace("sold < LIMIT", "sold < (4\n                // 2)"))
        self.assertEqual(self.against("", 0)["edits"][0]["regression"]["difference"], "buyers = 3")

    def test_a_check_that_stops_at_a_violation_does_not_stand_for_a_neighbour(self):
        self.versions(ONE_MORE, base=f"{SHOP}\n    @always\n    def few():\n        assert len(buyers) < 3\n")
        three = '[[check]]\nname = "three"\nparams.buyers = 3\nexpect.few = "violated"'
        self.write("spec.toml", f'protocol = "shop.py"\n[[check]]\nname = "two"\n{three}')
        self.quorate(f"check spec.toml {AGAINST} --neighbour-time 80s", 0, "is now violated with buyers = 3")

    def test_a_violation_of_a_renamed_property_does_not_clear_a_neighbour(self):
        self.versions(ONE_MORE, ("not_oversold", "within_limit"))
        printed = self.quorate(f"check shop.py {AGAINST} --neighbour-time 80s", 0)
        self.assertNotIn("The edit breaks no property", printed)

    def test_one_more_fault_is_a_neighbour(self):
        self.versions(("sold <= LIMIT", "sold <= len(buyers)"), base=SHOP.replace("LIMIT = 2", "LIMIT = 9"))
        self.assertEqual(self.against("", 0)["edits"][0]["regression"]["difference"], "a crash of buyer")


class WeakSpecs(Case):
    """With a spec of `weak` and only these properties, a fork passes all checks despite each of the mistakes."""

    PROPERTIES = {
        "paxos": "agreement chosen carried-over rivals",
        "raft": "election-safety leader-completeness state-machine-safety committed next-leader-commits",
        "redlock": "mutual-exclusion keys-freed contention handover",
    }

    def assert_found(self, name, old, new, violated):
        fork = self.copy(f"../models/python/{name}.py", "old")
        model, spec = self.copy(fork), self.copy(f"tests/weak/{name}.toml")
        check = f"check {spec.name}" + "".join(f" --property {it}" for it in self.PROPERTIES[name].split())
        self.assertEqual(model.read_text().count(old), 1)
        model.write_text(model.read_text().replace(old, new))
        selection = "" if ALL_CHECKS else "--name 'one term'"
        command = f"{check} {selection} --against old/{model.name} --neighbour-time 80s --output json"
        [edit] = json.loads(self.quorate(command, 0))["against"]["edits"]
        [verdict] = edit["regression"]["verdicts"]
        self.assertEqual((verdict["property"], verdict["before"], verdict["after"]), (violated, "holds", "violated"))
        if ALL_CHECKS:
            spec.write_text(f"{spec.read_text()}\n{edit['regression']['spec']}")
            added = f"{check} --name ', with {edit['regression']['difference']}'"
            self.quorate(added, 1, f"{violated} is violated")
            shutil.copy(fork, model)
            self.quorate(added, 0, "1 as expected")

    @slow
    def test_a_follower_that_does_not_save(self):
        old = "self.log[start:] = [entry]"
        self.assert_found("raft", f"{old}\n            self.save()", old, "leader-completeness")

    @long
    def test_half_as_a_majority(self):
        self.assert_found("raft", "// 2 + 1", "// 2", "election-safety")

    @slow
    def test_the_oldest_vote(self):
        self.assert_found("paxos", "max(votes)", "min(votes)", "agreement")

    @slow
    def test_a_release_without_a_comparison(self):
        old = 'compare_and_delete("lock", self.me)'
        self.assert_found("redlock", old, 'delete("lock")', "mutual-exclusion")


class Blame(Shop):
    def test_an_undo_that_raises_is_no_cure(self):
        split = ("LIMIT = 2", "FOR_SALE = 2\n    IN_STOCK = 1"), ("< LIMIT", "< FOR_SALE"), ("<= LIMIT", "<= IN_STOCK")
        self.versions(*split)
        [change] = self.against("", 1)["changes"]
        self.assertEqual(change["place"], {"file": "shop.py", "line": 25, "guess": False})
        self.assertNotIn("NameError", change["sentence"])

    def test_two_edits_that_each_break_it_are_a_guess(self):
        self.versions(("+= 1", "+= 3"), ("<= LIMIT", "< LIMIT"))
        self.assertTrue(self.against("", 1)["changes"][0]["place"]["guess"])


class Renames(Repository):
    def test_a_renamed_model_is_followed(self):
        self.git("mv", "demo.py", "counter.py")
        self.edit(("        self.save()\n", ""), file="counter.py")
        [change] = self.changes("counter.py --crashes 1 --against HEAD")
        line = self.line("self.number = new", "counter.py")
        self.assertEqual(change["place"], {"file": "counter.py", "line": line, "guess": False})

    def test_a_base_that_imports_an_edited_module_from_the_working_tree_is_not_compared(self):
        self.write("src/rules.py", "LIMIT = 2")
        self.write("shop/model.py", SHOP.replace("LIMIT = 2", "from rules import LIMIT"))
        self.commit()
        self.env["PYTHONPATH"] = str(self.folder / "src")
        self.assertNotIn("not compared", self.quorate("check shop/model.py --against HEAD", 0))
        self.write("src/rules.py", "LIMIT = 3")
        self.quorate("check shop/model.py --against HEAD", 0, "the base would read the edited")

    def test_a_renamed_module_is_followed(self):
        head, tail = textwrap.dedent(SHOP).split("class Buyer")
        self.write("shop/store.py", head)
        self.write("shop/model.py", f"from store import *\nclass Buyer{tail}")
        self.commit()
        self.git("mv", "shop/store.py", "shop/market.py")
        self.edit(("from store", "from market"), file="shop/model.py")
        self.edit(ONE_MORE, file="shop/market.py")
        [change] = self.changes("shop/model.py -p buyers=3 --against HEAD")
        self.assertEqual(change["place"], {"file": "shop/market.py", "line": 10, "guess": False})
