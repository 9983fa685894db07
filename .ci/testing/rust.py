"""Builds, lists and runs the tests in Rust."""

import json
import os
import re
import subprocess
from dataclasses import dataclass
from functools import cache
from pathlib import Path
from typing import Any

from . import ROOT, Refused
from .parts import require_known
from .selection import PYTHON_SUITES, SUITES_OF_JOB, Selection, Test, includes

# Every suite is built with the same packages, and thus with the same features, so that nothing is compiled twice.
# These examples need the crates that they check.
EXCLUDED = [f"{name}-check" for name in ("raft-rs", "omnipaxos", "foca", "noraft")]
CORE_UNITS = ROOT / "tests/core_units/Cargo.toml"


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


@cache
def _packages() -> list[dict[str, Any]]:
    command = ["cargo", "metadata", "--no-deps", "--format-version=1"]
    listed = subprocess.run(command, cwd=ROOT, stdout=subprocess.PIPE, text=True)
    if listed.returncode != 0:
        raise Refused("cargo cannot read the workspace")
    return [package for package in json.loads(listed.stdout)["packages"] if package["name"] not in EXCLUDED]


def _suite_of(target: dict[str, Any], manifest: str) -> str:
    if Path(manifest) == CORE_UNITS:
        return "core"
    return {"test": str(target["name"]), "bin": "examples", "example": "examples"}.get(target["kind"][0], "lib")


def _is_untested_library(target: dict[str, Any]) -> bool:
    return target["kind"] == ["lib"] and not target["test"]


def _target_options(asked: str) -> list[str]:
    """The options of `cargo test` for a suite, or for the suites of a job."""
    if asked in ("rust", "docs"):
        return ["--tests" if asked == "rust" else "--doc"]

    targets = [(_suite_of(it, package["manifest_path"]), it) for package in _packages() for it in package["targets"]]
    targets = [(suite, target) for suite, target in targets if target["test"]]
    require_known("the suite", asked, sorted({"rust", "docs", *PYTHON_SUITES, *SUITES_OF_JOB, *dict(targets)}))

    taken = [(suite, target) for suite, target in targets if includes(asked, suite)]
    options = [f"--{target['kind'][0]}={target['name']}" for suite, target in taken if suite != "lib"]
    if "lib" in dict(taken):
        # `--lib` overrides `test = false`, and would optimise the crates of the core a second time.
        untested = [it["name"] for it in _packages() if any(map(_is_untested_library, it["targets"]))]
        options += ["--lib", *(f"--exclude={name}" for name in untested)]
    if not options:
        raise Refused(f"`{asked}` selects no test")
    return options


def _cargo_test(suite: str, profile: str) -> list[str]:
    packages = ["--workspace", *(f"--exclude={name}" for name in EXCLUDED)]
    return ["cargo", "test", "--profile", profile, *packages, *_target_options(suite)]


def build(suite: str, profile: str) -> list[Binary]:
    command = [*_cargo_test(suite, profile), "--no-run", "--message-format=json-render-diagnostics"]
    built = subprocess.run(command, cwd=ROOT, stdout=subprocess.PIPE, text=True)
    if built.returncode != 0:
        raise Refused(f"cargo cannot build the suite `{suite}`")

    binaries = []
    for message in map(json.loads, built.stdout.splitlines()):
        if message.get("executable") and message["profile"]["test"]:
            binaries.append(Binary(_suite_of(message["target"], message["manifest_path"]), Path(message["executable"])))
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
