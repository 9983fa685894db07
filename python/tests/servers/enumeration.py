"""Compares the search of programs with plain enumeration, on generated clients and a real server.

Usage: enumeration.py postgres|redis FIRST_SEED COUNT [FLAW]

The enumeration runs every schedule, and merges and skips nothing. The clients are lists of requests, and not processes,
so it affords the locks, faults and third clients that `test_schedules.py` lacks.
FLAW plants a mistake in the search, which the comparison must find: `tail`, `harmless` or `overlap`.
"""

import dataclasses
import random
import shlex
import sys
from pathlib import Path

PYTHON = Path(__file__).resolve().parents[2]
sys.path.insert(0, str(PYTHON))

from quorate_proxy.check import Check  # noqa: E402
from quorate_proxy.clients.command import End  # noqa: E402
from quorate_proxy.clients.process import Call  # noqa: E402
from quorate_proxy.clients.program import History  # noqa: E402
from quorate_proxy.host.keeper import kept  # noqa: E402
from quorate_proxy.search.moves import Moves  # noqa: E402
from quorate_proxy.search.state import Kind  # noqa: E402
from quorate_proxy.search.world import World  # noqa: E402
from quorate_proxy.setup import set_up  # noqa: E402
from quorate_proxy.stores import pgwire, resp, server  # noqa: E402
from quorate_proxy.stores.store import Request, Signal, Statement  # noqa: E402
from quorate_proxy.text import digest  # noqa: E402

SCHEMA = """create table item (id serial primary key, name text unique, a int default 0, b int default 0);
    insert into item (name) values ('x'), ('y')"""
SQL = [
    "select name, a, b from item",
    "select a from item where id = {id}",
    "select a from item where id = {id} for update",
    "select a from item where id = {id} for share",
    "select a from item where id = {id} for update nowait",
    "select id from item order by id limit 1 for update skip locked",
    "update item set a = {value} where id = {id}",
    "update item set a = 1 - a where id = {id}",
    "update item set a = 1 - a where id = {id}",
    "update item set a = a where id = {id}",
    "update item set b = b + 1 where a = {value}",
    "update item set b = (select sum(a) from item) where id = {id}",
    "update item set b = (select sum(a) from item) where id = {id}",
    "delete from item where id = {id}",
    "insert into item (name) values ('z')",
    "insert into item (name, a) values ('z', 1) on conflict (name) do update set a = item.a + 1",
    "insert into item (a) select count(*) from item",
    "select pg_advisory_xact_lock({value})",
    "select pg_try_advisory_lock({value})",
]
COMMANDS = ["GET k{id}", "SET k{id} {value}", "SET k{id} {value} NX PX 1000", "INCR k{id}", "DEL k{id}", "PTTL k{id}"]
#: The first seeds: a value that is changed and changed back, which only the order of the steps shows; a deadlock; a
#: race between single statements; a watched key; and a key that expires after the last request.
KNOWN = {
    "postgres": [
        [
            ["begin", "update item set b = (select a from item where id = 2) where id = 1", "commit"],
            ["update item set a = 1 where id = 2", "update item set a = 0 where id = 2"],
        ],
        [[f"begin; update item set a = 1 where id = {id}", f"update item set b = {id}; commit"] for id in (1, 2)],
        [["insert into item (a) select count(*) from item"]] * 2,
    ],
    "redis": [[["WATCH k1", "GET k2", "MULTI", "SET k3 1", "EXEC"], ["SET k1 1", "SET k2 1"]], [["SET k1 1 PX 1000"]]],
}


def generated(store, draw, size, is_short):
    patterns = SQL if store == "postgres" else COMMANDS
    body = [draw.choice(patterns).format(id=draw.choice([1, 1, 2]), value=draw.choice([0, 1])) for _ in range(size)]
    if is_short or draw.random() < 0.3:
        return body
    if store == "redis":
        return [f"WATCH k{draw.choice([1, 1, 2])}", "MULTI", body[0], "EXEC"]
    level = draw.choice(["read committed", "repeatable read", "serializable"])
    return [f"begin isolation level {level}", *body, draw.choice(["commit"] * 4 + ["rollback"])]


def case(store, seed):
    """The requests of each client, and the faults."""
    if seed < len(KNOWN[store]):
        return KNOWN[store][seed], {"ticks_ms": [2000]} if store == "redis" else {}
    draw = random.Random(seed)
    fault = draw.choice([None] * 6 + ["crashes", "lost_replies"])
    sizes = (1, 1) if fault else draw.choice([(2, 2), (1, 2), (1, 2), (1, 2), (1, 1, 1)])
    clients = [generated(store, draw, size, len(sizes) > 2) for size in sizes]
    ticks = {"ticks_ms": [2000]} if store == "redis" and not fault and len(sizes) == 2 else {}
    return clients, {fault: 1} if fault else ticks


class Script:
    """Sends its requests, disconnects, and prints the replies. It stops if its connection breaks."""

    def __init__(self, store, texts):
        greeting = pgwire.Frame(b"", b"\0\3\0\0user\0quorate\0database\0postgres\0\0").encoded()
        if store == "postgres":
            self.actions = [Request(greeting, pgwire.query(text), (Statement(text.encode(), ()),)) for text in texts]
        else:
            self.actions = [resp.RedisTalk().feed(resp.command(*text.split()))[1][0] for text in texts]
        self.store = store
        self.actions.append(Signal.CLOSE)

    def after(self, parent, reply, now_ms):
        replies = [reply, *(it.reply for it in parent.past())][:-1] if parent else []
        is_over = len(replies) == len(self.actions) or parent and reply is None
        act = End(0, repr(replies).encode()) if is_over else Call(self.store, 0, self.actions[len(replies)])
        return History(digest(replies), parent, reply, now_ms, act)


class NoMerging(dict):
    def setdefault(self, key, state):
        return state


def outcomes(site, clients, is_plain):
    (name,) = site.stores
    world = World(site)
    world.programs = {(ix, 0): Script(name, texts) for ix, texts in enumerate(clients)}
    possible = Moves(world)
    found, seen, count = set(), set(), 0
    if is_plain:
        world.servers[name]._states = NoMerging()

    def visit(state):
        nonlocal count
        key = state.key
        if not is_plain and key in seen:
            return
        seen.add(key)
        count += 1
        moves = possible.all(state) if is_plain else possible.necessary(state)
        if not moves or state.is_final():
            view = state.servers[name].view
            found.add(repr((view.tables, view.sequences, [client.end() for client in state.clients], state.is_final())))
        for move in moves:
            visit(world.step(state, move))

    visit(world.start())
    return found, count


def plant(flaw, store):
    if flaw == "tail":
        after = server._after

        def without_tail(*step):
            new = after(*step)
            view = new.view
            return dataclasses.replace(
                new, key=digest(view.tables, view.sequences, sorted(new.sessions.items()), view.waits)
            )

        server._after = without_tail
    if flaw == "overlap":
        necessary = Moves.necessary
        Moves.necessary = lambda *args: [it for it in necessary(*args) if it.kind is not Kind.OVERLAP]
    if flaw == "harmless":
        store.is_harmless = lambda request, reply, holds: True


def compare(folder):
    name, first, count, *flaws = sys.argv[1:]
    setup = f"psql --quiet --command {shlex.quote(SCHEMA)}" if name == "postgres" else None
    check = Check("", [name], [], setup, ticks_ms=[])
    site = set_up(check, folder, "".join(it.read_text() for it in sorted(PYTHON.glob("quorate_proxy/host/*.c"))))
    for flaw in flaws:
        plant(flaw, site.stores[name])
    totals, differences = [0, 0, 0], 0
    for seed in range(int(first), int(first) + int(count)):
        clients, faults = case(name, seed)
        site = site._replace(check=dataclasses.replace(check, clients=list(map(repr, clients)), **faults))
        (plain, steps), (searched, states) = (outcomes(site, clients, is_plain) for is_plain in (True, False))
        totals = [total + more for total, more in zip(totals, (len(plain), steps, states), strict=True)]
        if plain != searched:
            differences += 1
            print(f"seed {seed}: {len(searched)} of {len(plain)} outcomes for {clients} with {faults}", flush=True)
    summary = "{} outcomes, {} states of the enumeration, {} of the search".format(*totals)
    print(f"{count} programs, {differences} differences; {summary}", flush=True)


if __name__ == "__main__":
    kept(compare)
