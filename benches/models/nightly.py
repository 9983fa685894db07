"""Every server tries to claim the nightly job in Redis. One that gets no answer asks who has claimed it."""

from quorate import Node, always, deviation, eventually, param, stores, wait_for

HOPEFUL = deviation("hopeful", breaks="one-runner", about="A server that gets no answer runs the job.")


class Client(Node):
    is_runner: bool | None = None

    async def run(self):
        try:
            self.is_runner = bool(await wait_for(redis.set("job", self.me, nx=True), 1))
        except TimeoutError:
            self.is_runner = bool(HOPEFUL) or await redis.get("job") == self.me


redis = stores.Redis.one(durability="always")
clients = Client.many(param("clients", 3, high=16))


@always
def one_runner():
    assert sum(bool(client.is_runner) for client in clients) <= 1


@eventually
def all_know():
    return all(client.is_runner is not None for client in clients)
