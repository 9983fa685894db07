"""Compares quorate's full search with TLC on the same states, with one thread each. It needs Linux and Java.

Usage: TLC_JAR=tla2tools.jar python3 benches/tlc/compare.py QUORATE [--small]

It fails unless both prove the property with equal counts. `--small` checks that in seconds, and its times mean nothing.
Times include the start of Java and Python, and exclude compiling a model in Rust. Memory is that of the largest
process. TLC's depends on its heap, which may grow to 1 GiB.
"""

import argparse
import json
import os
import re
import shutil
import subprocess
import sys
import tempfile
from dataclasses import dataclass
from pathlib import Path

FOLDER = Path(__file__).resolve().parent


@dataclass(frozen=True)
class Case:
    """In its texts, `{n}` is the size, and `{nodes}` a set of that many names."""

    title: str
    size: int
    arguments: str
    module: str
    configuration: str


SMALL_SIZE = 3
CASES = [
    Case(
        "Rust: two-phase commit, {n} managers",
        8,
        "commit.rs -p managers={n} --property consistent",
        "Commit",
        "CONSTANT Manager = {nodes} INVARIANT Consistent",
    ),
    Case(
        "Rust: the same with liveness, {n} managers",
        7,
        "commit.rs -p managers={n}",
        "Commit",
        "CONSTANT Manager = {nodes} INVARIANT Consistent PROPERTY AllDecide",
    ),
    Case(
        "Rust: Paxos with symmetry, {n} acceptors",
        5,
        "synod.rs -p acceptors={n} --reduce symmetry",
        "Synod",
        "CONSTANTS Acceptor = {nodes} Ballot = {{1, 2}} INVARIANT Agreement SYMMETRY Renamings",
    ),
    Case(
        "Rust without nodes: in-sync replicas with symmetry, {n} entries",
        4,
        "in_sync.rs -p entries={n} --property in-sync-replicas-are-complete --reduce symmetry",
        "InSync",
        "CONSTANTS Name = {{a, b, c}} Epochs = 2 Entries = {n} INVARIANT InSyncReplicasAreComplete SYMMETRY Renamings",
    ),
    Case(
        "Python: Lamport's mutex, clocks up to {n}",
        6,
        "../models/lamport_mutex.py -p clock_max={n} --assume clocks-bounded",
        "Mutex",
        "CONSTANT ClockMax = {n} INVARIANT OneInside CONSTRAINT ClocksBounded",
    ),
    Case(
        "Python: one node that holds everything",
        200,
        "../models/ledger.py -p coins={n}",
        "Ledger",
        "CONSTANT Coins = {n} INVARIANT Conserved",
    ),
]


@dataclass(frozen=True)
class Cost:
    cpu_seconds: float
    peak_mib: int

    def __str__(self) -> str:
        return f"{self.cpu_seconds:.1f} s, {self.peak_mib} MiB"


def measured(command: list[str]) -> tuple[str, Cost]:
    """The output and the cost of a command, with its children. A failure ends the bench."""
    with tempfile.TemporaryFile("w+") as file, tempfile.TemporaryFile("w+") as errors:
        process = subprocess.Popen(command, cwd=FOLDER, stdout=file, stderr=errors)
        _, status, usage = os.wait4(process.pid, 0)
        process.returncode = os.waitstatus_to_exitcode(status)
        file.seek(0)
        errors.seek(0)

        if process.returncode != 0:
            sys.exit(f"{file.read()}{errors.read()}{' '.join(command)}: exit code {process.returncode}")
        return file.read(), Cost(usage.ru_utime + usage.ru_stime, usage.ru_maxrss // 1024)


def run_quorate(binary: Path, case: Case, size: int) -> tuple[int, Cost]:
    """The number of distinct states, and their cost."""
    options = ["--search=full", "--threads=1", "--output=json"]
    output, cost = measured([str(binary), "check", *case.arguments.format(n=size).split(), *options])
    return json.loads(output)["checks"][0]["statistics"]["distinct"], cost


def run_tlc(jar: Path, case: Case, size: int) -> tuple[int, Cost]:
    """The number of distinct states, and their cost."""
    with tempfile.TemporaryDirectory() as home:
        nodes = "{" + ", ".join(f"n{index}" for index in range(size)) + "}"
        configuration = Path(home, "check.cfg")
        configuration.write_text(f"SPECIFICATION Spec {case.configuration.format(n=size, nodes=nodes)}\n")

        # Without this file, TLC looks for a server that collects statistics.
        Path(home, ".tlaplus").mkdir()
        Path(home, ".tlaplus/esc.txt").write_text("NO_STATISTICS\n")

        java = ["java", "-XX:+UseParallelGC", "-XX:ParallelGCThreads=1", "-Xmx1g", f"-Duser.home={home}"]
        options = ["-workers", "1", "-checkpoint", "0", "-deadlock", "-lncheck", "final", "-metadir", f"{home}/states"]
        module = shutil.copy(FOLDER / f"{case.module}.tla", home)
        output, cost = measured([*java, "-cp", str(jar), "tlc2.TLC", *options, "-config", str(configuration), module])

    count = re.search(r"^\d+ states generated, (\d+) distinct states found, 0 states left", output, re.MULTILINE)
    if not count:
        sys.exit(f"{output}\nTLC has not printed the counts of a complete search")
    return int(count[1]), cost


def find_jar() -> Path:
    name = os.environ.get("TLC_JAR")
    if not name:
        sys.exit("nothing was compared: set TLC_JAR to the file tla2tools.jar of a release of TLA+")
    if not Path(name).is_file():
        sys.exit(f"nothing was compared: TLC_JAR is {name}, which is not a file")
    if not shutil.which("java"):
        sys.exit("nothing was compared: TLC needs the program `java`")
    return Path(name).resolve()


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("quorate")
    parser.add_argument("--small", action="store_true")
    options = parser.parse_args()
    jar = find_jar()
    binary = Path(shutil.which(options.quorate) or parser.error(f"{options.quorate} is not a program")).resolve()

    print("| states | model | TLC | quorate | speed |\n|--:|---|--:|--:|--:|")
    for case in CASES:
        # This compiles a model in Rust.
        run_quorate(binary, case, SMALL_SIZE)

        size = SMALL_SIZE if options.small else case.size
        title = case.title.format(n=size)
        states, ours = run_quorate(binary, case, size)
        their_states, theirs = run_tlc(jar, case, size)
        if states != their_states:
            sys.exit(f"{title}: quorate has {states:,} states, and TLC {their_states:,}")

        speed = theirs.cpu_seconds / ours.cpu_seconds
        print(f"| {states:,} | {title} | {theirs} | {ours} | {speed:.{int(speed < 10)}f} times |", flush=True)


if __name__ == "__main__":
    main()
