"""A property for each node of a role. Its oracle is the same property for one node, with a parameter that picks it."""

import json
import random

from effort import case_count, seeds
from laws.explorer import Explorer
from support import Case

#: The clients take turns, so that no two hold at once. The server forgets the client with the index `starved`.
TURNS = """
    STARVED = param("starved", 9, 0, 9)

    class Server(Node):
        async def run(self):
            while True:
                for client in clients:
                    if client.index != STARVED:
                        await client.grant()
                        await client.revoke()

    class Client(Node):
        holds = False

        def grant(self):
            self.holds = True

        def revoke(self):
            self.holds = False

    server, clients = Server.one(), Client.many(param("clients", 2))

    @leads_to(each=clients, when=lambda client: not client.holds)
    def served(client):
        return client.holds
"""
#: Some client always gets the lock, but each can lose every race.
RACE = """
    class Server(Node):
        is_free = True

        def acquire(self):
            was_free, self.is_free = self.is_free, False
            return was_free

        def release(self):
            self.is_free = True

    class Client(Node):
        holds = False

        async def run(self):
            while True:
                if await server.acquire():
                    self.holds = True
                    await server.release()
                    self.holds = False

    server, clients = Server.one(), Client.many(2, symmetric=True)

    @leads_to(each=clients, when=lambda client: not client.holds)
    def served(client):
        return client.holds

    @always_possible(each=clients)
    def can_be_served(client):
        return client.holds
"""
#: Each node follows its own random table.
TABLES = """
    TABLES = {tables}

    class Walker(Node):
        at = 0

        @action(over=lambda self: TABLES[self.me.index][self.at])
        def walk(self, to):
            self.at = to

    walkers = Walker.many(len(TABLES))
    {properties}
"""
KINDS = ("always", "always_step", "no_deadlock", "eventually", "leads_to", "eventually_always", "always_possible")


class Each(Case):
    def test_a_property_can_hold_for_each_node_and_never_for_all_at_once(self) -> None:
        self.model(TURNS)
        self.quorate("check model.py -p clients=3", 0, "1 property holds")

    def test_the_counterexample_names_the_node_and_replays(self) -> None:
        self.model(TURNS)
        for index in range(3):
            command = f"check model.py -p clients=3 -p starved={index} --artifacts runs{index}"
            self.quorate(command, 1, "served is violated", f"for client{index},")
            (trace,) = (self.folder / f"runs{index}").rglob("*.json")
            self.quorate(f"replay {trace} --load model.py", 0, "confirmed", f"for client{index},")

    def test_a_spec_expects_one_verdict(self) -> None:
        self.model(TURNS)
        check = 'protocol = "model.py"\nparams = { clients = 3, starved = 2 }\nexpect = { served = "violated" }'
        self.write("spec.toml", f'[[check]]\nname = "last"\n{check}')
        self.quorate("check spec.toml", 0)

    def test_no_search_confuses_interchangeable_nodes(self) -> None:
        self.model(RACE)
        for search in ("full", "decoupled", "commuting", "resend"):
            self.quorate(f"check model.py --search {search}", 1, "served is violated", "for client0,")
        self.quorate("check model.py --reduce symmetry", 1, "no verdict")

    def test_a_limit_for_one_node_does_not_hide_a_violation_for_another(self) -> None:
        self.model(TURNS)
        self.quorate("check model.py -p starved=1 --search walks --max-states 100000", 1, "for client1,")

    def test_the_levels_of_one_node_say_nothing_about_the_others(self) -> None:
        tables = [[[1], [2], [0]]] * 3
        for each, argument, node in (("each=walkers", "w", "w"), ("", "", "walkers[0]")):
            properties = f"always_step(name='claim', {each})(lambda {argument}: {node}.at < 3)"
            self.model(TABLES.format(tables=tables, properties=properties))
            output = self.quorate("check model.py --search full --max-states 20", 3)
            self.assertEqual("no violation in the first" in output, not each)

    def test_a_property_can_fail_although_the_first_node_never_acts(self) -> None:
        properties = "always_step(name='claim', each=walkers)(lambda w: w.at >= before(w).at)"
        self.model(TABLES.format(tables=[[[], [], []], [[1], [2], []]], properties=properties))
        self.quorate("check model.py --deny cannot-fail", 0)

    def test_a_resumed_check_covers_all_nodes(self) -> None:
        self.model(TURNS)
        command = "check model.py -p clients=3 -p starved=2 --search full"
        self.quorate(f"{command} --checkpoint saved --max-states 3", 3)
        self.quorate(f"{command} --resume saved", 1, "for client2,")

    def test_the_explorer_covers_all_nodes(self) -> None:
        self.model(TURNS.replace('"starved", 9,', '"starved", 1,'))
        explorer = Explorer(self, "model.py")
        self.assertIn("for client1,", json.dumps(explorer.search(explorer.start())))

    def test_a_simulation_says_that_it_tests_one_node(self) -> None:
        self.model(TURNS)
        self.quorate("simulate model.py --walks 3", 0, "`each` for other nodes than the first")

    def test_a_role_without_nodes_tests_nothing(self) -> None:
        for kind in ("always", "no_deadlock", "eventually"):
            properties = f"{kind}(name='claim', each=[])(lambda w: False)"
            self.model(TABLES.format(tables=[[[1], [], []]], properties=properties))
            self.quorate("check model.py", 3, "not tested")

    def test_a_property_is_tested_if_some_node_triggers_it(self) -> None:
        properties = "leads_to(name='claim', each=walkers, when=lambda w: w.at == 1)(lambda w: w.at == 2)"
        resting, moving = [[], [], []], [[1], [2], []]
        for tables, code in (([resting, moving], 0), ([moving, resting], 0), ([resting, resting], 3)):
            self.model(TABLES.format(tables=tables, properties=properties))
            self.assertEqual("not tested" in self.quorate("check model.py", code), code == 3)

    def test_each_kind_has_the_worst_verdict_of_its_nodes(self) -> None:
        seen = set()
        for seed in seeds(case_count(4, 60)):
            self.model(TABLES.format(tables=random_tables(seed), properties=all_kinds(3)))
            verdicts = self.verdicts("check model.py", 1)
            for kind in (it.replace("_", "-") for it in KINDS):
                of_nodes = [verdicts[f"{kind}-{index}"] == "violated" for index in range(3)]
                self.assertEqual(verdicts[f"{kind}-each"] == "violated", any(of_nodes), (seed, kind))
                seen.add((of_nodes[0], any(of_nodes)))
        self.assertIn((False, True), seen)

    def test_mistakes_are_refused(self) -> None:
        for declaration, message in (
            ("@always(each=clients)\ndef bad(): return True", "functions with one argument, the node"),
            ("@always(each=server)\ndef bad(node): return True", "`each` is a list of nodes"),
            ("@sometimes(each=clients)\ndef bad(node): return True", "`sometimes` has no `each`"),
        ):
            model = self.model(TURNS)
            model.write_text(model.read_text() + declaration)
            self.quorate("check model.py", 2, message)


def random_tables(seed: int) -> list[list[list[int]]]:
    """For each node and each of its three values: the next values. The last node always leaves 0 for 2."""
    rng = random.Random(seed)
    tables = [[rng.sample(range(3), rng.choice([0, 1, 1, 2])) for _ in range(3)] for _ in range(3)]
    tables[2][0] = [2]
    return tables


def all_kinds(count: int) -> str:
    """Each kind with `each`, and once for each single node."""
    lines = []
    for kind in KINDS:
        name = kind.replace("_", "-")
        test = {"always": "w.at != 2", "always_step": "w.at > before(w).at"}.get(kind, "w.at == 1")
        when = ", when=lambda w{}: w.at == 0" * (kind == "leads_to")
        lines.append(f'{kind}(name="{name}-each", each=walkers{when.format("")})(lambda w: {test})')
        for index in range(count):
            bound = f"=walkers[{index}]"
            lines.append(f'{kind}(name="{name}-{index}"{when.format(bound)})(lambda w{bound}: {test})')
    return "\n    ".join(lines)
