"""A check exits with 0 only if it has proved what it claims, or if the user has accepted by name what it lacks."""

import json

from support import Case, StoreCase

UNRECORDED = """
    class Payments(History):
        total = 0

        def paid(self):
            self.total += 1

    class Till(Node):
        cents = 0

        @action(times=1)
        def pay(self):
            self.cents += 1
            RECORD

    payments, till = Payments(), Till.one()

    @always
    def pays_once():
        return payments.total <= 1
"""
CLIMBER = """
    class Climber(Node):
        height = 0

        @action(when=lambda self: self.height != TOP)
        def climb(self):
            self.height += 1

    climber = Climber.one()

    @eventually
    def arrives():
        return climber.height == TOP
"""
NOT_ASKED = "result: undecided, because this instance does not test what was asked"


class Specs(Case):
    def spec(self, keys=""):
        self.write("spec.toml", f'protocol = "model.py"\n[[check]]\nname = "one"\n{keys}')


class NothingTested(Specs):
    def test_the_rule_is_the_same_with_and_without_a_spec(self):
        self.model(UNRECORDED.replace("RECORD", "pass"))
        self.spec()
        self.quorate("check model.py", 3, NOT_ASKED, "pass `--allow not-tested`")
        self.quorate("check spec.toml", 3, "1 undecided", 'add `not_tested.pays-once = "REASON"`')
        self.quorate("check spec.toml --output junit", 3, '<error type="not-tested"')

        for target in ("model.py", "spec.toml"):
            self.quorate(f"check {target} --allow warnings", 3)
            self.assertNotIn("undecided", self.quorate(f"check {target} --allow not-tested", 0))
        self.spec('not_tested.pays-once = "nobody pays"')
        self.assertNotIn("undecided", self.report("check spec.toml")["result"]["sentence"])

    def test_a_property_that_is_tested_passes(self):
        self.model(UNRECORDED.replace("RECORD", "payments.paid()"))
        self.quorate("check model.py", 0, "result: 1 property holds in every run")

    def test_one_tested_property_is_enough_unless_the_other_is_selected(self):
        cheap = "    @always\n    def cheap():\n        return till.cents < 2\n"
        self.model(UNRECORDED.replace("RECORD", "pass") + cheap)
        self.spec()
        for target in ("model.py", "spec.toml"):
            self.quorate(f"check {target}", 0, "warning: pays-once is not tested")
            self.quorate(f"check {target} --property pays-once,cheap", 3, "error: pays-once is not tested")

    def test_a_property_that_a_spec_names_must_be_tested(self):
        cheap = "    @always\n    def cheap():\n        return till.cents < 2\n"
        self.model(UNRECORDED.replace("RECORD", "pass") + cheap)
        for keys in 'expect.pays-once = "holds"', 'properties = ["pays-once", "cheap"]':
            self.spec(keys)
            self.quorate("check spec.toml", 3, "error: pays-once is not tested")
            self.spec(f'{keys}\nnot_tested.pays-once = "nobody pays"')
            self.quorate("check spec.toml", 0)
        self.spec('expect.cheap = "holds"')
        self.quorate("check spec.toml", 0, "warning: pays-once is not tested")

    def test_a_merge_judges_its_shares_in_the_same_way(self):
        self.model(UNRECORDED.replace("RECORD", "pass"))
        self.spec()
        self.quorate("check spec.toml --share 1/1 --output json=share.json", 3)
        self.quorate("report merge share.json --load model.py", 3, "pays-once is not tested")
        self.quorate("report merge share.json --load model.py --allow not-tested", 0)

    def test_a_deviation_that_never_acts_needs_a_reason(self):
        self.model('    IDLE = deviation("idle")' + UNRECORDED.replace("RECORD", "payments.paid()"))
        self.spec('deviations = ["idle"]')
        self.quorate("check spec.toml", 3, 'add `not_tested.idle = "REASON"`')
        self.spec('deviations = ["idle"]\nnot_tested.idle = "it is for later"')
        self.quorate("check spec.toml", 0)

    def test_a_model_needs_a_property(self):
        self.model(CLIMBER.replace("TOP", "2").replace("@eventually", ""))
        for command in ("check model.py", "check model.py --grow", "simulate model.py --walks 3"):
            self.quorate(command, 3, "result: undecided, because the model has no property")
            self.quorate(f"{command} --property handlers-behave", 0)

        self.spec()
        self.quorate("check spec.toml", 3, "the model has no property")
        self.spec('expect.handlers-behave = "holds"')
        self.quorate("check spec.toml", 0)

    def test_walks_must_evaluate_a_property(self):
        self.model(CLIMBER.replace("TOP", "-1"))
        self.spec()
        walks = "--walks 3 --max-steps 20"
        self.quorate(f"simulate model.py {walks}", 3, "arrives is not tested: no walk has evaluated it", NOT_ASKED)
        self.quorate(f"simulate spec.toml {walks}", 3, NOT_ASKED)
        self.spec('not_tested.arrives = "the walks look only for exceptions"')
        self.quorate(f"simulate spec.toml {walks}", 0)

        self.model(CLIMBER.replace("TOP", "5"))
        self.quorate(f"simulate model.py {walks}", 0, "result: no violation in 3 walks")

    def test_a_spec_says_what_its_search_cannot_decide(self):
        fair = "    @eventually\n    def can_pay():\n        return till.cents == 2\n"
        self.model(UNRECORDED.replace("RECORD", "payments.paid()") + fair)
        self.spec('search = "reduced"')
        self.quorate("check spec.toml", 3, "this search leaves undecided: can-pay")
        self.quorate("check spec.toml --allow undecided", 0)
        self.spec('search = "reduced"\nexpect.can-pay = "undecided"')
        self.quorate("check spec.toml", 0)


class ChosenOmissions(StoreCase, Specs):
    def children(self, use, names="abdefg"):
        body = f'names = await store.get_children("/")\nassert {use}'
        self.script(f'stores.ZooKeeper.one(nodes={{"/" + it: 1 for it in "{names}"}})', body)

    def test_a_proof_with_one_of_several_orders_must_be_accepted(self):
        self.children('names[0] != "c"')
        self.spec()
        self.quorate("check model.py", 3, "only one of several orders was checked; `--allow fixed-order` accepts that")
        self.quorate("check spec.toml --allow warnings", 3, 'add `allow.fixed-order = "REASON"`')
        self.quorate("check model.py --allow fixed-order", 0, "`get_children`", "in every run; fixed-order is allowed")
        self.quorate("check model.py --undecided allowed", 0, "result: undecided")

        (caveat,) = [it for it in self.report("check model.py", 3)["caveats"] if it["level"] == "error"]
        self.assertEqual((caveat["word"], caveat["omission"], caveat["unaccepted"]), ("fixed-order", "chosen", True))

    def test_code_that_ignores_the_order_passes(self):
        self.children('sorted(it for it in names)[0] == min(names) and "a" in names and len(names) == 5', "abdef")
        self.assertNotIn("get_children", self.quorate("check model.py", 0))

    def test_a_counterexample_needs_no_acceptance(self):
        self.children('names[0] == "c"')
        self.assertNotIn("[fixed-order]", self.quorate("check model.py", 1))
        self.spec('expect.handlers-behave = "violated"')
        self.quorate("check spec.toml", 0)

    def test_sorting_the_texts_of_tokens_takes_one_order(self):
        self.script("stores.Redis.one()", "assert sorted([f'a{unique_token()}', f'a{unique_token()}'])[0][-2] == '1'")
        self.quorate("check model.py", 3, "[fixed-order]")
        self.script("stores.Redis.one()", 'await store.set(f"job-{unique_token()}", 1)')
        self.quorate("check model.py", 0)


class FormerNames(Specs):
    def test_a_former_name_selects_what_it_did(self):
        self.model(CLIMBER.replace("TOP", "5"))
        limit = 'limits.states = 2\nundecided = "allowed"\n'
        for keys, code, level in (
            ('allow.undecided-allowed = "it is small"', 0, "note"),
            ('deny = ["undecided-allowed"]', 3, "error"),
            ('deny = ["undecidable"]', 0, "warning"),
        ):
            self.spec(limit + keys)
            caveats = json.loads(self.quorate("check spec.toml --output json", code))["checks"][0]["caveats"]
            self.assertEqual([it["level"] for it in caveats if it["word"] == "undecided"], [level])
