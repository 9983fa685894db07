"""Stops a write between its work and its commit.

Each table gets a deferred trigger, which waits for an advisory lock of the administrator. The search then treats the
write like any request that has waited. The server only runs later, so each schedule is one that it can have.
"""

import contextlib
from collections.abc import Iterator

from .pgtables import Ask

_CLASS = int.from_bytes(b"quor", "big")
_OWN = f"{_CLASS}, pg_backend_pid()"
#: With its condition, an open gate leaves no pending event, which would make a `TRUNCATE` in a function fail. Triggers
#: fire in the order of their names, so this one follows the user's.
_INSTALL = f"""
    create function pg_catalog.quorate_gate() returns trigger language plpgsql as $$ begin
        perform pg_advisory_lock({_OWN}), pg_advisory_unlock({_OWN});
        return null; end $$;
    do $$ declare it regclass; begin
        for it in select oid from pg_class where relkind = 'r' and oid >= 16384 and relpersistence <> 't' loop
            execute format('create constraint trigger "~gate" after insert or update or delete on %s
                initially deferred for each row
                when (case when pg_try_advisory_lock({_OWN}) then not pg_advisory_unlock({_OWN}) else true end)
                execute function quorate_gate()', it);
        end loop; end $$"""


class Gate:
    def __init__(self, ask: Ask) -> None:
        self._ask = ask
        ask(_INSTALL)

    @contextlib.contextmanager
    def closed(self, pid: int) -> Iterator[None]:
        """Meanwhile this process of the server cannot commit a write."""
        self._ask(f"select pg_advisory_lock({_CLASS}, {pid})")
        try:
            yield
        finally:
            self._ask(f"select pg_advisory_unlock({_CLASS}, {pid})")
