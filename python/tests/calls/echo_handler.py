from quorate import Node, always


class Server(Node):
    def echo(self, n):
        return n


class Api(Node):
    async def ask(self, n):
        return await server.echo(n)


class Client(Node):
    bad = False

    async def run(self):
        self.bad = await api.ask(self.me.index) != self.me.index


server, api, clients = Server.one(), Api.one(), Client.many(2)


@always
def own_answer():
    assert not any(c.bad for c in clients)
