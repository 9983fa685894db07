"""Starts the servers, and runs the spec's `setup` on them."""

import contextlib
import select
import shlex
import shutil
import signal
import socket
import subprocess
import threading
from pathlib import Path

from .check import Caveat, Check, Mistake
from .clients.command import STORES, Command, Site
from .host.clock import Clock, build_library
from .stores.store import Store
from .text import shortened

#: No client has it.
_SEED = 999
#: Unlike `sh`, it shows the failures within a line and within a pipeline.
_BASH = ["--posix", "-O", "xpg_echo", "-E"]
#: SIGPIPE ends the first command of `yes | migrate`.
_HARMLESS_CODES = {0, 128 + signal.SIGPIPE}


def set_up(check: Check, folder: Path, library_source: str) -> Site:
    library = build_library(folder, library_source)
    site = Site(check, {name: STORES[name](check, folder, Clock(library)) for name in check.stores}, library)
    failed_line = None
    if check.setup is not None:
        try:
            failed_line = _run(check.setup, site)
        except Mistake as mistake:
            lines = "; ".join(check.setup.strip().splitlines())
            raise Mistake(f"`setup` (`{shortened(lines, 80)}`) fails: {mistake}") from None
    for store in site.stores.values():
        store.remember()
    errors = (error for store in site.stores.values() for error in store.setup_errors)
    return site._replace(is_set_up=True, setup_error=next(errors, failed_line))


def _is_complete(script: str) -> bool:
    """Whether a new command begins after it. Within a here-document, even a stray parenthesis parses."""

    def parses(text: str) -> bool:
        return subprocess.run(["/bin/sh", "-nc", text], capture_output=True).returncode == 0

    return not script.endswith("\\\n") and parses(script) and not parses(script + ")")


def _recording(script: str, record: Path) -> list[str]:
    """A shell that runs the script as it is, and writes a line for each command.

    That has the index of the command's first line, its exit code, and those of its pipeline.
    """
    bash = shutil.which("bash")
    pipeline = "${PIPESTATUS[*]}" if bash else ""
    # `&& :` keeps `$?`, and does not end a script that has `set -e`.
    note = f'quorate_note $? "{pipeline}"'
    head = (
        f'quorate_note() {{ echo "$quorate_line $1 $2" >> {shlex.quote(str(record))}; quorate_line=$3; return $1; }}; '
        "quorate_line=0; "
    )
    body = ""
    for next_ix, line in enumerate(script.split("\n"), 1):
        body += line + "\n"
        body += f"{note} {next_ix} && :; " if _is_complete(body) else ""
    if bash:
        return [bash, *_BASH, "-c", f"{head}trap '{note} $quorate_line && :' ERR; {body}", "sh"]
    return ["/bin/sh", "-c", head + body]


def _first_failure(script: str, record: Path) -> str | None:
    lines = script.split("\n")
    for entry in record.read_text().splitlines():
        line_ix, own, *pipeline = map(int, entry.split())
        # The last command of a pipeline may be a test that `if` or `!` has used.
        if codes := {own, *pipeline[:-1]} - _HARMLESS_CODES:
            return f"`{shortened(lines[line_ix], 80)}` exits with {max(codes)}"
    return None


class _Relay:
    """Passes the bytes of one connection on, and keeps them."""

    def __init__(self, client: socket.socket, store: Store) -> None:
        self.store = store
        self._links = [client, store.connect()]
        self._links[1].settimeout(None)
        self._data = [bytearray(), bytearray()]
        self._threads = [threading.Thread(target=self._copy, args=[side], daemon=True) for side in (0, 1)]
        for thread in self._threads:
            thread.start()

    def _copy(self, side: int) -> None:
        with contextlib.suppress(OSError):
            while data := self._links[side].recv(1 << 16):
                self._data[side] += data
                self._links[1 - side].sendall(data)
        with contextlib.suppress(OSError):
            self._links[1 - side].shutdown(socket.SHUT_RDWR)

    def errors(self) -> list[str]:
        """Ends the connection."""
        with contextlib.suppress(OSError):
            self._links[0].shutdown(socket.SHUT_RDWR)
        for thread in self._threads:
            thread.join()
        for link in self._links:
            link.close()
        return self.store.review_setup(*map(bytes, self._data))


def _run(script: str, site: Site) -> str | None:
    """Returns the first command that has failed without ending the script."""
    record = site.library.with_name("setup-codes")
    record.touch()
    clock = Clock(site.library, _SEED)
    clock.run()
    command = Command(_recording(script, record), site, clock)
    names = {door.listener.fileno(): name for name, door in command.doors.items()}
    relays = []
    try:
        while command.exit not in (readable := select.select([*names, command.exit], [], [])[0]):
            name = names[readable[0]]
            if link := command.doors[name].accept():
                relays.append(_Relay(link, site.store(name)))
        end = command.end()
        printed = command.printed().splitlines()
    finally:
        command.stop()
    if end.code:
        raise Mistake(f"it exits with {end.code}: {end.error or shortened(''.join(printed[-2:])) or 'no message'}")
    if not relays:
        raise Mistake(f"it has not connected; it must use {site.variables()}")
    for relay in relays:
        for error in relay.errors():
            # psql and redis-cli print an error and exit with 0. A migration that probes for a table handles its error.
            if line := next((line for line in printed if error.partition("\n")[0].strip() in line), None):
                relay.store.setup_errors.append(shortened(line))
            else:
                text = f"`setup` has continued after an error: {shortened(error, 200)}"
                relay.store.caveats.add(Caveat("warning", text))
    failure = _first_failure(script, record)
    return f"{failure}: {end.error}" if failure and end.error else failure
