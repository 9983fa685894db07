"""A command of the spec that runs in a shell, with the URLs of new ports."""

import contextlib
import hashlib
import os
import re
import shutil
import signal
import subprocess
import tempfile
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import IO, NamedTuple

from ..check import Caveat, Check, StoreName
from ..host import keeper
from ..host.clock import Clock
from ..host.door import Door
from ..stores.postgres import Postgres
from ..stores.redis import Redis
from ..stores.store import Store
from ..text import shortened

STORES: dict[StoreName, type[Store]] = {"postgres": Postgres, "redis": Redis}
OUTPUT_BYTES_MAX = 1 << 16
#: With these, libpq would prefer another server to that of PGHOST, or demand encryption.
_OVERRIDES = ("PGHOSTADDR", "PGSERVICE", "PGSSL", "PGREQUIRE", "PGCHANNELBINDING", "PGGSS", "PGPASS")


class Site(NamedTuple):
    """What all commands of a check share."""

    check: Check
    stores: dict[StoreName, Store]
    #: It is preloaded.
    library: Path
    is_set_up: bool = False
    #: The first error after which the set-up has continued.
    setup_error: str | None = None

    def store(self, name: StoreName) -> Store:
        """The one behind a port to which a command has connected. It starts now if the check lacks it."""
        if name not in self.stores:
            # The spec does not expect this server, so it cannot have `ticks` for its expiries.
            check = replace(self.check, ticks_ms=self.check.ticks_ms or [])
            store = self.stores[name] = STORES[name](check, self.library.parent, Clock(self.library))
            text = f"{store.variable} leads to a new, empty server: a command uses it, although `store` lacks it"
            store.caveats.add(Caveat("assumes", text))
            if self.is_set_up:
                store.remember()
        return self.stores[name]

    def variables(self) -> str:
        return " or ".join(store.variable for store in self.stores.values())


@dataclass(frozen=True)
class End:
    code: int
    output: bytes
    #: A line of its standard error, for reports.
    error: str = field(default="", compare=False, repr=False)


class Command:
    def __init__(self, words: list[str], site: Site, clock: Clock) -> None:
        #: A store that the check lacks has one too. Without its variable, a program would use its default server.
        self.doors = {name: Door() for name in STORES}
        self.clock = clock
        # Copies of a client draw the same names for their temporary files.
        self._folder = tempfile.mkdtemp(prefix="tmp-", dir=site.library.parent)
        self._output = tempfile.TemporaryFile(dir=self._folder)  # noqa: SIM115
        self._errors = tempfile.TemporaryFile(dir=self._folder)  # noqa: SIM115
        self._child = subprocess.Popen(
            words, env=self._variables(), stdout=self._output, stderr=self._errors, start_new_session=True
        )
        #: Readable once it has ended.
        self.exit = os.pidfd_open(self._child.pid)

    def _variables(self) -> dict[str, str]:
        variables = {name: value for name, value in os.environ.items() if not name.startswith(_OVERRIDES)}
        for kind in STORES.values():
            own = kind.variables(self.doors[kind.name].port)
            # Such as DATABASE_URL_REPLICA.
            variables |= {name: own[kind.variable] for name in variables if name.startswith(kind.variable)} | own
        return variables | self.clock.variables | {"PYTHONHASHSEED": "0", "TMPDIR": self._folder}

    def pids(self) -> list[int]:
        return [self._child.pid, *keeper.descendants(self._child.pid)]

    def end(self) -> End:
        # It stays a zombie, so that its id still names its group.
        status = os.waitid(os.P_PID, self._child.pid, os.WEXITED | os.WNOWAIT)
        assert status
        code = status.si_status if status.si_code == os.CLD_EXITED else 128 + status.si_status
        lines = [line for line in _tail(self._errors).decode(errors="replace").splitlines() if line.strip()]
        # Python ends with the exception. Node, Go and psql print more lines after it.
        panics = [line for line in lines if line.startswith("panic: ")]
        errors = [line for line in lines if not line[0].isspace() and re.search("error|exception", line, re.I)]
        return End(
            code,
            _digest_of_head(self._output) + _tail(self._output),
            shortened("".join((panics or errors or lines)[-1:]), 200),
        )

    def printed(self) -> str:
        """All of its output and its errors."""
        parts = [os.pread(it.fileno(), os.fstat(it.fileno()).st_size, 0) for it in (self._output, self._errors)]
        return b"\n".join(parts).decode(errors="replace")

    def stop(self) -> None:
        keeper.send(self.pids(), signal.SIGKILL)
        with contextlib.suppress(ProcessLookupError):
            os.killpg(self._child.pid, signal.SIGKILL)
        self._child.wait()
        os.close(self.exit)
        for door in self.doors.values():
            door.listener.close()
        for resource in (self.clock, self._output, self._errors):
            resource.close()
        shutil.rmtree(self._folder, ignore_errors=True)


def _digest_of_head(file: IO[bytes]) -> bytes:
    """A line that stands for all before the tail, so that a difference there is one of the outcome."""
    size, digest = os.fstat(file.fileno()).st_size - OUTPUT_BYTES_MAX, hashlib.sha256()
    for start in range(0, size, OUTPUT_BYTES_MAX):
        digest.update(os.pread(file.fileno(), min(size - start, OUTPUT_BYTES_MAX), start))
    return f"[{size} bytes with the SHA-256 {digest.hexdigest()}]\n".encode() if size > 0 else b""


def _tail(file: IO[bytes]) -> bytes:
    size = os.fstat(file.fileno()).st_size
    return os.pread(file.fileno(), OUTPUT_BYTES_MAX, max(size - OUTPUT_BYTES_MAX, 0))
