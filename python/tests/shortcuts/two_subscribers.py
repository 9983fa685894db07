"""A gateway subscribes once for each user. Both get the event, and no connection fails."""

from quorate import Node, eventually, spawn, stores


class Gateway(Node):
    served = set()

    async def join(self, user):
        events = await redis.subscribe("news")
        await events.confirmed()
        spawn(self._forward(user, events))

    async def _forward(self, user, events):
        await anext(events)
        self.served.add(user)


class Client(Node):
    users = ["a", "b"]

    async def run(self):
        while self.users:
            await gateway.join(self.users.pop())
        await redis.publish("news", "hello")


redis = stores.Redis.one()
gateway = Gateway.one()
client = Client.one()


@eventually
def both_served():
    return len(gateway.served) == 2
