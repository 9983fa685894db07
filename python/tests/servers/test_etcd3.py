"""`stores.Etcd` against python-etcd3 on a real server. The model must allow what the client sees."""

import contextlib
import sys
import time
from pathlib import Path

import etcd3

sys.path[:0] = [str(Path(__file__).resolve().parents[up]) for up in (0, 1)]

import daemons  # noqa: E402
from support import StoreCase  # noqa: E402


class Etcd3(StoreCase):
    def setUp(self):
        super().setUp()
        stack = contextlib.ExitStack()
        self.addCleanup(stack.close)
        port = stack.enter_context(daemons.etcd())
        self.client = stack.enter_context(etcd3.client("127.0.0.1", port, grpc_options=[("grpc.enable_http_proxy", 0)]))

    def assert_allowed(self, seen, body, options="", head=""):
        """`body` is the same client in the model, and assigns `seen`."""
        body += f"\n            self.done = None if seen == {seen!r} else False\n            return"
        self.script(
            f"stores.Etcd.one({options})", body, head, "@sometimes\ndef is_seen():\n    return client.done is None"
        )
        self.quorate("check model.py --property is-seen", 0)

    def test_renewals_and_deletions_have_its_results(self):
        lease = self.client.lease(600)
        renewed = [it.TTL for it in lease.refresh()]
        lease.revoke()
        self.client.put("k", "1")
        nothing = self.client.delete_prefix("job/")
        seen = renewed, [it.TTL for it in lease.refresh()], bool(nothing), nothing.deleted, self.client.delete("k")
        body = """
            lease = await store.grant(600)
            renewed = [it.TTL for it in await store.keep_alive(lease)]
            await fails(store.revoke(lease), stores.LeaseNotFound)
            await store.put("k", "1")
            nothing = await store.delete_prefix("job/")
            ended = [it.TTL for it in await store.keep_alive(lease)]
            seen = renewed, ended, bool(nothing), nothing.deleted, await store.delete("k")"""
        self.assert_allowed(seen, body)

    def test_a_short_lease_lasts_for_the_minimum(self):
        """A busy machine only makes the real lease look longer, which cannot fail this test."""
        requested = time.monotonic()
        lease = self.client.lease(1)
        self.client.put("k", "1", lease)
        self.wait_until(lambda: self.client.get("k")[0] is None)
        self.assertGreaterEqual(time.monotonic() - requested, 2)

        body = """
            lease = await store.grant(1)
            await store.put("k", "1", lease)
            (renewed,) = await store.keep_alive(lease)
            await sleep(2.25)
            seen = renewed.TTL, bool(await store.get("k"))"""
        self.assert_allowed((lease.ttl, True), body, head="timing(delay=0)")

    def test_a_watch_begins_with_the_next_change(self):
        self.client.put("k", "old")
        events, cancel = self.client.watch("k")
        self.client.put("k", "new")
        seen = next(events).value.decode()
        cancel()

        body = """
            await store.put("k", "old")
            events = await store.watch("k")
            await store.put("k", "new")
            seen = (await anext(events)).value"""
        self.assert_allowed(seen, body)

    def test_a_watch_from_a_compacted_revision_fails_when_it_is_read(self):
        first, last = (self.client.put("k", it).header.revision for it in "12")
        self.client.compact(last, physical=True)
        events, _ = self.client.watch_prefix("k", start_revision=first)
        with self.assertRaises(etcd3.exceptions.RevisionCompactedError) as raised:
            next(events)

        body = """
            await store.put("k", "1")
            await store.put("k", "2")
            events = await store.watch_prefix("k", start_revision=2)
            try:
                seen = await anext(events)
            except stores.RevisionCompactedError as error:
                seen = error.compacted_revision"""
        self.assert_allowed(raised.exception.compacted_revision, body, "compacts=True")
