"""The protocols that `fork --python` writes, against the Rust protocols of the same names.

A file shares the names of its parameters, roles, deviations, assumptions and most properties with its Rust protocol, so
one spec runs on both. Most of the time goes into loading a model, so by default only the checks without parameters and
deviations run. The nightly effort runs the others too, and the commands in the docstrings. The checks tagged
`thorough` are too large in Rust, or need retries that only Rust has: `.ci/mutants` runs them.
"""

import ast
import json
import re
import shlex

from effort import IS_NIGHTLY
from support import PYTHON, Case, long

FOLDER = PYTHON.parent / "models/python"

# The properties that only the file has.
OWN_PROPERTIES = {
    "etcd-lock": {"served", "written"},
    "lease-lock": {"distinct-tokens", "lease-ends"},
    "raft": {"elected-by-majority", "committed-on-majority", "terms-ascend"},
    "redis-lock": {"released"},
    "redlock": {"bare-majority"},
    "two-phase-commit": {"irrevocable"},  # in Rust it covers only the outcomes that are saved
    "zookeeper-lock": {"all-served", "irrevocable", "owner-writes", "written"},
}

# For each protocol, the parameters with which the Rust protocol models what the file does by default.
RUST_PARAMS = {
    "etcd-lock": {"leases_end": False},
    "lease-lock": {"lease": 3, "guard": 2},
    "paxos": {"learners": 0},
    "raft": {"terms": 2, "requests": 1, "candidates": 2, "batch": 1},
    "redis-lock": {"ttl": 4, "renew": 1, "tries": 1},  # its work has no bound, so it renews the key
    "redlock": {"ttl": 2},
    "three-phase-commit": {"detector": "time-out"},
    "two-phase-commit": {},
    "version-column": {},
    "zookeeper-lock": {"sessions_end": False},
}


def file_of(name):
    return name.replace("-", "_") + ".py"


def checks_of(spec):
    return ["[[check]]" + check for check in spec.split("[[check]]")[1:]]


def decided(name, check):
    shared = [it for it in check["properties"] if it["name"] not in OWN_PROPERTIES.get(name, ())]
    return {it["name"]: it["verdict"] for it in shared if it["verdict"] != "undecided"}


def table(values):
    return "{ " + ", ".join(f"{key} = {json.dumps(value)}" for key, value in values.items()) + " }"


def for_rust(name, text, result):
    """The same check for the Rust protocol. It expects the verdicts of the file."""
    instance = result["instance"]
    network, time = instance["environment"]["network"], instance["environment"].get("time", {})
    lines = [line for line in text.splitlines() if not line.startswith(("params", "network", "time", "expect"))]
    lines += [f"params = {table(RUST_PARAMS[name] | instance['params'])}", f'network = "{network}"']
    if time.get("mode") == "timed":
        clocks = {} if time["clocks"] == "perfect" else {"skew": time["clocks"]["skewed"]["ticks"]}
        timed = {"mode": "timed", "delay": time["delay"]["at_most"], "choices": time["choices"], **clocks}
        lines.append(f"time = {table(timed)}")
    if name == "redlock":
        lines.append('reduce = ["symmetry"]')  # only to save time
    return "\n".join([*lines, f"expect = {table(decided(name, result))}", ""])


class Protocols(Case):
    def results(self, protocol, checks, codes):
        self.write("twin.toml", f'protocol = "{protocol}"\n' + "".join(checks))
        run = self.start("check twin.toml --threads 1 --output json=twin.json", stdout=-1, stderr=-2)
        printed, _ = run.communicate(timeout=300)
        self.assertIn(run.returncode, codes, printed)
        results = json.loads((self.folder / "twin.json").read_text())["checks"]
        self.assertEqual(len(results), len(checks))
        return results

    @long
    def test_each_file_has_the_verdicts_of_its_rust_protocol(self):
        for name in RUST_PARAMS:
            with self.subTest(name):
                self.quorate(f"fork --python {name}", 0)
                checks = checks_of((self.folder / name / "original/checks.toml").read_text())
                checks = [it for it in checks if '"thorough"' not in it]
                checks = [it for it in checks if IS_NIGHTLY or not re.search("^(params|deviations)", it, re.M)]
                python = self.results(f"{name}/{file_of(name)}", checks, [0])
                # The Rust protocol has further properties, which may fail the check, and it tests fewer of the others.
                rust = self.results(name, [for_rust(name, *it) for it in zip(checks, python, strict=True)], [0, 1, 3])
                for ours, theirs in zip(python, rust, strict=True):
                    expected = decided(name, ours)
                    shared = {key: value for key, value in decided(name, theirs).items() if key in expected}
                    self.assertEqual(expected, shared, ours["name"])

    def test_each_file_is_short_and_explains_itself(self):
        self.assertEqual(sorted(path.name for path in FOLDER.glob("*.py")), sorted(map(file_of, RUST_PARAMS)))
        for name in RUST_PARAMS:
            with self.subTest(name):
                source, spec = (FOLDER / file_of(name)).read_text(), (FOLDER / f"specs/{name}.toml").read_text()
                self.assertLessEqual(source.count("\n"), 250 if name == "raft" else 200)
                self.assertRegex(
                    ast.get_docstring(ast.parse(source)), r"(?s)^.+Why it works.+Not modelled.+Source.+http"
                )
                self.assertIn("@sometimes", source)
                deviations = re.findall(r'deviation\(\s*"(.+?)",\s*"(.+?)"', source)
                most = {"lease-lock": 6, "redlock": 4, "zookeeper-lock": 5}.get(name, 3)
                self.assertIn(len(deviations), range(1, most + 1))
                for deviation, broken in deviations:
                    self.assertIn(f'deviations = ["{deviation}"]\nexpect = {{ {broken} = "violated"', spec)

    def test_the_commands_in_a_file_do_what_it_says(self):
        for name in RUST_PARAMS if IS_NIGHTLY else ["lease-lock"]:
            self.copy(FOLDER / file_of(name))
            commands = re.findall(r"^    quorate (.+?)(?:  # (.+))?$", (FOLDER / file_of(name)).read_text(), re.M)
            self.assertTrue(commands)
            for command, remark in [(f"check {file_of(name)}", ""), *commands]:
                with self.subTest(command):
                    violated = re.findall(r"violates (?:only )?([a-z-]+)", remark)
                    texts = [f"{shlex.quote(it)} is violated" for it in violated]
                    self.quorate(command, 1 if violated else 0, *texts)

    def test_a_fork_has_the_name_of_its_folder_and_passes_its_spec(self):
        self.quorate("fork --python Version_Column seats", 0, "seats written")
        self.assertEqual(
            (self.folder / "seats/version_column.py").read_text(), (FOLDER / "version_column.py").read_text()
        )
        self.quorate("check seats/specs --name 'two clients book'", 0, "1 as expected")
        self.quorate("fork --python raft seats", 2, "seats exists, and is not an empty folder")

    def test_a_new_project_has_no_warning_and_denies_an_empty_green(self):
        self.quorate("new --python demo", 0)
        self.folder /= "demo"
        self.quorate("check --deny warnings", 0)
        with (self.folder / "demo.py").open("a") as model:
            model.write("\nimport quorate\n@quorate.eventually\ndef at_once():\n    return True\n")
        self.quorate("check", 3, "error: at-once is not tested")

    @long
    def test_an_idealising_default_names_a_command_that_fails(self):
        for name in ("etcd-lock", "zookeeper-lock"):
            self.copy(FOLDER / file_of(name))
            caveats = self.report(f"check {file_of(name)} --property mutual-exclusion")["caveats"]
            (command,) = [it["command"] for it in caveats if it["word"] == "idealised"]
            self.quorate(command.partition(" ")[2], 1, "mutual-exclusion is violated")

    def test_a_protocol_without_a_file_is_refused(self):
        self.quorate("fork --python zab", 2, "`zab` is not among the protocols in Python", "paxos, raft")
        self.quorate("fork --python raft --quorate .", 2, "neither a git URL nor a folder")
        self.assertEqual(list(self.folder.iterdir()), [])
