"""A right variant passes the spec of its fork, and a wrong one fails with its worst finding first, and once."""

import json
import re

from support import Case, long
from test_account import Reports
from test_neighbours import AGAINST, ONE_MORE, SHOP, UNSOLD, Shop

POOL = """
    from quorate import Node, action, always, deviation, param, sometimes

    DIRTY = deviation("dirty", "starts-empty", "The pool starts with two connections.")

    class Pool(Node):
        open = 2 if DIRTY else 0
        is_new = True

        @action(times=param("times", 4, high=9))
        def borrow(self):
            self.is_new = False
            if self.open <= 2:
                self.open += 1

    pool = Pool.one()

    @always
    def bounded():
        assert pool.open <= 2

    @always
    def starts_empty():
        assert not pool.is_new or pool.open == 0

    @sometimes
    def used():
        return not pool.is_new
"""
DIRTY = 'name = "soiled"\ndeviations = ["dirty"]\nexpect = { starts-empty = "violated", bounded = "holds" }'
COUNTER = """
    from quorate import Node, action, always, param

    IS_ENDLESS = param("endless", False)

    class Counter(Node):
        count = 0

        @action
        def add(self):
            self.count = self.count + 1 if IS_ENDLESS else 1

    counter = Counter.one()

    @always
    def natural():
        assert counter.count >= 0
"""


def spec(model, *checks, head=""):
    return f'protocol = "{model}"\n{head}\n' + "".join(f"[[check]]\n{it}\n" for it in checks)


class Selection(Case):
    def select(self, keys, head=""):
        self.write("pool.py", POOL)
        self.write("s.toml", spec("pool.py", f'name = "a"\n{keys}', head=head))

    def test_a_spec_selects_properties_by_name_and_by_kind(self):
        skip = 'skip_properties = ["bounded"]'
        for keys, head, names in [
            ('properties = ["Starts_Empty"]', "", ["starts-empty"]),
            ('properties = ["always"]', skip, ["starts-empty"]),
            ("", skip, ["starts-empty", "used"]),
            ('skip_properties = "sometimes"\nexpect.bounded = "violated"', skip, ["bounded", "starts-empty"]),
        ]:
            self.select(keys, head)
            found = [it["name"] for it in self.report("check s.toml")["properties"]]
            self.assertEqual(found, [*names, "handlers-behave"])

    def test_an_unknown_name_and_an_empty_selection_are_mistakes(self):
        self.select('properties = ["bonded"]', 'skip_properties = ["usd"]')
        self.quorate("check s.toml", 2, "did you mean `bounded`", "did you mean `used`")
        self.select("properties = []")
        self.quorate("check s.toml", 2, "leaves no property")

    def test_the_command_line_selects_among_those_of_the_spec(self):
        self.select('skip_properties = ["used"]')
        self.quorate("check s.toml --property bounded", 1, "--name a --property bounded")
        self.quorate("check s.toml --property used", 4, "each check leaves out `used`")


class Unbroken(Case):
    def test_a_deviation_whose_property_holds_gets_a_warning_outside_a_spec(self):
        self.write("pool.py", POOL.replace("2 if DIRTY", "1 if DIRTY").replace('"starts-empty"', '"bounded"'))
        check = "check pool.py --deviation dirty --property bounded --deny not-broken"
        self.assertNotIn("fails in", self.quorate(f"{check} -p times=1", 3, "declared to break it"))
        self.assertNotIn("never-acted", self.quorate(f"{check} -p times=2", 1))
        self.write("s.toml", spec("pool.py", 'name = "a"\nparams.times = 1\ndeviations = ["dirty"]'))
        self.quorate("check s.toml --property bounded --deny not-broken", 0)

    def test_the_warning_names_an_instance_that_fails(self):
        caveats = self.report("check multi-paxos --deviation minority -p replicas=2 --property agreement")["caveats"]
        (command,) = [it["command"] for it in caveats if it["word"] == "never-acted"]
        self.quorate(command.partition(" ")[2], 1, "agreement is violated")

    def test_raft_without_a_possible_change_of_membership_is_not_tested(self):
        check = "check raft -p servers=2 -p terms=1 -p membership=single --property leader-completeness"
        self.quorate(f"{check} -p requests=0", 3, "it needs -p requests=1")
        self.quorate(f"{check} -p requests=1", 0)


class Ranking(Reports):
    @long
    def test_the_run_without_a_deviation_comes_first_and_once(self):
        self.write("pool.py", POOL)
        self.write("old/pool.py", POOL.replace("self.open <= 2", "self.open < 2"))
        self.write("s.toml", spec("pool.py", DIRTY, 'name = "clean"', 'name = "longer"\nparams.times = 5'))
        for options in ("", "--against old/pool.py"):
            reports = self.reports(f"check s.toml {options}", 1)
            for name in ("text", "markdown", "github", "junit"):
                self.assertEqual(re.search("clean|soiled", reports[name])[0], "clean", name)
                self.assertEqual(reports[name].count("bounded is violated after"), 1, reports[name])
            self.assertEqual(reports["sarif"].count("codeFlows"), 1)

    def test_every_changed_verdict_is_named_and_the_worst_first(self):
        many = "".join(f"\n    @always\n    def small{ix}():\n        assert pool.open < 3\n" for ix in range(6))
        base = POOL.replace("self.open <= 2", "self.open < 2") + many
        self.write("old/pool.py", base)
        edited = base.replace("self.open < 2", "1 / (3 - self.open)").replace("return not pool.is_new", "return False")
        self.write("pool.py", edited)
        printed = self.quorate("check pool.py --keep-going --against old/pool.py", 1)
        named = re.findall(r"^  (\S+): \w+ -> ", printed, re.M)
        self.assertEqual(named, ["bounded", *(f"small{ix}" for ix in range(6)), "handlers-behave", "used"])

    def test_a_run_has_one_length(self):
        self.copy("../models/python/three_phase_commit.py")
        keys = 'name = "one"\ndeviations = ["one-backup"]\nfaults.crashes = { total = 2, restart = false }'
        self.write("s.toml", spec("three_phase_commit.py", keys))
        lengths = re.findall(r"violated (?:in|after) (\d+)", self.quorate("check s.toml", 1))
        self.assertEqual(lengths, [lengths[0]] * 3)

    @long
    def test_an_endless_check_starves_no_other(self):
        self.write("counter.py", COUNTER)
        self.write("s.toml", spec("counter.py", 'name = "long"\nparams.endless = true', 'name = "short"'))
        # A busy machine needs more time for the short check. No time is enough if the long one takes it all.
        for seconds in [8, 32, 128]:
            self.quorate(f"check s.toml --threads 1 --total-time {seconds}s --output json=r.json", 3)
            checks = json.loads((self.folder / "r.json").read_text())["checks"]
            if checks[1]["exit"] != "undecided":
                break
        self.assertEqual([it["exit"] for it in checks], ["undecided", "expected"])


class Changes(Shop):
    def test_a_harmless_failure_does_not_hide_a_broken_neighbour(self):
        self.versions(ONE_MORE, ("not shop.sold", "shop.sold < 9"), base=UNSOLD)
        self.write("s.toml", spec("shop.py", 'name = "two"\nexpect = { unsold = "violated", not-oversold = "holds" }'))
        printed = self.quorate(f"check s.toml {AGAINST} --neighbour-time 1h --artifacts out", 1)
        self.assertEqual(re.findall("^(MISSED|CHANGED)", printed, re.M), ["MISSED", "CHANGED"])
        self.assertTrue(list(self.folder.glob("out/*buyers-3.not-oversold.html")))

    def test_the_history_is_compared_and_the_hunk_is_whole(self):
        books = "class Books(History):\n        sold = 0\n        def add(self, n):\n            self.sold += n\n"
        base = SHOP.replace("Node, a", "History, Node, a").replace("shop.sold <=", "books.sold <=")
        base = base.replace("+= 1", "+= 1; books.add(1)") + f"\n    {books}\n    books = Books()\n"
        lines = ["", "one = 1", "two = one + 1", "three = two + 1", "books.add(three)"]
        self.versions(("; books.add(1)", f"\n{' ' * 16}".join(lines)), base=base)
        self.quorate(f"check shop.py {AGAINST}", 1, "the base first differs at step 1", "+ books.add(three)")

    @long
    def test_two_bugs_in_other_checks_have_their_own_lines(self):
        base = f"{SHOP}\n    @always\n    def visited():\n        assert len(buyers) > 0\n"
        self.versions(ONE_MORE, ("> 0", "> 1"), base=base)
        self.write("s.toml", spec("shop.py", 'name = "a"\nsweep.params.buyers = [1, 3]'))
        changes = json.loads(self.quorate(f"check s.toml {AGAINST} --output json", 1))["against"]["changes"]
        found = [(it["property"], it["place"]["line"]) for it in changes]
        self.assertEqual(found, [("not-oversold", 10), ("visited", 28)])


class Forks(Case):
    def fork(self, name):
        self.quorate(f"fork --python {name}", 0)
        self.folder /= name
        self.model = self.folder / f"{name.replace('-', '_')}.py"

    def edit(self, old, new):
        self.assertIn(old, self.model.read_text())
        self.model.write_text(self.model.read_text().replace(old, new))

    @long
    def test_the_deviations_of_the_original_are_kept_apart(self):
        self.fork("redis-lock")
        self.quorate("check redis_lock.py --deviation plain-delete", 1, "--pauses")
        self.edit("\n\nclass Client", "PLAIN_DELETE = False\n\n\nclass Client")
        self.quorate("check --name pauses --name compare", 0)
        self.quorate("check original --name compare", 1, "but it holds")

    @long
    def test_a_variant_may_lose_a_witness_but_must_succeed(self):
        self.fork("paxos")
        shortcut = "len(votes) >= MAJORITY and len(set(votes)) == 1"
        self.edit("if votes and not", f"if {shortcut}:\n            return\n        if votes and not")
        self.quorate("check --name 'one acceptor'", 0)
        self.quorate("check original --name 'one acceptor'", 1, "carried-over")
        self.edit(shortcut, "True")
        self.quorate("check --name 'one acceptor' --property chosen", 1, "never reached")

    @long
    def test_the_lock_sees_a_delete_in_a_transaction(self):
        self.fork("redis-lock")
        watch = 'watch = await redis.watch("lock")'
        read = 'owner = await redis.get("lock")'
        delete = ["if owner == token:", "  try:", '    await redis.multi(watch, ("delete", "lock"))']
        lines = [f"{watch}; {read}", *delete, "  except stores.WatchError:", "    pass"]
        self.edit("await redis.release(token)", f"\n{' ' * 12}".join(lines))
        self.quorate("check --name 'nothing fails'", 0)
        self.edit(f"{watch}; {read}", f"{read}; {watch}")
        self.quorate("check --name 'nothing fails'", 1, "no-wrong-delete is violated")
        self.edit("on_change=history.changed", "on_change=1")
        self.quorate("check", 2, "`on_change` is a method of the history")

    def test_a_sweep_keeps_the_values_for_which_the_original_is_safe(self):
        self.quorate("fork outbox-cursor", 0)
        # Inside the fork, the check would compile its crate.
        self.copy(self.folder / "outbox-cursor/specs/outbox-cursor.toml")
        printed = self.quorate("check outbox-cursor.toml --output json", 0)
        self.assertIn("commit_within=2", printed)
        self.assertNotIn("commit_within=3", printed)

    @long
    def test_half_of_the_servers_may_commit_only_if_their_number_is_even(self):
        self.fork("raft")
        self.edit("copies >= MAJORITY", "copies >= max(2, (len(servers) + 1) // 2)")
        self.quorate("check --name 'f* servers'", 0)
        self.edit("(len(servers) + 1) // 2", "len(servers) // 2")
        self.quorate("check --name 'five servers'", 1, "leader-completeness is violated")
