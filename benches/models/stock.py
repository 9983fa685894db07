"""Each client takes one item of a stock in etcd, by compare and swap. `../peers/stock.pml` is the same for SPIN."""

from quorate import Node, always, eventually, param, stores

CLIENTS = param("clients", 3, high=16)


class Client(Node):
    has_item = False

    async def run(self):
        while not self.has_item:
            found = await etcd.get("stock")
            self.has_item = bool(found and await etcd.put("stock", found.value - 1, if_modified=found.modified))


etcd = stores.Etcd.one(keys={"stock": CLIENTS})
clients = Client.many(CLIENTS)


@always
def no_item_twice():
    assert etcd.get("stock").value + sum(client.has_item for client in clients) <= CLIENTS


@eventually
def all_served():
    return all(client.has_item for client in clients)
