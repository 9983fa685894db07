"""A design in a folder, and the checks that have run there. A check runs once, however many reports speak of it."""

import json
import os
import shlex
import subprocess
import sys
from dataclasses import dataclass
from functools import cached_property
from pathlib import Path
from typing import Any

from support import QUORATE

from .designs import Design
from .requests import Request

SPEC = "given.toml"
OLDER = "old"
ERROR = 2
"""The exit code of a command that is refused."""


@dataclass(frozen=True)
class Result:
    """What one new check says."""

    command: str
    error: str | None
    report: dict[str, Any]
    """Its row in the JSON report. It is empty after an error."""

    def verdicts(self) -> dict[str, str]:
        return {it["name"]: it["verdict"] for it in self.report.get("properties", [])}

    def named(self, verdict: str) -> set[str]:
        return {name for name, own in self.verdicts().items() if own == verdict}

    def untested(self) -> set[str]:
        return {it["name"] for it in self.report.get("properties", []) if "not_tested" in it}


class Project:
    def __init__(self, design: Design, folder: Path, cache: Path) -> None:
        self.design = design
        self.folder = folder
        self.env = {
            "QUORATE_PYTHON_CACHE": str(cache / "python"),
            **os.environ,
            "QUORATE_PYTHON": sys.executable,
            "QUORATE_MODEL_TIMEOUT": "4m",
            "XDG_CACHE_HOME": str(cache),
            # The models are tiny, so the compiler would take longer than their searches.
            "RUSTFLAGS": "-Copt-level=0",
            "COLUMNS": "10000",
            "NO_COLOR": "1",
        }
        self._cache = cache
        self._by_command: dict[tuple[str, ...], Result] = {}
        self._by_options: dict[frozenset[tuple[str, str]], list[Result]] = {}

        self.write(design.file, design.source())
        self.write(SPEC, f'protocol = "{design.file}"\n{design.request.as_check("given")}')

    @cached_property
    def older(self) -> "Project":
        return Project(self.design.older(), self.folder / OLDER, self._cache)

    def write(self, name: str, text: str) -> None:
        path = self.folder / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)

    def read_json(self, name: str) -> Any:
        return json.loads((self.folder / name).read_text())

    def given(self) -> list[str]:
        """The words by which the user names the instance."""
        return [SPEC] if self.design.is_in_spec else [self.design.file, *self.design.request.as_options()]

    def run(self, *words: str) -> subprocess.CompletedProcess[str]:
        return subprocess.run([QUORATE, *words], cwd=self.folder, env=self.env, capture_output=True, text=True)

    def output(self, *words: str) -> str:
        """What a command prints. It must not be refused."""
        ran = self.run(*words)
        if ran.returncode not in (0, 1, 3):
            raise AssertionError(self.describe(words, [f"it exits with {ran.returncode}\n{ran.stdout}{ran.stderr}"]))
        return ran.stdout

    def merged(self, command: list[str], share_count: int, options: list[str]) -> str:
        """What the merge of a command's shares prints."""
        for number in range(1, share_count + 1):
            self.output(*command, "--share", f"{number}/{share_count}", "--share-dir", "shares")

        code = [self.design.file, *[it for it in command if it.startswith(f"{OLDER}/")]]
        return self.output("report", "merge", "shares", *[f"--load={it}" for it in code], *options)

    def check_printed(self, command: str) -> Result:
        """Runs a command as a report prints it."""
        return self._check(tuple(shlex.split(command)[1:]))

    def check(self, request: Request) -> Result:
        """The result of a request, with all properties. It must not be refused."""
        words = ("check", self.design.file, *request.as_options())
        result = self._check(words)
        if result.error:
            raise AssertionError(self.describe(words, [f"it is refused: {result.error}"]))
        return result

    def check_meant(self, request: Request, properties: set[str]) -> Result:
        """The result of a request, with at least these properties. A printed command may have given it already."""
        words = ("check", self.design.file, *request.as_options())
        known = self._by_options.get(_options(words), [])
        return next((it for it in known if properties <= it.verdicts().keys()), None) or self._check(words)

    def _check(self, words: tuple[str, ...]) -> Result:
        if words not in self._by_command:
            ran = self.run(*words, *["--keep-going"] * ("--keep-going" not in words), "--output", "json")
            command = shlex.join(["quorate", *words])
            if ran.returncode == ERROR or not ran.stdout:
                result = Result(command, " ".join(ran.stderr.split()) or f"exit code {ran.returncode}", {})
            else:
                result = Result(command, None, json.loads(ran.stdout)["checks"][0])

            self._by_command[words] = result
            self._by_options.setdefault(_options(words), []).append(result)
        return self._by_command[words]

    def describe(self, words: tuple[str, ...] | list[str], problems: list[str]) -> str:
        """All that it takes to repeat a failure by hand."""
        names = [self.design.file, *[SPEC] * (SPEC in words), *[it for it in words if it.startswith(f"{OLDER}/")]]
        files = [f"--- {name}\n{(self.folder / name).read_text()}" for name in names]
        title = f"seed {self.design.seed}: {shlex.join(['quorate', *words])}"
        return "\n\n".join([title, *problems, *files])


def _options(words: tuple[str, ...]) -> frozenset[tuple[str, str]]:
    """What chooses the instance in a `check`, in any order. The command and its file count as one pair."""
    rest = [word for word in words if word != "--keep-going"]
    return frozenset(pair for pair in zip(rest[::2], rest[1::2], strict=False) if pair[0] != "--property")
