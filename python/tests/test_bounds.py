"""What a report proposes to a fork: the edit that raises a bound, the strongest check, and what a variant has lost."""

import json
import re

from test_growth import RESTARTS
from test_neighbours import AGAINST, Shop

# It is done after its second round.
ROUNDS = """
    from quorate import Node, action, always, no_deadlock, param

    ROUNDS = param("rounds", 1, high=4)

    class Worker(Node):
        round = 0

        @action
        def advance(self):
            if self.round < ROUNDS:
                self.round += 1

    workers = Worker.many(param("workers", 1, high=3))

    @no_deadlock
    def done():
        assert all(worker.round >= 2 for worker in workers)

    @always
    def safe():
        assert all(worker.round < 9 for worker in workers)
"""
# The client waits for the first answer.
ANSWERS = """
    from quorate import Node, no_deadlock

    class Server(Node):
        def ask(self):
            client.answer()

    class Client(Node):
        answers = 0

        def start(self):
            for server in servers:
                server.ask()

        def answer(self):
            self.answers += 1

    client, servers = Client.one(), Server.many(2)

    @no_deadlock
    def served():
        assert client.answers >= 1
"""
# The first clients ask, and one request is enough.
ASKERS = """
    from quorate import Node, no_deadlock, param

    ASKERS = param("askers", 1, high=2)

    class Server(Node):
        is_asked = False

        def ping(self, client):
            client.pong()

        def ask(self):
            self.is_asked = True

    class Client(Node):
        def start(self):
            if self.me in clients[:ASKERS]:
                server.ping(self.me)

        def pong(self):
            server.ask()

    server, clients = Server.one(), Client.many(2)

    @no_deadlock
    def asked():
        assert server.is_asked
"""
HEAD = 'protocol = "../shop.py"\n\n[[check]]\nname = "one"\n'


class Fork(Shop):
    def fork(self, keys: str = "", original: str = "") -> None:
        self.write("quorate.toml", "")
        self.write("original/checks.toml", HEAD + original)
        self.spec = self.write("specs/shop.toml", HEAD + keys)


class RaisedBounds(Fork):
    def test_the_printed_edit_makes_the_check_pass(self) -> None:
        self.versions(base=ROUNDS)
        for keys in ("params = { rounds = 1, workers = 2 }  # few\n", "params.workers = 2\n", ""):
            self.fork(keys)
            printed = self.quorate("check", 1, "`one` passes with this edit", "rounds = 2")
            removed, added = ("".join(re.findall(rf"^  {sign} (.*\n)", printed, re.M)) for sign in ("-", r"\+"))

            self.spec.write_text(self.spec.read_text().replace(removed, "") + added)
            self.quorate("check", 0)

    def test_other_formats_have_it_as_a_note(self) -> None:
        self.versions(base=ROUNDS)
        self.fork()
        self.quorate("check --output json", 1, "the check passes with `rounds = 2`")

    def test_no_edit_hides_a_violation_of_safety(self) -> None:
        # In the check's own instance, in the raised one, and in one that a further step would skip.
        for safe in ("worker.round < 1 or ROUNDS > 1", "worker.round < 2", "worker.round < 2 or ROUNDS > 2"):
            self.versions(("worker.round < 9", safe), base=ROUNDS)
            self.fork()
            self.assertNotIn("passes with", self.quorate("check", 1))

    def test_no_edit_is_shown_while_another_check_is_unsafe(self) -> None:
        self.versions(("worker.round < 9", "worker.round < 4"), base=ROUNDS)
        self.fork('[[check]]\nname = "four"\nparams.rounds = 4\n')
        self.assertNotIn("passes with", self.quorate("check", 1))
        self.quorate("check --name one", 1, "passes with")

    def test_no_edit_hides_a_violation_of_a_property_that_is_not_selected(self) -> None:
        self.versions(("worker.round < 9", "worker.round < 1 or ROUNDS > 1"), base=ROUNDS)
        self.fork()
        self.assertNotIn("passes with", self.quorate("check --property done", 1))

    def test_more_nodes_are_no_raised_bound(self) -> None:
        self.versions(("worker.round >= 2", "worker.round and len(workers) > 1"), base=ROUNDS)
        self.fork()
        self.assertNotIn("passes with", self.quorate("check", 1))

    def test_a_spare_node_that_becomes_active_is_no_raised_bound(self) -> None:
        self.versions(base=ASKERS)
        crash = 'faults.crashes = { total = 1, of = ["client"], restart = false }\n'
        self.fork(crash + "params.askers = 2\n")
        self.quorate("check", 0)

        self.fork(crash)
        self.assertNotIn("askers = 2", self.quorate("check", 1))

    def test_only_a_fork_gets_a_raised_count(self) -> None:
        self.versions(base=ROUNDS)
        self.write("specs/shop.toml", HEAD)
        self.assertNotIn("passes with", self.quorate("check", 1))


class LostPromises(Fork):
    STAYS_DOWN = 'faults.crashes = { total = 1, of = ["server"], restart = false }\n'
    ASKS_ONE = ("in servers:", "in servers[:1]:")
    MODEL = (
        ANSWERS.replace("Node, no_deadlock", "Node, always, no_deadlock, sometimes")
        + """
    @no_deadlock
    def still_served():
        assert client.answers > 0

    @always
    def safe():
        assert client.answers < 9

    @sometimes
    def answered():
        return client.answers == 1
"""
    )

    def test_the_printed_edit_records_the_loss_and_keeps_the_other_properties(self) -> None:
        self.versions(self.ASKS_ONE, base=self.MODEL)
        self.fork(self.STAYS_DOWN + 'properties = ["no-deadlock", "safe", "answered"]\n')
        self.quorate("check --output json", 1, "if a node stays down: that is a bug")

        [added] = re.findall(r"^  \+ (.*)", self.quorate("check", 1, "has lost a promise"), re.M)
        self.spec.write_text(self.spec.read_text() + added)
        self.quorate("check", 0)

        for mistake in (("< 9", "< 1"), ("== 1", "== 2")):
            self.versions(self.ASKS_ONE, mistake, base=self.MODEL)
            self.quorate("check", 1)

    def test_a_variant_that_is_unsafe_or_stuck_without_a_crash_gets_no_edit(self) -> None:
        for mistake in (("< 9", "< 1"), ("> 0", "> 1")):
            self.versions(self.ASKS_ONE, mistake, base=self.MODEL)
            self.fork(self.STAYS_DOWN)
            self.assertNotIn("passes with", self.quorate("check", 1))

    def test_only_a_fork_may_give_up_a_promise(self) -> None:
        self.versions(self.ASKS_ONE, base=self.MODEL)
        self.write("specs/shop.toml", HEAD + self.STAYS_DOWN)
        self.assertNotIn("passes with", self.quorate("check", 1))


class NextCommands(Fork):
    def next_command(self, printed: str) -> str:
        [command] = re.findall(r"^ *next: quorate (.*)", printed, re.M)
        return command

    def test_spent_resends_get_their_assumption_and_no_higher_bound(self) -> None:
        check = "check two-phase-commit -p participants=1 --loss 2 --property termination"
        printed = self.quorate(check, 3, "help: assume `enough-resends`")
        self.assertNotIn("raise the bound", printed)
        self.assertEqual(self.next_command(printed), f"{check} --assume enough-resends")

        keys = 'params.participants = 1\nfaults.loss = 2\nproperties = ["termination"]\n'
        spec = self.write("specs/commit.toml", HEAD.replace("../shop.py", "two-phase-commit") + keys)
        [added] = re.findall(r"^  \+ (.*)", self.quorate("check specs/commit.toml", 3), re.M)
        spec.write_text(spec.read_text() + added)
        self.quorate("check specs/commit.toml", 0)

    def test_a_search_that_cannot_decide_gets_one_that_can(self) -> None:
        printed = self.quorate("check two-phase-commit --reduce symmetry --property all-decide", 3)
        self.quorate(self.next_command(printed), 0)


class Proposals(Fork):
    def test_the_proposed_check_fails_a_variant_that_survives_less(self) -> None:
        self.versions(("<= 1", "<= 3"), base=RESTARTS)
        self.fork(original='faults.crashes = 1\nexpect.fresh = "violated"\n')
        [known] = json.loads(self.quorate(f"check {AGAINST} --output json", 0))["against"]["known_failures"]
        self.assertIn("survives: one, with 2 crashes", known["spec"])

        self.spec.write_text(HEAD + known["spec"])
        self.assertNotIn("COMPARED", self.quorate(f"check {AGAINST}", 0))
        self.versions(("<= 1", "<= 2"), base=RESTARTS)
        self.quorate("check", 1, "fresh is violated")

    def test_a_variant_is_told_which_node_it_now_needs(self) -> None:
        self.versions(("in servers:", "in servers[:1]:"), base=ANSWERS)
        self.fork()
        printed = self.quorate(f"check {AGAINST} --work 1", 1, "loses progress if one server stays down")

        [command] = re.findall(r"Lost: .*served.*\n +quorate (.*)", printed)
        self.quorate(command, 1, "served is violated")
        self.quorate(command.replace("shop.py", "old/shop.py"), 0)

    def test_a_harmless_edit_has_lost_nothing(self) -> None:
        self.versions(("+= 1", "+= 2"), base=ANSWERS)
        self.fork()
        self.assertNotIn("Lost:", self.quorate(f"check {AGAINST} --work 1", 0))

    def test_counts_that_were_not_compared_are_not_called_equal(self) -> None:
        self.versions(("+= 1", "+= 2"), base=ANSWERS)
        check = f"check shop.py {AGAINST} --work 0"
        self.quorate(check, 0, "No verdict and no count differs")
        self.quorate(f"{check} --search commuting", 0, "No verdict differs")
