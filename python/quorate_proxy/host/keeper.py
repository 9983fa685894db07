"""Ends every process that a check has started, however quorate ends.

Quorate kills the process that it has started, and that process's group. But a server must shut down to release its
shared memory, and its backends have groups of their own. So that first process only holds a pipe open. Its child, the
keeper, has its own session and adopts all orphans. The keeper's child does the work.
"""

import contextlib
import ctypes
import os
import re
import select
import shutil
import signal
import tempfile
import time
import traceback
from collections.abc import Callable
from pathlib import Path

PR_SET_CHILD_SUBREAPER = 36
SHUTDOWN_SECONDS = 20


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


def _works_in(pid: int, folder: Path) -> bool:
    try:
        return Path(os.readlink(f"/proc/{pid}/cwd")).is_relative_to(folder)
    except OSError:
        return False


def _end_all(folder: Path) -> None:
    deadline = time.monotonic() + SHUTDOWN_SECONDS
    while left := descendants(os.getpid()):
        postgres = [pid for pid in left if _works_in(pid, folder / "postgres") and time.monotonic() < deadline]
        send([pid for pid in left if pid not in postgres], signal.SIGKILL)
        # The server shuts down at once, and `initdb` after its current step. Both end their children, which may be
        # stopped. `initdb` ignores the signal during some steps, so it is repeated.
        children = {child for pid in postgres for child in descendants(pid)}
        send([pid for pid in postgres if pid not in children], signal.SIGQUIT)
        send(postgres, signal.SIGCONT)
        time.sleep(0.005)
        _reap()


def _is_suitable(folder: Path) -> bool:
    """The path of a socket has at most 107 bytes, and LD_PRELOAD cannot quote. Root's servers run as another user."""
    return (
        re.fullmatch(r"[\w/.+-]{1,55}", str(folder), re.ASCII) is not None
        and os.access(folder, os.W_OK)
        and not os.statvfs(folder).f_flag & os.ST_NOEXEC
        and (os.geteuid() != 0 or all(it.stat().st_mode & 0o001 for it in [folder, *folder.parents]))
    )


def _temporary_root() -> Path:
    folders = [Path(name).resolve() for name in [tempfile.gettempdir(), "/tmp", "/var/tmp", "/dev/shm"]]
    return next(filter(_is_suitable, folders), folders[0])


def _keep(lifeline: int, work: Callable[[Path], None]) -> None:
    ctypes.CDLL(None).prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0)
    folder = Path(tempfile.mkdtemp(prefix="quorate-programs-", dir=_temporary_root()))
    if not (worker := os.fork()):
        _exit_after(lambda: work(folder))
    try:
        while not select.select([lifeline], [], [], 0.2)[0] and worker not in _reap():
            pass
    finally:
        send([worker] if worker in descendants(os.getpid()) else [], signal.SIGKILL)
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
