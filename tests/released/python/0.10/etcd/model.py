"""Runs on etcd: a late write, a lost answer, a lease that expires, and a restart that ends a watch."""

from quorate import Node, always, param, stores

way = param("way", "late", options=["late", "answer", "expiry", "restart"])


class Client(Node):
    is_surprised = False
    has_failed = False

    async def run(self):
        if way == "expiry":
            await self._hold()
        elif way == "restart":
            await self._watch()
        else:
            await self._write()

    async def _write(self):
        try:
            await etcd.put_if_not_exists("key", 1)
        except ConnectionError:
            if way == "late":
                self.has_failed = await etcd.get("key") is None
            else:
                self.is_surprised = not await etcd.put_if_not_exists("key", 1)

    async def _hold(self):
        lease = await etcd.grant(5)
        try:
            await etcd.put("key", 1, lease=lease)
        except stores.LeaseNotFound:
            return
        self.is_surprised = await etcd.get("key") is None

    async def _watch(self):
        has_event = False
        try:
            events = await etcd.watch_prefix("key")
            await etcd.put("key", 1)
            async for _ in events:
                has_event = True
        except ConnectionError:
            self.is_surprised = has_event


etcd = stores.Etcd.one(expiries=1)
first = Client.one(name="first")


@always
def as_it_seems():
    assert not first.is_surprised
    assert not (first.has_failed and "key" in etcd.keys)
