"""For `mypy --strict` with the plugin, which reports a `type: ignore` that hides nothing. It never runs."""

from typing import Any

from quorate import Node, Ref, always, before, durable, saved, send, stores
from typing_extensions import assert_type


class Server(Node):
    number = durable(0)
    holder: "Ref[Client] | None" = None

    def read(self) -> int:
        self.sender.anything()
        return self.number

    async def add(self, amount: int) -> bool:
        self.me.raed()  # type: ignore[attr-defined]
        self.peers[0].read(1)  # type: ignore[call-arg]
        return True


class Redis(stores.Redis):
    def add_one(self) -> bool:
        return self.set("n", self.incr("m") + 1)


class Client(Node):
    async def run(self) -> None:
        assert_type(await server.read(), int)
        assert_type(await server.add(1), bool)
        send(server.read())
        server.add(1)
        await server.raed()  # type: ignore[attr-defined]
        await server.add("one")  # type: ignore[arg-type]

    async def use_stores(self) -> None:
        assert_type(await redis.add_one(), bool)
        assert_type(await redis.set("k", 1, nx=True), bool | None)
        assert_type(await redis.incr("n"), int)
        assert_type(await redis.compare_and_delete("k", 1), bool)
        await redis.incrr("n")  # type: ignore[attr-defined]
        await redis.expire("k", "soon")  # type: ignore[arg-type]
        async with db.transaction() as tx:
            assert_type(await tx.get("show", 1), dict[str, Any] | None)
            await tx.comit()  # type: ignore[attr-defined]
        assert_type(await etcd.get("k"), stores.KeyValue | None)
        async for event in await etcd.watch_prefix("k"):
            assert_type(event.modified, int)
            print(event.modfied)  # type: ignore[attr-defined]
        assert_type(await zk.create("/lock", ephemeral=True), str)
        assert_type(await zk.get_children("/"), list[str])
        assert_type(await zk.exists("/lock"), stores.ZnodeStat | None)
        assert_type(await queue.receive(), tuple[int, Any])
        assert_type(await queue.receive(wait=False), tuple[int, Any] | None)
        assert_type(await buckets[0].get("head"), stores.Object | None)


server = Server.one()
redis = Redis.one()
db = stores.Sql.one()
etcd = stores.Etcd.one()
zk = stores.ZooKeeper.one()
queue = stores.Queue.one()
buckets = stores.Bucket.many(2)


@always
def reads() -> None:
    assert_type(before(server).number, int)
    assert server.up and redis.up and saved(redis) and server.read() + redis.exists("k") > server.index
    assert server.nubmer  # type: ignore[attr-defined]
