"""Real clients lose their connections to real servers, at a chosen request. The model must allow what they see.

S3 has a stand-in with its documented conditions, so there only the client is real.
"""

import asyncio
import contextlib
import http.server
import sys
import threading
from pathlib import Path

import boto3
import botocore.config
import botocore.exceptions
import etcd3gw
import psycopg
import redis
from redis.backoff import NoBackoff
from redis.retry import Retry

sys.path[:0] = [str(Path(__file__).resolve().parents[up]) for up in (0, 1)]

import daemons  # noqa: E402
from relay import Relay  # noqa: E402
from support import StoreCase  # noqa: E402

NO_RETRIES = Retry(NoBackoff(), 0)


class Oracle(StoreCase):
    def relay(self, server):
        """Starts a server, and a relay before it. Returns that, and the server's own port."""
        stack = contextlib.ExitStack()
        self.addCleanup(stack.close)
        port = stack.enter_context(server)
        return stack.enter_context(Relay(port)), port

    def assert_allowed(self, seen, store, body, fault="--loss"):
        """`body` is the same client in the model, and assigns `seen`. If a fault is named, only it gives the value."""
        head = "async def error(call):\n    try:\n        await call\n    except Exception as it:\n        return it"
        tail = f"@sometimes\ndef is_seen():\n    return client.seen == {seen!r}"
        self.script(store, f"{body}\n            self.seen = seen", head, tail)
        text = (self.folder / "model.py").read_text()
        self.write("model.py", text.replace("    done = False", "    done = False\n    seen = 'nothing'"))

        checks = ((f"{fault} 1", "reachable"), (f"{fault} 0", "unreachable")) if fault else (("", "reachable"),)
        for faults, verdict in checks:
            report = self.report(f"check model.py --property is-seen {faults}", 3 * (verdict == "unreachable"))
            self.assertIn(verdict, [it["verdict"] for it in report["properties"] if it["name"] == "is-seen"])


class RedisPy(Oracle):
    def connect(self, **options):
        self.line, port = self.relay(daemons.redis())
        self.direct = redis.Redis("127.0.0.1", port, decode_responses=True)
        client = redis.Redis("127.0.0.1", self.line.port, decode_responses=True, **options)
        self.addCleanup(self.direct.close)
        self.addCleanup(client.close)
        return client

    def test_an_increment_is_repeated(self):
        client = self.connect()
        self.line.lose_answer(b"INCRBY")
        self.assert_allowed(
            client.incr("n"), "stores.Redis.one(retries=10)", '\n            seen = await store.incr("n")'
        )

    def test_an_increment_is_repeated_after_a_silence(self):
        client = self.connect()
        self.line.withhold_answer(b"INCRBY")
        body = '\n            seen = await store.incr("n")'
        self.assert_allowed(client.incr("n"), "stores.Redis.one(retries=10)", body, "--pauses")

    def test_a_client_from_a_url_repeats_nothing(self):
        self.connect()
        client = redis.from_url(f"redis://127.0.0.1:{self.line.port}")
        self.addCleanup(client.close)
        body = '\n            seen = type(await error(store.incr("n"))).__name__'

        self.line.lose_answer(b"INCRBY")
        self.assertRaises(redis.ConnectionError, client.incr, "n")
        self.assert_allowed("ConnectionError", "stores.Redis.one()", body)

        self.line.withhold_answer(b"INCRBY")
        self.assertRaises(redis.TimeoutError, client.incr, "n")
        self.assert_allowed("ReadTimeout", "stores.Redis.one()", body, "--pauses")
        self.assertEqual(self.direct.get("n"), "2")

    def test_a_client_fails_to_take_its_own_lock(self):
        client = self.connect()
        self.line.lose_answer(b"NX")
        body = """
            seen = await store.set("lock", "mine", nx=True), await store.get("lock")"""
        self.assert_allowed(
            (client.set("lock", "mine", nx=True), client.get("lock")), "stores.Redis.one(retries=10)", body
        )

    def test_one_pop_removes_two_items(self):
        client = self.connect()
        self.direct.rpush("jobs", "a", "b", "c")
        self.line.lose_answer(b"LPOP")
        body = """
            seen = await store.lpop("jobs"), await store.llen("jobs")"""
        store = 'stores.Redis.one(data={"jobs": ["a", "b", "c"]}, retries=10)'
        self.assert_allowed((client.lpop("jobs"), client.llen("jobs")), store, body)

    def test_the_first_attempt_arrives_after_a_later_write(self):
        client = self.connect()
        held = self.line.hold_request(b"first")
        client.set("k", "first")
        client.set("k", "second")
        held.release()
        body = """
            await store.set("k", "first")
            await store.set("k", "second")
            seen = await store.get("k")"""
        self.assert_allowed(client.get("k"), "stores.Redis.one(retries=10)", body)

    def test_without_retries_a_write_arrives_after_its_error(self):
        client = self.connect(retry=NO_RETRIES)
        held = self.line.hold_request(b"late")
        self.assertRaises(redis.ConnectionError, client.set, "k", "late")
        before = client.get("k")
        held.release()
        body = """
            seen = None
            if await fails(store.set("k", "late"), ConnectionError):
                seen = await store.get("k"), await store.get("k")"""
        self.assert_allowed((before, client.get("k")), "stores.Redis.one(retries=0)", body)

    def test_a_transaction_has_run_despite_a_watch_error(self):
        client = self.connect()
        self.line.lose_answer(b"EXEC")
        with client.pipeline() as pipe, self.assertRaises(redis.WatchError) as raised:
            pipe.watch("n")
            pipe.multi()
            pipe.set("n", "new")
            pipe.execute()
        body = """
            watch = await store.watch("n")
            seen = type(await error(store.multi(watch, ("set", "n", "new")))).__name__, await store.get("n")"""
        self.assert_allowed((type(raised.exception).__name__, client.get("n")), "stores.Redis.one(retries=10)", body)

    def test_a_subscriber_misses_a_message_without_an_error(self):
        client = self.connect()
        with client.pubsub() as messages:
            messages.subscribe("news")
            self.assertEqual(messages.get_message(timeout=60)["type"], "subscribe")
            self.line.cut()
            self.direct.publish("news", "first")
            self.assertEqual(messages.get_message(timeout=60)["type"], "subscribe")
            self.direct.publish("news", "second")
            seen = messages.get_message(timeout=60)["data"]
        body = """
            messages = await store.subscribe("news")
            await messages.confirmed()
            await store.publish("news", "first")
            reading = spawn(anext(messages))
            await store.publish("news", "second")
            seen = await reading"""
        self.assert_allowed(seen, "stores.Redis.one(retries=10)", body)


class Psycopg(Oracle):
    def setUp(self):
        super().setUp()
        self.line, port = self.relay(daemons.postgres())
        self.direct = self.connect(port, autocommit=True)
        self.port = port
        self.direct.execute("create table t (id int primary key); insert into t values (1)")

    def connect(self, port, **options):
        plain = {"sslmode": "disable", "gssencmode": "disable"}
        connection = psycopg.connect(host="127.0.0.1", port=port, user="postgres", **plain, **options)
        self.addCleanup(connection.close)
        return connection

    def test_a_commit_arrives_after_the_next_connection_has_read(self):
        first = self.connect(self.line.port)
        first.execute("insert into t values (2)")
        held = self.line.hold_request(b"COMMIT")
        self.assertRaises(psycopg.OperationalError, first.commit)

        second = self.connect(self.line.port, autocommit=True)
        is_missed = not second.execute("select from t where id = 2").rowcount
        is_locked = not second.execute("select from t where id = 2 for update skip locked").rowcount
        held.release()
        is_found = bool(second.execute("select from t where id = 2").rowcount)

        body = """
            seen = None
            try:
                async with store.transaction() as tx:
                    await tx.insert("t", 2)
            except ConnectionError:
                is_missed = not await store.get("t", 2)
                is_locked = not await store.get("t", 2, for_update=True, skip_locked=True)
                seen = is_missed, is_locked, bool(await store.get("t", 2))"""
        self.assert_allowed((is_missed, is_locked, is_found), "stores.Sql.one()", body)

    def test_a_connection_keeps_its_lock_when_its_next_statement_is_cancelled(self):
        async def give_up_the_second_lock():
            address = f"host=127.0.0.1 port={self.port} user=postgres sslmode=disable gssencmode=disable"
            async with await psycopg.AsyncConnection.connect(address, autocommit=True) as waiter:
                await waiter.execute("select pg_advisory_lock(2)")
                waiting = asyncio.create_task(waiter.execute("select pg_advisory_lock(1)"))
                while not self.direct.execute("select from pg_locks where not granted").rowcount:
                    await asyncio.sleep(0.01)
                waiting.cancel()
                await asyncio.wait([waiting])

                (is_free,) = self.direct.execute("select pg_try_advisory_lock(2)").fetchone()
                return is_free, *await (await waiter.execute("select pg_advisory_unlock(2)")).fetchone()

        self.direct.execute("select pg_advisory_lock(1)")
        body = """
            holder, waiter = await store.connect(autocommit=True), await store.connect(autocommit=True)
            await holder.advisory_lock(1)
            await waiter.advisory_lock(2)
            await error(wait_for(waiter.advisory_lock(1), 1))
            seen = await holder.try_advisory_lock(2), await waiter.advisory_unlock(2)"""
        self.assert_allowed(asyncio.run(give_up_the_second_lock()), "stores.Sql.one()", body, fault=None)

    def test_a_default_connection_releases_its_lock_before_it_commits(self):
        writer = self.connect(self.port)
        for statement in ("select pg_advisory_lock(1)", "insert into t values (2)", "select pg_advisory_unlock(1)"):
            writer.execute(statement)
        self.direct.execute("select pg_advisory_lock(1)")
        is_found = bool(self.direct.execute("select from t where id = 2").rowcount)

        body = """
            writer, reader = await store.connect(autocommit=True), await store.connect(autocommit=True)
            async with writer.transaction() as tx:
                await writer.advisory_lock(1)
                await tx.insert("t", 2)
                await writer.advisory_unlock(1)
                await reader.advisory_lock(1)
                seen = bool(await reader.get("t", 2))"""
        self.assert_allowed(is_found, "stores.Sql.one()", body, fault=None)

    def test_the_lock_of_a_lost_connection_blocks_the_next_one(self):
        first = self.connect(self.line.port)
        first.execute("select from t for update")
        held = self.line.hold_request(b"COMMIT")
        self.assertRaises(psycopg.OperationalError, first.commit)

        second = self.connect(self.line.port)
        with self.assertRaises(psycopg.DatabaseError) as raised:
            second.execute("select from t for update nowait")
        held.release()

        body = """
            with suppress(ConnectionError):
                async with store.transaction() as tx:
                    await tx.get("t", 1, for_update=True)
            seen = type(await error(store.get("t", 1, for_update=True, nowait=True))).__name__"""
        self.assert_allowed(type(raised.exception).__name__, 'stores.Sql.one(rows={("t", 1): {}})', body)


class Etcd(Oracle):
    def test_a_put_arrives_after_its_error(self):
        line, _ = self.relay(daemons.etcd())
        client = etcd3gw.client("127.0.0.1", line.port, api_path="/v3/")
        client.session.trust_env = False
        self.addCleanup(client.session.close)

        held = line.hold_request(b'"value"')
        self.assertRaises(etcd3gw.exceptions.ConnectionFailedError, client.put, "k", "late")
        before = bool(client.get("k"))
        held.release()

        body = """
            seen = None
            if await fails(store.put("k", "late"), ConnectionError):
                seen = bool(await store.get("k")), bool(await store.get("k"))"""
        self.assert_allowed((before, bool(client.get("k"))), "stores.Etcd.one()", body)


@contextlib.contextmanager
def bucket_stand_in():
    """Answers a PUT with `If-None-Match: *`."""
    keys = set()

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_PUT(self):
            exists = self.path in keys
            keys.add(self.path)
            body = b"<Error><Code>PreconditionFailed</Code></Error>" * exists
            self.send_response(412 if exists else 200)
            self.send_header("Content-Length", str(len(body)))
            self.end_headers()
            self.wfile.write(body)

        def log_message(self, *_):
            pass

    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        yield server.server_port
        server.shutdown()


class Boto3(Oracle):
    def test_a_conditional_write_fails_on_its_own_first_attempt(self):
        line, _ = self.relay(bucket_stand_in())
        made_up = {"aws_access_key_id": "test", "aws_secret_access_key": "test", "region_name": "us-east-1"}
        config = botocore.config.Config(proxies={}, defaults_mode="legacy")
        client = boto3.client("s3", endpoint_url=f"http://127.0.0.1:{line.port}", config=config, **made_up)
        self.addCleanup(client.close)

        line.lose_answer(b"PUT")
        with self.assertRaises(botocore.exceptions.ClientError) as raised:
            client.put_object(Bucket="bucket", Key="commit", IfNoneMatch="*")

        body = """
            seen = type(await error(store.put("commit", 1, if_none_match=True))).__name__"""
        self.assert_allowed(raised.exception.response["Error"]["Code"], "stores.Bucket.one()", body)
