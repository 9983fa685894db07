"""Sources, the data of the top level, the limits of a process, and edits under the explorer."""

import json
import signal
import subprocess
import sys
import urllib.error
import urllib.parse
import urllib.request

from support import PYTHON, Case, long

BOX = """
class Box(Node):
    n = 0
    def start(self): self.set_timer(self.put)
    def put(self): self.n += {step}
box = Box.one()
@always
def small(): assert box.n <= 1, "café"
"""

COUNTERS = """
import dataclasses, json, pathlib, types
def load(): return json.loads(pathlib.Path("config.json").read_text())
{top}
class Counter(Node):
    n = 0
    def start(self): self.set_timer(self.add)
    def add(self):
        self.n += 1
        if self.n < 6: self.set_timer(self.add)
counters = Counter.many(2)
@always_step
def avoids_the_sum(): assert sum(counter.n for counter in counters) != {forbidden}
"""


class Loading(Case):
    def test_the_cache_of_the_library_is_reused_and_repaired(self):
        self.model(BOX.format(step=2))
        cache = self.folder / "cache"
        self.env["QUORATE_PYTHON_CACHE"] = str(cache)

        def check():
            self.quorate("check model.py", 1, "small is violated")
            return {file.name: file.stat().st_ino for file in cache.iterdir()}

        written = check()
        self.assertGreater(len(written), 20)
        self.assertEqual(check(), written)

        damaged = cache / min(written)
        damaged.write_bytes(damaged.read_bytes()[:40])
        self.assertEqual({name for name, _ in check().items() - written.items()}, {damaged.name})

        self.env["QUORATE_PYTHON_CACHE"] = str(self.folder / "model.py" / "no-folder")
        self.quorate("check model.py", 1, "small is violated")

    def test_models_with_other_coroutines_share_the_clients_of_the_stores(self):
        """The plans of a model come before those of the clients, and may take their names."""
        seats = self.model("""
            from quorate import stores
            class Api(Node):
                sold = 0
                async def run(self):
                    # A task waits inside a coroutine of the client, which needs its own plan.
                    async with db.transaction() as tx:
                        show = await tx.get("show", 1)
                        await tx.update("show", 1, seats=show["seats"] - 1)
                    self.sold = show["seats"]
            db, apis = stores.Sql.one(rows={("show", 1): {"seats": 1}}), Api.many(2)
            @always
            def not_oversold(): return sum(api.sold for api in apis) <= 1
        """).read_text()
        self.write("other.py", seats + "class Sql:\n    async def get(self): ...\n    async def update(self): ...\n")
        cache = self.folder / "cache"

        def check(file, folder):
            self.env["QUORATE_PYTHON_CACHE"] = str(folder)
            report = self.report(f"check {file} --threads 1", 1)
            violated = [it["name"] for it in report["properties"] if it["verdict"] == "violated"]
            self.assertEqual(violated, ["not-oversold"])
            entries = {entry.name: entry.stat().st_ino for entry in cache.glob("quorate.stores.*")}
            return report["properties"], entries

        first, written = check("model.py", cache)
        self.assertGreater(len(written), 10)
        self.assertEqual(check("model.py", cache), (first, written))
        self.assertEqual(check("other.py", cache), check("other.py", "/dev/null"))
        self.assertEqual(check("other.py", cache)[1], written)

    def test_a_client_of_a_store_is_compiled_again_if_the_compiler_has_changed(self):
        package = PYTHON / "quorate"
        library = {str(it.relative_to(package).with_suffix("")): it.read_text() for it in package.rglob("*.py")}
        model = self.copy("examples/seats.py")
        request = {"op": "describe", "version": 1, "params": {}, "deviations": [], "files": {}}

        def describe():
            return subprocess.check_output(
                [sys.executable, "-B", "-c", library["_boot"], model],
                input=f"{json.dumps(library)}\n{json.dumps(request)}\n",
                env={**self.env, "QUORATE_PYTHON_CACHE": str(self.folder / "cache")},
                text=True,
            )

        self.assertIn("not-oversold", describe())
        library["_lower/__init__"] += "\ndef _kind(function, _):\n    assert function.name == 'run', 'a client'\n"
        self.assertIn("AssertionError: a client", describe())

    def cache_in_home(self):
        """Lets checks use the default folder, and returns it."""
        self.env.update(HOME=str(self.folder / "home"), XDG_CACHE_HOME="", QUORATE_PYTHON_CACHE="")
        return self.folder / "home/.cache/quorate/python"

    def test_the_library_is_kept_in_the_cache_of_the_user(self):
        self.model(BOX.format(step=2))
        in_home = self.cache_in_home()

        self.env["XDG_CACHE_HOME"] = str(self.folder / "cache")
        self.quorate("check model.py", 1, "small is violated")
        self.assertTrue(list((self.folder / "cache/quorate/python").glob("quorate._serve.*")))
        self.assertFalse(in_home.exists())

        # A relative path would lead into the folder of the model, whose files may be a stranger's.
        self.env["XDG_CACHE_HOME"] = "relative"
        self.quorate("check model.py", 1, "small is violated")
        self.assertTrue(list(in_home.glob("quorate._serve.*")))
        self.assertFalse((self.folder / "relative").exists())

    def test_an_entry_is_replaced_if_it_is_outdated_or_others_can_write_it(self):
        self.model(BOX.format(step=2))
        cache = self.cache_in_home()
        self.quorate("check model.py", 1, "small is violated")
        (entry,) = cache.glob("quorate._serve.*")
        names = sorted(cache.iterdir())

        # An entry has the source, and then the code. The changed code knows no request `describe`.
        *inputs, source, code = entry.read_bytes().split(b"\0", 4)
        other_code = code.replace(b"describe", b"deskribe")
        entry.write_bytes(b"\0".join([*inputs, source, other_code]))
        self.quorate("check model.py", 2)

        entry.chmod(0o666)
        self.quorate("check model.py", 1, "small is violated")
        self.assertEqual(entry.stat().st_mode & 0o022, 0)

        entry.write_bytes(b"\0".join([*inputs, source.replace(b"describe", b"deskribe"), other_code]))
        self.quorate("check model.py", 1, "small is violated")
        self.assertEqual(sorted(cache.iterdir()), names)

    def test_a_source_is_decoded_as_by_python(self):
        text, path = "from quorate import *" + BOX.format(step=2), self.folder / "model.py"
        for data in (
            f"# coding: latin-1\n{text}".encode("latin-1"),
            text.encode("utf-8-sig"),
            text.replace("\n", "\r\n").encode(),
        ):
            with self.subTest(data[:30]):
                path.write_bytes(data)
                self.quorate("check model.py", 1, "after 1 step: café")
        path.write_bytes(text.encode("latin-1"))
        self.quorate("check model.py", 2, "save the file as UTF-8", "model.py:8")
        path.write_bytes(b"# coding: nonsense\n")
        self.quorate("check model.py", 2, "unknown encoding: nonsense", "model.py:1")

    def test_watch_notices_a_file_of_a_pathlib_that_was_imported_first(self):
        self.write("sitecustomize.py", "import pathlib")
        self.env["PYTHONPATH"] = str(self.folder)
        self.model(COUNTERS.format(top="class Config: sum = load()", forbidden="Config.sum"))
        self.write("config.json", "99")
        log = self.folder / "log"
        with log.open("w") as output:
            self.start("check model.py --watch", stdout=output, stderr=output)
        self.wait_until(lambda: "waiting for a change" in log.read_text())
        self.write("config.json", "3")
        self.wait_until(lambda: "violated after 3 steps" in log.read_text())

    @long
    def test_a_checkpoint_notices_data_wherever_the_top_level_keeps_it(self):
        for index, (top, forbidden) in enumerate(
            (
                ("@dataclasses.dataclass(slots=True)\nclass Config: sum: int\nCONFIG = Config(load())", "CONFIG.sum"),
                ("class Config: sum = load()", "Config.sum"),
                ("CONFIG = types.SimpleNamespace(sum=load())", "CONFIG.sum"),
                ("forbidden = (lambda value: lambda: value)(load())", "forbidden()"),
            )
        ):
            with self.subTest(top):
                self.model(COUNTERS.format(top=top, forbidden=forbidden))
                self.write("config.json", "99")
                self.quorate(f"check model.py --checkpoint saved{index} --max-depth 8", 3)
                self.write("config.json", "3")
                resumed = self.start(f"check model.py --resume saved{index}", stdout=-1, stderr=-1)
                printed = "".join(resumed.communicate())
                self.assertRegex(printed, "violated after 3 steps|has changed|differ")
                self.assertIn(resumed.returncode, (1, 2))

    def test_the_limit_on_memory_covers_the_process_of_the_model(self):
        eat = "rows = [[0] * 10**6 for _ in range(40)]; import select; select.select([], [], [])"
        self.model(f"class Server(Node):\n    def start(self): {eat}\nServer.one()")
        self.quorate("check model.py --memory 50M", 2, "more than the limit on memory, 50 MiB", "model.py:3")
        self.model(eat)
        self.quorate("check model.py --memory 50M", 3, "more than the limit on memory")

    def test_a_model_that_never_loads_ends_at_the_time_limit_and_on_a_signal(self):
        self.model("import threading\nopen('loading', 'w').close()\nthreading.Event().wait()")
        process = self.start("check model.py", stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        self.wait_until((self.folder / "loading").exists)
        process.send_signal(signal.SIGINT)
        self.quorate("check model.py --max-time 1s", 3, "the limit on time was reached while it loaded")
        self.assertEqual(process.wait(120), 130)

    def test_auto_continues_with_other_searches_at_the_limit_on_memory(self):
        self.model("""
            class Die(Node):
                face = 0
                def start(self): self.choose(self.land, range(1, 12))
                def land(self, face): self.face = face
            class Box(Node):
                n = 0
            dice, box = Die.many(7), Box.one()
            @always
            def empty(): assert box.n == 0
        """)
        self.quorate("check model.py --memory 8M --threads 1 --verbose", 0, "empty always holds", "; decided 1 of")

    def test_the_explorer_checks_the_model_as_it_is_now(self):
        self.model(BOX.format(step=1))
        process = self.start("explore model.py --port 0", stdout=subprocess.PIPE, stderr=subprocess.DEVNULL)
        address = urllib.parse.urlsplit(process.stdout.readline().strip())
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))

        def check():
            body = json.dumps({"code": address.fragment.partition("@")[0]}).encode()
            try:
                with opener.open(f"http://{address.netloc}/api/checks?{address.query}", body, 60) as answer:
                    number = json.load(answer)["check"]
            except urllib.error.HTTPError as error:
                with error:
                    return error.read().decode()
            with opener.open(f"http://{address.netloc}/api/checks/{number}", timeout=60) as events:
                return json.loads(events.read().rpartition(b"data: ")[2])["verdicts"][0]["verdict"]

        self.assertEqual(check(), "holds")
        self.model(BOX.format(step=20))
        self.assertEqual(check(), "violated")
        self.model(BOX.format(step="("))
        self.assertIn("was never closed", check())
        self.model(BOX.format(step="+1 * 1"))
        self.assertEqual(check(), "holds")
