from quorate import Node, always, spawn


class Server(Node):
    def config(self):
        return 7


class Cache(Node):
    loading = None
    value = 0

    async def run(self):
        self.loading = spawn(server.config())
        self.value = await self.loading

    def read(self):
        return self.value if self.loading.done() else None


class Client(Node):
    got = None

    async def run(self):
        self.got = await cache.read()


server, cache, client = Server.one(), Cache.one(), Client.one()


@always
def loaded():
    return client.got != 0
