"""Compares designs without nodes with stateright's `spawn_bfs`, on the same states. It needs Linux.

Usage: python3 benches/designs/compare.py QUORATE [--rounds N] [--two-threads]

QUORATE compiles `file.rs`, like any design. Cargo compiles `library.rs` with the defaults of `--release`, once with the
system's allocator and once with mimalloc. That takes some minutes the first time. Both builds stay in `target/designs`.

The first table has speeds by CPU time, and the memory of the search, both as multiples of `spawn_bfs`.
The sides of a round share one core at the same time, so a host whose speed varies slows them all alike.
The second has how many times as fast two threads are by the clock, which needs two idle cores.
"""

import argparse
import json
import os
import shutil
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, replace
from functools import partial
from pathlib import Path
from statistics import geometric_mean, median

FOLDER = Path(__file__).resolve().parent
ROOT = FOLDER.parent.parent
BUILDS = ROOT / "target/designs"
MODELS = ["counters", "replication", "leases", "in-sync"]
BASE = "`spawn_bfs`"
WITH_MIMALLOC = "`spawn_bfs` with mimalloc"

MIMALLOC = "#[global_allocator]\nstatic ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;\n"

MANIFEST = f"""\
[package]
name = "designs"
edition = "2024"
[workspace]
[dependencies]
quorate = {{ path = {json.dumps(str(ROOT), ensure_ascii=False)}, default-features = false }}
mimalloc = "3"
[[bin]]
name = "library"
path = "library.rs"
[[bin]]
name = "with-mimalloc"
path = "with_mimalloc.rs"
"""


@dataclass(frozen=True)
class Cost:
    output: str
    cpu_seconds: float
    wall_seconds: float
    peak_kib: int


def measured(command: list[str], variables: dict[str, str]) -> Cost:
    """The cost of a command, with its children. A failure ends the bench, but a limit does not."""
    with tempfile.TemporaryFile("w+") as output, tempfile.TemporaryFile("w+") as errors:
        began = time.monotonic()
        process = subprocess.Popen(command, cwd=BUILDS, env={**os.environ, **variables}, stdout=output, stderr=errors)
        _, status, usage = os.wait4(process.pid, 0)
        wall_seconds = time.monotonic() - began
        process.returncode = os.waitstatus_to_exitcode(status)
        output.seek(0)
        errors.seek(0)

        if process.returncode not in (0, 3):
            sys.exit(f"{output.read()}{errors.read()}{' '.join(command)}: exit code {process.returncode}")
        return Cost(output.read(), usage.ru_utime + usage.ru_stime, wall_seconds, usage.ru_maxrss)


def write(name: str, text: str) -> None:
    """Leaves an unchanged file alone, because cargo would compile it again."""
    path = BUILDS / name
    if not path.exists() or path.read_text() != text:
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)


def write_sources() -> None:
    library = (FOLDER / "library.rs").read_text()
    write("library.rs", library)
    write("with_mimalloc.rs", library + MIMALLOC)
    write("file.rs", (FOLDER / "file.rs").read_text())
    write("Cargo.toml", MANIFEST)
    write("Cargo.lock", (ROOT / "Cargo.lock").read_text())

    # Its `main` needs the command line, which the library is built without.
    in_sync, _, _ = (FOLDER / "../tlc/in_sync.rs").read_text().partition("fn main()")
    write("in_sync.rs", in_sync + "pub mod reduced;\n")
    write("in_sync/reduced.rs", (FOLDER / "reduced.rs").read_text())
    write("models.rs", (FOLDER / "../peers/models.rs").read_text())


class File:
    """The command's build of `file.rs`."""

    def __init__(self, quorate: Path) -> None:
        self.quorate = quorate

        # The first check compiles the program.
        self.run_check("counters", "--max-depth=1")
        self.idle_kib = self.run_check("counters", "--max-depth=1").peak_kib

    def run_check(self, model: str, *options: str) -> Cost:
        command = [str(self.quorate), "check", model, "--load=file.rs", "--output=json", *options]
        return measured(command, {"XDG_CACHE_HOME": str(BUILDS / "cache")})

    def check(self, suffix: str, model: str, threads: int) -> tuple[int, Cost]:
        """Returns the number of states, and the cost."""
        symmetry = ["--reduce=symmetry"] if model == "in-sync" else []
        cost = self.run_check(model + suffix, f"--threads={threads}", *symmetry)
        state_count = json.loads(cost.output)["checks"][0]["statistics"]["distinct"]

        # The code of the command line is no part of the search.
        return state_count, replace(cost, peak_kib=cost.peak_kib - self.idle_kib)


def search(binary: str, side: str, model: str, threads: int) -> tuple[int, Cost]:
    """Runs a build of `library.rs`. Returns the number of states, and the cost."""
    cost = measured([str(BUILDS / "release" / binary), side, model, str(threads)], {})
    state_count, peak_kib = map(int, cost.output.split())
    return state_count, replace(cost, peak_kib=peak_kib)


Side = Callable[[str, int], tuple[int, Cost]]


Round = list[tuple[int, Cost]]


def on_one_core(sides: list[Side], model: str) -> Round:
    """Runs the sides at once, each with one thread."""
    core = min(os.sched_getaffinity(0))

    # A process inherits the cores of the thread that starts it.
    with ThreadPoolExecutor(len(sides), initializer=os.sched_setaffinity, initargs=(0, {core})) as pool:
        return list(pool.map(lambda side: side(model, 1), sides))


def medians(rounds: list[Round], model: str) -> list[Cost]:
    """The cost of each side."""
    state_counts = {state_count for results in rounds for state_count, _ in results}
    if len(state_counts) > 1:
        sys.exit(f"{model}: the sides count different numbers of states: {sorted(state_counts)}")

    def middle(costs: list[Cost]) -> Cost:
        cpu_seconds = median(cost.cpu_seconds for cost in costs)
        wall_seconds = median(cost.wall_seconds for cost in costs)
        return Cost("", cpu_seconds, wall_seconds, int(median(cost.peak_kib for cost in costs)))

    return [middle([results[ix][1] for results in rounds]) for ix in range(len(rounds[0]))]


def print_row(*cells: str) -> None:
    print(f"| {' | '.join(cells)} |", flush=True)


def print_head(title: str) -> None:
    print_row(title, *MODELS, "geometric mean")
    print("|---|" + "--:|" * (len(MODELS) + 1))


def compare_with_stateright(sides: dict[str, Side], round_count: int) -> None:
    by_model = []
    for model in MODELS:
        rounds = [on_one_core(list(sides.values()), model) for _ in range(round_count)]
        by_model.append(dict(zip(sides, medians(rounds, model), strict=True)))

    def print_ratios(title: str, name: str, base: str) -> None:
        speeds = [costs[base].cpu_seconds / costs[name].cpu_seconds for costs in by_model]
        sizes = [costs[name].peak_kib / costs[base].peak_kib for costs in by_model]
        pairs = zip([*speeds, geometric_mean(speeds)], [*sizes, geometric_mean(sizes)], strict=True)
        print_row(title, *(f"{speed:.2f} ({size:.1f})" for speed, size in pairs))

    print_head("speed (memory)")
    for name in sides:
        if name not in (BASE, WITH_MIMALLOC):
            print_ratios(name, name, BASE)
    for name in sides:
        if name.startswith("a file"):
            print_ratios(f"{name}; mimalloc on both sides", name, WITH_MIMALLOC)


def compare_threads(sides: dict[str, Side], round_count: int) -> None:
    print()
    print_head("two threads against one")
    for name, side in sides.items():
        pairs = [medians([[side(model, 1), side(model, 2)] for _ in range(round_count)], model) for model in MODELS]
        speeds = [one.wall_seconds / two.wall_seconds for one, two in pairs]
        print_row(name, *(f"{speed:.2f}" for speed in [*speeds, geometric_mean(speeds)]))


def compare(quorate: Path, round_count: int, has_two_threads: bool) -> None:
    write_sources()
    build = ["cargo", "build", "--release", "--target-dir=.", "--config=build.warnings='allow'"]
    subprocess.run(build, cwd=BUILDS, check=True)
    file = File(quorate)

    theirs: dict[str, Side] = {
        BASE: partial(search, "library", "spawn_bfs"),
        WITH_MIMALLOC: partial(search, "with-mimalloc", "spawn_bfs"),
    }
    ours: dict[str, Side] = {
        "a file with fingerprints": partial(file.check, "-derive"),
        "a file with `==`": partial(file.check, ""),
        "`.quorate()` with fingerprints": partial(search, "library", "derive"),
        "`.quorate()` with `==`": partial(search, "library", "quorate"),
    }

    compare_with_stateright(theirs | ours, round_count)
    if has_two_threads:
        compare_threads(ours, round_count)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("quorate")
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--two-threads", action="store_true")
    options = parser.parse_args()
    quorate = Path(shutil.which(options.quorate) or parser.error(f"{options.quorate} is not a program")).resolve()

    compare(quorate, options.rounds, options.two_threads)


if __name__ == "__main__":
    main()
