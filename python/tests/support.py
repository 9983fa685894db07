"""Runs the binary in `QUORATE` on models in a temporary folder, with this interpreter."""

import json
import os
import shlex
import shutil
import subprocess
import sys
import tempfile
import textwrap
import time
import unittest
from pathlib import Path

from effort import long as long

PYTHON = Path(__file__).resolve().parent.parent
QUORATE = str(Path(os.environ.get("QUORATE", PYTHON.parent / "target/quick/quorate")).resolve())


class Case(unittest.TestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.folder = Path(folder.name)
        self.env = {**os.environ, "QUORATE_PYTHON": sys.executable, "COLUMNS": "1000", "NO_COLOR": "1"}
        # On a busy machine, an endless loop must reach its limit on CPU time first.
        self.env["QUORATE_MODEL_TIMEOUT"] = "4m"

    def write(self, name, text):
        path = self.folder / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(textwrap.dedent(text).lstrip("\n"))
        return path

    def model(self, text):
        """Writes `model.py`. The text begins in its second line."""
        return self.write("model.py", "from quorate import *\n" + textwrap.dedent(text).lstrip("\n"))

    def copy(self, name, to="."):
        (self.folder / to).mkdir(parents=True, exist_ok=True)
        return Path(shutil.copy(PYTHON / name, self.folder / to))

    def start(self, command, **options):
        process = subprocess.Popen(
            [QUORATE, *shlex.split(command)], cwd=self.folder, env=self.env, text=True, **options
        )
        self.addCleanup(process.communicate)
        self.addCleanup(process.kill)
        return process

    def quorate(self, command, code, *texts):
        """Asserts the exit code, and that the output has these texts. Returns the standard output."""
        arguments = [QUORATE, *shlex.split(command)]
        ran = subprocess.run(arguments, cwd=self.folder, env=self.env, capture_output=True, text=True, timeout=300)
        printed = ran.stdout + ran.stderr
        self.assertEqual(ran.returncode, code, printed)
        for text in texts:
            self.assertIn(text, " ".join(printed.split()), printed)
        return ran.stdout

    def report(self, command, code=0):
        return json.loads(self.quorate(f"{command} --output json", code))["checks"][0]

    def verdicts(self, command, code):
        return {it["name"]: it["verdict"] for it in self.report(f"{command} --keep-going", code)["properties"]}

    def wait_until(self, is_done):
        deadline = time.monotonic() + 300
        while not is_done():
            self.assertLess(time.monotonic(), deadline)
            time.sleep(0.02)


class StoreCase(Case):
    def script(self, store, body, head="", tail=""):
        """A model whose one client runs `body` against `store`, and must reach its end."""
        self.model(
            f"from contextlib import suppress\nfrom quorate import stores\n{textwrap.dedent(head)}\n"
            "async def fails(call, kind):\n"
            "    try:\n        await call\n    except kind:\n        return True\n"
            "class Client(Node):\n    done = False\n    async def run(self):\n"
            f"{textwrap.indent(textwrap.dedent(body), ' ' * 8)}\n"
            "        self.done = True\n"
            f"store, client = {store}, Client.one()\n"
            f"@no_deadlock\ndef ends():\n    return client.done\n{tail}\n"
        )
