"""Ends every process that a check has started, however quorate ends.

Quorate kills the process that it has started, and that process's group. But a server must shut down to release its
shared memory, and its backends have groups of their own. So that first process only holds a pipe open. Its child, the
keeper, has its own session and adopts all orphans. The keeper's child does the work.
"""

import contextlib
import ctypes
import os
import select
import shutil
import signal
import tempfile
import time
import traceback
from collections.abc import Callable
from pathlib import Path

PR_SET_CHILD_SUBREAPER = 36
SHUTDOWN_SECONDS = 3


def descendants(pid: int) -> list[int]:
    found: list[int] = []
    with contextlib.suppress(OSError):
        for thread in os.listdir(f"/proc/{pid}/task"):
            with contextlib.suppress(OSError), open(f"/proc/{pid}/task/{thread}/children") as children:
                found += map(int, children.read().split())
    return [each for child in found for each in (child, *descendants(child))]


def send(pids: list[int], number: int) -> None:
    for pid in pids:
        with contextlib.suppress(ProcessLookupError):
            os.kill(pid, number)


def _reap() -> list[int]:
    ended = []
    with contextlib.suppress(ChildProcessError):
        while pid := os.waitpid(-1, os.WNOHANG)[0]:
            ended.append(pid)
    return ended


def _end_all(folder: Path) -> None:
    everything = descendants(os.getpid())
    servers = []
    with contextlib.suppress(OSError, ValueError, IndexError):
        named = int((folder / "server/data/postmaster.pid").read_text().split()[0])
        servers = [named, *descendants(named)] if named in everything else []
    send([pid for pid in everything if pid not in servers], signal.SIGKILL)
    # An immediate shutdown of PostgreSQL, whose backends may be stopped.
    send(servers[:1], signal.SIGQUIT)
    send(servers, signal.SIGCONT)
    deadline = time.monotonic() + SHUTDOWN_SECONDS
    while left := descendants(os.getpid()):
        send([pid for pid in left if pid not in servers or time.monotonic() > deadline], signal.SIGKILL)
        time.sleep(0.002)
        _reap()


def _keep(lifeline: int, work: Callable[[Path], None]) -> None:
    ctypes.CDLL(None).prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0)
    folder = Path(tempfile.mkdtemp(prefix="quorate-programs-"))
    if not (worker := os.fork()):
        _exit_after(lambda: work(folder))
    try:
        while not select.select([lifeline], [], [], 0.2)[0] and worker not in _reap():
            pass
    finally:
        _end_all(folder)
        shutil.rmtree(folder, ignore_errors=True)


def _exit_after(job: Callable[[], None]) -> None:
    try:
        job()
    except BaseException:
        traceback.print_exc()
        os._exit(1)
    os._exit(0)


def kept(work: Callable[[Path], None]) -> None:
    """Runs `work` with a temporary folder. The keeper holds this process's files open until nothing is left."""
    lifeline, held = os.pipe()
    if not (keeper := os.fork()):
        os.setsid()
        os.close(held)
        _exit_after(lambda: _keep(lifeline, work))
    os.waitpid(keeper, 0)
