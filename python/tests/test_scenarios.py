"""A scenario guides a check. `tests/search_oracles/reductions/scenarios.rs` compares its search with a plain one."""

from support import Case

MODEL = """
    FORGET = deviation("forget", breaks="one-holder", about="The server does not save its grant.")

    class Server(Node):
        granted = durable(False)
        taken = False

        def ask(self):
            if self.granted or self.taken:
                return False
            self.taken = True
            self.granted = not FORGET
            self.save()
            return True

    class Client(Node):
        holds = done = False

        async def run(self):
            self.holds = await server.ask()
            self.done = True

    server = Server.one()
    clients = Client.many(param("clients", 3))

    @always
    def one_holder():
        assert sum(client.holds for client in clients) <= 1

    @eventually
    def all_done():
        return all(client.done for client in clients)
"""

HOLDS = '{"node": "client2", "state": {"holds": true}}'
CRASH = '{"node": "server", "event": "crash"}'
STORY = f"{HOLDS}\n{CRASH}\n"
CHECK = "check model.py --scenario story.ndjson --crashes 1 --property one-holder"
NOTHING = "nothing was found along the scenario, which proves nothing"


class Scenarios(Case):
    def setUp(self) -> None:
        super().setUp()
        self.model(MODEL)
        self.write("story.ndjson", STORY)

    def spec(self, keys: str, story: str = STORY) -> None:
        """Writes a spec whose scenario begins in line 6."""
        head = "protocol = 'model.py'\n[[check]]\nname = 'story'\nfaults.crashes = 1\n"
        self.write("spec.toml", f"{head}scenario = '''\n{story}'''\nproperties = ['one-holder']\n{keys}\n")

    def test_the_violation_is_that_of_the_scenario_and_replays(self) -> None:
        self.quorate(f"{CHECK} --deviation forget --trace-dir traces", 1, "one-holder is violated", "client2")
        [trace] = (self.folder / "traces").glob("*.json")
        self.quorate(f"replay {trace} --load model.py", 0, "one-holder")

    def test_the_fix_is_undecided_even_if_all_states_are_seen(self) -> None:
        self.quorate(CHECK, 3, NOTHING, "every state along the scenario was seen")
        properties = self.report(CHECK, 3)["properties"]
        self.assertEqual({(it["verdict"], it["search"]) for it in properties}, {("undecided", "scenario")})

    def test_a_crash_within_an_impossible_timeout_matches_no_line(self) -> None:
        self.model("""
            class Server(Node):
                count = 0

                def add(self):
                    self.count += 1

            class Client(Node):
                has_given_up = durable(False)

                async def run(self):
                    try:
                        await wait_for(server.add(), 1)
                    except TimeoutError:
                        server.add()
                        self.has_given_up = True
                        self.save()

            server, client = Server.one(), Client.one()

            @always
            def unused():
                return server.count == 0
        """)
        self.write("story.ndjson", f'{{"node": "client", "event": "crash"}}\n{CRASH}\n')
        check = "check model.py --scenario story.ndjson --timeouts 0 --crashes within_steps=saves"
        self.quorate(f"{check},1", 2, "story.ndjson:2: no run fits")
        self.quorate(f"{check},2", 1, "unused is violated")

    def test_a_violation_outside_the_scenario_does_not_count(self) -> None:
        self.write("story.ndjson", "node=client0 event=crash\n")
        self.quorate(f"{CHECK} --deviation forget", 3, NOTHING)

    def test_a_stuck_run_keeps_the_fault_that_the_scenario_names(self) -> None:
        self.write("story.ndjson", "node=client1 event=crash\n")
        command = "check model.py --scenario story.ndjson --crashes 1 --loss 1 --property all-done"
        self.quorate(command, 1, "all-done is violated", "CRASH client1", "LOST")

    def test_encodings_blank_lines_and_comments_change_nothing(self) -> None:
        text = f"\r\n# The report\r\n{HOLDS}  // at noon\r\n  \r\n{CRASH}\r\n# The end"
        states = self.report(CHECK, 3)["statistics"]["distinct"]
        for encoding in ["utf-8-sig", "utf-16"]:
            (self.folder / "story.ndjson").write_bytes(text.encode(encoding))
            self.assertEqual(self.report(CHECK, 3)["statistics"]["distinct"], states)

    def test_a_mistake_is_an_error_with_its_line(self) -> None:
        mistakes = {
            CRASH[:-1]: "expected a line such as",
            "then the server crashed": "this line has no event",
            '{"node": "server"}': "this line has no event",
            CRASH.replace("server", "servre"): "did you mean `server`?",
            CRASH.replace("event", "evnet"): "did you mean `event`?",
            HOLDS.replace("holds", "hodls"): "did you mean `holds`?",
            HOLDS.replace("client2", "client1"): "no run fits the scenario up to this line",
        }
        for line, problem in mistakes.items():
            self.write("story.ndjson", f"{HOLDS}\n\n{line}\n")
            self.quorate(CHECK, 2, "story.ndjson:3: ", problem)

        self.write("story.ndjson", "")
        self.quorate(CHECK, 2, "story.ndjson:1: nothing to check")
        self.quorate("check model.py --scenario other.ndjson", 2, "cannot read other.ndjson")
        self.quorate(f"{CHECK} --search full", 2, "cannot be used with")

    def test_a_spec_keeps_the_scenario_of_a_bug_and_of_its_fix(self) -> None:
        self.spec("deviations = ['forget']\nexpect.one-holder = 'violated'")
        self.quorate("check spec.toml", 0)

        self.spec("undecided = 'allowed'")
        self.quorate("check spec.toml --share 1/1 --output json=share.json", 0, "a scenario proves nothing")
        self.quorate("report merge share.json --load model.py", 0, "a scenario proves nothing")

        self.spec("undecided = 'allowed'\ndeviations = ['forget']")
        self.quorate("check spec.toml", 1, "one-holder is violated")

    def test_a_check_without_a_run_that_fits_never_passes(self) -> None:
        self.spec("undecided = 'allowed'\nlimits.states = 2")
        self.quorate("check spec.toml", 3, "spec.toml:6: no run was found that fits")

        self.spec("undecided = 'allowed'", STORY + CRASH)
        self.quorate("check spec.toml", 2, "spec.toml:8: no run fits")

    def test_a_spec_has_the_lines_themselves_and_no_other_search(self) -> None:
        self.spec("search = 'walks'", "story.ndjson")
        self.quorate("check spec.toml", 2, "the scenario has no lines", "cannot have `search`")

    def test_a_handler_that_fails_is_reported_in_place_of_the_missing_run(self) -> None:
        self.model(MODEL.replace("self.taken = True", "self.taken = 1 // 0"))
        self.quorate(CHECK, 1, "ZeroDivisionError")
