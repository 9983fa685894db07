"""`check --against` looks beside the checks for what an edit breaks, and blames a line only with evidence."""

import json
import shutil
import textwrap

from effort import IS_NIGHTLY
from support import Case, long
from test_account import Reports
from test_against import Repository

AGAINST = "--against old/shop.py"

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
# A liveness property that the base violates. A violated safety property would excuse the whole instance.
UNSOLD = SHOP.replace("always, ", "always, no_deadlock, ")
UNSOLD += "\n    @no_deadlock\n    def unsold():\n        assert not shop.sold\n"
SPARE = ("LIMIT = 2", 'LIMIT, SPARE = 2, param("spare", 0, high=1)'), ("sold += 1", "sold += 1 + SPARE * 2")

ELECTION = """
    from quorate import Node, always, param, send

    N = param("voters", 3)


    class Voter(Node):
        has_voted = False

        def ask(self):
            if not self.has_voted:
                self.has_voted = True
                send(self.sender.vote())


    class Candidate(Node):
        votes = frozenset()

        def start(self):
            for voter in voters:
                send(voter.ask())

        def vote(self):
            self.votes |= {self.sender}


    voters, candidates = Voter.many(N), Candidate.many(2)


    @always
    def one_winner():
        assert sum(len(it.votes) > N // 2 for it in candidates) <= 1
"""
ELECTION_SPEC = """
    protocol = "../vote.py"
    [[check]]
    name = "plain"
    [[check]]
    name = "copies"
    network = "duplicating"
"""


class Networks(Case):
    def missed(self, *edits):
        """The line about the neighbour that these edits break."""
        self.write("specs/vote.toml", ELECTION_SPEC)
        self.write("old/vote.py", ELECTION)
        source = ELECTION
        for old, new in edits:
            source = source.replace(old, new)
        self.write("vote.py", source)

        printed = self.quorate("check --name plain --against old/vote.py --neighbour-time 1h", 1)
        return next(line for line in printed.splitlines() if line.startswith("MISSED"))

    def test_a_run_without_a_duplicate_keeps_the_network_of_its_check(self):
        self.assertRegex(self.missed(("> N // 2", ">= 2")), "violated with voters = 4$")

    def test_a_run_with_a_duplicate_names_that_network(self):
        counts = ("self.votes |= {self.sender}", "self.votes |= {min(len(self.votes), 1)}")
        self.assertRegex(self.missed(counts), "violated with a duplicating network$")


class Shop(Reports):
    def versions(self, *edits, base=SHOP):
        self.write("old/shop.py", base)
        for old, new in edits:
            self.assertIn(old, base)
            base = base.replace(old, new)
        self.write("shop.py", base)

    def against(self, options, code, time="1h"):
        options += f" --neighbour-time {time}"
        return json.loads(self.quorate(f"check shop.py {AGAINST} {options} --output json", code))["against"]


class Neighbours(Shop):
    def test_a_broken_neighbour_is_in_every_format_and_fails_unless_it_is_allowed(self):
        self.versions(ONE_MORE)
        reports = self.reports(f"check shop.py {AGAINST} --neighbour-time 1h", 1)
        title = "no check notices this edit, but not-oversold is now violated with buyers = 3"
        self.assert_in_every_format(reports, title, "params.buyers = 3")
        self.assertIn("result: failed, because an edit breaks a property in another instance", reports["text"])
        self.assertIn("::error file=shop.py,line=10,", reports["github"])
        self.quorate(f"check shop.py {AGAINST} --neighbour-time 1h --allow missed", 0, title)

    def test_a_denied_neighbour_fails_as_a_violation_does(self):
        self.versions(ONE_MORE)
        reports = self.reports(f"check shop.py {AGAINST} --neighbour-time 1h --deny missed", 1)
        self.assertIn("result: failed, because missed is denied", reports["text"])
        self.assertIn("missed is denied", reports["junit"])
        self.assertIn("::error file=shop.py,line=10,", reports["github"])

    @long
    def test_the_check_to_add_fails_with_the_edit_and_passes_without(self):
        self.versions(ONE_MORE)
        self.write("spec.toml", self.against("", 1)["edits"][0]["regression"]["spec"].replace("../", ""))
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

    def test_a_violation_that_the_base_has_too_is_listed_and_does_not_count(self):
        self.versions(("sold <= LIMIT:", "sold < LIMIT + 1:"), base=SHOP.replace(*ONE_MORE))
        [edit] = self.against("", 0)["edits"]
        self.assertNotIn("regression", edit)
        reasons = {it["difference"]: it["reason"] for it in edit["uncounted"]}
        self.assertEqual(reasons["buyers = 3"], "the base violates not-oversold there")

    def test_an_instance_in_which_the_base_is_unsafe_is_no_regression(self):
        few = "\n    @always\n    def few():\n        assert shop.sold < 2 or len(buyers) < 3\n"
        self.versions(ONE_MORE, base=SHOP + few)
        for keys in ("", 'properties = ["not-oversold"]'):
            self.write("spec.toml", f'protocol = "shop.py"\n[[check]]\nname = "two"\nparams.buyers = 2\n{keys}')
            printed = self.quorate(f"check spec.toml {AGAINST} --neighbour-time 1h", 1, "the base violates few there")
            self.assertNotIn("violated with buyers", printed)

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
        self.assertEqual(self.against("", 1)["edits"][0]["regression"]["difference"], "buyers = 3")

    def test_a_check_with_an_expected_violation_has_neighbours_for_what_holds(self):
        self.versions(ONE_MORE, base=UNSOLD)
        expect = '{ unsold = "violated", not-oversold = "holds" }'
        self.write("spec.toml", f'protocol = "shop.py"\n[[check]]\nname = "two"\nexpect = {expect}')
        missed = "not-oversold is now violated with buyers = 3"
        self.quorate(f"check spec.toml {AGAINST} --neighbour-time 1h", 1, missed, 'unsold = "violated"')

    def test_a_line_that_begins_with_a_division_is_code(self):
        self.versions(("// 2", "// 1"), base=SHOP.replace("sold < LIMIT", "sold < (4\n                // 2)"))
        self.assertEqual(self.against("", 1)["edits"][0]["regression"]["difference"], "buyers = 3")

    def test_a_check_that_stops_at_a_violation_does_not_stand_for_a_neighbour(self):
        self.versions(ONE_MORE, base=UNSOLD.replace("unsold", "few").replace("not shop.sold", "len(buyers) < 3"))
        three = '[[check]]\nname = "three"\nparams.buyers = 3\nexpect.few = "violated"'
        self.write("spec.toml", f'protocol = "shop.py"\n[[check]]\nname = "two"\n{three}')
        self.quorate(f"check spec.toml {AGAINST} --neighbour-time 1h", 1, "is now violated with buyers = 3")

    def test_a_violation_of_a_renamed_property_is_reported(self):
        self.versions(ONE_MORE, ("not_oversold", "within_limit"))
        missed = "the new property within-limit is violated with buyers = 3"
        self.quorate(f"check shop.py {AGAINST} --neighbour-time 1h --deny missed", 1, missed)

    def test_one_more_fault_is_a_neighbour(self):
        self.versions(("sold <= LIMIT", "sold <= len(buyers)"), base=SHOP.replace("LIMIT = 2", "LIMIT = 9"))
        self.assertEqual(self.against("", 1)["edits"][0]["regression"]["difference"], "a crash of buyer")


class NewFeatures(Shop):
    CHECK = f"check spec.toml {AGAINST} --neighbour-time 1h --deny missed"
    SPEC = 'protocol = "shop.py"\n[[check]]\nname = "two"\n'

    def test_a_new_parameter_is_tried_first_and_its_violation_fails(self):
        self.versions(ONE_MORE, *SPARE)
        [edit] = self.against("--deny missed", 1)["edits"]
        regression = edit["regression"]
        self.assertEqual((regression["difference"], regression["new_feature"]), ("spare = 1", True))
        self.assertIn("not-oversold is violated with spare = 1, which is new", edit["title"])

    def test_a_new_value_is_a_new_feature(self):
        self.versions(("high=2", "high=3"), ONE_MORE, base=SHOP.replace("high=4", "high=2"))
        self.assertTrue(self.against("", 1)["edits"][0]["regression"]["new_feature"])

    def test_the_spec_declares_a_value_that_is_unsafe_on_purpose(self):
        self.versions(*SPARE)
        expect = 'expect.not-oversold = "violated"'
        self.write("spec.toml", self.SPEC)
        self.quorate(self.CHECK, 1, "params.spare = 1", expect, "`assert CONDITION")
        one = '[[check]]\nname = "one"\nparams.buyers = 1\n'
        self.write("spec.toml", f'{self.SPEC}{one}[[check]]\nname = "unsafe"\nparams.spare = 1\n{expect}')
        self.assertNotIn("UNNOTICED", self.quorate(self.CHECK, 0, "`unsafe` expects it"))

    def test_the_model_refuses_a_value_that_is_unsafe_on_purpose(self):
        self.versions(*SPARE, ("class Shop", 'assert not SPARE, "there is none"\n\n    class Shop'))
        self.write("spec.toml", self.SPEC)
        self.assertNotIn("MISSED", self.quorate(self.CHECK, 0))


class KnownFailures(Shop):
    """The original oversells with three buyers or more. One of its checks has a deviation that the variant lacks."""

    CHECK = f"check {AGAINST} --neighbour-time 1h"

    def setUp(self):
        super().setUp()
        head, expect = 'protocol = "../shop.py"\n', 'expect.not-oversold = "violated"\n'
        known = "".join(f'[[check]]\nname = "{count} buyers"\nparams.buyers = {count}\n{expect}' for count in (3, 4))
        self.write("quorate.toml", "")
        self.write("original/checks.toml", f'{head}{known}[[check]]\nname = "bug"\ndeviations = ["gone"]\n{expect}')
        self.spec = self.write("specs/shop.toml", f'{head}[[check]]\nname = "two"\n')
        self.versions(("sold <= LIMIT:", "sold < LIMIT or len(buyers) == 4:"), base=SHOP.replace(*ONE_MORE))

    def test_the_report_says_which_the_variant_passes_and_the_exit_code_stays(self):
        texts = "passes 1 and still fails 1", "now holds, in `3 buyers`", "still violated, in `4 buyers`"
        self.quorate(self.CHECK, 0, *texts, 'name = "survives: 4 buyers"')

    def test_the_printed_check_requires_it(self):
        passed, failed = json.loads(self.quorate(f"{self.CHECK} --output json", 0))["against"]["known_failures"]
        self.spec.write_text(self.spec.read_text() + passed["spec"])
        self.quorate(self.CHECK, 0, "of 1 instance that the original fails, the variant still fails 1")
        self.spec.write_text(self.spec.read_text() + failed["spec"])
        self.quorate("check", 1, "not-oversold is violated")


class WeakSpecs(Case):
    """With a spec of `weak` and only these properties, a fork passes all checks despite each of the mistakes."""

    PROPERTIES = {
        "paxos": "agreement chosen carried-over rivals",
        "raft": "election-safety leader-completeness state-machine-safety committed next-leader-commits",
        "redlock": "mutual-exclusion keys-freed contention handover",
    }

    def assert_found(self, name, old, new, violated, takes_all=True):
        fork = self.copy(f"../models/python/{name}.py", "old")
        model, spec = self.copy(fork), self.copy(f"tests/weak/{name}.toml")
        check = f"check {spec.name}" + "".join(f" --property {it}" for it in self.PROPERTIES[name].split())
        self.assertEqual(model.read_text().count(old), 1)
        model.write_text(model.read_text().replace(old, new))
        selection = "" if takes_all else "--name 'one term'"
        time = "80s" if takes_all else "1h"
        command = f"{check} {selection} --against old/{model.name} --neighbour-time {time} --output json"
        [edit] = json.loads(self.quorate(command, 1))["against"]["edits"]
        [verdict] = edit["regression"]["verdicts"]
        self.assertEqual((verdict["property"], verdict["before"], verdict["after"]), (violated, "holds", "violated"))
        if takes_all:
            spec.write_text(f"{spec.read_text()}\n{edit['regression']['spec']}")
            added = f"{check} --name ', with {edit['regression']['difference']}'"
            self.quorate(added, 1, f"{violated} is violated")
            shutil.copy(fork, model)
            self.quorate(added, 0, "1 as expected")

    @long
    def test_a_follower_that_does_not_save(self):
        old = "self.log[start:] = [entry]"
        self.assert_found("raft", f"{old}\n        self.save()", old, "leader-completeness")

    @long
    def test_half_as_a_majority(self):
        self.assert_found("raft", "// 2 + 1", "// 2", "election-safety", takes_all=IS_NIGHTLY)

    @long
    def test_the_oldest_vote(self):
        self.assert_found("paxos", "max(votes)", "min(votes)", "agreement")

    @long
    def test_a_release_without_a_comparison(self):
        old = 'compare_and_delete("lock", token)'
        self.assert_found("redlock", old, 'delete("lock")', "mutual-exclusion")


class Blame(Shop):
    def test_an_undo_that_raises_is_no_cure(self):
        split = ("LIMIT = 2", "FOR_SALE = 2\n    IN_STOCK = 1"), ("< LIMIT", "< FOR_SALE"), ("<= LIMIT", "<= IN_STOCK")
        self.versions(*split)
        [change] = self.against("", 1)["changes"]
        self.assertEqual(change["place"], {"file": "shop.py", "line": 25, "guess": False})
        self.assertNotIn("NameError", change["sentence"])

    def assert_unblamed(self, lines):
        [change] = self.against("", 1)["changes"]
        self.assertNotIn("place", change)
        self.assertEqual([it["line"] for it in change["changed_places"]], lines)
        annotation = "::error file=shop.py,line=23,"
        self.quorate(f"check shop.py {AGAINST} --output github", 1, annotation, "No single line is known")

    def test_two_edits_that_each_break_it_annotate_the_property(self):
        self.versions(("+= 1", "+= 3"), ("<= LIMIT", "< LIMIT"))
        self.assert_unblamed([11, 24])

    def test_two_edits_that_break_it_only_together_annotate_the_property(self):
        self.versions(ONE_MORE, ('"buyers", 2', '"buyers", 3'))
        self.assert_unblamed([10, 19])

    def test_no_headline_is_green_above_a_failed_check(self):
        base = SHOP.replace("always, ", "always, sometimes, ")
        base += "\n    @sometimes\n    def sells():\n        return shop.sold > 0\n"
        self.versions(("sold < LIMIT", "sold < 0"), base=base)
        self.write("spec.toml", NewFeatures.SPEC)
        command = f"check spec.toml {AGAINST} --neighbour-time 0"
        self.assertNotIn("no new bug", self.quorate(command, 1, "sells is no longer reached", "1 check fails"))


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
