"""What a request can reach through functions, views, triggers and the like.

Names are matched as words, without their schemas. That finds too much, which only costs states.
"""

import collections
import re
from collections.abc import Iterator
from typing import NamedTuple

from ..check import Caveat, Refused
from ..text import shortened
from . import sql
from .pgtables import Ask
from .store import MESSAGES, Footprint, Request

#: Smaller ids belong to what `initdb` has made.
_FIRST_OID = 16384
_FUNCTIONS = f"""
    select proname, coalesce(pg_get_function_sqlbody(p.oid), prosrc), lanname = 'sql', provolatile = 'v'
    from pg_proc p join pg_language l on l.oid = prolang where p.oid >= {_FIRST_OID}
        and lanname not in ('c', 'internal') and proname not in ('gen_random_uuid', 'uuid_generate_v4')"""
_ON_READ = f"""
    select relname, case relkind when 'v' then pg_get_viewdef(oid) else '' end from pg_class
        where oid >= {_FIRST_OID} and relkind in ('r', 'p', 'v')
    union all select tablename, concat(qual, ' ', with_check) from pg_policies"""
_ON_WRITE = f"""
    select relname, text from pg_class c join (
        select adrelid, pg_get_expr(adbin, adrelid) from pg_attrdef
        union all select tgrelid, tgfoid::regproc || '()' from pg_trigger where not tgisinternal
        union all select conrelid, pg_get_constraintdef(oid) from pg_constraint where contype = 'c'
        union all select confrelid, conrelid::regclass::text from pg_constraint
            where contype = 'f' and not (confdeltype in ('a', 'r') and confupdtype in ('a', 'r'))
        union all select inhparent, inhrelid::regclass::text from pg_inherits
        union all select ev_class, pg_get_ruledef(oid) from pg_rewrite where ev_type <> '1'
    ) parts (id, text) on id = c.oid where c.oid >= {_FIRST_OID}"""
#: What decides about a write, besides its own code and that of functions.
_CHECKS = f"""
    select relname, text from pg_class c join (
        select conrelid, pg_get_constraintdef(oid) from pg_constraint where contype = 'c'
        union all select tgrelid, pg_get_triggerdef(oid) from pg_trigger where not tgisinternal
        union all select ev_class, pg_get_ruledef(oid) from pg_rewrite where ev_type <> '1'
    ) parts (id, text) on id = c.oid where c.oid >= {_FIRST_OID}"""
#: Operators, casts, aggregates and domains call functions without their names. A session can cache a sequence.
_HAS_UNNAMED_EFFECTS = f"""
    select exists (select from pg_sequence where seqcache > 1) or exists (
        select from pg_depend d join pg_proc p on (refclassid, refobjid) = (p.tableoid, p.oid)
        where p.oid >= {_FIRST_OID} and provolatile = 'v' and prosrc !~ 'quorate_uuids' and (
            classid::regclass::text in ('pg_operator', 'pg_cast', 'pg_proc', 'pg_type')
            or objid in (select oid from pg_constraint where contypid <> 0)))"""
#: Families of the server's own functions that cannot be explored, and the remedy.
_REFUSED_FUNCTIONS = [
    ("pg_sleep.*|pg_terminate_backend|pg_cancel_backend|lo_.+|dblink.*", "leave it out"),
    ("pg_backend_pid|txid_.+|pg_current_xact_id.*", "use a column instead"),
]
_OWN_FUNCTIONS = f"select proname from pg_proc where (oid < {_FIRST_OID} or probin is not null)"
#: The volatile functions whose effects a `View` or the tail has.
_PLAIN_FUNCTION = re.compile(r"nextval|gen_random_uuid|uuid_generate_v4|clock_timestamp|pg_(try_)?advisory_\w+")
_DATA = re.compile(r"[( ]*(SELECT|WITH|VALUES|TABLE|INSERT|UPDATE|DELETE|MERGE)\b", re.I)
_CONTROL = re.compile(r"(BEGIN|START|COMMIT|END|ROLLBACK|ABORT|SAVEPOINT|RELEASE|SET|RESET|LOCK|NOTIFY)\b", re.I)
_SELECT_INTO = re.compile(r"(?<!INSERT )(?<!MERGE )\bINTO\b", re.I)
_WRITE = re.compile(r"\b(insert|(?<!for )(?<!key )update|delete|merge)\b")
_CHANGE = re.compile(r"\b((?<!for )(?<!key )update|delete|merge)\b")
_SOURCE = re.compile(r"\b((?<!delete )(?<!distinct )from|using|table)\b")
_NOTIFY = re.compile(r'\bnotify [\w"]|\bpg_notify"?\s*\(')
_NOW = re.compile(
    r"'(now|today)'\s*::\s*(time|date)|(\b(timestamp(tz)?|date|zone)|(?<![-<>=#@])[<>]=?)\s*'(now|today)'", re.I
)
_CUSTOM_SETTING = re.compile(r"""\b(re)?set\s+(local\s+|session\s+)?"?\w+"?\.|set_config\s*\((?!'\w+')""", re.I)


class Reach(NamedTuple):
    footprint: Footprint
    #: It has the name of each table that the request may write.
    written: frozenset[str]
    #: Whether it changes rows and reads others. The server reads a changed row again, but not the others.
    joins_in_write: bool
    #: The default of a column does not count: it only stores the time.
    reads_clock: bool
    #: The functions and batches with several statements, in words.
    compounds: list[str]
    #: What a verdict cannot cover in the functions, triggers and views that it reaches.
    caveats: list[Caveat]
    sets_sequence: bool
    #: Whether `DISCARD ALL` undoes it. A custom setting stays defined.
    is_discardable: bool


def _words(text: str) -> set[str]:
    return set(re.findall(r"\w+", text))


def _calls(text: str) -> set[str]:
    return set(re.findall(r'(\w+)"?\s*\(', text))


def _code(text: str) -> str:
    """Its strings count if it may execute them."""
    code = "; ".join(sql.split(text, keeps_names=True)).lower() + " now()" * bool(_NOW.search(text))
    return f"{code} {text.lower()}" if re.search(r"\bexecute\b|(^|; )do\b", code) else code


def _by_name(rows: list[list[str]]) -> dict[str, str]:
    texts: dict[str, str] = collections.defaultdict(str)
    for name, text, *_ in rows:
        texts[sql.word_of(name)] += f" {_code(text)}"
    return dict(texts)


class Catalog:
    def __init__(self, ask: Ask) -> None:
        functions = ask(_FUNCTIONS)
        self._functions = _by_name(functions)
        self._on_read = _by_name(ask(_ON_READ))
        self._on_write = _by_name(ask(_ON_WRITE))
        self._checks = _by_name(ask(_CHECKS))
        self._volatile = {sql.word_of(name) for (name,) in ask("select proname from pg_proc where provolatile = 'v'")}
        self._has_unnamed_effects = ask(_HAS_UNNAMED_EFFECTS) == [["t"]]
        #: The functions that use tables with snapshots of their own.
        self._compounds = {
            sql.word_of(name)
            for name, body, is_sql, is_volatile in functions
            if is_volatile == "t"
            and (is_sql == "f" or len(sql.split(body)) > 1)
            and _words(self._expanded(_code(body), False)) & {*self._on_read, "execute"}
        }
        self._reaches: dict[tuple[bytes, ...], Reach] = {}
        self._remedies = {
            name: remedy
            for family, remedy in _REFUSED_FUNCTIONS
            for (name,) in ask(f"{_OWN_FUNCTIONS} and proname ~ '^({family})$'")
        }

    def admit(self, statement: str) -> None:
        if name := min(_calls(statement.lower()) & self._remedies.keys(), default=None):
            raise Refused(f"{name} is not explored; {self._remedies[name]}")

    def _expanded(self, code: str, follows_writes: bool) -> str:
        """With the code of all that it names, directly or not."""
        parts = {code}
        while True:
            code = " ".join(parts)
            found = {self._functions.get(name, "") for name in _calls(code)}
            for texts in [self._on_read, self._on_write] if follows_writes and _WRITE.search(code) else [self._on_read]:
                found |= {texts.get(name, "") for name in _words(code)}
            if found <= parts:
                return code
            parts |= found

    def reach(self, request: Request) -> Reach:
        key = tuple(statement.text for statement in request.statements)
        if key not in self._reaches:
            self._reaches[key] = self._reach([text.decode(errors="replace") for text in key])
        return self._reaches[key]

    def _reach(self, texts: list[str]) -> Reach:
        statements = [it for text in texts for it in sql.split(text, keeps_names=True)]
        own = " ".join(map(_code, texts))
        code = self._expanded(own, True)
        footprints = set(map(self._footprint, statements)) or {Footprint.PLAIN}
        footprint = max(footprints, key=lambda it: it.value)
        compounds = [f"the function `{name}`" for name in sorted(_calls(code) & self._compounds)]
        work = [it for it in statements if not (_CONTROL.match(it) or sql.is_harmless(it, False))]
        if len(work) > 1:
            compounds.append(f"the batch `{shortened('; '.join(work), 100)}`")
        elif work and re.match(r"DO\b", work[0], re.I):
            compounds.append("a `DO` block")
        return Reach(
            footprint,
            written=frozenset(_words(code) if _WRITE.search(code) else ()),
            joins_in_write=bool(_CHANGE.search(code) and _SOURCE.search(code)),
            reads_clock=self._reads_clock(own, code),
            compounds=compounds,
            caveats=list(self._caveats(code)),
            sets_sequence="setval" in _calls(code),
            is_discardable=footprint is not Footprint.UNKNOWN and not any(map(_CUSTOM_SETTING.search, texts)),
        )

    def _reads_clock(self, own: str, code: str) -> bool:
        """`own` is the code of a request, and `code` has all that it reaches too."""
        functions = [self._functions.get(name, "") for name in _calls(code)]
        checks = [self._checks.get(name, "") for name in _words(code)] if _WRITE.search(code) else []
        reached = self._expanded(" ".join([own, *functions, *checks]), False)
        return bool(sql.CLOCK.search(re.sub(r'"\w+"', "?", reached)))

    def _caveats(self, code: str) -> Iterator[Caveat]:
        if _NOTIFY.search(code):
            yield MESSAGES
        for name in _words(code):
            if found := re.search(sql.RANDOM, self._on_read.get(name, "")):
                yield Caveat("warning", f"reading `{name}` calls {found[1]}(), whose values are not explored")
        for name in _calls(code) & set(self._functions):
            yield from self._function_caveats(name)

    def _function_caveats(self, function: str) -> Iterator[Caveat]:
        body = self._functions[function]
        if found := re.search(sql.RANDOM, body):
            yield Caveat("warning", f"the function `{function}` calls {found[1]}(), whose values are not explored")

    def _footprint(self, statement: str) -> Footprint:
        if _CONTROL.match(statement) or sql.is_harmless(statement, False):
            return Footprint.PLAIN
        if self._has_unnamed_effects or not _DATA.match(statement) or _SELECT_INTO.search(statement):
            return Footprint.UNKNOWN
        code = self._expanded(statement.lower(), True)
        calls = {name for name in _calls(code) if name in self._volatile or name in self._functions}
        if not all(map(_PLAIN_FUNCTION.fullmatch, calls)):
            return Footprint.UNKNOWN
        return Footprint.PLAIN if calls or _WRITE.search(code) or "for" in _words(code) else Footprint.READ
