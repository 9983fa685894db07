"""Assumptions that a model or a spec makes by default, and assumptions as properties."""

from support import PYTHON, Case

COUNTER = """
from quorate import Node, always, assumption, param, send
N = param("n", 2)

class Server(Node):
    n = 0

    def add(self):
        self.n += 1

class Client(Node):
    def start(self):
        send(server.add())

server, clients = Server.one(), Client.many(N)

@assumption(given=N <= 2)
def small():
    return server.n <= 2

@always
def other():
    assert server.n < 3
"""


class Given(Case):
    def setUp(self) -> None:
        super().setUp()
        self.copy("examples/failover.py")

    def test_a_check_makes_a_given_assumption_unless_it_names_others(self) -> None:
        self.quorate("check failover.py", 0, "assuming accurate")
        self.quorate("check failover.py --assume none", 1, "one-primary is violated")

    def test_an_assumption_is_checked_where_it_is_named_as_a_property(self) -> None:
        self.quorate("check failover.py --property accurate", 1, "accurate is violated")
        timed = "check failover.py -p heartbeats=true --property accurate"
        self.assertEqual(self.verdicts(timed, 0)["accurate"], "holds")
        self.quorate(f"{timed} --loss 2", 1, "accurate is violated")

    def test_such_a_violation_replays(self) -> None:
        for options in "--property accurate", "--assume none":
            self.quorate(f"check failover.py {options} --output json=report.json", 1)
            self.quorate("replay report.json --load failover.py", 0, "confirmed")

    def test_the_printed_command_switches_it_off_too(self) -> None:
        self.quorate("check failover.py --assume none --max-states 1", 3, "--assume none")

    def test_a_spec_states_it_once(self) -> None:
        source = (PYTHON / "examples/failover.py").read_text()
        self.write("failover.py", source.replace("given=not HEARTBEATS", "guard=True"))
        self.write(
            "spec.toml",
            """
            protocol = "failover.py"
            assume = ["accurate"]
            [[check]]
            name = "relies on it"
            [[check]]
            name = "needs it"
            assume = []
            expect.one-primary = "violated"
            [[check]]
            name = "proves it"
            params.heartbeats = true
            properties = ["accurate"]
            [[check]]
            name = "needs heartbeats"
            properties = ["accurate"]
            expect.accurate = "violated"
            """,
        )
        self.quorate("check spec.toml", 0, "4 as expected")

    def test_a_growth_tests_it_and_gives_it_only_where_the_model_does(self) -> None:
        self.write("counter.py", COUNTER)
        self.quorate("check counter.py --property small --grow=1", 1, "small is violated with n = 3")
        self.quorate("check counter.py --grow=1", 1, "other is violated with n = 3")

    def test_a_selection_does_not_make_what_the_spec_tests(self) -> None:
        check = 'name = "a"\nproperties = ["accurate", "one-primary"]'
        self.write("spec.toml", f'protocol = "failover.py"\n[[check]]\n{check}')
        self.quorate("check spec.toml --property one-primary", 1, "one-primary is violated")

    def test_a_base_is_asked_about_it_too(self) -> None:
        self.write("old/counter.py", COUNTER.replace("server.n <= 2", "server.n <= 3"))
        self.write("counter.py", COUNTER)
        self.quorate("check counter.py -p n=3 --property small --against old/counter.py", 1, "holds -> violated")
