"""Measures checks with ten times the state, the enabled steps, the depth or the length of a run. It needs Unix.

Usage: python3 benches/tenfold/measure.py QUORATE [MODEL ...]

Each cell has the CPU time and the peak of memory, for the smaller and for the larger check. The report is included.
"""

import argparse
import os
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path
from typing import NamedTuple

FOLDER = Path(__file__).resolve().parent
MODELS = ["design.rs", "nodes.rs", "nodes.py"]


class Job(NamedTuple):
    title: str
    # The smaller of the two sizes.
    size: int
    # The options of each command, with `{0}` for the size, and its exit code.
    commands: list[tuple[str, int]]


DEEP = "-p length=10000000 --property short --search full --max-states {0}"
JOBS = [
    Job("bytes in a state", 30_000, [("-p ballast={0} -p length=30 --property short", 1)]),
    Job("enabled steps", 1_000, [("-p options={0} -p repeats=true --property stays", 1)]),
    Job("rounds of a counterexample", 2_000, [("-p length={0} --property short", 1)]),
    Job("rounds of a loop", 2_000, [("-p length={0} -p repeats=true --property stays", 1)]),
    Job("levels, saved and resumed", 10_000, [(f"{DEEP} --checkpoint saved", 3), (f"{DEEP} --resume saved", 3)]),
]


def measured(quorate: str, model: str, commands: list[tuple[str, int]], size: int) -> str:
    """Runs the commands in a new folder. Returns their cost, with that of their children."""
    seconds, peak_kib = 0.0, 0
    with tempfile.TemporaryDirectory() as folder, tempfile.TemporaryFile("w+") as output:
        for options, expected_code in commands:
            command = [quorate, "check", str(FOLDER / model), "--threads=1", *options.format(size).split()]
            process = subprocess.Popen(command, cwd=folder, stdout=output, stderr=output)
            _, status, usage = os.wait4(process.pid, 0)
            process.returncode = os.waitstatus_to_exitcode(status)

            if process.returncode != expected_code:
                output.seek(0)
                sys.exit(f"{output.read()}{' '.join(command)}: exit code {process.returncode}")
            seconds += usage.ru_utime + usage.ru_stime
            peak_kib = max(peak_kib, usage.ru_maxrss)
    return f"{seconds:.1f} s, {peak_kib >> 10} MiB"


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("quorate")
    parser.add_argument("models", nargs="*", default=MODELS)
    arguments = parser.parse_args()
    quorate = os.path.abspath(shutil.which(arguments.quorate) or parser.error(f"{arguments.quorate} is not a program"))

    # The first check of a model compiles it.
    for model in arguments.models:
        measured(quorate, model, [("--property short", 1)], 0)

    print("| ten times the | from |", " | ".join(f"`{model}`" for model in arguments.models), "|")
    print("|---|--:|" + "---|" * len(arguments.models))
    for job in JOBS:
        sizes = [job.size, 10 * job.size]
        cells = [[measured(quorate, model, job.commands, size) for size in sizes] for model in arguments.models]
        print(f"| {job.title} | {job.size:,} |", " | ".join(" → ".join(cell) for cell in cells), "|", flush=True)


if __name__ == "__main__":
    main()
