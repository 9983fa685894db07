"""An `update` or `delete` locks its rows one by one, in any order."""

import itertools
import textwrap

from support import Case, long

MODEL = """
from quorate import stores
ROWS = param("rows", 2, high=1000)
class Client(Node):
    end = None
    async def run(self):
        try:
            async with db.transaction(LEVEL) as tx:
BODY
            self.end = "committed"
        except (stores.DatabaseError, ConnectionError) as error:
            self.end = type(error).__name__
db = stores.Sql.one(rows={("t", id): {"n": 0} for id in range(ROWS)})
clients = Client.many(2, symmetric=SYMMETRIC)
"""
NO_VICTIM = """
@always
def no_victim(): assert all(it.end != "Deadlock" for it in clients)
"""
ADD = 'await tx.update("t", n=lambda row: row["n"] + 1)'


class LockOrder(Case):
    def clients(self, body, tail=NO_VICTIM, level="read committed"):
        text = MODEL.replace("BODY", textwrap.indent(body, " " * 16)).replace("LEVEL", repr(level))
        self.model(text.replace("SYMMETRIC", str("index" not in body)) + textwrap.dedent(tail))

    @long
    def test_two_writes_of_several_rows_can_deadlock(self):
        for body, rows in [(ADD, 2), ('await tx.delete("t", where={"n": 0})', 3), ('await tx.update("t", n=1)', 20)]:
            self.clients(body)
            self.quorate(
                f"check model.py -p rows={rows}", 1, "no-victim is violated", "the statement of client1 asks for row"
            )
        self.quorate("check model.py -p rows=1", 0)

    def test_rows_that_are_selected_first_cannot(self):
        self.clients(f'await tx.select("t", for_update=True, order_by="id")\n{ADD}')
        self.quorate("check model.py -p rows=5", 0)

    def test_writes_that_never_meet_need_no_bound(self):
        self.clients(f"await tx.advisory_lock(1)\n{ADD}")
        self.quorate("check model.py -p rows=6", 0)

    @long
    def test_a_write_stays_atomic_and_ends_under_faults(self):
        tail = """
            @always
            def atomic(): assert len({row["n"] for row in db.rows.values()}) == 1
            @eventually
            def ends(): return all(it.end for it in clients)
        """
        self.clients(ADD, tail)
        for options in ["--crashes 1", "--loss 1", "-p rows=3", "-p rows=3 --reduce symmetry --property atomic"]:
            self.quorate(f"check model.py {options}", 0)

    def test_retries_after_a_deadlock_end(self):
        self.model("""
            from contextlib import suppress
            from quorate import stores
            class Client(Node):
                count = 0
                async def run(self):
                    while not self.count:
                        with suppress(stores.Deadlock):
                            self.count = await db.update("t", n=1)
            db, clients = stores.Sql.one(rows={("t", id): {"n": 0} for id in range(3)}), Client.many(2)
            @eventually
            def ends(): return all(it.count == 3 for it in clients)
        """)
        self.assertNotIn("never ran", self.quorate("check model.py", 0))

    def test_endless_writes_beside_a_statement_that_waits_have_finitely_many_states(self):
        self.model("""
            from quorate import stores
            class Client(Node):
                async def run(self):
                    while True:
                        async with db.transaction() as tx:
                            await tx.update("t", min(self.me.index, 1), n=1)
            db, clients = stores.Sql.one(rows={("t", id): {"n": 0} for id in range(2)}), Client.many(3)
            @eventually
            def written(): return all(row["n"] for row in db.rows.values())
        """)
        self.quorate("check model.py --search full --max-states 20000", 0)

    def test_endless_writes_do_not_starve_one_of_another_table(self):
        self.model("""
            from quorate import stores
            class Client(Node):
                is_done = False
                async def run(self):
                    await db.update("ab"[self.me.index], n=1)
                    self.is_done = True
                    while self.me.index:
                        await db.update("b", n=lambda row: 1 - row["n"])
            db, clients = stores.Sql.one(rows={(it, id): {"n": 0} for it in "ab" for id in (1, 2)}), Client.many(2)
            @eventually
            def ends(): return clients[0].is_done
        """)
        self.quorate("check model.py --max-states 100000", 0)

    def test_a_write_follows_updates_since_its_snapshot_but_not_new_rows(self):
        self.model("""
            from quorate import stores
            class Sweeper(Node):
                count = None
                async def run(self):
                    self.count = await db.update("t", where={"due": True}, swept=True)
            class Editor(Node):
                is_done = False
                async def run(self):
                    for n in (1, 2, 3):
                        await db.update("t", 1, n=n)
                    async with db.transaction() as tx:
                        await tx.delete("t", 2)
                        await tx.insert("t", 2, due=True, swept=False, n=0)
                    await db.update("t", 2, n=1)
                    self.is_done = True
            db = stores.Sql.one(rows={("t", id): {"due": True, "swept": False, "n": 0} for id in (1, 2)})
            sweeper, editor = Sweeper.one(), Editor.one()
            @no_deadlock
            def keeps_both_writes(): return db.row("t", 1)["swept"] and db.row("t", 1)["n"] == 3
            @always
            def counts_a_new_row_only_if_it_writes_it(): return sweeper.count != 1 or not db.row("t", 2)["swept"]
            @sometimes
            def misses_the_new_row(): return sweeper.count == 1 and editor.is_done
        """)
        self.quorate("check model.py", 0)

    @long
    def test_the_outcomes_are_those_of_single_rows_in_every_order(self):
        change = 'n=lambda row: row["n"] * 3 + own'
        whole = f'await tx.update("t", where=lambda row: row["id"] in ids, {change})'
        single = f'for id in await choose(*permutations(ids)):\n    await tx.update("t", id, {change})'
        tail = """
            from itertools import permutations
            @no_deadlock
            def outcome():
                print("outcome", [it.end for it in clients], [db.row("t", id)["n"] for id in range(3)])
                return all(it.end for it in clients)
        """
        self.env["QUORATE_PRINT"] = "all"
        found = set()
        pairs = [((0, 1), (0, 1)), ((0, 1), (1, 2)), ((0, 1, 2), (0, 2)), ((0, 1, 2), (0, 1, 2))]
        for sets, level in itertools.product(pairs, ["read committed", "repeatable read"]):
            outcomes = []
            for body in (whole, single):
                self.clients(f"own, ids = self.me.index + 1, {sets}[self.me.index]\n{body}", tail, level)
                process = self.start("check model.py -p rows=3 --search full --threads 1", stdout=-1, stderr=-1)
                lines = process.communicate()[1].splitlines()
                self.assertEqual(process.returncode, 0, lines)
                outcomes.append({it for it in lines if it.startswith("outcome") and "None" not in it})
            self.assertEqual(*outcomes, (sets, level))
            found.add(any("Deadlock" in it for it in outcomes[0]))
        self.assertEqual(found, {True, False})
