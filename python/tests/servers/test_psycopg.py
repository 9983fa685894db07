"""`stores.Sql` against psycopg on a real server. The model must allow each outcome that the server has.

A trigger, or a condition that takes an advisory lock, holds a statement at a chosen point. So no race needs luck.
"""

import contextlib
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import psycopg

sys.path[:0] = [str(Path(__file__).resolve().parents[up]) for up in (0, 1, 2)]

import daemons  # noqa: E402
from quorate import stores  # noqa: E402
from relay import Relay  # noqa: E402
from sql_clients import SqlCase, ids, in_transaction  # noqa: E402

WAIT_S = 60
GATE = """
    create or replace function gate() returns bool language sql cost 1e6
        as 'select pg_advisory_lock_shared(99); select pg_advisory_unlock_shared(99)';
    create or replace function pass() returns trigger language plpgsql as 'begin perform gate(); return null; end'"""
"""`gate()` waits while the test holds the lock 99."""
NAMES_IN_MODEL = {
    "DeadlockDetected": "Deadlock",
    "UniqueViolation": "IntegrityError",
    "OperationalError": "BrokenConnection",
}


def count(connection, statement):
    """The number of rows, or the model's name of the error."""
    try:
        return connection.execute(statement).rowcount
    except psycopg.DatabaseError as error:
        return NAMES_IN_MODEL.get(type(error).__name__, type(error).__name__)


def column(connection, query):
    return tuple(row[0] for row in connection.execute(query))


class Psycopg(SqlCase):
    @classmethod
    def setUpClass(cls):
        stack = contextlib.ExitStack()
        cls.addClassCleanup(stack.close)
        cls.port = stack.enter_context(daemons.postgres())

    def setUp(self):
        super().setUp()
        self.threads = ThreadPoolExecutor()
        self.addCleanup(self.threads.shutdown)
        self.admin, self.a, self.b = (self.connect() for _ in range(3))
        self.admin.execute(f"drop table if exists t; create table t (id int primary key, n int); {GATE}")
        self.admin.execute("insert into t values (1, 0), (2, 0); analyze t")

    def connect(self, port=None):
        plain = {"sslmode": "disable", "gssencmode": "disable"}
        connection = psycopg.connect(
            host="127.0.0.1", port=port or self.port, user="postgres", autocommit=True, **plain
        )
        self.addCleanup(connection.close)
        return connection

    def until(self, query):
        deadline = time.monotonic() + WAIT_S
        while not column(self.admin, query)[0]:
            self.assertLess(time.monotonic(), deadline, query)
            time.sleep(0.01)

    def waiting(self, connection, statement, run=count):
        """Starts a statement, and returns its future once it waits for a lock."""
        pid = connection.info.backend_pid
        future = self.threads.submit(run, connection, statement)
        self.until(f"select pg_blocking_pids({pid}) <> '{{}}'")
        return future

    @contextlib.contextmanager
    def closed_gate(self):
        self.admin.execute("select pg_advisory_lock(99)")
        try:
            yield
        finally:
            self.admin.execute("select pg_advisory_unlock(99)")

    def assert_allowed(self, seen, *bodies, faults="", **model):
        self.clients(*bodies, **model)
        self.assertIn(seen, self.outcomes(faults))

    def test_others_meet_the_lock_of_a_single_write(self):
        self.admin.execute("create trigger gate after update on t execute function pass()")
        with self.closed_gate():
            write = self.waiting(self.a, "update t set n = 1 where id = 1")
            found = count(self.b, "select from t where id = 1 for update skip locked")
            refused = count(self.b, "select from t where id = 1 for update nowait")
            self.b.execute("begin isolation level repeatable read")
            second = self.waiting(self.b, "update t set n = 2 where id = 1")

        for seen, body in [
            (found, 'return int(bool(await db.get("t", 1, True, skip_locked=True)))'),
            (refused, 'await db.get("t", 1, True, nowait=True)'),
            (second.result(), in_transaction('return await tx.update("t", 1, n=2)', level='"repeatable read"')),
        ]:
            self.assertNotEqual(seen, 1)
            self.assert_allowed((write.result(), seen), 'return await db.update("t", 1, n=1)', body)

    def test_two_scans_split_the_rows(self):
        scan = "select id from t {} order by id for update skip locked"
        self.a.execute("begin; set local enable_sort = off")
        self.b.execute("begin")
        with self.closed_gate():
            first = self.waiting(self.a, scan.format("where id = 1 or gate()"), column)
            second = column(self.b, scan.format(""))
        self.assertEqual((first.result(), second), ((1,), (2,)))

        body = in_transaction(ids('tx.select("t", for_update=True, skip_locked=True, order_by="id")'))
        self.assert_allowed((first.result(), second), body, body)

    def test_a_select_has_no_order_but_that_of_order_by(self):
        self.admin.execute("update t set n = 0 where id = 1")
        seen = column(self.a, "select id from t"), column(self.a, "select id from t limit 1 for update")
        self.assertEqual(seen, ((2, 1), (2,)))
        self.assert_allowed(seen, ids('db.select("t")'), ids('db.select("t", for_update=True, limit=1)'))

        self.admin.execute("update t set n = null where id = 1")
        seen = column(self.a, "select id from t order by n"), column(self.a, "select id from t order by n desc")
        bodies = [ids(f'db.select("t", order_by="{it}")') for it in ("n", "-n")]
        self.assert_allowed(seen, *bodies, options='rows={("t", 1): {"n": None}, ("t", 2): {"n": 0}}')

    def test_either_member_of_a_deadlock_is_its_victim(self):
        """The server fails the session whose timeout ends first while the cycle exists."""

        def move(first, second, pause):
            lines = f'await tx.update("t", {first}, n=1)', f"await sleep({pause})"
            return in_transaction(*lines, f'return await tx.update("t", {second}, n=1)')

        for timeouts in (("3s", "1h"), ("1h", "10ms")):
            for connection, timeout, id in zip((self.a, self.b), timeouts, (1, 2), strict=True):
                connection.execute(f"set deadlock_timeout = '{timeout}'; begin; update t set n = 1 where id = {id}")
            first = self.waiting(self.a, "update t set n = 1 where id = 2")
            second = self.threads.submit(count, self.b, "update t set n = 1 where id = 1")
            seen = first.result(WAIT_S), second.result(WAIT_S)

            self.a.execute("rollback")
            self.b.execute("rollback")
            self.assertIn("Deadlock", seen)
            self.assert_allowed(seen, move(1, 2, 1), move(2, 1, 2), head="timing(delay=0)")

    def test_each_clock_before_and_after_a_wait(self):
        """The result says for `now()` and for `clock_timestamp()` whether it is after the beginning of the wait."""
        waiter = """
            await sleep(1)
            await db.update("t", 1, n=lambda row: 10 * (now() > 1) + (db.clock_timestamp() > 1))
            return (await db.get("t", 1))["n"]"""
        self.admin.execute("alter table t add began timestamptz, add evaluated timestamptz")

        for real, end, body in [
            ("select from t where id = 1 for update", "commit", 'await tx.get("t", 1, True)\nawait sleep(2)'),
            ("update t set n = 0", "commit", 'await tx.update("t", 1, n=0)\nawait sleep(2)'),
            ("update t set n = 0", "rollback", 'await tx.update("t", 1, n=0)\nawait sleep(2)\nraise KeyError'),
        ]:
            self.a.execute(f"begin; {real}")
            write = self.waiting(self.b, "update t set began = now(), evaluated = clock_timestamp() where id = 1")
            (mark,) = column(self.admin, "select clock_timestamp()")
            self.a.execute(end)
            write.result()

            began, evaluated = self.admin.execute("select began, evaluated from t where id = 1").fetchone()
            holder = "with suppress(KeyError):\n    " + in_transaction(body).replace("\n", "\n    ")
            seen = None, 10 * (began > mark) + (evaluated > mark)
            self.assert_allowed(seen, holder, waiter, head="timing(delay=0, horizon=5)")

    def test_serializable_transactions_on_other_rows_fail(self):
        for connection, id in ((self.a, 1), (self.b, 2)):
            connection.execute(f"begin isolation level serializable; update t set n = 1 where id = {id}")
        self.a.execute("commit")
        seen = None, count(self.b, "commit")
        self.assertEqual(seen, (None, "SerializationFailure"))
        self.assert_allowed(
            seen, *(in_transaction(f'await tx.update("t", {id}, n=1)', level='"serializable"') for id in (1, 2))
        )

    def test_null_matches_no_key_and_a_caught_error_aborts_the_transaction(self):
        with self.a.transaction():
            deleted = count(self.a, "delete from t where id = null")
            count(self.a, "insert into t values (3)")
            duplicate = count(self.a, "insert into t values (1)")
        body = """
            async with db.transaction() as tx:
                deleted = await tx.delete("t", None)
                await tx.insert("t", 3)
                try:
                    await tx.insert("t", 1)
                except stores.DatabaseError as error:
                    duplicate = type(error).__name__
            return deleted, duplicate, len(await db.select("t"))"""
        self.assert_allowed(((deleted, duplicate, count(self.a, "select from t")),), body)

    def test_the_errors_have_the_bases_of_psycopg(self):
        real = {model: name for name, model in NAMES_IN_MODEL.items()}
        for name in ("BrokenConnection", "Deadlock", "IntegrityError", "LockNotAvailable", "SerializationFailure"):
            for base in ("DatabaseError", "IntegrityError", "OperationalError"):
                is_real = issubclass(getattr(psycopg.errors, real.get(name, name)), getattr(psycopg, base))
                self.assertEqual(issubclass(getattr(stores, name), getattr(stores, base)), is_real, (name, base))

    def test_a_block_that_catches_a_lost_connection_ends_without_a_commit(self):
        with Relay(self.port) as relay:
            lost = self.connect(relay.port)
            relay.lose_answer(b"insert")
            with lost.transaction():
                error = count(lost, "insert into t values (3)")
        body = """
            error = None
            async with db.transaction() as tx:
                try:
                    await tx.insert("t", 3)
                except stores.DatabaseError as it:
                    error = type(it).__name__
            return error, len(await db.select("t"))"""
        self.assert_allowed(((error, count(self.a, "select from t")),), body, faults="--loss 1")

    def test_a_waiting_statement_outlives_its_connection(self):
        self.a.execute("begin; select from t for update")
        with Relay(self.port) as relay:
            lost = self.connect(relay.port)
            pid = lost.info.backend_pid
            write = self.waiting(lost, "update t set n = 1 where id = 1")
        error = write.result()
        (before,) = column(self.b, "select n from t where id = 1")
        self.a.execute("commit")
        self.until(f"select count(*) = 0 from pg_stat_activity where pid = {pid}")
        (after,) = column(self.b, "select n from t where id = 1")

        holder = in_transaction('await tx.get("t", 1, for_update=True)', "await sleep(3)")
        waiter = """
            await sleep(1)
            try:
                await db.update("t", 1, n=1)
            except stores.DatabaseError as error:
                name = type(error).__name__
                await sleep(1)
                before = await db.get("t", 1)
                await sleep(2)
                return name, before["n"], (await db.get("t", 1))["n"]"""
        seen = None, (error, before, after)
        self.assert_allowed(seen, holder, waiter, faults="--partitions 1", head="timing(delay=0)")

    def test_the_lock_of_a_session_survives_a_rollback_and_ends_with_the_connection(self):
        pid = self.a.info.backend_pid
        self.a.execute("select pg_advisory_lock(1); begin; select pg_advisory_lock(1); rollback")
        seen = column(self.b, "select pg_advisory_unlock(1)") + column(self.a, "select pg_advisory_unlock(1)")
        seen += column(self.b, "select pg_try_advisory_lock(1)")
        self.a.close()
        self.until(f"select count(*) = 0 from pg_locks where pid = {pid}")
        seen += column(self.b, "select pg_try_advisory_lock(1)")

        body = """
            async with await db.connect(autocommit=True) as conn:
                await conn.advisory_lock(1)
                with suppress(KeyError):
                    async with conn.transaction():
                        await conn.advisory_lock(1)
                        raise KeyError
                seen = await db.advisory_unlock(1), await conn.advisory_unlock(1), await db.try_advisory_lock(1)
            return *seen, await db.try_advisory_lock(1)"""
        self.assert_allowed((seen,), body)
