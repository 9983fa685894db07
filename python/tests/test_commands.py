"""All commands accept a model, and it runs only if the user has named it."""

import contextlib
import json
import signal
import subprocess
import urllib.error
import urllib.parse
import urllib.request

from support import Case, long

SPEC = """
protocol = "../models/lock.py"
[[check]]
name = "fenced"
[[check]]
name = "not fenced"
deviations = ["no-fencing"]
expect = { no-stale-write = "violated" }
"""
MARKER = "open(__file__ + '.ran', 'w').close()\n"


class Commands(Case):
    def setUp(self):
        super().setUp()
        self.lock = self.copy("examples/lock.py", "models")

    @long
    def test_all_searches_agree(self):
        self.copy("examples/paxos.py")
        for search in ("full", "reduced", "walks"):
            with self.subTest(search):
                check = f"check paxos.py -p acceptors=1 --crashes 1 --property agreement --search {search}"
                self.quorate(f"{check} --deviation promise-not-saved", 1, "{0, 1} are decided")
                limit, code = ("--max-states 200000", 3) if search == "walks" else ("", 0)
                self.quorate(f"{check} {limit}", code)

    def test_threads_workers_and_the_disk_change_no_count(self):
        options = ("--threads 1", "--threads 3", "--workers 2", "--disk states", "--rerun-handlers")
        check = "check models/lock.py --property no-stale-write --search full"
        self.assertEqual(len({self.report(f"{check} {it}")["statistics"]["distinct"] for it in options}), 1)

    @long
    def test_simulate_variants_show_and_audit(self):
        self.quorate("simulate models/lock.py --deviation no-fencing", 1, "--load models/lock.py")
        self.quorate("simulate models/lock.py --deviation no-fencing --workers 2", 1, "token 1 writes after 2")
        self.quorate("variants models/lock.py", 0, "no-fencing", "caught")
        self.quorate("show models/lock.py", 0, "A lock with a lease", "No write follows that of a later holder")
        self.write("specs/lock.toml", SPEC)
        self.quorate("show ./models/lock.py", 0, "quorate check models/lock.py --deviation no-fencing")
        self.quorate("audit", 1, "no-stale-write", "all-finish")

    def test_specs_and_their_reports(self):
        self.quorate("init models/lock.py", 0)
        self.assertIn('protocol = "../models/lock.py"', (self.folder / "specs/lock.toml").read_text())
        self.quorate("check specs/lock.toml --update-lock", 0)
        self.quorate("list", 0, "lock.py")
        self.write("specs/lock.toml", SPEC.replace('"violated"', '"holds"'))
        formats = ("json", "junit", "sarif", "markdown", "html", "github")
        self.quorate("check " + " ".join(f"--output {it}=report.{it}" for it in formats), 1)
        for it in formats:
            self.assertIn("token 1 writes after 2", (self.folder / f"report.{it}").read_text())
        self.quorate("replay report.json", 0, "confirmed")
        self.quorate("trace show report.json", 0, "no-fencing")
        self.write("specs/lock.toml", SPEC.replace("models/lock", "models/look"))
        self.quorate("check", 2, "models/look.py: cannot read it")

    def test_two_models_cannot_have_one_name(self):
        self.copy("examples/lock.py")
        self.quorate("check lock.py --load models/lock.py", 2, "has the same name")

    def test_new_writes_a_project_that_passes(self):
        self.quorate("new --python my-lock", 0, "my_lock.py")
        self.quorate("new --python my-lock", 2, "exists")
        self.folder /= "my-lock"
        self.quorate("check", 0)
        self.quorate("variants my_lock.py", 0, "caught")

    def test_a_checkpoint_resumes_and_notices_an_edit(self):
        self.model("""
            from limits import LIMIT
            class Counter(Node):
                number = 0
                def start(self): self.set_timer(self.add)
                def add(self):
                    self.number += 1
                    if self.number < 11: self.start()
            counters = Counter.many(4)
            @always
            def never(): assert [counter.number for counter in counters if counter.index != 3] != LIMIT
        """)
        # The new violation is in a saved level, and after the states that every resume searches again.
        self.write("limits.py", "LIMIT = None")
        self.quorate("check model.py --checkpoint kept --max-depth 31", 3)
        self.write("limits.py", "LIMIT = [10, 10, 10]")
        self.quorate("check model.py --resume kept --checkpoint other --max-depth 32", 1, "after 30 steps")
        self.write("limits.py", "LIMIT = None")
        printed = self.report("check model.py --resume kept")
        self.assertEqual(printed["statistics"]["distinct"], 12**4)

    def test_watch_checks_again_after_each_save(self):
        log = self.folder / "log"
        with log.open("w") as output:
            process = self.start("check models/lock.py --watch", stdout=output, stderr=output)
        text = self.lock.read_text()
        for number, (edited, result) in enumerate(
            [
                (text + "(", "holds"),
                (text.replace("token > self", "token != self"), "never closed"),
                (text, "is violated"),
            ]
        ):
            self.wait_until(lambda: log.read_text().count("waiting for a change") > number)  # noqa: B023
            self.assertIn(result, log.read_text().split("waiting for a change")[number])
            # On a busy machine, emptying the file and writing it could count as two saves.
            saved = self.folder / "saved"
            saved.write_text(edited)
            saved.replace(self.lock)
        process.send_signal(signal.SIGINT)
        self.assertEqual(process.wait(60), 130)

    @contextlib.contextmanager
    def explorer(self, arguments):
        """A function that gets a path of the explorer, and the code in its address."""
        process = self.start(f"explore {arguments}", stdout=subprocess.PIPE, stderr=subprocess.DEVNULL)
        address = urllib.parse.urlsplit(process.stdout.readline().strip())
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))

        def get(path, **query):
            try:
                with opener.open(f"http://{address.netloc}/api/{path}?{urllib.parse.urlencode(query)}") as response:
                    return response.read().decode()
            except urllib.error.HTTPError as error:
                with error:
                    return f"{error.code} {error.read().decode()}"

        yield get, address.fragment.split("@")[0]
        process.terminate()

    def test_the_explorer_steps_through_a_model(self):
        with self.explorer("models/lock.py") as (get, code):
            self.assertIn("acquire()", get("options", code=code))
            self.assertIn("holder", get("run", code=code, at=0, take=0))

    def test_only_the_user_and_the_specs_name_what_runs(self):
        other = self.write("other.py", self.lock.read_text() + MARKER)
        self.quorate("check other.py --deviation no-fencing --output json=r.json --output html=r.html --trace-dir t", 1)
        trace = next((self.folder / "t").glob("*no-stale-write*.json"))
        code = self.quorate(f"trace convert {trace} --to code --load other.py", 0).strip()
        marker = other.with_suffix(".py.ran")
        marker.unlink()
        self.write("specs/lock.toml", SPEC)
        for name in ("./other.py", str(other)):
            self.write("named.json", trace.read_text().replace('"other.py"', json.dumps(name)))
            self.quorate("replay named.json", 2, "is not loaded")
        for command in ("replay r.json", "replay r.html", f"replay {code}", f"trace minimise {trace}"):
            self.quorate(command, 2, "the model `other.py` is not loaded")
        self.write("spec.json", SPEC.replace("../models/lock.py", "other.py"))
        self.quorate("check spec.json", 2)
        with self.explorer(code) as (get, _):
            self.assertRegex(get("run", code=code), "^4")
        with self.explorer("models/lock.py") as (get, own):
            instance = {**json.loads(trace.read_text())["instance"], "protocol": str(other)}
            self.assertRegex(get("reconfigure", code=own, instance=json.dumps(instance)), "^4")
        self.assertFalse(marker.exists())
        self.quorate(f"replay {code} --load other.py", 0, "confirmed")
        self.assertTrue(marker.exists())

    def test_files_in_the_working_directory_do_not_replace_modules(self):
        for name in ("json.py", "quorate.py", "models/ast.py"):
            self.write(name, MARKER)
        self.quorate("check models/lock.py", 0)
        self.assertEqual(list(self.folder.rglob("*.ran")), [])
