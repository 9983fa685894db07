"""Unmodified programs against real servers. `.ci/programs` installs what they need."""

import contextlib
import hashlib
import json
import os
import re
import shlex
import signal
import subprocess
import sys
import tempfile
import textwrap
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

from support import PYTHON, Case  # noqa: E402

SCHEMA = """create table item (id serial primary key, name text unique, a int default 0, until timestamptz);
    insert into item (name) values ('x'), ('y')"""
PRELUDE = """
import datetime, os, random, sys, time, uuid, psycopg2
db = psycopg2.connect(os.environ["DATABASE_URL"])
db.autocommit = True
def run(text, *values):
    cursor = db.cursor()
    cursor.execute(text, values)
    return cursor.fetchone() if cursor.description else cursor.rowcount
def add():
    run("update item set a = %s where id = 1", run("select a from item where id = 1")[0] + 1)
"""
COUNTED = """finally = { sql = "select a from item where id = 1 and a <> :succeeded" }"""


def psql(*statements):
    options = [word for text in statements for word in ["--command", text]]
    return shlex.join(["psql", "--no-psqlrc", "--quiet", "--tuples-only", "--set=ON_ERROR_STOP=1", *options])


def redis(*commands):
    return " && ".join(f"redis-cli -u $REDIS_URL {command}" for command in commands)


class Programs(Case):
    def setUp(self):
        super().setUp()
        # The server may run as another user.
        temporary = tempfile.TemporaryDirectory()
        self.addCleanup(temporary.cleanup)
        self.temporary = Path(temporary.name)
        self.temporary.chmod(0o755)
        self.env["TMPDIR"] = temporary.name
        self.env["QUORATE_PYTHON"] = os.environ.get("QUORATE_PYTHON", sys.executable)

    def spec(self, clients, *lines, store="postgres", schema=SCHEMA):
        setup = [f"setup = {json.dumps(psql(schema))}"] if store == "postgres" and schema else []
        head = ["[[check]]", 'name = "it"', f'store = "{store}"', f"clients = {json.dumps(clients)}"]
        self.write("app.toml", "\n".join([*head, *setup, *lines]))

    def script(self, text):
        self.write("client.py", PRELUDE + textwrap.dedent(text))
        return "python client.py"

    def node(self, text):
        self.env["NODE_PATH"] = str(PYTHON.parent / "examples/programs/node_modules")
        self.write("client.js", 'const pool = new (require("pg").Pool)({ idleTimeoutMillis: 0 });\n' + text)
        return "node client.js"

    def check(self, code, *texts):
        printed = self.quorate("check app.toml", code, *texts)
        self.assertEqual(self.left(), [])
        return printed

    def left(self):
        """The files and the processes that a check has not removed."""
        found = [str(path) for path in self.temporary.iterdir()]
        for process in Path("/proc").glob("[0-9]*"):
            try:
                if os.readlink(process / "cwd").startswith((str(self.temporary), str(self.folder))):
                    found.append((process / "cmdline").read_text())
            except OSError:
                pass
        return found


class Verdicts(Programs):
    def test_lost_update_has_a_step_for_each_statement_and_replays(self):
        self.spec([self.script("add()")] * 2)
        steps = ["client1 -> postgres: select a from item where id = 1 (0)", "UPDATE 1; sets item[1] a=1"]
        self.check(1, "item[1] is name=x, a=1, until=NULL instead of name=x, a=2", *steps)
        self.quorate("check app.toml --trace-dir runs --output junit=report.xml", 1)
        self.assertIn("select a from item", (self.folder / "report.xml").read_text())
        (trace,) = (self.folder / "runs").glob("*.json")
        self.quorate(f"replay {trace} --load app.toml", 0, "confirmed", "one row differs")
        self.script('run("update item set a = a + 1 where id = 1")')
        self.check(0, "2 hold", "not explored: races within one request", "branches that a client takes by chance")

    def test_output_is_part_of_the_outcome(self):
        reads = psql("select a from item where id = 1", "select a from item where id = 2")
        self.spec([reads, psql("update item set a = 1")])
        self.check(1, "client0 prints `0 1`")
        self.spec([f"{reads}; seq 20000", psql("update item set a = 1")])
        self.check(1)

    def test_new_ids_and_random_defaults_are_no_difference(self):
        schema = """create table a (id uuid primary key default gen_random_uuid(), n int);
            create table b (id serial primary key, a uuid references a, n int)"""
        clients = [
            psql(f"insert into a (n) values ({n})", f"insert into b (a, n) select id, n from a where n = {n}")
            for n in "12"
        ]
        self.spec(clients, schema=schema)
        self.check(0)
        # Each takes the newest parent, which may be that of the other.
        newest = "insert into b (a, n) select id, {} from a order by id desc limit 1"
        self.spec([psql(f"insert into a (n) values ({n})", newest.format(n)) for n in "12"], schema=schema)
        self.check(1, "one row differs")

    def test_waiters_wake_in_every_order(self):
        inserts = [psql(f"insert into item (name, a) values ('z', {n}) on conflict do nothing") for n in (2, 3)]
        holder = psql("begin", "insert into item (name) values ('z')", "rollback")
        # Only if the later waiter wins has it the larger id. The sequence shows that both have waited.
        query = "select a from item where name = 'z' and id = 5 and a = 3"
        self.spec([holder, *inserts], f'finally = {{ sql = "{query}" }}')
        self.check(1, "`finally` finds (3)")

    def test_either_client_is_the_victim_of_a_deadlock(self):
        clients = [
            psql("begin", *(f"update item set a = {ids[0]} where id = {id}" for id in ids), "commit")
            for ids in ["12", "21"]
        ]
        for winner, victim in [(1, "client1"), (2, "client0")]:
            self.spec(clients, f'finally = {{ sql = "select 1 from item where a = {winner} and :succeeded = 1" }}')
            self.check(
                1, f"{victim}: is the victim of a deadlock", "error 40P01: deadlock detected", "waits for client"
            )

    def test_client_that_waits_for_itself_is_a_violation(self):
        text = """
            run("select pg_advisory_lock(1)")
            first, db = db, psycopg2.connect(os.environ["DATABASE_URL"])
            run("select pg_advisory_lock(1)")"""
        self.spec([self.script(text)])
        self.check(1, "clients-end is violated", "client0 will wait forever")

    def test_crash_ends_a_transaction_but_not_two(self):
        updates = ["update item set a = a - 1 where id = 1", "update item set a = a + 1 where id = 2"]
        self.spec([psql(*updates)], "faults = { crashes = 1 }")
        self.assertRegex(self.check(1), "cause: .*client0: is killed.*step 2")
        self.spec([psql("begin", *updates, "commit")], "faults = { crashes = 1 }")
        self.check(0)
        self.spec([psql("begin", *updates, "commit")], "faults = { reruns = 1 }")
        self.check(1, "client0: is killed and started again", "a=2")

    def test_each_client_has_its_own_random_uuid(self):
        constant = "7c9e6679-7425-40de-944b-e07fc1f90ae7"
        text = f"""
            token = str(uuid.uuid4())
            run("update item set name = %s where name = '{constant}'", token)
            if run("select name from item where id = 1")[0] != token:
                sys.exit("taken")
            add()
            run("update item set name = '{constant}' where name = %s", token)"""
        self.spec(
            [self.script(text)] * 2, COUNTED, schema=f"{SCHEMA}; update item set name = '{constant}' where id = 1"
        )
        self.check(0)

    def test_lease_on_the_clock_of_the_server_needs_ticks(self):
        take = "update item set until = now() + interval '30 s' where id = 2 and (until is null or until < now())"
        clients = [self.script(f'add() if run("{take}") else sys.exit(1)')] * 2
        self.spec(clients, COUNTED)
        self.check(2, "cannot be checked", "update item set until = now()", "reads the server's clock", "`ticks = []`")
        self.spec(clients, COUNTED, 'ticks = ["20s"]')
        self.check(0)
        self.spec(clients, COUNTED, 'ticks = ["40s"]')
        self.check(1, "40 s pass")

    def test_lease_on_the_clock_of_the_client_needs_its_time(self):
        text = """
            run("select 2")
            now = datetime.datetime.now(datetime.timezone.utc)
            take = "update item set until = %s where id = 2 and (until is null or until < %s)"
            if not run(take, now + datetime.timedelta(seconds=30), now):
                sys.exit(1)
            add()"""
        self.spec([self.script(text)] * 2, COUNTED, 'ticks = ["40s"]')
        self.check(2, "its own clock matters", 'client_time = "ticks"')
        self.spec([self.script(text)] * 2, COUNTED)
        self.check(2, "its own clock matters", "`ticks = []`")
        self.spec([self.script(text)] * 2, COUNTED, "ticks = []")
        self.check(0)
        self.spec([self.script(text)] * 2, COUNTED, 'ticks = ["40s"]', 'client_time = "ticks"')
        self.check(1, "40 s pass")

    def test_driver_that_flushes_and_sends_binary_values(self):
        text = """
            import asyncio, os, uuid, asyncpg
            async def main():
                db = await asyncpg.connect(os.environ["DATABASE_URL"], timeout=None)
                key = uuid.uuid4()
                assert await db.fetchval("select $1::uuid", key) == key
                a = await db.fetchval("select max(a) from item")
                await db.execute("update item set a = $1 where id = 1", a + 1)
                await db.close()
            asyncio.run(main())"""
        self.write("client.py", text)
        self.spec(["python client.py"] * 2, COUNTED)
        self.check(1, "update item set a = $1 where id = 1 [1]")

    def test_watch_protects_a_key_in_redis(self):
        text = """
            import os, sys, redis
            with redis.Redis.from_url(os.environ["REDIS_URL"]).pipeline() as pipe:
                pipe.watch(sys.argv[1])
                count = int(pipe.get("n"))
                pipe.multi()
                pipe.set("n", count + 1).execute()"""
        self.write("client.py", text)
        for watched, code, texts in [("other", 1, ["n is 6 instead of 7", "sets n 6"]), ("n", 0, [])]:
            self.spec([f"python client.py {watched}"] * 2, f'setup = "{redis("set n 5")}"', store="redis")
            self.check(code, *texts)


class Manual(Programs):
    def test_first_example_prints_what_the_page_shows(self):
        page = (PYTHON.parent / "docs/programs.md").read_text()
        spec, output = (re.search(f"```{kind}\n(.*?)```", page, re.S)[1] for kind in ["toml", "text"])
        self.copy("../examples/programs/seats.py")
        self.write("seats.toml", spec)
        self.quorate("check seats.toml", 1, " ".join(output.split()))


class Refusals(Programs):
    def refused(self, client, *texts, lines=(), store="postgres"):
        self.spec([client], *lines, store=store)
        self.check(2, "cannot be checked", *texts)

    def test_statements_that_cannot_be_explored(self):
        self.refused(psql("select 'listen'", "listen jobs"), "sends `listen jobs`", "so that it polls")
        self.refused(psql("do $$ begin create table t (); end $$"), "it changes the schema", "in `setup`")
        self.refused(redis("eval 'return redis.call(ARGV[1], 1)' 0 spop"), "SPOP is not explored", store="redis")
        self.refused(redis("set lock 1 px 100"), "the key lock expires", "ticks", store="redis")

    def test_random_script_that_the_set_up_loads(self):
        script, library = "return math.random(2)", "#!lua name=%s\nredis.register_function('%s', function() %s end)"
        loads = [f"script load '{script}'"]
        loads += [
            f"function load {shlex.quote(library % (it, it, code))}" for it, code in [("a", "math.random()"), ("b", "")]
        ]
        setup = f"setup = {json.dumps(redis(*loads))}"
        call = f"evalsha {hashlib.sha1(script.encode()).hexdigest()} 0"
        self.refused(redis(call), "math.random is not explored", lines=[setup], store="redis")
        self.spec([redis("fcall a 0", "incr n")] * 2, setup, store="redis")
        self.check(0, "the library of a uses math.random")
        piped = json.dumps(f"echo 'script load return' | {redis('--pipe')}")
        self.refused(redis(f"evalsha {0:040} 0"), "without `--pipe`", lines=[f"setup = {piped}"], store="redis")
        self.spec([redis("fcall b 0", "incr n")] * 2, setup, store="redis")
        self.assertNotIn("warning", self.check(0))

    def test_command_that_never_runs_is_a_warning(self):
        library = shlex.quote("#!lua name=a\nredis.register_function('a', function(keys) return KEYS[1] end)")
        setup = f"setup = {json.dumps(redis(f'function load {library}'))}"
        for call, text in [
            ("fcall a 1 n", "nonexistent global variable"),
            ("fcall b 1 n", "Function not found"),
            ("xreadgroup group a b streams c '>'", "NOGROUP"),
            ("fcall a n", "Bad number of keys"),
            ("fcall_ro a 1 n", "Can not execute"),
            ("eval 'return 1' n", "not an integer"),
            (f"evalsha {'0' * 40} 0", "nothing loads the script"),
        ]:
            self.spec([redis(call, "incr n")] * 2, setup, store="redis")
            self.assertRegex(self.check(0), f"warning: .*{text}")
        script = "-- no math.random"
        calls = [f"evalsha {hashlib.sha1(script.encode()).hexdigest()} 0 > /dev/null", f"eval '{script}' 0", "incr n"]
        self.spec([redis(*calls)] * 2, store="redis")
        self.assertNotIn("warning", self.check(0))

    def test_random_function_in_the_server(self):
        function = "create function coin() returns float language sql as 'select random()'"
        self.spec([psql("select coin()", "update item set a = 1")] * 2, schema=f"{SCHEMA}; {function}")
        self.check(2, "the server has answered the same requests with")

    def test_client_that_always_fails(self):
        self.spec([psql("select nothing from item")], COUNTED)
        self.check(2, "succeeds in no serial run", 'column "nothing" does not exist')
        self.refused("python missing.py", "before any request", "missing.py", "DATABASE_URL")

    def test_endless_retry_that_writes(self):
        self.refused(redis("-r -1 incr attempts"), "over 1,000 requests", "two or three", store="redis")

    def test_short_value_that_cannot_be_seeded(self):
        client = self.node('pool.query(`select ${"1, ".repeat(200)} ${Math.floor(Math.random() * 1e9)}`)')
        self.spec([client])
        self.assertRegex(self.check(2, "it is not deterministic"), r"1, (\d+)` or ….*1, (?!\1)\d+`")

    def test_state_in_a_file(self):
        text = """
            open("starts", "a").write("x")
            run("select 2")
            run("select %s", (os.path.getsize("starts") - 1) // 2)
            run("select a from item")"""
        self.spec([self.script(text), psql("update item set a = 1")], 'finally = { sql = "select where false" }')
        self.check(2, "its next step was `select 0`, and is now `select 1`", "must not keep anything in files")

    def test_decision_by_the_clock_of_the_client(self):
        text = """
            start = time.monotonic()
            run("select a from item")
            time.sleep(0.01)
            if time.monotonic() - start < 30:
                add()"""
        self.spec([self.script(text)] * 2)
        self.check(2, "its own clock matters", "if it is late")
        self.spec([self.script(text)], 'client_time = "ignored"')
        caveats = str(self.report("check app.toml")["caveats"])
        self.assertIn("the clocks of clients", caveats)
        self.assertNotIn("if it is late", caveats)

    def test_timer_that_acts_while_a_reply_is_late(self):
        text = """const timer = setTimeout(() => pool.query("update item set a = 1"), 20000);
            pool.query("select a from item").then(() => (clearTimeout(timer), pool.end()));"""
        acts = "a timer acts while it waits for the reply to `select a from item`"
        self.refused(self.node(text), "its own clock matters", acts)
        self.refused(self.node(text), acts, lines=['ticks = ["30s"]', 'client_time = "ticks"'])

    def test_concurrent_requests(self):
        text = """Promise.all([pool.connect(), pool.connect()]).then((links) =>
            links.forEach((link, ix) => link.query(`select ${ix} from item`)));"""
        self.refused(self.node(text), "requests open on two connections: select 0 from item and select 1 from item")

    def test_set_up_that_fails_or_does_not_connect(self):
        for setup, text in [
            ("echo no such file >&2; exit 3", "exits with 3: no such file"),
            (f"cd missing && true\\n{redis('ping')}", "missing"),
            (f"cat missing.txt | {redis('')}", "missing.txt: No such file"),
            (redis("sett n 1", "ping"), "unknown command 'sett'"),
            ("true", "has not connected"),
        ]:
            self.refused(redis("ping"), text, lines=[f'setup = "{setup}"'], store="redis")

    def test_error_in_the_set_up_is_a_warning_if_the_clients_work(self):
        ready = redis("set ready 1")
        for setup, text in [
            (f"true\nfalse\n{ready}", "`false` exits with 1"),
            (f"cat missing.txt; {ready}", "missing.txt: No such file"),
            (f"{redis('sett n 1')}\n{ready}", "unknown command 'sett'"),
            (f"set -e\n! false\nif echo a | grep b; then exit 1; fi\nfalse || yes | head -1\n{ready}", None),
        ]:
            self.spec([redis("-e rename ready done")], f"setup = {json.dumps(setup)}", store="redis")
            self.check(3 if text else 0, *["`setup` has continued after an error", text] if text else [])
            self.quorate("check app.toml --allow setup-failed", 0)

    def test_only_functions_of_the_server_are_refused(self):
        schema = "create table lo_item (txid_hash text)"
        self.spec([psql("insert into lo_item (txid_hash) values ('a')")], schema=schema)
        self.check(0)
        self.refused(psql("select TXID_CURRENT()"), "txid_current is not explored; use a column")

    def test_condition_with_a_mistake(self):
        self.refused(
            redis("ping"), "the script of `finally` fails", lines=['finally = { lua = "return x(" }'], store="redis"
        )

    def test_missing_server(self):
        (self.folder / "bin").mkdir()
        for name in ["cc", "as", "ld"]:
            (self.folder / "bin" / name).symlink_to(f"/usr/bin/{name}")
        self.env["PATH"] = str(self.folder / "bin")
        self.refused(redis("ping"), "cannot find `redis-server`; install the package", store="redis")

    def test_options_that_cannot_work(self):
        self.spec([redis("ping")], store="redis")
        self.quorate("check app.toml --checkpoint saved", 2, "cannot use checkpoints")
        self.quorate("check app.toml --search reduced", 2, "cannot use another search")
        self.quorate("simulate app.toml --workers 2", 2, "only `quorate check`")
        self.quorate("check app-clients --load app.toml --crashes 1", 2, "only the faults and the ticks")

    def test_commands_for_models_leave_it_out(self):
        self.spec([redis("ping")], store="redis")
        before = (self.folder / "app.toml").read_text()
        for command in ["init", "add .", "-c user.name=a -c user.email=a@example.org commit -m a"]:
            subprocess.run(["git", *command.split()], cwd=self.folder, check=True, capture_output=True)
        self.quorate("check app.toml --against HEAD", 0, "earlier versions of programs are not run")
        self.quorate("check app.toml --update-lock", 0)
        self.assertEqual((self.folder / "app.toml").read_text(), before)

    def test_mistakes_in_the_spec(self):
        lines = ["faults = { crash = 1 }", 'finally = { sql = "x" }', 'ticks = ["soon"]', 'network = "fifo"']
        self.spec([], *lines, store="redis")
        self.check(2, "app.toml:5", "`crashes`", "there are 0 clients", "unknown key `sql`", "soon", "key `network`")
        self.spec(["true"], store="postgress")
        self.check(2, "unknown store `postgress`", "`postgres`")


class Processes(Programs):
    def test_variable_of_an_unused_store_leads_to_a_new_server(self):
        own = f"postgresql:///own?host={self.folder}"
        self.env |= {"DATABASE_URL": own, "DATABASE_URL_REPLICA": own}
        for variable in ["DATABASE_URL", "DATABASE_URL_REPLICA"]:
            self.spec([f'psql "${{{variable}:?}}" -c "select 1" && {redis("ping")}'], store="redis")
            self.check(0, "DATABASE_URL leads to a new, empty server")

    def test_temporary_folder_may_be_long_and_have_spaces(self):
        for name in ["a b", "long" * 30]:
            (self.temporary / name).mkdir()
            self.env["TMPDIR"] = str(self.temporary / name)
            self.spec([redis("incr n")], store="redis")
            self.quorate("check app.toml", 0)

    def test_signal_during_initdb_leaves_no_shared_memory(self):
        def segments():
            """The ids of all, with the processes that have made them."""
            rows = [line.split() for line in Path("/proc/sysvipc/shm").read_text().splitlines()[1:]]
            return {row[1]: row[4] for row in rows}

        def has_memory():
            for segment, pid in segments().items():
                with contextlib.suppress(OSError):
                    if os.readlink(f"/proc/{pid}/cwd").startswith(str(self.temporary)):
                        files.update(re.findall(r"/dev/shm/\S+", Path(f"/proc/{pid}/maps").read_text()))
                        own.add(segment)
            return files

        self.spec([psql("select 2")])
        for number in [signal.SIGINT, signal.SIGKILL]:
            own = set()
            files = set()
            process = self.start("check app.toml", stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
            self.wait_until(has_memory)
            process.send_signal(number)
            self.wait_until(lambda: not self.left())
            self.assertEqual([*own & set(segments()), *filter(os.path.exists, files)], [])

    def test_server_has_no_port_and_is_not_root(self):
        query = "select 1 where current_setting('listen_addresses') = ''"
        self.spec(
            [psql("select 2")],
            f'finally = {{ sql = "{query}" }}',
            schema="copy (select 1) to program 'cat > /dev/null && test $(id -u) != 0'",
        )
        self.check(1, "`finally` finds (1)")

    @unittest.skipUnless(os.geteuid() == 0, "only root can run a client as another user")
    def test_port_does_not_serve_another_user(self):
        self.spec([f"setpriv --reuid=65534 {redis('ping')}"], store="redis")
        self.check(2, "before any request")

    def test_nothing_is_left_after_a_signal(self):
        self.spec([psql("select 2") + f"; setsid sleep 100 & touch {self.folder}/ready; sleep 100"])
        for number in [signal.SIGINT, signal.SIGKILL]:
            with self.subTest(number):
                process = self.start("check app.toml", stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
                self.wait_until((self.folder / "ready").exists)
                self.assertNotEqual(self.left(), [])
                process.send_signal(number)
                self.assertIn(process.wait(20), [130, -signal.SIGKILL])
                self.wait_until(lambda: not self.left())
                (self.folder / "ready").unlink()
