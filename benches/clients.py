"""CPU time against the number of clients: the full search, the decoupled search, and SPIN with partial-order reduction.

Usage: python3 benches/clients.py QUORATE [SECONDS]

A search that takes more than SECONDS, 20 by default, is not tried with more clients. SPIN needs `spin` and `cc`, whose
time is not counted.
"""

import json
import os
import re
import shutil
import subprocess
import sys
import tempfile
from collections.abc import Callable
from functools import partial
from pathlib import Path

FOLDER = Path(__file__).resolve().parent
CRASH = ["--crashes", '{total=1,of=["client"]}']
MODELS = {"stock.py": [], "nightly.py": CRASH, "quota.py": CRASH}
CLIENTS = [2, 3, 4, 5, 6, 8, 10, 12]

Result = tuple[float, int] | None
"""CPU seconds and states, unless the limit was reached."""


def timed(command: list[str], folder: Path, limit: float | None = None) -> tuple[float, int, str]:
    """The CPU seconds, the exit code and the output."""
    before = sum(os.times()[2:4])
    done = subprocess.run(command, cwd=folder, capture_output=True, text=True, timeout=limit, check=False)
    return sum(os.times()[2:4]) - before, done.returncode, done.stdout + done.stderr


def quorate(binary: str, limit: int, model: str, search: str, clients: int) -> Result:
    options = [*MODELS[model], f"--search={search}", "--threads=1", f"--max-time={limit}s", "--output=json"]
    seconds, code, output = timed([binary, "check", model, "-p", f"clients={clients}", *options], FOLDER / "models")
    if code not in (0, 3):
        sys.exit(output)
    return None if code else (seconds, json.JSONDecoder().raw_decode(output)[0]["checks"][0]["statistics"]["distinct"])


def spin(limit: int, clients: int) -> Result:
    with tempfile.TemporaryDirectory() as name:
        source = shutil.copy(FOLDER / "peers/stock.pml", name)
        for command in (["spin", f"-DN={clients}", "-a", source], ["cc", "-O2", "-DSAFETY", "-DMEMLIM=4096", "pan.c"]):
            subprocess.run(command, cwd=name, check=True, capture_output=True)
        try:
            seconds, _, output = timed(["./a.out", "-m100000"], Path(name), limit)
        except subprocess.TimeoutExpired:
            return None
    stored = re.search(r"(\S+) states, stored", output)
    if not stored or "errors: 0" not in output:
        sys.exit(output)
    return None if "Search not completed" in output else (seconds, int(float(stored[1])))


def print_row(title: str, run: Callable[[int], Result]) -> None:
    cells = []
    for clients in CLIENTS:
        result = run(clients)
        cells.append(f"{result[0]:.1f} s ({result[1]:,})" if result else "at the limit")
        if not result:
            break
    print(f"| {title} | " + " | ".join(cells + [""] * (len(CLIENTS) - len(cells))) + " |", flush=True)


def main(binary: str, seconds: str = "20") -> None:
    print("| CPU time (states) with clients: | " + " | ".join(map(str, CLIENTS)) + " |\n|---|" + "--:|" * len(CLIENTS))
    for model in MODELS:
        for search in ("full", "decoupled"):
            print_row(
                f"`{model}`, {search}", partial(quorate, str(Path(binary).resolve()), int(seconds), model, search)
            )
    if shutil.which("spin"):
        print_row("`stock.pml`, SPIN", partial(spin, int(seconds)))


if __name__ == "__main__":
    if len(sys.argv) < 2:
        sys.exit(__doc__)
    main(*sys.argv[1:])
