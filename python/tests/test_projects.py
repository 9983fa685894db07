"""A command runs only the models that it needs, and none of another user's project."""

import os
import subprocess
import unittest

from support import Case

MODEL = """
from quorate import Node, always

open(__file__ + ".ran", "w").close()


class Lamp(Node):
    is_on = False

    async def run(self):
        self.is_on = True


lamp = Lamp.one()


@always
def stays_off():
    assert not lamp.is_on
"""
SPEC = 'protocol = "../{}.py"\n[[check]]\nname = "plain"\nexpect = {{ stays-off = "violated" }}\n'
NOBODY = 65534


class Project(Case):
    def setUp(self):
        super().setUp()
        self.env.pop("QUORATE_SAFE_ROOTS", None)
        self.env.pop("SUDO_UID", None)
        for name in ("a", "b"):
            self.write(f"{name}.py", MODEL)
            self.write(f"checks/{name}.toml", SPEC.format(name))
        self.write("quorate.toml", 'specs = "checks"\n')
        self.root = self.folder

    def ran(self):
        """The models that have run since the last call."""
        markers = sorted(self.root.glob("*.ran"))
        for marker in markers:
            marker.unlink()
        return "".join(marker.name[0] for marker in markers)


class Needed(Project):
    def test_a_saved_run_loads_only_its_model(self):
        self.quorate("check checks/b.toml --share 1/1 --output json=share.json", 0)
        self.quorate("check b.py --output json=r.json", 1)
        self.assertEqual(self.ran(), "b")
        code = self.quorate("trace convert r.json --to code", 0).strip()
        for command in ("replay r.json", f"replay {code}", "trace show r.json", "report merge share.json"):
            with self.subTest(command):
                self.quorate(command, 0)
                self.assertEqual(self.ran(), "b")
        explorer = self.start("explore r.json", stdout=subprocess.PIPE, stderr=subprocess.DEVNULL)
        self.assertIn("http://", explorer.stdout.readline())
        self.assertEqual(self.ran(), "b")

    def test_list_and_invalid_input_run_nothing(self):
        self.quorate("list", 0, "a.py b.py")
        self.write("empty.json", "{}")
        self.quorate("replay empty.json", 2)
        self.quorate("report merge empty.json", 2)
        self.assertEqual(self.ran(), "")


class Website(Project):
    def test_it_has_the_protocols_that_the_project_checks(self):
        self.write("checks/lock.toml", 'protocol = "lease-lock"\n[[check]]\nname = "plain"\n')
        self.quorate("docs site", 0)
        pages = sorted(page.stem for page in (self.root / "site/protocols").iterdir())
        self.assertEqual(pages, ["a.py", "b.py", "lease-lock"])


class FromOutside(Project):
    def test_a_model_has_the_settings_and_the_specs_of_its_project(self):
        self.write("inner/c.py", MODEL)
        self.write("inner/specs/c.toml", SPEC.format("c").replace("plain", "the inner check"))
        self.write("inner/quorate.toml", '[profile.default]\noutput = "json=written.json"\n')
        self.quorate("check inner/c.py", 1)
        self.assertTrue((self.root / "inner/written.json").exists())
        self.quorate("show inner/c.py --verbose", 0, "the inner check")
        self.assertEqual(self.ran(), "")


@unittest.skipUnless(hasattr(os, "geteuid"), "only Unix has this rule")
class Foreign(Project):
    def give_away(self):
        """Only root can change an owner. Others link to a folder of root."""
        if os.geteuid() == 0:
            os.chown(self.root / "quorate.toml", NOBODY, NOBODY)
        else:
            (self.root / "specs").symlink_to("/")
        self.folder = self.root / "below"
        self.folder.mkdir()

    def test_commands_about_the_project_refuse_it(self):
        self.give_away()
        for command in ("", "check", "simulate", "audit", "explore", "docs pages"):
            with self.subTest(command):
                self.quorate(command, 2, "belongs to another user", f"QUORATE_SAFE_ROOTS={self.root.resolve()}")
        self.assertEqual(self.ran(), "")

    def test_other_commands_ignore_it(self):
        self.quorate("check b.py --output json=r.json", 1)
        self.write("quorate.toml", 'specs = "checks"\n[profile.default]\noutput = "json=written.json"\n')
        self.ran()
        self.give_away()
        self.quorate("replay ../r.json", 2, "is ignored", "the model `b.py` is not loaded")
        self.assertEqual(self.ran(), "")
        self.quorate("check ../checks/a.toml", 0, "is ignored")
        self.assertEqual(self.ran(), "a")
        self.assertFalse((self.root / "written.json").exists())

    def test_a_model_does_not_get_its_settings_from_outside(self):
        self.write("quorate.toml", '[profile.default]\noutput = "json=written.json"\n')
        self.give_away()
        self.write("quorate.toml", "")
        self.quorate("check ../a.py", 1, "is ignored")
        self.assertFalse((self.root / "written.json").exists())

    def test_the_variable_allows_it(self):
        self.give_away()
        for roots, code in ((f"/nowhere:{self.root}", 0), ("*", 0), ("..", 2), (str(self.root.parent), 2)):
            with self.subTest(roots):
                self.env["QUORATE_SAFE_ROOTS"] = roots
                self.quorate("check", code)
                self.assertEqual(self.ran(), "" if code else "ab")

    @unittest.skipUnless(os.name == "posix" and os.geteuid() == 0, "only root can give a folder away")
    def test_naming_its_specs_allows_it(self):
        (self.root / "checks").rename(self.root / "specs")
        self.write("quorate.toml", "[profile.own]\nthreads = 1\n")
        os.chown(self.root / "specs", NOBODY, NOBODY)
        self.quorate("check --profile own", 2, "belongs to another user")
        self.quorate("check specs/a.toml --profile own", 0)
        self.assertEqual(self.ran(), "a")

    def test_the_project_cannot_allow_itself(self):
        self.write("quorate.toml", 'specs = "checks"\nsafe_roots = "*"\n[profile.default]\nsafe_roots = "*"\n')
        self.give_away()
        self.quorate("check", 2, "belongs to another user")
        self.assertEqual(self.ran(), "")
