"""`.ci/select`, `.ci/long` and `.ci/census`, on a tiny repository with tests in both languages."""

import shutil
import subprocess
import sys
import textwrap
import unittest

from support import PYTHON, QUORATE, Case

RUST = """
#[test]
fn twin() { assert_ne!(std::env::var("QUORATE_TEST_SEED").as_deref(), Ok("13")); }
mod nightly {
    #[test]
    #[ignore]
    fn twin() {}
}
"""
UNITTEST = """
import unittest
from effort import FIRST_SEED, long
class Tiny(unittest.TestCase):
    def test_seed(self):
        self.assertNotEqual(FIRST_SEED, 13)
    @long
    def test_slowly(self):
        pass
"""
PARTS = """
[builds]
shared = "echo built >> target/log"

[parts.slow]
about = "The long tests."
needs = []
covers = ["src"]
effort = "thorough"
commands = [".ci/select rust twin", ".ci/select python"]

[parts.red]
about = "It fails."
needs = []
covers = []
commands = ["false | cat", "echo red >> target/log"]

[parts.green]
# A comment.
about = "It passes."
needs = ["shared"]
covers = ["python"]
effort = "nightly"
commands = ["test $QUORATE_TEST_SEED != 0; echo $QUORATE_TEST_EFFORT >> target/log"]
"""

reads_toml = unittest.skipIf(sys.version_info < (3, 11), "there is no tomllib")


class Scripts(Case):
    def setUp(self) -> None:
        super().setUp()
        self.env = {name: it for name, it in self.env.items() if not name.startswith(("QUORATE_TEST_", "GIT_"))}
        self.env.update(QUORATE=QUORATE, CARGO_TARGET_DIR=str(self.folder / "target"))

        shutil.copytree(PYTHON.parent / ".ci", self.folder / ".ci", ignore=shutil.ignore_patterns("__pycache__"))
        self.copy("tests/effort.py", "python/tests")
        self.write(".ci/run", "#!/usr/bin/env bash\n.ci/select rust || exit\n.ci/select python\n")
        self.write(".ci/parts.toml", PARTS)
        self.write(".gitignore", "target\nCargo.lock\n__pycache__\n")
        self.write("Cargo.toml", '[workspace]\n[package]\nname = "tiny"\n[profile.quick]\ninherits = "dev"\n')
        self.write("src/lib.rs", RUST)
        self.write("python/tests/test_tiny.py", UNITTEST)
        self.write("tests/browser/all.js", "")
        self.log = self.write("target/log", "")

        # The scripts run with the interpreter of this test.
        self.write("target/bin/python3", f'#!/bin/sh\nexec "{sys.executable}" "$@"\n').chmod(0o755)
        self.env["PATH"] = f"{self.folder}/target/bin:{self.env['PATH']}"
        self.shell("git init -b main && git config user.name a && git config user.email a@example.org", 0)
        self.shell("git add . && git commit --no-gpg-sign -m first", 0)

    def shell(self, command: str, code: int, *texts: str) -> str:
        ran = subprocess.run(command, shell=True, cwd=self.folder, env=self.env, capture_output=True, text=True)
        self.assertEqual(ran.returncode, code, ran.stdout + ran.stderr)
        for text in texts:
            self.assertIn(text, ran.stdout + ran.stderr)
        return ran.stdout

    def test_the_effort_or_the_name_of_a_tier_selects_a_long_test(self) -> None:
        self.shell(".ci/select rust", 0, "test twin ... ok", "1 passed")
        self.shell(".ci/select lib nightly::", 0, "test nightly::twin ... ok", "1 passed")
        self.shell("QUORATE_TEST_EFFORT=thorough .ci/select rust", 0, "2 passed")

        self.shell(".ci/select python slowly", 2, "set QUORATE_TEST_EFFORT=thorough")
        self.shell("QUORATE_TEST_EFFORT=thorough .ci/select python slowly --nocapture", 0, "Ran 1 test", "... OK\n")
        self.shell(".ci/select rust twin triplet", 2, "`triplet` selects no test")
        self.shell("QUORATE_TEST_EFFORT=all .ci/select rust", 2, "must be quick, thorough or nightly")

    def test_a_failure_prints_the_command_that_repeats_it(self) -> None:
        for suite, test in (("rust", "lib twin"), ("python", "python test_tiny.Tiny.test_seed")):
            repeat = self.shell(f"QUORATE_TEST_SEED=13 .ci/select {suite}", 1).splitlines()[-1]
            self.assertTrue(repeat.endswith(f".ci/select {test}"), repeat)
            self.shell(repeat, 1, "FAILED")

    @reads_toml
    def test_the_census_finds_each_way_to_lose_a_test(self) -> None:
        self.shell(".ci/census", 0, "4 tests: 2 in .ci/run, 2 only in .ci/long, 0 in neither")

        lost = """
            #[test] #[ignore] fn bare() {}
            mod needs_server { #[test] #[ignore] fn unselected() {} }
            mod needs_xmllint { #[test] fn unmarked() {} }
        """
        self.write("src/lib.rs", RUST + textwrap.dedent(lost))
        self.write("src/orphan.rs", RUST)
        self.write("python/tests/orphan.py", UNITTEST)
        self.write("python/tests/test_tiny.py", UNITTEST + "    def test_seed(self): pass\n")
        self.write("tests/browser/orphan.js", 'export default {\n  async "it opens"(s) {},\n};\n')
        self.write(".ci/parts.toml", PARTS.replace("select python", "select python gone").replace('"src"', '"moved"'))

        self.shell(
            ".ci/census",
            1,
            "lib bare is ignored",
            "needs_server::unselected is in no part",
            "needs_xmllint::unmarked is in the module of a tier",
            *(f"orphan.{ending} has tests" for ending in ("rs", "py", "js")),
            "test_seed is defined 2 times",
            "slow: `gone` selects no test",
            "test_slowly is in no part",
            "slow: moved does not exist",
        )

    @reads_toml
    def test_a_change_selects_the_parts_that_cover_it(self) -> None:
        self.write("src.txt", "")
        self.shell(".ci/long --changed", 0, "no part covers")

        self.write("python/new file", "")
        self.shell(".ci/long --changed", 0)
        self.assertEqual(self.log.read_text(), "built\nnightly\n")

        self.shell("git switch -c work && git mv src/lib.rs . && git commit --no-gpg-sign -m moved", 0)
        self.assertEqual(self.shell(".ci/long --changed --names", 0), "slow\ngreen\n")
        self.assertEqual(self.shell(".ci/long --changed HEAD --names", 0), "green\n")
        self.shell(".ci/long --changed nowhere", 2, "nowhere")

    @reads_toml
    def test_only_a_part_that_has_passed_is_skipped_and_measured(self) -> None:
        self.shell(".ci/long red green", 1, "QUORATE_TEST_SEED=0 .ci/long red")
        self.shell(".ci/long red green --resume", 1, "passed before")
        self.assertEqual(self.log.read_text(), "red\nbuilt\nnightly\nred\n")

        self.shell(".ci/long --write-minutes && .ci/long --write-minutes && .ci/long --list", 0, "1 of 3 parts are")
        self.assertRegex((self.folder / ".ci/parts.toml").read_text(), r"\[parts.green\]\nminutes = \d+\n# A comment")

        self.write("src/lib.rs", "")
        self.assertNotIn("passed before", self.shell(".ci/long green --resume", 0))

    @reads_toml
    def test_derived_minutes_are_marked_until_the_part_has_passed(self) -> None:
        self.write(".ci/parts.toml", PARTS + 'minutes = 70\nderived_from = "a tenth of the cases"\n')
        self.shell(".ci/long --list", 0, "~70", "0 of 3 parts are measured", "about 70 minutes")

        self.shell(".ci/long green && .ci/long --write-minutes", 0)
        self.assertNotIn("~", self.shell(".ci/long --list", 0, "1 of 3 parts are measured"))

    @reads_toml
    def test_a_misspelt_name_gets_the_nearest_one(self) -> None:
        self.shell(".ci/long gren", 2, "did you mean `green`?")
        self.write(".ci/parts.toml", PARTS.replace("effort", "efort"))
        self.shell(".ci/long --list", 2, "part `slow`: the key `efort`", "did you mean `effort`?")
