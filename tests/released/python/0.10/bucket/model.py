"""Runs on an object store: a repeated `put`, a late write, a restart, a 409, and a list that misses a moved object."""

from quorate import Node, always, param, stores

way = param("way", "repeat", options=["repeat", "late", "restart", "conflict", "pages"])


class Client(Node):
    is_surprised = False
    has_failed = False

    async def run(self):
        if way == "pages":
            self.is_surprised = not await bucket.list_keys()
            return
        try:
            await bucket.put("a", 1, if_none_match=True)
        except stores.PreconditionFailed:
            self.is_surprised = way != "conflict"
        except stores.ConditionalRequestConflict:
            self.is_surprised = way == "conflict"
        except ConnectionError:
            if way == "late":
                self.has_failed = await bucket.get("a") is None


class Mover(Node):
    async def run(self):
        await bucket.put("a", 2)
        await bucket.delete("b")


bucket = stores.Bucket.one(objects={"b": 2}, retries=0 if way == "late" else 2)
first = Client.one(name="first")
if way in ("conflict", "pages"):
    Mover.one()


@always
def as_it_seems():
    assert not first.is_surprised
    assert not (first.has_failed and "a" in bucket.objects)
