"""`stores.Sql` has the locks, clocks, orders and errors of PostgreSQL and psycopg, without any option."""

import sys
import unittest
from random import Random

from effort import case_count, seeds
from sql_clients import TWO_ROWS, SqlCase, ids, in_transaction
from support import long


class Locks(SqlCase):
    def test_a_single_write_holds_its_lock_until_it_commits(self):
        write = 'return await db.update("t", 1, n=1)'
        for reader, results in [
            ('return bool(await db.get("t", 1, True, skip_locked=True))', {True, False}),
            ('return bool(await db.get("t", 1, True, nowait=True))', {True, "LockNotAvailable"}),
            (
                in_transaction('return await tx.update("t", 1, n=2)', level='"repeatable read"'),
                {1, "SerializationFailure"},
            ),
        ]:
            self.clients(write, reader)
            self.assertEqual(self.outcomes(), {(1, it) for it in results})

    def test_a_snapshot_can_meet_a_single_insert_before_its_commit(self):
        insert = 'return await {}.insert_or_ignore("t", 3)'
        self.clients(insert.format("db"), in_transaction(insert.format("tx"), level='"repeatable read"'))
        self.assertEqual(self.outcomes(), {(True, False), (False, True), (True, "SerializationFailure")})

    def test_a_commit_that_nothing_can_notice_is_no_step(self):
        self.script(f"stores.Sql.one({TWO_ROWS})", 'await store.update("t", 1, n=1)\nassert False')
        self.quorate("check model.py", 1, "UPDATE t[1] SET n=1 => returns 1")

    def test_the_commits_that_are_no_steps_hide_no_outcome(self):
        """The mention of a level makes each commit a step."""
        calls = [
            'update("t", 1, n=lambda row: row["n"] + 1)',
            'update("t", where={"n": 0}, n=2)',
            'update("t", 2, {"n": 0}, n=1)',
            'delete("t", 1)',
            'insert_or_ignore("t", 1, n=0)',
            'insert_or_ignore("t", 3, n=0)',
            'get("t", 1)',
            'select("t", {"n": 0}, order_by="id")',
            'select("t", {"n": 0}, True, order_by="id", limit=1)',
            'select("t", {"n": 0}, True, order_by="id", skip_locked=True)',
        ]
        for seed in seeds(case_count(2, 40)):
            chance = Random(seed)
            single, block = ([chance.choice(calls) for _ in range(2)] for _ in range(2))
            bodies = [
                "return repr([" + ", ".join(f"await db.{it}" for it in single) + "])",
                in_transaction("return repr([" + ", ".join(f"await tx.{it}" for it in block) + "])"),
            ]
            outcomes = []
            for head in ("", 'LEVEL = "serializable"'):
                self.clients(*bodies, head=head)
                outcomes.append(self.outcomes())
            self.assertEqual(*outcomes, bodies)

    def test_symmetry_renames_the_statements_that_pause(self):
        self.model("""
            from contextlib import suppress
            from quorate import stores
            class Client(Node):
                async def run(self):
                    with suppress(stores.OperationalError):
                        await db.update("t", 1, owner=self.me)
                        async with await db.connect(autocommit=True) as conn, conn.transaction("serializable") as tx:
                            await tx.select("t", for_update=True)
                            await tx.insert("u", self.me)
            db, clients = stores.Sql.one(rows={("t", id): {} for id in (1, 2)}), Client.many(2, symmetric=True)
            @sometimes
            def both_commit(): return len(db.rows) == 4
            @no_deadlock
            def has_rows(): return len(db.rows) >= 2
            """)
        self.quorate("check model.py --reduce symmetry", 0)

    def test_an_observer_that_the_source_does_not_show_is_refused(self):
        self.clients('await db.get("t", 1, True, **{"no" + "wait"[:]: True})')
        self.quorate("check model.py", 2, "by its name")

    def test_two_scans_that_skip_locked_rows_can_split_them(self):
        select = ids('tx.select("t", for_update=True, skip_locked=True, order_by="id")')
        self.clients(in_transaction(select), in_transaction(select))
        self.assertLessEqual({((1,), (2,)), ((1, 2), ()), ((1, 2), (1, 2))}, self.outcomes())

    def test_only_the_same_order_keeps_two_selects_from_a_deadlock(self):
        for first, second, can_deadlock in [("id", "id", False), ("id", "-id", True), ("n", "n", True), ((), (), True)]:
            lock = 'await tx.select("t", for_update=True, order_by={!r})'
            self.clients(in_transaction(lock.format(first)), in_transaction(lock.format(second)))
            self.assertEqual(("Deadlock", None) in self.outcomes(), can_deadlock, (first, second))

    def test_any_member_of_a_deadlock_can_be_its_victim(self):
        def move(first, pause):
            lines = f'await tx.update("t", {first}, n=1)', f"await sleep({pause})"
            return in_transaction(*lines, f'await tx.update("t", {(first + 1) % 3}, n=1)')

        outsider = 'await sleep(1)\nawait db.update("t", 0, n=2)'
        rows = 'rows={("t", id): {"n": 0} for id in range(3)}'
        self.clients(move(0, 2), move(1, 3), move(2, 4), outsider, options=rows, head="timing(delay=0)")
        victims = {tuple(place for place, it in enumerate(results) if it) for results in self.outcomes()}
        self.assertLessEqual({(0,), (1,), (2,)}, victims)
        self.assertFalse({(), (3,)} & victims)

    def test_a_waiting_statement_outlives_its_connection(self):
        holder = in_transaction('await tx.get("t", 1, for_update=True)', "await sleep(3)")
        waiter = """
            await sleep(1)
            try:
                await db.update("t", 1, n=1)
            except ConnectionError:
                await sleep(1)
                before = await db.get("t", 1)
                await sleep(2)
                return before["n"], (await db.get("t", 1))["n"]"""
        self.clients(holder, waiter, head="timing(delay=0)")
        self.assertIn((None, (0, 1)), self.outcomes("--loss 1"))


class Clocks(SqlCase):
    TIMED = "timing(delay=0, horizon=9)"

    def test_now_is_the_start_of_the_transaction(self):
        write = 'await tx.update("t", 1, n=lambda row: (now(), db.clock_timestamp()))'
        body = "await sleep(1)\n" + in_transaction("await sleep(2)", write, 'return (await tx.get("t", 1))["n"]')
        self.clients(body, head=self.TIMED)
        self.assertEqual(self.outcomes(), {((1, 3),)})

    def test_a_wait_evaluates_a_row_again_only_if_it_has_changed(self):
        waiter = """
            await sleep(1)
            count = await db.update("t", 1, lambda row: db.clock_timestamp() < 2, n=1)
            return count"""
        renewer = """
            await sleep(1)
            await db.update("t", 1, n=lambda row: (now(), db.clock_timestamp()))
            return (await db.get("t", 1))["n"]"""
        locks = in_transaction('await tx.get("t", 1, for_update=True)', "await sleep(3)")
        writes = in_transaction('await tx.update("t", 1, n=0)', "await sleep(3)")
        rolls_back = writes + "\n    raise stores.DatabaseError"
        for holder, count, times in [(locks, 1, (1, 1)), (writes, 0, (1, 3)), (rolls_back, 1, (1, 1))]:
            for body, result in [(waiter, count), (renewer, times)]:
                self.clients(holder, body, head=self.TIMED)
                self.assertEqual({it[1] for it in self.outcomes()}, {result}, holder)

    def test_a_client_cannot_read_the_clock_of_the_database(self):
        self.clients("db.clock_timestamp()", head=self.TIMED)
        self.quorate("check model.py", 2, "only a function in a statement")


class Nulls(SqlCase):
    ROW = 'rows={("t", 1): {"owner": None, "other": None, "n": 0}}'

    def test_a_condition_that_python_and_sql_read_differently_is_refused(self):
        for condition in [
            'row["owner"] != "w"',
            'not row.get("owner") == "w"',
            'row["owner"] not in ("v", "w")',
            'row["other"] is None and row["owner"] != "w"',
            'row["owner"] < 3',
        ]:
            self.clients(f'await db.update("t", 1, lambda row: {condition}, n=1)', options=self.ROW)
            self.quorate("check model.py", 2, '`row["owner"] is not None and', '`row["owner"] is None or')

    def test_a_condition_that_tests_for_null_or_agrees_with_sql_runs(self):
        conditions = {
            'row["owner"] is None or row["owner"] != "w"': 1,
            'row["owner"] is not None and row["owner"] != "w"': 0,
            'row["owner"] is None or row["owner"] < 3': 1,
            '(owner := row["owner"]) is None or owner != "w"': 1,
            'row["owner"] in (None, "w")': 1,
            'row["owner"] == "w"': 0,
            'row["owner"] != "w" or row["n"] == 0': 1,
            'not row["owner"]': 1,
        }
        counts = ", ".join(f'len(await db.select("t", lambda row: {it}))' for it in conditions)
        self.clients(f"return {counts}", options=self.ROW)
        self.assertEqual(self.outcomes(), {(tuple(conditions.values()),)})

    @unittest.skipIf(sys.version_info < (3, 11), "code has no columns")
    def test_each_condition_of_one_line_has_its_own_label(self):
        conditions = ["row['n'] > 0", "row['n'] < 0", "row['n'] == 0"]
        selects = ", ".join(f"await db.select('t', lambda row: {it})" for it in conditions)
        self.clients(f"assert not ({selects})[2]", options=self.ROW)
        self.quorate("check model.py", 1, *(f"WHERE {it}" for it in conditions))

    def test_an_id_of_none_matches_no_row(self):
        calls = 'db.get("t", None)', 'db.update("t", None, {"n": 0}, n=1)', 'db.delete("t", None)', 'db.delete("t")'
        self.clients("return " + ", ".join(f"await {it}" for it in calls))
        self.assertEqual(self.outcomes(), {((None, 0, 0, 2),)})


class Orders(SqlCase):
    ROWS = 'rows={("t", 1): {"n": 5}, ("t", 2): {"n": None}, ("t", 3): {"n": 5}, ("t", 4): {"n": 0}}'

    def test_a_select_has_each_order_that_order_by_allows(self):
        for options, orders in [
            ('order_by="n"', {(4, 1, 3, 2), (4, 3, 1, 2)}),
            ('order_by=("-n", "id")', {(2, 1, 3, 4)}),
            ('order_by="n", limit=2', {(4, 1), (4, 3)}),
            ('order_by="-id", limit=1', {(4,)}),
            ("limit=1", {(1,), (2,), (3,), (4,)}),
            ('where={"n": 5}', {(1, 3), (3, 1)}),
        ]:
            for locks in (False, True):
                self.clients(ids(f'db.select("t", for_update={locks}, {options})'), options=self.ROWS)
                self.assertEqual(self.outcomes(), {(it,) for it in orders}, (options, locks))

    def test_too_many_rows_need_an_order_or_a_bound(self):
        rows = 'rows={("t", id): {"n": 0} for id in range(5)}'
        for locks in (False, True):
            self.clients(f'await db.select("t", for_update={locks})', options=rows)
            self.quorate("check model.py", 3, "The model sets no bound", "any_order=")
            self.clients(f'await db.select("t", for_update={locks})', options=f"{rows}, any_order=4")
            self.quorate("check model.py", 0, "other orders")
            self.clients(f'await db.select("t", for_update={locks})', options=f"{rows}, any_order=5")
            self.assertNotIn("other orders", self.quorate("check model.py", 0))

    def test_the_order_of_a_large_write_matters_only_beside_another_lock_on_its_rows(self):
        rows = 'rows={("t", id): {"n": id // 9} for id in range(10)}'
        for other, code in [('get("t", 3)', 0), ('update("t", 9, m=1)', 0), ('update("t", 4, m=1)', 3)]:
            self.clients('await db.update("t", where={"n": 0}, m=0)', f"await db.{other}", options=rows)
            self.quorate("check model.py", code)

    def test_only_a_sort_by_tokens_without_ranks_has_a_fixed_order(self):
        for key, order_by, code, text in [
            ("unique_token()", (), 1, "the later row is first"),
            ("unique_token(ordered=True)", "id", 1, "the later row is first"),
            ("unique_token()", "id", 3, "sorted by unique tokens"),
            ('f"job-{unique_token()}"', "id", 3, "sorted by unique tokens"),
        ]:
            body = f"""
                for n in (0, 1):
                    await store.insert("u", {key}, n=n)
                rows = await store.select("u", order_by={order_by!r})
                assert rows[0]["n"] == 0, "the later row is first"
                """
            self.script("stores.Sql.one()", body)
            self.quorate("check model.py", code, text)

    def test_the_choice_of_an_order_is_no_reason_for_a_timeout(self):
        self.clients('return len(await wait_for(db.select("t"), 5))', head="timing(timeouts=0)")
        self.assertEqual(self.outcomes(), {(2,)})


class Errors(SqlCase):
    def test_a_lost_commit_is_a_database_error(self):
        body = """
            try:
                async with db.transaction() as tx:
                    await tx.insert("t", 3)
            except stores.OperationalError as error:
                return isinstance(error, ConnectionError), bool(await db.get("t", 3))"""
        self.clients(body)
        self.assertEqual(self.outcomes("--loss 1"), {(None,), ((True, True),), ((True, False),)})

    def test_a_block_that_catches_an_error_ends_without_a_commit(self):
        for options, is_committed in [("", False), ("savepoints=True", True)]:
            lines = 'await tx.insert("t", 3)', "with suppress(stores.DatabaseError):", '    await tx.insert("t", 1)'
            self.clients(in_transaction(*lines, level=options) + '\nreturn bool(await db.get("t", 3))')
            self.assertEqual(self.outcomes(), {(is_committed,)})
        self.assertEqual(self.outcomes("--loss 1"), {(True,), (False,), ("BrokenConnection",)})

    def test_serializable_transactions_on_other_rows_of_a_table_can_fail(self):
        def add(table, id):
            return in_transaction(f'await tx.update("{table}", {id}, n=1)', level='"serializable"')

        self.clients(add("t", 1), add("t", 2))
        failure = "SerializationFailure"
        self.assertEqual(self.outcomes(), {(None, None), (failure, None), (None, failure)})

        reads = in_transaction('await tx.get("t", 2)', level='"serializable"')
        for other in (add("u", 2), reads):
            self.clients(add("t", 1), other, options='rows={("t", 1): {}, ("t", 2): {}, ("u", 2): {}}')
            self.assertEqual(self.outcomes(), {(None, None)})

    def test_retries_of_serializable_transactions_end(self):
        retry = """
            while True:
                with suppress(stores.SerializationFailure):
                    async with db.transaction("serializable") as tx:
                        return await tx.update("t", {}, n=1)"""
        head = "@eventually\ndef all_commit(): return all(it.result == 1 for it in clients)"
        self.clients(retry.format(1), retry.format(2), head=head)
        self.quorate("check model.py", 0)

    def test_a_method_that_others_could_interrupt_must_be_declared_atomic(self):
        for statements in ['self.get("t", 1), self.update("t", 1, n=1)', 'self.update("t", n=1)']:
            head = f"class Db(stores.Sql):\n    def work(self): return {statements}"
            self.script(f"Db.one({TWO_ROWS})", "await store.work()", head)
            self.quorate("check model.py", 2, "a method of `Sql`", "one(atomic_methods=True)")
            self.script(f"Db.one({TWO_ROWS}, atomic_methods=True)", "await store.work()", head)
            self.quorate("check model.py", 0)


class SessionLocks(SqlCase):
    def test_a_lock_lasts_until_its_last_unlock_or_the_end_of_its_connection(self):
        self.clients("""
            async with await db.connect(autocommit=True) as conn:
                await conn.advisory_lock(1)
                with suppress(stores.IntegrityError):
                    async with conn.transaction() as tx:
                        await conn.advisory_lock(1)
                        await tx.insert("t", 1)
                seen = await db.advisory_unlock(1), await conn.advisory_unlock(1), await db.try_advisory_lock(1)
            return *seen, await db.try_advisory_lock(1), await db.advisory_unlock(1), await db.advisory_unlock(1)""")
        self.assertEqual(self.outcomes(), {((False, True, False, True, True, False),)})

    def test_two_connections_of_one_task_exclude_each_other(self):
        self.clients("""
            first = await db.connect(autocommit=True)
            await first.advisory_lock(1)
            second = await db.connect(autocommit=True)
            return await second.try_advisory_lock(1), await first.advisory_unlock(1)""")
        self.assertEqual(self.outcomes(), {((False, True),)})

    @long
    def test_only_the_connection_of_a_lock_protects_writes_from_its_loss(self):
        add = """
            conn = CONNECTION
            await conn.advisory_lock(1)
            n = (await conn.get("t", 1))["n"] + 1
            await sleep(1)
            await conn.update("t", 1, n=n)
            with suppress(ConnectionError):
                await conn.advisory_unlock(1)
            return n"""
        for connection, faults, is_lost in [
            ("db", "", False),
            ("db", "--partitions 1", True),
            ("await db.connect(autocommit=True)", "--partitions 1", False),
        ]:
            self.clients(*[add.replace("CONNECTION", connection)] * 2)
            self.assertEqual((1, 1) in self.outcomes(faults), is_lost, connection)

    def test_a_timeout_leaves_no_lock_behind(self):
        waits = """
            with suppress(TimeoutError):
                await wait_for(take(), 1)"""
        head = "async def take():\n    async with await db.connect(autocommit=True) as conn:\n"
        head += "        await conn.advisory_lock(1)"
        self.clients(waits, "await db.advisory_lock(1)\nawait db.advisory_unlock(1)", head=head)
        self.assertEqual(self.outcomes(), {(None, None)})
