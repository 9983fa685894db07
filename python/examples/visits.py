"""Two clients count their visits in Redis, and one visit gets lost."""

from quorate import Node, always, stores


class Client(Node):
    done = False

    async def run(self):
        visits = await redis.get("visits")
        await redis.set("visits", visits + 1)
        self.done = True


redis = stores.Redis.one(data={"visits": 0})
clients = Client.many(2)


@always
def every_visit_counts():
    assert redis.data["visits"] >= sum(client.done for client in clients)
