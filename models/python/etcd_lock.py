"""The lock of etcd: each client puts a key with its lease, and the oldest key has the lock.

Why it works. etcd numbers all writes, so every client sees the keys in the same order, and a new key comes last. A key
that is the oldest therefore stays the oldest until it is deleted. A client watches before it reads, so it misses no
deletion. The key ends with its lease, so a client that crashes frees the lock. But etcd cannot tell a slow client from
a dead one, and may end the lease of a holder. Then two clients believe that they have the lock. The resource still
keeps their writes in order, by the revision that created the key.

Not modelled: the replication of etcd, retries, keep-alives, the length of a lease, and what a client does about a lost
connection. Any change wakes all clients that wait, while etcd's library watches only the key before its own.

Source: `Mutex` in the package `client/v3/concurrency` of etcd; Jepsen, etcd 3.4.3 (2020),
https://jepsen.io/analyses/etcd-3.4.3.

    quorate check etcd_lock.py -p leases_end=true --assume holders-are-heard
    quorate check etcd_lock.py -p leases_end=true --keep-going  # violates only mutual-exclusion
"""

from quorate import (
    Node,
    action,
    always,
    always_possible,
    always_step,
    assumption,
    before,
    deviation,
    durable,
    param,
    sometimes,
    stores,
)

NO_LEASE = deviation("no-lease", "keys-freed", "The key is put without a lease.")
WATCH_FROM_NOW = deviation("watch-from-now", "no-waiter", "A client begins to watch after it has read the keys.")
VERSION_AS_TOKEN = deviation("version-as-token", "no-stale-write", "The token is the version of the key, always 1.")

LEASES_END = param("leases_end", False, about="Whether a lease may expire.", assumes=("no holder expires", True))
WAITERS_EXPIRE = param("waiters_expire", False, about="Whether the lease of the second oldest key may expire.")
PREFIX = ("lock",)


class Etcd(stores.Etcd):
    if WAITERS_EXPIRE:
        # The oldest key stays, so a holder without a key is a mistake of the client.
        @action(fair=False)
        def expire_waiter(self):
            queue = sorted(self.keys.values(), key=lambda entry: entry.created)
            if len(queue) > 1:
                self.revoke(queue[1].lease)


class Client(Node):
    key = None
    phase = "asking"

    async def run(self):
        try:
            lease = await etcd.grant(ttl=10 if LEASES_END else None)
            self.key = (*PREFIX, lease)
            await etcd.put(self.key, self.me, None if NO_LEASE else lease)
            own = await self.wait_for_turn()
        except stores.LeaseNotFound:
            self.phase = "failed"
            return
        self.phase = "holding"
        await resource.write(own.version if VERSION_AS_TOKEN else own.created, grant=own.created)
        self.phase = "done"
        await etcd.delete(self.key)

    async def wait_for_turn(self):
        changes = await etcd.watch(PREFIX, existing=False)
        while True:
            queue = await etcd.get_prefix(PREFIX, oldest_first=True)
            if self.key not in [entry.key for entry in queue]:
                raise stores.LeaseNotFound
            if queue[0].key == self.key:
                await changes.close()
                return queue[0]
            self.phase = "waiting"
            if WATCH_FROM_NOW:
                changes = await etcd.watch(PREFIX, existing=False)
            await anext(changes)


class Resource(Node):
    token = durable(0)  # of the last write
    grant = durable(0)  # the revision of that writer's key, only for the property

    def write(self, token, grant):
        if token >= self.token:
            self.token, self.grant = token, grant
            self.save()


clients = Client.many(param("clients", 2, about="The number of clients."))
etcd, resource = Etcd.one(name="cluster"), Resource.one()


@assumption(guard=True)
def holders_are_heard():
    """The lease of a client that has the lock, or waits for it, does not end."""
    return all(client.key in etcd.keys for client in clients if client.phase in ("waiting", "holding"))


@always
def mutual_exclusion():
    """At most one client believes that it has the lock. It has a key, unless the lease of a holder may end."""
    holders = [client for client in clients if client.phase == "holding"]
    assert len(holders) <= 1, f"{holders} believe that they have the lock"
    if holders and not LEASES_END:
        assert holders[0].key in etcd.keys, f"{holders[0]} has the lock without a key, so the next client gets it too"


@always_step
def no_stale_write():
    """The resource accepts no write after one with a newer grant."""
    assert resource.grant >= before(resource).grant, f"grant {resource.grant} writes after {before(resource).grant}"


@always
def served():
    """Unless a lease ends, no client fails, and a holder's write is applied before its key goes."""
    for client in [] if LEASES_END else clients:
        assert WAITERS_EXPIRE or client.phase != "failed", f"{client} has lost its key"
        if client.phase == "done" and client.key in etcd.keys:
            assert resource.grant == etcd.keys[client.key].created, f"{client} releases, and its write is missing"


@always_possible
def keys_freed():
    """Every key can still be deleted."""
    return not etcd.keys


@always_possible
def no_waiter():
    """Every client that waits can still stop waiting."""
    return not any(client.phase == "waiting" for client in clients)


@sometimes
def contention():
    """A client finds the lock taken."""
    return any(client.phase == "waiting" for client in clients)


@sometimes
def written():
    """The resource accepts a write."""
    return resource.grant > 0


@sometimes
def handover():
    """A client has the lock after another."""
    return {"done", "holding"} <= {client.phase for client in clients}
