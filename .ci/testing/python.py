"""Lists and runs the tests in Python. A test has the name that unittest gives it: `test_laws.Laws.test_loss`."""

import ast
import os
import re
import subprocess
import sys
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from . import ROOT, Refused
from .selection import PYTHON_SUITES, Selection, Test


def files(suite: str) -> list[Path]:
    return sorted((ROOT / PYTHON_SUITES[suite]).glob("test_*.py"))


def tests(suite: str) -> list[Test]:
    """Reads the sources, because some files import clients that only their part installs."""
    found = []
    for file in files(suite):
        classes = [node for node in ast.parse(file.read_bytes(), file).body if isinstance(node, ast.ClassDef)]
        for case in classes:
            for method in case.body:
                if isinstance(method, ast.FunctionDef) and method.name.startswith("test"):
                    is_long = "long" in map(ast.unparse, [*case.decorator_list, *method.decorator_list])
                    found.append(Test(suite, f"{file.stem}.{case.name}.{method.name}", is_long))
    return found


def _binary(profile: str) -> str:
    if "QUORATE" in os.environ:
        return os.environ["QUORATE"]
    if subprocess.run(["cargo", "build", "--profile", profile], cwd=ROOT).returncode != 0:
        raise Refused("cargo cannot build the binary")
    return str(ROOT / os.environ.get("CARGO_TARGET_DIR", "target") / profile / "quorate")


def _run_file(file: Path, names: list[str], environment: dict[str, str], shows_output: bool) -> tuple[bool, set[str]]:
    command = [sys.executable, "-B", "-m", "unittest", "discover", "-s", str(file.parent), "-p", file.name]
    # With a star, a pattern must match up to the end of the name.
    command += [word for name in names for word in ("-k", f"*{name}")]
    started = time.monotonic()
    ran = subprocess.run(command, env=environment, capture_output=True, text=True, errors="replace")
    seconds = time.monotonic() - started

    has_passed = ran.returncode == 0
    summary = ran.stderr.splitlines()[-1] if has_passed else "FAILED"
    output = ran.stdout + ran.stderr if shows_output or not has_passed else ""
    print(f"{file.relative_to(ROOT)} ({seconds:.0f} s) ... {summary}\n{output}", end="", flush=True)

    failures = re.findall(r"^(?:FAIL|ERROR): (\w+) \((\w+\.\w+)", ran.stderr, re.MULTILINE)
    return has_passed, {f"{case}.{method}" for method, case in failures}


def run(selection: Selection, taken: list[Test], profile: str, shows_output: bool) -> tuple[bool, set[str]]:
    """Runs one file on each core. Returns whether all tests have passed, and those that are known to have failed."""
    takes_whole_files = not selection.filters and not selection.skips

    with tempfile.TemporaryDirectory() as compiled:
        # The tests start thousands of interpreters, which share the compiled library.
        environment = {"QUORATE_PYTHON_CACHE": f"{compiled}/compiled", **os.environ, "QUORATE": _binary(profile)}
        pool = ThreadPoolExecutor(os.cpu_count())
        runs = []
        for file in files(selection.suite):
            names = [] if takes_whole_files else [it.name for it in taken if it.name.startswith(f"{file.stem}.")]
            if names or takes_whole_files:
                runs.append(pool.submit(_run_file, file, names, environment, shows_output))

        try:
            results = [it.result() for it in runs]
        finally:
            # After Ctrl-C, no further file starts.
            pool.shutdown(cancel_futures=True)

    return all(has_passed for has_passed, _ in results), {name for _, names in results for name in names}
