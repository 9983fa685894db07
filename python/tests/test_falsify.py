"""An invariant that no state can violate gets a warning, however it is spelt. A correct one gets none."""

import json
import textwrap

from support import Case, long

HEAD = """
import enum
from quorate import stores
LAX = param("lax", True)
Role = enum.Enum("Role", "follower leader broken")
class Ledger(History):
    charges = []
    orders = set()
    def charged(self, order):
        self.charges.append(order)
        self.orders.add(order)
ledger = Ledger()
class Server(Node):
    role, phase, term, leads, parent = Role.follower, "idle", 0, False, None
    forgotten, is_late, errors, has_failed = False, False, [], False
    async def run(self):
        if await db.update("account", 1, {"balance": 100}, balance=40):
            self.role, self.phase, self.term, self.leads = Role.leader, "leader", 1, True
            self.parent = self.peers[0]
            ledger.charged("order")
            forgotten = True
        self.forgotten = False
        self.is_late = self.term > 5
        if self.is_late:
            self.errors.append("late")
            self.has_failed = True
            self.phase = "broken"
    def is_calm(self):
        return not self.leads
db = stores.Sql.one(rows={("account", 1): {"balance": 100}})
a, b = servers = Server.many(2)
def require(test):
    if not test:
        raise ValueError("required")
    return False
"""

SLIPS = (
    "assert sum(s.phase == 'Leader' for s in servers) <= 1",
    "assert sum({s.leads for s in servers}) <= 1",
    "assert sum(s.leads for s in servers) <= len(servers)",
    "assert sum(s.forgotten for s in servers) <= 1",
    "assert any(s.leads for s in servers) <= 1",
    "assert any(s.is_calm for s in servers)",
    "assert [not s.leads for s in servers]",
    "assert a.role is Role.follower or Role.leader",
    "assert a.term != 1 or a.term != 2",
    "for s in servers:\n    return s.leads <= 1",
    "leaders = (s for s in servers if s.leads)\nif list(leaders):\n    assert len(list(leaders)) <= 1",
    "assert db.row('account', 1).get('balanse', 0) >= 0",
    "assert len(ledger.charges) >= len(set(ledger.charges))",
    "assert len(ledger.orders) == len(set(ledger.orders))",
    "try:\n    return a.trem + a.term < 0\nexcept Exception:\n    return True",
    "assert not (a.leads and b.leads)\nfor it in ledger.charges[:0]:\n    assert it == 'order'",
)

CORRECT = (
    "assert sum(s.phase == 'leader' for s in servers) <= 1",
    "return a.is_calm() or b.is_calm()",
    "assert a.term <= 1",
    "assert a.role is not Role.broken\nassert a.phase != 'broken'",
    "assert not a.is_late\nassert not a.errors\nassert not a.has_failed",
    "assert db.row('account', 1)['balance'] >= 0",
    "assert len(ledger.charges) == len(set(ledger.charges))",
    "assert len(ledger.orders) <= 1",
    "assert len(in_flight()) <= 2",
    "require(not (a.leads and b.leads))",
    "assert a.term + b.term <= 1\nif not LAX:\n    assert False",
    "assert LAX or a.term < 0",
    "if LAX:\n    return True\nreturn a.term < 0",
    "try:\n    return a.parent.term + b.parent.term < 0\nexcept Exception:\n    return True",
    # This ends in every real state, and not in every made-up one.
    "node = a\nwhile node.parent:\n    node = node.parent\nassert not node.leads",
)


class Falsify(Case):
    def properties(self, bodies, kind="always"):
        functions = (f"@{kind}\ndef p{ix}():\n{textwrap.indent(it, '    ')}\n" for ix, it in enumerate(bodies))
        self.model(HEAD + "".join(functions))

    def flagged(self, bodies, kind="always", options=""):
        self.properties(bodies, kind)
        caveats = self.report(f"check model.py {options}")["caveats"]
        return tuple(bodies[int(it["property"][1:])] for it in caveats if it["word"] == "cannot-fail")

    @long
    def test_each_slip_is_flagged_and_no_correct_property(self):
        self.assertEqual(self.flagged(SLIPS + CORRECT), SLIPS)

    def test_a_step_must_compare_its_ends(self):
        bodies = ("assert a.term >= a.term", "assert a.term >= before(a).term")
        self.assertEqual(self.flagged(bodies, "always_step"), bodies[:1])

    def test_a_proof_by_a_reduction_has_the_same_flags(self):
        self.assertEqual(self.flagged(SLIPS[:2] + CORRECT[:2], options="--search commuting"), SLIPS[:2])

    def test_a_test_that_gives_up_says_so(self) -> None:
        unfinished = "the test whether p0 can fail did not finish"
        self.properties(["for _ in range(2000):\n    assert a.term < 500"])
        self.quorate("check model.py --deny warnings", 3, unfinished)

        # Each call takes milliseconds, in one line. The test would need minutes for all properties.
        self.properties(["assert a.term < sum(range(1_000_000))"] * 4)
        self.quorate("check model.py --max-time 5s", 0, unfinished, "whether p3 can fail did not finish")

    def test_the_report_names_the_line_the_field_and_what_is_ruled_out(self):
        self.properties([SLIPS[3], CORRECT[1]])
        texts = "`forgotten` never changes [cannot-fail]", f"model.py:38 {SLIPS[3]}", "but p0 may test nothing"
        self.assertNotIn("rules out", self.quorate("check model.py", 0, *texts))
        self.quorate("check model.py --verbose", 0, "p1 rules out server0.leads = True, server1.leads = True")
        self.quorate("check model.py --deny cannot-fail", 3, "result: undecided, because cannot-fail is denied")

    @long
    def test_a_deviation_or_another_check_clears_a_property_that_is_far_from_failing(self):
        model = """
            STEP = 500 if deviation("leap", BREAKS) else 1
            class Counter(Node):
                count = 0
                @action(times=1)
                def add(self):
                    self.count += STEP
            counter = Counter.one()
            @always
            def small():
                assert counter.count < 500
        """
        self.model(model.replace("BREAKS", "'small'"))
        self.quorate("check model.py --deny warnings", 0)
        self.model(model.replace("BREAKS", "None"))
        leap = "name = 'leap'\ndeviations = ['leap']\nexpect.small = 'violated'"
        self.write("a.toml", f"protocol = 'model.py'\ndeny = 'warnings'\n[[check]]\nname = 'calm'\n[[check]]\n{leap}")
        self.quorate("check a.toml", 0, "ok, expected")
        last = self.quorate("check a.toml --name calm --output jsonl", 3).splitlines()[-1]
        self.assertEqual(json.loads(last)["denied"][0]["word"], "cannot-fail")
        for share in (1, 2):
            self.quorate(f"check a.toml --share {share}/2 --output json={share}.json", 0)
        self.quorate("report merge 1.json 2.json --load model.py", 0)
