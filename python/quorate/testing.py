"""Checks a model or a spec in a test of pytest or `unittest`.

    def test_the_lock_excludes():
        check("lock.py", params={"clients": 3}, crashes=1)

It runs the program in the variable `QUORATE`, or else the `quorate` beside this interpreter or on the `PATH`.
"""

from __future__ import annotations

import json
import os
import re
import shlex
import shutil
import subprocess
import sys
import tempfile
import warnings
from collections.abc import Iterator
from pathlib import Path
from typing import Any

__all__ = ["CheckError", "CheckFailed", "CheckWarning", "check"]

_DIFFERS = 1
"""The exit code for a verdict that is not as expected."""


class CheckFailed(AssertionError):
    """A property is violated, or a result differs from the spec. The message has the counterexample."""

    violated: tuple[str, ...] = ()
    """The properties that should hold and do not. An exception in a handler violates `handlers-behave`."""


class CheckError(Exception):
    """There is no verdict: the model has a typo, an option is invalid, a limit was reached, or nothing was proved.

    It is no `CheckFailed`, so a test that expects a violation does not pass by accident.
    """


class CheckWarning(UserWarning):
    """A warning of a check that passes, such as of code that never ran."""


def check(target: str | os.PathLike[str], /, *, params: dict[str, Any] | None = None, **options: Any) -> dict[str, Any]:
    """Runs `quorate check`, and returns its JSON report if everything is as expected.

    `target` is a model, a spec, a folder of specs, or a protocol of the library. A relative path starts in the folder
    of the calling file, or in the nearest folder above that has it.

    Other keywords are the options of the command, with `_` for `-`: `deviation="no-save"`, `max_time="30s"`,
    `crashes={"total": 1, "of": ["client"]}`, `keep_going=True`. A list repeats its option.

    A warning becomes a `CheckWarning`. With `deny="warnings"`, or a list of names, it raises `CheckError`, and
    `allow` silences it. `allow` also accepts by name what leaves a check undecided, such as `fixed-order`.
    """
    __tracebackhide__ = True
    folder = _folder_with(target, Path(sys._getframe(1).f_globals.get("__file__", "test")).resolve().parent)
    words = [f"--param={name}={_param(value)}" for name, value in (params or {}).items()]
    words += [word for name, value in options.items() for word in _option(name, value)]
    program = _program()
    # The model should find the packages that the test has.
    environment = {"QUORATE_PYTHON": sys.executable, **os.environ}
    with tempfile.TemporaryDirectory() as scratch:
        file = Path(scratch, "report.json")
        command = [program, "check", *words, f"--output=json={file}", "--", os.fspath(target)]
        ran = subprocess.run(
            command, cwd=folder, env=environment, stdin=subprocess.DEVNULL, capture_output=True, encoding="utf-8"
        )
        if ran.returncode:
            shown = shlex.join(["quorate", "check", os.fspath(target), *words])
            message = f"`{shown}` in {folder} exits with {ran.returncode}\n\n{ran.stdout}{ran.stderr}".rstrip()
            raise _failure(message, file) if ran.returncode == _DIFFERS else CheckError(message)
        report: dict[str, Any] = json.loads(file.read_text(encoding="utf-8"))
    for checked in report["checks"]:
        for warning in (it for it in checked.get("caveats", ()) if it["level"] == "warning"):
            warnings.warn(f"{checked['name']}: {warning['sentence']}", CheckWarning, stacklevel=2)
    against = report.get("against") or {}
    for edit in against.get("edits", ()):
        if "regression" in edit or not edit["noticed"]:
            warnings.warn(f"{edit['title']}: {edit['sentence']}", CheckWarning, stacklevel=2)
    for skipped_check in against.get("not_compared", ()):
        name = report["checks"][skipped_check["check"]]["name"]
        warnings.warn(f"{name}: not compared: {skipped_check['reason']}", CheckWarning, stacklevel=2)
    if count := report.get("skipped_larger"):
        skipped = f"skipped {count} larger check{'s' * (count > 1)}"
        warnings.warn(f'{skipped}; pass `size="all"`, or `size="small"` to confirm that', CheckWarning, stacklevel=2)
    return report


def _failure(message: str, report: Path) -> Exception:
    failure = CheckFailed(message)
    for checked in json.loads(report.read_text(encoding="utf-8"))["checks"]:
        violated = tuple(it["property"] for it in checked.get("failures", ()) if it["word"] == "violated")
        grounds = [it.get("grounds") or {} for it in checked.get("findings", ()) if it["property"] in violated]
        if any(it.get("typo") for it in grounds):
            return CheckError(f"the model has a typo: {message}")
        failure.violated += violated
    return failure


def _param(value: Any) -> str:
    """A string is quoted, but for a plain word or number, whose type the parameter decides."""
    needs_quotes = isinstance(value, str) and not re.fullmatch(r"0|(?!0)\w[\w.-]*", value)
    return json.dumps(value, ensure_ascii=False) if needs_quotes else _text(value)


def _folder_with(target: str | os.PathLike[str], start: Path) -> Path:
    return next((folder for folder in (start, *start.parents) if (folder / target).exists()), Path.cwd())


def _program() -> str:
    named = os.environ.get("QUORATE")
    folders = os.pathsep.join([os.path.dirname(sys.executable), *os.get_exec_path()])
    found = shutil.which(named or "quorate", path=folders)
    if found is None:
        raise CheckError(f"there is no program `{named or 'quorate'}`; install quorate, or name its path in QUORATE")
    return os.path.abspath(found)


def _option(name: str, value: Any) -> Iterator[str]:
    flag = "--" + name.replace("_", "-")
    for item in value if isinstance(value, list | tuple) else [value]:
        if item is not None and item is not False:
            yield flag if item is True else f"{flag}={_text(item)}"


def _text(value: Any) -> str:
    return os.fspath(value) if isinstance(value, str | os.PathLike) else _toml(value)


def _toml(value: Any) -> str:
    if isinstance(value, dict):
        return "{" + ", ".join(f"{json.dumps(key)} = {_toml(item)}" for key, item in value.items()) + "}"
    if isinstance(value, list | tuple):
        return "[" + ", ".join(map(_toml, value)) + "]"
    return json.dumps(value)
