"""Starts the servers, and runs the spec's `setup` on them."""

import contextlib
import select
import shutil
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
#: `sh` may lack `pipefail`. 141 is SIGPIPE, which ends the first command of `yes | migrate`.
_BASH = ["--posix", "-O", "xpg_echo", "-E", "-o", "pipefail"]
_TRAP = "trap 'quorate_status=$?; [ $quorate_status = 141 ] || exit $quorate_status' ERR; "


def set_up(check: Check, folder: Path, library_source: str) -> Site:
    library = build_library(folder, library_source)
    site = Site(check, {name: STORES[name](check, folder, Clock(library)) for name in check.stores}, library)
    if check.setup is not None:
        try:
            _run(check.setup, site)
        except Mistake as mistake:
            lines = "; ".join(check.setup.strip().splitlines())
            raise Mistake(f"`setup` (`{shortened(lines, 80)}`) fails: {mistake}") from None
    for store in site.stores.values():
        store.remember()
    return site


def _is_complete(script: str) -> bool:
    """Whether a new command begins after it. Within a here-document, even a stray parenthesis parses."""

    def parses(text: str) -> bool:
        return subprocess.run(["/bin/sh", "-nc", text], capture_output=True).returncode == 0

    return not script.endswith("\\\n") and parses(script) and not parses(script + ")")


def _strict(script: str) -> list[str]:
    """A shell that stops at the first line that fails. `-e` alone continues after the first half of `a && b`."""
    checked = ""
    for line in script.split("\n"):
        checked += line + "\n"
        checked += "(exit $?); " if _is_complete(checked) else ""
    if "|" in script and (bash := shutil.which("bash")):
        return [bash, *_BASH, "-c", _TRAP + checked + ("exit 0" if checked.endswith("; ") else ""), "sh"]
    return ["/bin/sh", "-ec", checked]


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


def _run(script: str, site: Site) -> None:
    clock = Clock(site.library, _SEED)
    clock.run()
    command = Command(_strict(script), site, clock)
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
                raise Mistake(shortened(line))
            relay.store.caveats.add(Caveat("warning", f"`setup` has continued after an error: {shortened(error, 200)}"))
