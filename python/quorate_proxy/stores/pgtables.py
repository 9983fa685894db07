"""The contents of a PostgreSQL database: reading them, and restoring those of the start."""

import json
from collections.abc import Callable
from dataclasses import dataclass

from ..check import Refused
from .sql import word_of
from .store import ROWS_MAX, SEQUENCE, Cell, Fact, Ids, Row, View, row_text

Ask = Callable[[str], list[list[str]]]

_OWN = """pg_class c join pg_namespace n on n.oid = c.relnamespace
    where n.nspname not like 'pg\\_%' and n.nspname <> 'information_schema'"""
_COLUMNS = "select coalesce(json_agg(a.attname order by a.attnum), '[]') from pg_attribute a where a.attrelid = c.oid"
_TABLES = f"""
    select c.oid, format('%I.%I', n.nspname, c.relname), c.oid::regclass,
        (select coalesce(string_agg(quote_ident(attname), ',' order by attnum), '') from pg_attribute
            where attrelid = c.oid and attnum > 0 and not attisdropped and attgenerated = ''),
        ({_COLUMNS} and a.attnum in (select unnest(conkey) from pg_constraint
            where conrelid = c.oid and contype = 'p'))
    from {_OWN} and c.relkind = 'r' order by 2"""
_SEQUENCES = f"""select seqrelid::regclass, seqincrement, case when seqcycle then 0 else seqmax end
    from pg_sequence, {_OWN} and c.oid = seqrelid order by 1"""
#: The triggers and rules that fire although the session is a replica, as statements that turn them off and on.
_HOOKS = """
    select id, format('alter table only %s disable %s %I', id::regclass, kind, name),
        format('alter table only %s enable %s %s %I',
            id::regclass, case mode when 'A' then 'always' else 'replica' end, kind, name)
    from (select tgrelid, 'trigger', tgname, tgenabled from pg_trigger
        union all select ev_class, 'rule', rulename, ev_enabled from pg_rewrite) hooks (id, kind, name, mode)
    where mode in ('A', 'R')"""
#: It changes with what `reset` cannot restore.
_SCHEMA = """count(*) || ' ' || sum(relnatts) || ' ' || sum(case relkind when 'm' then relfilenode::int8 else 0 end),
    (select count(*)::text from pg_largeobject_metadata) from pg_class where relpersistence <> 't'"""
#: Shifted ids stay short enough for formats such as `INV-00042`, and are unlike round numbers in the data.
_FIRST_SHIFT = 7313
_IDS_PER_SEQUENCE = 523


@dataclass
class Table:
    oid: str
    qualified: str
    #: The columns that an `INSERT` may name.
    columns: str
    key: list[str]


def _cell(value: object) -> Cell:
    if value is None or isinstance(value, str) or isinstance(value, int) and abs(value) < 1 << 63:
        return value
    return json.dumps(value, ensure_ascii=False)


class Tables:
    def __init__(self, ask: Ask) -> None:
        self._ask = ask
        self._tables = {
            name: Table(oid, qualified, columns, json.loads(key)) for oid, qualified, name, columns, key in ask(_TABLES)
        }
        self._hooks = ask(_HOOKS)
        sequences = ask(_SEQUENCES)
        self._sequences = [name for name, _, _ in sequences]
        self._sequences.append("pg_catalog.quorate_uuids")
        self._parsed: dict[str, tuple[Row, ...]] = {}
        self._copy()
        self._prepare()
        self._start = self._read()
        self._dirty = set(self._tables)
        self.reset()
        self._start = self._read()
        self._first = self.look().sequences
        #: By the index of the sequence.
        self._shifted: dict[int, Ids] = {}
        free = max(last for last, _ in self._first) + _FIRST_SHIFT
        for ix, (_, increment, maximum) in enumerate(sequences):
            size = int(increment) * _IDS_PER_SEQUENCE
            if size > 0 and free + size < int(maximum):
                self._shifted[ix] = Ids(range(free, free + size), free + int(increment) - self._first[ix][0])
                free += size

    def _copy(self) -> None:
        counts = " + ".join(["0", *(f"(select count(*) from only {it.qualified})" for it in self._tables.values())])
        if (count := int(self._ask(f"select {counts}")[0][0])) > ROWS_MAX:
            raise Refused(f"the set-up leaves {count:,} rows, and each step reads all; keep to {ROWS_MAX:,}")
        for it in self._tables.values():
            self._ask(f"create temp table start_{it.oid} as select {it.columns} from only {it.qualified}")

    def _prepare(self) -> None:
        parts = [
            f"""select {ix}, coalesce(json_agg(quorate_row.* order by ctid)::text, '[]'),
                coalesce(string_agg(ctid::text, '' order by ctid), '') from only {it.qualified} quorate_row"""
            for ix, it in enumerate(self._tables.values())
        ]
        parts += [
            f"select {len(parts) + ix}, last_value::text, is_called::text from {name}"
            for ix, name in enumerate(self._sequences)
        ]
        parts.append(f"select {len(parts)}, {_SCHEMA}")
        self._ask(f"prepare contents as {' union all '.join(f'({part})' for part in parts)} order by 1")

    def _read(self) -> list[list[str]]:
        return [row[1:] for row in self._ask("execute contents")]

    def _rows(self, text: str) -> tuple[Row, ...]:
        if text not in self._parsed:
            rows = json.loads(text, parse_float=str)
            self._parsed[text] = tuple(tuple((name, _cell(value)) for name, value in row.items()) for row in rows)
        return self._parsed[text]

    def look(self) -> View:
        """The rows, the sequences, and the places of the rows."""
        now, count = self._read(), len(self._tables)
        if now[-1] != self._start[-1]:
            raise Refused("it changes the schema, a materialised view or a large object; do that in `setup`")
        tables = {name: self._rows(text) for name, (text, _) in zip(self._tables, now, strict=False)}
        if sum(map(len, tables.values())) > 2 * ROWS_MAX:
            raise Refused(f"it leaves over {2 * ROWS_MAX:,} rows, and each step reads all; write fewer")
        sequences = tuple((int(last), is_called == "true") for last, is_called in now[count:-1])
        return View(tables, sequences, repr([places for _, places in now[:count]]))

    def expect_writes(self, words: frozenset[str]) -> None:
        """A write that is rolled back leaves dead rows, which no query shows."""
        self._dirty |= {name for name in self._tables if word_of(name.rpartition(".")[2]) in words}

    def reset(self) -> None:
        """Only a table that is empty on disk places its rows as it did the first time."""
        now, count = self._read(), len(self._tables)
        self._dirty |= {name for name, old, new in zip(self._tables, self._start, now, strict=False) if old != new}
        # Emptying a table with `DELETE` and `VACUUM` leaves the tables that refer to it alone.
        dirty = [table for name, table in self._tables.items() if name in self._dirty]
        hooks = [(off, on) for oid, off, on in self._hooks if any(it.oid == oid for it in dirty)]
        if dirty:
            self._ask(";".join([off for off, _ in hooks] + [f"delete from only {it.qualified}" for it in dirty]))
            self._ask(f"vacuum (index_cleanup on, process_toast off) {', '.join(it.qualified for it in dirty)}")
        inserts = [
            f"insert into {it.qualified} ({it.columns}) overriding system value table start_{it.oid}"
            for it in dirty
            if it.columns
        ]
        sequences = [
            f"select setval($name${name}$name$, {old[0]}, {old[1]})"
            for name, old, new in zip(self._sequences, self._start[count:], now[count:], strict=False)
            if old != new
        ]
        self._ask(";".join(inserts + sequences + [on for _, on in hooks]))
        self._dirty = set()

    def shift_ids(self) -> None:
        for ix, ids in self._shifted.items():
            last, is_called = self._first[ix]
            self._ask(f"select setval($name${self._sequences[ix]}$name$, {last + ids.shift}, {is_called})")

    def shifted_ids(self, view: View) -> list[Ids]:
        """A client may use the values between two of the sequence's, below or above the one that it has drawn."""
        return [
            ids._replace(values=range(ids.values.start, view.sequences[ix][0] + len(ids.values) // _IDS_PER_SEQUENCE))
            for ix, ids in self._shifted.items()
        ]

    def uuid_numbers(self, view: View) -> range:
        return range(sum(self._first[-1]), sum(view.sequences[-1]))

    def _labelled(self, name: str, row: Row) -> tuple[str, Row]:
        key = self._tables[name].key
        label = f"{name}[{', '.join(str(value) for column, value in row if column in key)}]" if key else name
        return label, tuple(cell for cell in row if cell[0] not in key)

    def named(self, view: View) -> dict[str, Row]:
        """Rows by their primary keys, or else by their places."""
        return dict(
            self._labelled(name, row) if self._tables[name].key else (f"{name}[#{ix + 1}]", row)
            for name, rows in view.tables.items()
            for ix, row in enumerate(rows)
        )

    def facts(self, view: View) -> list[Fact]:
        rows = (self._labelled(name, row) for name, rows in view.tables.items() for row in rows)
        facts = [Fact("row", label, row_text(row)) for label, row in rows]
        if view.has_set_sequence:
            facts += [Fact(SEQUENCE, name, str(view.sequences[ix][0])) for ix, name in enumerate(self._sequences[:-1])]
        return facts
