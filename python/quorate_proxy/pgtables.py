"""The contents of a PostgreSQL database: reading them, and restoring those of the start."""

import collections
import json
from collections.abc import Callable
from dataclasses import dataclass

from .check import Refused
from .store import ROWS_MAX, Cell, Row

Ask = Callable[[str], list[list[str]]]

_OWN = """pg_class c join pg_namespace n on n.oid = c.relnamespace
    where n.nspname not like 'pg\\_%' and n.nspname <> 'information_schema'"""
_COLUMNS = "select coalesce(json_agg(a.attname order by a.attnum), '[]') from pg_attribute a where a.attrelid = c.oid"
_TABLES = f"""
    select c.oid, format('%I.%I', n.nspname, c.relname), c.oid::regclass,
        (select coalesce(string_agg(quote_ident(attname), ',' order by attnum), '') from pg_attribute
            where attrelid = c.oid and attnum > 0 and not attisdropped and attgenerated = ''),
        ({_COLUMNS} and a.attnum in (select unnest(conkey) from pg_constraint
            where conrelid = c.oid and contype = 'p')),
        ({_COLUMNS} and (a.attidentity <> '' or a.attnum in (select adnum from pg_attrdef
            where adrelid = c.oid and pg_get_expr(adbin, adrelid) ~ 'nextval|gen_random_uuid|uuid_generate')))
    from {_OWN} and c.relkind = 'r' order by 2"""
_REFERENCES = """
    select conrelid, confrelid, a.attname, b.attname from pg_constraint, pg_attribute a, pg_attribute b
    where contype = 'f'
        and (a.attrelid, a.attnum, b.attrelid, b.attnum) = (conrelid, conkey[1], confrelid, confkey[1])"""


@dataclass
class Table:
    oid: str
    qualified: str
    #: The columns that an `INSERT` may name.
    columns: str
    key: list[str]
    #: The columns whose values the server allots.
    ids: list[str]
    #: The table and the column that each column refers to.
    references: dict[str, tuple[str, str]]


def _cell(value: object) -> Cell:
    if value is None or isinstance(value, str) or isinstance(value, int) and abs(value) < 1 << 63:
        return value
    return json.dumps(value, ensure_ascii=False)


class Tables:
    def __init__(self, ask: Ask) -> None:
        self._ask = ask
        self._tables = {
            name: Table(oid, qualified, columns, json.loads(key), json.loads(ids), {})
            for oid, qualified, name, columns, key, ids in ask(_TABLES)
        }
        names = {table.oid: name for name, table in self._tables.items()}
        for source, target, column, other in ask(_REFERENCES):
            if source in names and target in names:
                self._tables[names[source]].references[column] = names[target], other
        self._sequences = [row[0] for row in ask(f"select c.oid::regclass from {_OWN} and c.relkind = 'S' order by 1")]
        self._sequences.append("pg_catalog.quorate_uuids")
        self._parsed: dict[str, tuple[Row, ...]] = {}
        self._copy()
        self._prepare()
        self._start = self._read()
        self._dirty = set(self._tables)
        self.reset()
        self._start = self._read()
        self._first_rows = self.look()[0]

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
        parts.append(f"select {len(parts)}, count(*)::text, '' from pg_class where relpersistence <> 't'")
        self._ask(f"prepare contents as {' union all '.join(f'({part})' for part in parts)} order by 1")

    def _read(self) -> list[list[str]]:
        return [row[1:] for row in self._ask("execute contents")]

    def _rows(self, text: str) -> tuple[Row, ...]:
        if text not in self._parsed:
            rows = json.loads(text, parse_float=str)
            self._parsed[text] = tuple(tuple((name, _cell(value)) for name, value in row.items()) for row in rows)
        return self._parsed[text]

    def look(self) -> tuple[dict[str, tuple[Row, ...]], str, str]:
        """The rows, the sequences, and the places of the rows."""
        now, count = self._read(), len(self._tables)
        if now[-1] != self._start[-1]:
            raise Refused("it creates or drops a table, an index or a sequence; do that in `setup`")
        tables = {name: self._rows(text) for name, (text, _) in zip(self._tables, now, strict=False)}
        if sum(map(len, tables.values())) > 2 * ROWS_MAX:
            raise Refused(f"it leaves over {2 * ROWS_MAX:,} rows, and each step reads all; write fewer")
        return tables, repr(now[count:]), repr([places for _, places in now[:count]])

    def expect_writes(self, words: set[str]) -> None:
        """A write that is rolled back leaves dead rows, which no query shows."""
        self._dirty |= {name for name in self._tables if name.rpartition(".")[2].strip('"').lower() in words}

    def reset(self) -> None:
        """Only a table that is empty on disk places its rows as it did the first time."""
        now, count = self._read(), len(self._tables)
        self._dirty |= {name for name, old, new in zip(self._tables, self._start, now, strict=False) if old != new}
        # Emptying a table with `DELETE` and `VACUUM` leaves the tables that refer to it alone.
        dirty = [table for name, table in self._tables.items() if name in self._dirty]
        if dirty:
            self._ask(";".join(f"delete from only {it.qualified}" for it in dirty))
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
        self._ask(";".join(inserts + sequences))
        self._dirty = set()

    def named(self, tables: dict[str, tuple[Row, ...]]) -> dict[str, Row]:
        """Rows by their primary keys."""
        named: dict[str, Row] = {}
        for name, rows in tables.items():
            key = self._tables[name].key
            for ix, row in enumerate(rows if key else sorted(rows, key=repr)):
                label = ", ".join(str(value) for column, value in row if column in key) if key else f"#{ix + 1}"
                named[f"{name}[{label}]"] = tuple(cell for cell in row if cell[0] not in key)
        return named

    def comparable(self, tables: dict[str, tuple[Row, ...]]) -> dict[str, Row]:
        """Like `named`, without new ids: a rollback uses one up, and two sequences may serve clients in two orders."""

        def is_new(name: str, column: str, value: Cell) -> bool:
            is_id = column in self._tables[name].ids and value is not None
            return is_id and not any((column, value) in row for row in self._first_rows[name])

        def without_ids(name: str, row: Row, follows: bool) -> Row:
            def cell(column: str, value: Cell) -> Cell:
                target, other = self._tables[name].references.get(column, (name, column))
                if not is_new(target, other, value):
                    return value
                if (target, other) == (name, column) or not follows:
                    return "(new)"
                rows = [without_ids(target, it, False) for it in tables[target] if (other, value) in it]
                return f"({', '.join(str(value) for it in rows for _, value in it)})"

            return tuple((column, cell(column, value)) for column, value in row)

        named: dict[str, Row] = {}
        for name, rows in tables.items():
            seen: collections.Counter[str] = collections.Counter()
            for row in sorted((without_ids(name, row, True) for row in rows), key=repr):
                ((label, cells),) = self.named({name: (row,)}).items()
                seen[label] += 1
                named[label + (f" {seen[label]}" if seen[label] > 1 else "")] = cells
        return named
