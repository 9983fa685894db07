"""The text that people read first. It needs the family `locks`."""

import contextlib
import os
import pty
import subprocess

from support import QUORATE, Case, long


class Start(Case):
    def in_terminal(self, **variables):
        """The exit code and the output of the program without arguments."""
        reader, terminal = pty.openpty()
        env = {name: value for name, value in self.env.items() if name != "CI" and not name.startswith("QUORATE_")}
        env = {**env, "COLUMNS": "100", **variables}
        ran = subprocess.run([QUORATE], cwd=self.folder, env=env, stdout=terminal, stderr=terminal, timeout=60)
        os.close(terminal)
        printed = b""
        with open(reader, "rb", buffering=0) as file, contextlib.suppress(OSError):
            while part := file.read(4096):
                printed += part
        return ran.returncode, printed.decode()

    def test_a_terminal_outside_a_project_gets_one_screen(self):
        code, printed = self.in_terminal(QUORATE_PYTHON="python3")
        lines = printed.splitlines()
        self.assertEqual(code, 0, printed)
        self.assertLessEqual(len(lines), 24, printed)
        self.assertRegex(printed, r"(?s)locks +\d+ protocols.*A real bug.*    5  .*is violated")
        self.assertEqual([line.split()[1] for line in lines[-3:]], ["check", "explore", "new"])
        self.quorate(lines[-3].split("#")[0].split(maxsplit=1)[1] + " --name bug", 0, "cause:")

    def test_the_commands_after_the_tour_work_as_printed(self):
        def shell(command):
            ran = subprocess.run(command, shell=True, cwd=self.folder, env=self.env, capture_output=True, text=True)
            self.assertEqual(ran.returncode, 0, ran.stdout + ran.stderr)
            return ran.stdout.splitlines()

        # As after `cargo tour`, the binary is not on the PATH, and lacks the protocol of a spec.
        (self.folder / "built").symlink_to(QUORATE)
        self.write("specs/other.toml", 'protocol = "not-compiled"\n[[check]]\nname = "any"')
        self.copy("../specs/row-lock.toml", "specs")
        check, explore, new = shell("./built check incidents/shedlock-74 specs/row-lock.toml --tag tour")[-3:]
        self.assertIn("open:  ./built explore ", "\n".join(shell(check)))
        shell(" && ".join(shell(new)[1:3]))
        program, arguments = explore.split("#")[0].split(maxsplit=1)
        self.assertEqual(program, "./built")
        self.assertIn("http://127.0.0.1", self.start(arguments, stdout=subprocess.PIPE).stdout.readline())

    def test_a_pipe_gets_the_introduction_too_and_a_project_is_told_what_starts(self):
        env = {name: value for name, value in self.env.items() if name != "CI" and not name.startswith("QUORATE_")}
        ran = subprocess.run([QUORATE], cwd=self.folder, env=env, capture_output=True, text=True, timeout=60)
        self.assertIn("A real bug", ran.stdout)
        (self.folder / "specs").mkdir()
        self.assertIn("which checks all specs", self.in_terminal()[1])

    def test_a_project_or_a_variable_asks_for_checks(self):
        self.assertIn("nothing selected", self.in_terminal(QUORATE_TAG="no-such-tag")[1])
        (self.folder / "specs").mkdir()
        self.assertIn("nothing to check", self.in_terminal()[1])

    @long
    def test_a_pipe_gets_all_checks_by_family(self):
        self.env.update(QUORATE_MAX_STATES="30", QUORATE_UNDECIDED="allowed")
        ran = subprocess.run([QUORATE], cwd=self.folder, env=self.env, capture_output=True, text=True, timeout=300)
        self.assertRegex(ran.stdout, r"\bok  locks +\d+ checks")


class Runs(Case):
    def test_none_is_shown_where_it_is_an_answer_and_an_action_is_no_timeout(self):
        self.model("""
            class Server(Node):
                taken = False
                def take(self):
                    if not self.taken:
                        self.taken = True
                        return 1
                def ping(self):
                    pass
            class Client(Node):
                done = False
                @action(times=1)
                async def click(self):
                    await server.take(), await server.take(), await server.ping()
                    self.done = True
            server, client = Server.one(), Client.one()
            @always
            def never_done():
                return not client.done
        """)
        texts = "local client: click()", "take returns 1", "take returns None", "=> ping returns client: done"
        _heading, report = self.quorate("check model.py", 1, *texts).split("\n", 1)
        self.assertNotIn("fault", report)
        self.quorate("check model.py --loss 1", 1, "cause: the run needs no fault")

    def test_a_run_without_the_fault_names_a_property_that_needs_it(self):
        self.model("""
            class Server(Node):
                seen = 0
                def ping(self):
                    self.seen += 1
            class Client(Node):
                def start(self):
                    server.ping()
            server, client = Server.one(), Client.one()
            @always
            def unseen():
                return server.seen == 0
            @always
            def once():
                return server.seen <= 1
        """)
        self.quorate("check model.py --duplicates 1", 1, "needs a duplicated message to violate once")
        self.assertNotIn("this check needs", self.quorate("check model.py --loss 1", 1))

    def test_the_cause_names_a_timeout_that_may_be_early(self):
        self.model("""
            class Bank(Node):
                charged = 0
                def charge(self):
                    self.charged += 1
            class Client(Node):
                async def run(self):
                    try:
                        await wait_for(bank.charge(), 2)
                    except TimeoutError:
                        await bank.charge()
            bank, client = Bank.one(), Client.one()
            @always
            def charged_once():
                return bank.charged <= 1
        """)
        self.quorate("check model.py --timeouts 0", 0)
        report = self.quorate("check model.py --timeouts unlimited", 1, "cause: timers may fire early")
        self.assertNotIn("no fault", report)

    def test_the_cause_skips_equal_calls_in_both_branches_of_a_deviation(self):
        self.model("""
            from quorate import stores
            BUG = deviation("bug", breaks="is-small", about="It writes 2.")
            class Client(Node):
                async def run(self):
                    if BUG:
                        async with db.transaction() as tx:
                            await tx.update("item", 1, n=2)
                    else:
                        async with db.transaction() as tx:
                            await tx.update("item", 1, n=1)
            db, client = stores.Sql.one(rows={("item", 1): {"n": 0}}), Client.one()
            @always
            def is_small():
                return db.row("item", 1)["n"] < 2
        """)
        texts = "bug first acts at step 2, where client sends `UPDATE item[1] SET n=2`", "`UPDATE item[1] SET n=1`"
        self.assertNotIn("await", self.quorate("check model.py --deviation bug", 1, *texts))

    def test_a_row_names_an_exception_before_its_consequences(self):
        self.model("""
            class Client(Node):
                done = False
                @action(times=1)
                def finish(self):
                    self.done = misspelt
            client = Client.one()
            @eventually
            def finishes():
                return client.done
        """)
        self.write("spec.toml", 'protocol = "model.py"\n[[check]]\nname = "all"\n')
        self.quorate("check spec.toml", 1, "all handlers-behave violated in 1 (+1)")

    def test_a_late_request_may_be_from_before_the_crash(self):
        self.model("""
            from quorate import stores
            class Client(Node):
                done = False
                async def run(self):
                    if await redis.setnx("lock", 1):
                        await redis.delete("lock")
                        self.done = True
            redis, client = stores.Redis.one(), Client.one()
            @always
            def is_free():
                return not (client.done and redis.get("lock"))
        """)
        self.quorate("""check model.py --crashes '{total=1,of=["client"]}'""", 1, "late, from the start or step 2")

    def test_an_update_has_no_limit_and_says_so_unless_that_is_a_column(self):
        for first, is_warned in [("n", True), ("limit", False)]:
            self.model(f"""
                from quorate import stores
                class Client(Node):
                    async def run(self):
                        await db.update("job", limit=1)
                db, client = stores.Sql.one(rows={{("job", 1): {{"{first}": 0}}}}), Client.one()
                @always
                def is_small():
                    return db.row("job", 1).get("limit", 0) < 2
            """)
            self.assertEqual("`limit=` sets a column" in self.quorate("check model.py", 0), is_warned)

    def test_the_model_of_the_readme_holds_with_its_fix(self):
        model = self.copy("examples/seats.py")
        self.quorate("check seats.py", 1, "the last seat is sold twice")
        model.write_text(model.read_text().replace("{}  # the fix: ", ""))
        self.quorate("check seats.py", 0, "not-oversold always holds")

    def test_a_timed_search_that_explodes_names_the_tick(self):
        self.model("""
            class Clock(Node):
                async def run(self):
                    await sleep(0.1)
                    await sleep(0.1)
            clocks = Clock.many(3)
            @always
            def anything():
                return True
        """)
        options = """--timing '{mode="timed",tick_ms=1,skew=2}' --search full --max-states 40000"""
        self.quorate(f"check model.py {options}", 3, "may help `--timing", "tick_ms = 10,")

    def test_a_liveness_violation_lasts_forever_and_names_the_reader(self):
        texts = "client0 waits for the lock, forever", "start client0: reads", "local client0: calls lock()"
        self.quorate("check incidents/kazoo-649 --name bug", 0, *texts)
