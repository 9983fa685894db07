"""Which commands of Redis can be explored."""

import contextlib
import re
from collections.abc import Iterator

from ..check import Caveat, Check, Refused
from .resp import Link
from .store import MESSAGES, TICKS_REMEDY, Blocking, Request

SCRIPTS = (b"EVAL", b"EVAL_RO", b"EVALSHA", b"EVALSHA_RO", b"FCALL", b"FCALL_RO")
#: These read and write only keys, scripts and their own connection, unless `_REFUSED` has them.
_CATEGORIES = ["read", "write", "connection", "transaction", "scripting", "pubsub"]
_OTHERS = {b"info", b"time", b"role", b"lastsave", b"config|get", b"cluster|info", b"cluster|slots"}
_REMOVE = "turn off the feature that sends it"
#: What cannot be explored, and the remedy.
_REFUSED = [
    (r"XREAD(?= .*\bBLOCK\b.* \$( |$))", "name the last id that the client has seen instead of `$`"),
    (r"[PS]?SUBSCRIBE|CLIENT (TRACKING|REPLY)", "let the library poll, or call its function that does one job"),
    (r"SPOP|SRANDMEMBER|RANDOMKEY|HRANDFIELD|ZRANDMEMBER", "let the client choose"),
    (r"SELECT(?! 0$)|SWAPDB|MOVE\b|COPY(?= .* DB [1-9])", "configure database 0, as in REDIS_URL"),
    (r"FUNCTION(?! LIST)|CONFIG(?! GET)|ACL|MODULE", "do that in `setup`"),
    (
        r"CLIENT (LIST|KILL|PAUSE|UNBLOCK)|OBJECT (IDLETIME|FREQ)|WAIT\w*|MIGRATE|REPLICAOF|SLAVEOF|SCRIPT DEBUG",
        _REMOVE,
    ),
]
#: The place of the timeout in each blocking pop.
_TIMEOUTS = {b"BLMPOP": 1, b"BZMPOP": 1} | dict.fromkeys(b"BLPOP BRPOP BLMOVE BRPOPLPUSH BZPOPMIN BZPOPMAX".split(), -1)


def words_of(request: Request) -> list[bytes]:
    ((name, arguments),) = request.statements
    return [name, *(word or b"" for word in arguments)]


def blocking(words: list[bytes]) -> Blocking:
    """How long it waits if it finds nothing."""
    # The server rejects a command whose timeout is missing or no number.
    with contextlib.suppress(ValueError, LookupError):
        if words[0] in (b"XREAD", b"XREADGROUP"):
            place = [word.upper() for word in words].index(b"BLOCK") + 1
        else:
            place = _TIMEOUTS[words[0]]
        return Blocking.UNTIL_TIMEOUT if float(words[place]) else Blocking.FOREVER
    return Blocking.NOT


def is_random(lua: bytes) -> bool:
    return bool(re.search(rb"\bmath\.random\b", re.sub(rb"(?m)^[ \t]*--(?!.*\]\]).*", b"", lua)))


def admit_lua(code: bytes) -> None:
    if is_random(code):
        raise Refused("math.random is not explored; let the client choose")


def _reads_clock(words: list[bytes]) -> bool:
    if words[0] in (b"XCLAIM", b"XAUTOCLAIM") or words[0] == b"XPENDING" and b"".join(words[3:4]).upper() == b"IDLE":
        # How long an entry must have been idle.
        return words[4:5] not in ([], [b"0"])
    return words[0] == b"TIME"


class Commands:
    def __init__(self, admin: Link, check: Check, caveats: set[Caveat]) -> None:
        self._admin = admin
        self._check = check
        self._caveats = caveats
        known = _OTHERS | {it.raw().lower() for name in _CATEGORIES for it in admin.ask("ACL", "CAT", name).items()}
        known |= {name.partition(b"|")[0] for name in known}
        #: A command that the server lacks gets its error.
        self._unknown = {it.raw().lower() for it in admin.ask("COMMAND", "LIST").items()} - known

    def admit(self, words: list[bytes]) -> None:
        text = b" ".join(words).decode(errors="replace")
        for pattern, remedy in _REFUSED:
            if found := re.match(pattern, text, re.I):
                raise Refused(f"{found[0]} is not explored; {remedy}")
        if {words[0].lower(), b"|".join(words[:2]).lower()} & self._unknown:
            raise Refused(f"it uses more of the server than its keys, which is not explored; {_REMOVE}")
        if words[0] in (*SCRIPTS, b"SCRIPT"):
            admit_lua(b"\n".join(words))
        if _reads_clock(words) and self._check.ticks_ms is None:
            raise Refused(f"it reads the server's clock; {TICKS_REMEDY}")
        if words[0] in (b"PUBLISH", b"SPUBLISH"):
            self._caveats.add(MESSAGES)

    @contextlib.contextmanager
    def admitting_calls(self) -> Iterator[None]:
        """The server's statistics show which commands a script has called."""
        self._admin.ask("CONFIG", "RESETSTAT")
        yield
        for name in sorted(re.findall(rb"cmdstat_(\S+?):", self._admin.ask("INFO", "commandstats").raw())):
            if name not in (b"config|resetstat", b"select"):
                self.admit(name.upper().split(b"|"))
        if self.has_written_another_database():
            self.admit([b"SELECT"])

    def has_written_another_database(self) -> bool:
        return bool(re.search(rb"\bdb[1-9]", self._admin.ask("INFO", "keyspace").raw()))
