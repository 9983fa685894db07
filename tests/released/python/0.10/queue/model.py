"""Runs on a queue: a repeated `put`, a duplicate, a visibility timeout, and a consumer that crashes."""

from quorate import Node, always, durable, param, stores

way = param("way", "repeat", options=["repeat", "duplicate", "expiry", "crash"])


class Client(Node):
    count = durable(0)

    async def run(self):
        try:
            if way == "repeat":
                await queue.put("job")
                return
            for _ in range(1 if way == "crash" else 2):
                number, _ = await queue.receive(visibility=30)
                self.count += 1
                self.save()
                if way != "expiry":
                    await queue.ack(number)
        except ConnectionError:
            pass


queue = stores.Queue.one(messages=[] if way == "repeat" else ["job"], duplicates=1 if way == "duplicate" else 0)
first = Client.one(name="first")


@always
def as_it_seems():
    assert first.count <= 1
    assert len(queue.messages) <= 1
