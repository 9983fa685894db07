"""Builds, lists and runs the tests in Rust."""

import json
import os
import re
import subprocess
from dataclasses import dataclass
from functools import cache
from pathlib import Path

from . import ROOT, Refused
from .selection import Selection, Test

# Every suite is built with the same packages, and thus with the same features, so that nothing is compiled twice.
# These examples need the crates that they check.
PACKAGES = ["--workspace", *(f"--exclude={name}-check" for name in ("raft-rs", "omnipaxos", "foca", "noraft"))]
# `--lib` overrides `test = false`, and would optimise the unit tests of the core.
TARGETS = {"rust": ["--tests"], "lib": ["--lib", "--exclude=quorate-core"], "docs": ["--doc"]}


@dataclass(frozen=True)
class Binary:
    suite: str
    path: Path

    def tests(self) -> list[Test]:
        ignored = self._names("--ignored")
        return [Test(self.suite, name, name in ignored) for name in self._names()]

    def sources(self) -> set[Path]:
        """The files that it is compiled from. The compiler writes an empty rule of make for each."""
        rules = re.findall(r"^([^#\n].*):$", self.path.with_suffix(".d").read_text(), re.MULTILINE)
        return {(ROOT / rule.replace("\\ ", " ")).resolve() for rule in rules}

    def _names(self, *options: str) -> list[str]:
        listed = subprocess.check_output([self.path, "--list", *options], env=_environment(), text=True)
        return re.findall(r"^(.+): test$", listed, re.MULTILINE)


@cache
def _environment() -> dict[str, str]:
    """The tests of a macro link the standard library dynamically."""
    libraries = subprocess.check_output(["rustc", "--print", "target-libdir"], cwd=ROOT, text=True).strip()
    return {**os.environ, "LD_LIBRARY_PATH": libraries, "DYLD_FALLBACK_LIBRARY_PATH": libraries}


def _cargo_test(suite: str, profile: str) -> list[str]:
    return ["cargo", "test", "--profile", profile, *PACKAGES, *TARGETS.get(suite, ["--test", suite])]


def build(suite: str, profile: str) -> list[Binary]:
    command = [*_cargo_test(suite, profile), "--no-run", "--message-format=json-render-diagnostics"]
    built = subprocess.run(command, cwd=ROOT, stdout=subprocess.PIPE, text=True)
    if built.returncode != 0:
        raise Refused(f"cargo cannot build the suite `{suite}`")

    binaries = []
    for message in map(json.loads, built.stdout.splitlines()):
        if message.get("executable") and message["profile"]["test"]:
            target = message["target"]
            suites = {"test": target["name"], "lib": "lib", "proc-macro": "lib"}
            binaries.append(Binary(suites.get(target["kind"][0], "rust"), Path(message["executable"])))
    return binaries


def run(selection: Selection, profile: str, shows_output: bool) -> tuple[bool, set[str]]:
    """Whether all tests have passed, and the names of those that are known to have failed."""
    command = [*_cargo_test(selection.suite, profile), "--no-fail-fast", "--", *selection.filters]
    command += ["--nocapture"] if shows_output else []
    # In documentation, `ignore` marks an example that does not compile.
    if selection.suite != "docs":
        command += ["--include-ignored", *(f"--skip={text}" for text in selection.all_skips())]

    lines = []
    with subprocess.Popen(command, cwd=ROOT, stdout=subprocess.PIPE, text=True, errors="replace") as cargo:
        for line in cargo.stdout or []:
            print(line, end="", flush=True)
            lines.append(line)

    summaries = re.findall(r"^failures:\n((?:    .+\n)+)\ntest result:", "".join(lines), re.MULTILINE)
    return cargo.returncode == 0, {line.strip() for summary in summaries for line in summary.splitlines()}
