"""The time of other processes. `clock.c` is their side."""

import mmap
import os
import subprocess
import tempfile
from pathlib import Path

from .check import Refused

#: The date at the start of every run: 2030-01-01 in UTC.
EPOCH_MS = 1_893_456_000_000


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

    def __init__(self, library: Path) -> None:
        file, self._path = tempfile.mkstemp(prefix="clock-", dir=library.parent)
        # The server may run as another user.
        os.fchmod(file, 0o644)
        os.ftruncate(file, 16)
        self._numbers = memoryview(mmap.mmap(file, 16)).cast("q")
        os.close(file)
        self.variables = {"LD_PRELOAD": str(library), "QUORATE_CLOCK": self._path}
        self.set(0)

    def set(self, date_ms: int, skipped_ms: int = 0) -> None:
        """The date is `date_ms` after the start. Monotonic clocks are ahead by `skipped_ms`, which must not fall."""
        self._numbers[0] = (EPOCH_MS + date_ms) * 1_000_000
        self._numbers[1] = skipped_ms * 1_000_000

    def date_ms(self) -> int:
        return self._numbers[0] // 1_000_000 - EPOCH_MS

    def close(self) -> None:
        os.unlink(self._path)
