"""The time and the random numbers of other processes. The C files are their side."""

import enum
import mmap
import os
import subprocess
import tempfile
import time
from pathlib import Path

from ..check import Refused

#: The date at the start of every run: 2030-01-01 in UTC.
EPOCH_MS = 1_893_456_000_000
_FILE_BYTES = 8192
_UPTIME_NS = 10**14


class Field(enum.IntEnum):
    """The numbers in the shared file. Times are in nanoseconds."""

    #: It stands still between two writes.
    DATE = 0
    #: The monotonic clock while it stands still, or 0.
    STOPPED = 1
    #: How far it is ahead of the kernel's while it runs.
    OFFSET = 2
    #: What ticks have added to it.
    SKIPPED = 3
    #: What the processes have added to it instead of sleeping.
    SLEPT = 4
    HURRY = 5
    #: 0 leaves random numbers to the kernel.
    SEED = 6
    FIXES_PID = 7


class Hurry(enum.IntEnum):
    """Whose next sleep passes at once."""

    NEVER = 0
    #: A process with a connection and one thread.
    AFTER_REPLY = 1
    #: The main thread of any process.
    IN_LOOP = 2


def build_library(folder: Path, source: str) -> Path:
    library = folder / "clock.so"
    command = [os.environ.get("CC") or "cc", "-shared", "-fPIC", "-o", str(library), "-x", "c", "-", "-ldl"]
    try:
        built = subprocess.run(command, input=source, capture_output=True, text=True)
    except OSError:
        raise Refused(
            f"cannot run `{command[0]}`, which builds the library that controls the clocks; on Debian, install the "
            "packages gcc and libc6-dev, or name a C compiler in CC"
        ) from None
    if built.returncode:
        raise Refused(f"`{command[0]}` cannot build the library that controls the clocks: {built.stderr.strip()[:300]}")
    library.chmod(0o755)
    return library


class Clock:
    """The clocks of the processes that have its `variables`."""

    def __init__(self, library: Path, seed: int = 0, fixes_pid: bool = False) -> None:
        file, self._path = tempfile.mkstemp(prefix="clock-", dir=library.parent)
        # The server may run as another user.
        os.fchmod(file, 0o644)
        os.ftruncate(file, _FILE_BYTES)
        self._numbers = memoryview(mmap.mmap(file, _FILE_BYTES)).cast("q")
        os.close(file)
        self.variables = {"LD_PRELOAD": str(library), "QUORATE_CLOCK": self._path}
        self._numbers[Field.SEED] = seed
        self._numbers[Field.FIXES_PID] = fixes_pid
        self._numbers[Field.STOPPED] = seed and _UPTIME_NS + seed * 10**9
        self.set(0)

    def set(self, date_ms: int, skipped_ms: int = 0) -> None:
        """The date is `date_ms` after the start. Monotonic clocks are ahead by `skipped_ms`, which must not fall."""
        self._numbers[Field.DATE] = (EPOCH_MS + date_ms) * 1_000_000
        self._numbers[Field.SKIPPED] = skipped_ms * 1_000_000

    def date_ms(self) -> int:
        return self._numbers[Field.DATE] // 1_000_000 - EPOCH_MS

    def run(self) -> None:
        """Lets the monotonic clock run, so that timers end. With a seed it begins stopped."""
        if stopped := self._numbers[Field.STOPPED]:
            self._numbers[Field.OFFSET] = stopped - time.monotonic_ns()
            self._numbers[Field.STOPPED] = 0

    def stop(self) -> None:
        if not self._numbers[Field.STOPPED]:
            self._numbers[Field.STOPPED] = time.monotonic_ns() + self._numbers[Field.OFFSET]

    def stopped_seconds(self) -> float:
        """Where the monotonic clock has stopped, without ticks and skipped sleeps."""
        return self._numbers[Field.STOPPED] / 1e9

    def hurry(self, hurry: Hurry) -> None:
        self._numbers[Field.HURRY] = hurry

    def close(self) -> None:
        os.unlink(self._path)
