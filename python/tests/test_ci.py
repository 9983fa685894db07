"""The scripts that run tests, such as `.ci/select` and `.ci/run`, on a tiny repository with tests in both languages."""

import re
import shutil
import subprocess
import sys
import textwrap
import unittest
from collections import Counter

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

[groups]
sources = ["src"]

[parts.slow]
about = "The long tests."
needs = []
covers = ["sources"]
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
WORKSPACE = """
[workspace]
members = ["core", "tests/core_units"]
[package]
name = "tiny"
[profile.quick]
inherits = "dev"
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

    def write_minutes(self, text: str = PARTS, **minutes: int) -> None:
        for name, count in minutes.items():
            text = text.replace(f"[parts.{name}]", f"[parts.{name}]\nminutes = {count}")
        self.write(".ci/parts.toml", text)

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
        self.write_minutes(slow=1, red=1, green=1)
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

    def test_a_job_selects_its_suites_and_the_core_all_its_targets(self) -> None:
        self.write("Cargo.toml", WORKSPACE)
        self.write("core/Cargo.toml", '[package]\nname = "hot"\n[lib]\ntest = false\n')
        self.write("tests/core_units/Cargo.toml", '[package]\nname = "units"\n')
        self.write("core/src/lib.rs", 'const _: () = assert!(!cfg!(test), "the core is compiled for tests");')
        self.write("src/main.rs", "fn main() {}\n#[test] fn recipe() {}")
        for file in ("core_units/tests/one", "core_units/tests/two", "search"):
            self.write(f"tests/{file}.rs", f"#[test] fn {file.split('/')[-1]}() {{}}")

        for suite, tests in {
            "core": "core one\ncore two\n",
            "engine": "core one\ncore two\nsearch search\n",
            "tool": "lib twin\n",
            "library": "examples recipe\n",
        }.items():
            self.assertEqual(self.shell(f".ci/select {suite} --list", 0), tests)
        self.shell(".ci/select engin", 2, "did you mean `engine`?")

    @reads_toml
    def test_the_census_finds_a_quick_test_that_only_a_long_part_runs(self) -> None:
        self.write_minutes(slow=1, red=1, green=1)
        self.write(".ci/run", "#!/usr/bin/env bash\n.ci/select tool\n.ci/select python\n")
        self.shell(".ci/census", 0)

        self.write("tests/stray.rs", "#[test] fn twin() {}")
        self.assertNotIn("in no part", self.shell(".ci/census", 1, "stray twin is in no job"))

    def replace_steps(self) -> None:
        """Leaves the real `.ci/run` and `.ci/test`. Each step only logs its command, and fails if that is `$RED`."""
        shutil.copy(PYTHON.parent / ".ci/run", self.folder / ".ci")
        (self.folder / "tokio").mkdir()
        step = f'#!/bin/sh\necho "${{0##*/}}" "$@" >> "{self.log}"\ntest "${{0##*/}} $1" != "${{RED:-}}"\n'
        for name in ("async", "census", "explorer", "manual", "python", "select", "servers", "tools"):
            self.write(f".ci/{name}", step)
        for file in ("tests/viewers/run", "target/bin/cargo", "target/quick/quorate"):
            self.write(file, step).chmod(0o755)

    def steps(self, command: str) -> Counter[str]:
        """What the command runs, without the steps that only install or build."""
        self.log.write_text("")
        self.shell(command, 0)
        lines = re.sub(r" /\S+/quorate$", "", self.log.read_text(), flags=re.MULTILINE).splitlines()
        return Counter(it for it in lines if not re.match("tools|servers|cargo build|select rust --list", it))

    def test_the_jobs_of_the_workflow_have_each_step_of_a_whole_run_once(self) -> None:
        self.replace_steps()
        jobs = re.findall(r"job: \[(.+)\]", (PYTHON.parent / ".github/workflows/ci.yml").read_text())[0].split(", ")

        whole = self.steps(".ci/run")
        self.assertEqual(sum((self.steps(f".ci/run {job}") for job in jobs), Counter()), whole)
        # Two workspaces are formatted.
        self.assertEqual([it for it in whole if whole[it] > 1], ["cargo fmt --all -- --check"])
        self.assertLess(self.steps(".ci/test"), whole)
        self.assertEqual(self.steps(".ci/test tool"), {"select docs": 1, "select tool": 1})

        for command in (".ci/run lnt", ".ci/run ''", ".ci/run lint tool", ".ci/run 'lint engine'", ".ci/test lint"):
            self.shell(command, 2, "usage:")

    def test_a_step_that_fails_in_the_background_fails_the_run(self) -> None:
        self.replace_steps()
        for step in ("cargo build", "select servers", "select python", "quorate check"):
            self.shell(f"RED='{step}' .ci/run", 1)

        self.log.write_text("")
        self.shell("RED='select engine' .ci/test", 1, "FAILED, in: engine\n")
        self.assertIn("select library", self.log.read_text())

    @reads_toml
    def test_the_census_enforces_each_limit_on_the_minutes(self) -> None:
        part = '[parts.p{}]\nminutes = 60\nabout = ""\nneeds = []\ncovers = ["core", "Cargo.toml"]\ncommands = []\n'
        table = 'covered_by_all = ["Cargo.toml"]' + PARTS.replace("covers = []", 'covers = ["src/lib.rs"]')
        table += "".join(map(part.format, range(9)))
        self.write("core/lib.rs", "")

        self.write_minutes(table, slow=30, red=29, green=1)
        self.shell(".ci/census", 0)

        self.write_minutes(table, slow=30, red=30, green=1)
        self.shell(".ci/census", 1, "all parts take 601 minutes", "an edit of src/lib.rs selects 60 minutes")

        self.write_minutes(slow=1, red=61)
        self.shell(".ci/census", 1, "red takes 61 minutes", "green has no minutes")

    @reads_toml
    def test_changes_outside_the_core_select_under_an_hour(self) -> None:
        self.write_minutes(slow=20, red=1, green=40)
        for file in ("src/one", "python/one", "python/two"):
            self.write(file, "")
        self.assertEqual(self.shell(".ci/long --changed --names", 0, "under an hour: .ci/long slow"), "green\n")

        self.write("core/one", "")
        self.assertEqual(self.shell(".ci/long --changed --names", 0), "slow\ngreen\n")

    def test_a_night_takes_a_multiple_of_the_cases_and_the_next_share(self) -> None:
        night = "QUORATE_TEST_EFFORT=nightly"
        self.assertEqual(self.shell(".ci/effort cases 200 && .ci/effort share", 0), "200\n1/1\n")
        self.assertEqual(self.shell(f"{night} .ci/effort cases 200", 0), "800\n")
        self.assertEqual(self.shell(f"{night} QUORATE_TEST_MULTIPLE=50 .ci/effort cases 200", 0), "10000\n")
        self.shell(f"{night} QUORATE_TEST_MULTIPLE=0 .ci/effort share", 2, "must be a positive number")

        shares = [self.shell(f"{night} QUORATE_TEST_SEED={seed} .ci/effort share", 0) for seed in range(3)]
        self.assertEqual(shares, ["1/3\n", "2/3\n", "3/3\n"])
        self.assertEqual(self.shell(f"{night} QUORATE_TEST_MULTIPLE=12 .ci/effort share", 0), "1/1\n")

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
        self.write(".ci/parts.toml", PARTS + 'minutes = 70\nderived_from = """a tenth\nof the cases"""\n')
        self.shell(".ci/long --list", 0, "~70", "0 of 3 parts are measured", "about 70 minutes")

        self.shell(".ci/long green && .ci/long --write-minutes", 0)
        self.assertNotIn("~", self.shell(".ci/long --list", 0, "1 of 3 parts are measured"))

    @reads_toml
    def test_a_misspelt_name_gets_the_nearest_one(self) -> None:
        self.shell(".ci/long gren", 2, "did you mean `green`?")
        self.write(".ci/parts.toml", PARTS.replace("effort", "efort"))
        self.shell(".ci/long --list", 2, "part `slow`: the key `efort`", "did you mean `effort`?")
