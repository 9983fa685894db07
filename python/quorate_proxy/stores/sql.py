"""What the text of a statement shows, without the schema."""

import functools
import re

from ..check import Refused
from .store import Request

_LEXEME = re.compile(
    r"""--[^\r\n]*|/\*|(?<!\w)[eE]'(?:[^'\\]|\\.|'')*'|'[^']*'|"[^"]*"|(?<![\w$])(\$(?:[^\W\d]\w*)?\$).*?\1""", re.S
)
_COMMENT_MARK = re.compile(r"/\*|\*/")
_SCHEMA_REMEDY = "do that in `setup`, and turn off the migrations that a library runs at its start"
RANDOM = r"\b(random|random_normal|gen_random_bytes|gen_salt|uuid_generate_v1\w*|uuidv[47])\s*\("
#: What cannot be explored, and the remedy.
_REFUSED = [
    (r"^(ALTER|DROP|TRUNCATE|REINDEX|CLUSTER|VACUUM|ANALYZE|REFRESH|GRANT|REVOKE)\b", _SCHEMA_REMEDY),
    (r"^CREATE\b(?! TEMP(?:ORARY)? TABLE| TABLE IF NOT EXISTS)", _SCHEMA_REMEDY),
    (r"^LISTEN\b", "turn the library's notifications off, so that it polls"),
    (r"^COPY\b", "use INSERT or SELECT"),
    (r"^(PREPARE TRANSACTION|COMMIT PREPARED|ROLLBACK PREPARED)\b", "use an ordinary transaction"),
    (r"^LOCK\b(?!.* IN (?!ACCESS EXCLUSIVE))", "name a mode that lets others read, such as IN EXCLUSIVE MODE"),
    (r"^(?:BEGIN|START|SET)\b.*(?<!NOT )\b(DEFERRABLE)\b", "leave it out"),
    (RANDOM, "let the client choose the value"),
    (r"\b(xmin|pg_stat_activity|pg_locks)\b", "use a column instead"),
]
CLOCK = re.compile(
    r"\b(now\s*\(|current_(timestamp|date|time)\b|localtime(stamp)?\b|(clock|statement|transaction)_timestamp\b)"
    # With one argument, `age` counts from today.
    r"|\bage\s*\(([^(),]|\([^()]*\))*\)",
    re.I,
)
_HARMLESS = re.compile(r"(BEGIN|START TRANSACTION|SHOW|SAVEPOINT|SET(?! CONSTRAINTS))\b.*", re.I)
_HARMLESS_WITHOUT_LOCKS = re.compile(
    r"COMMIT|ROLLBACK|DEALLOCATE .*|SELECT (1|(pg_catalog\.)?(version|current_schema|set_config)\([^()]*\))", re.I
)


def word_of(name: str) -> str:
    """One word for all spellings of a name."""
    return re.sub(r"\W", "_", name.strip('"').lower())


def _comment_end(text: str, start: int) -> int:
    depth = 0
    for mark in _COMMENT_MARK.finditer(text, start):
        depth += 1 if mark[0] == "/*" else -1
        if not depth:
            return mark.end()
    return len(text)


@functools.cache
def split(text: str, keeps_names: bool = False) -> list[str]:
    """Each statement without comments, and with `?` for its strings and quoted names."""
    parts = []
    at = 0
    while found := _LEXEME.search(text, at):
        parts.append(text[at : found.start()])
        if found[0][0] == '"' and keeps_names:
            parts.append(f'"{word_of(found[0])}"')
        else:
            parts.append(" " if found[0][0] in "-/" else "?")
        at = _comment_end(text, found.start()) if found[0] == "/*" else found.end()
    return [" ".join(part.split()) for part in "".join([*parts, text[at:]]).split(";") if part.strip()]


def bare(request: Request, keeps_names: bool = False) -> list[str]:
    return [part for it in request.statements for part in split(it.text.decode(errors="replace"), keeps_names)]


def admit(statement: str, has_ticks: bool) -> None:
    for pattern, remedy in _REFUSED:
        if found := re.search(pattern, statement, re.I):
            raise Refused(f"{found[found.lastindex or 0]} is not explored; {remedy}")
    if has_ticks and re.match(r"SET .*_timeout\b(?! ?(=|TO) ?0)", statement, re.I):
        raise Refused("a timeout of the server is not explored together with `ticks`; set it to 0")


def is_harmless(statement: str, holds: bool) -> bool:
    return bool(_HARMLESS.fullmatch(statement) or not holds and _HARMLESS_WITHOUT_LOCKS.fullmatch(statement))
