from quorate import Node, always, gather, wait_for


class Server(Node):
    parts = set()
    closed = False

    def put(self, part):
        if not self.closed:
            self.parts.add(part)

    def abort(self):
        self.closed = bool(self.parts)  # the mistake: an unknown upload leaves no mark
        self.parts = set()


class Client(Node):
    aborted = False

    async def run(self):
        try:
            await wait_for(gather(*[server.put(n) for n in range(3)]), 5)
        except TimeoutError:
            await server.abort()
            self.aborted = True


server, client = Server.one(), Client.one()


@always
def nothing_left():
    assert not (client.aborted and server.parts)
