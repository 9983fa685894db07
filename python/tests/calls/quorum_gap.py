from quorate import Node, always, network, quorum

network("fifo")


class Server(Node):
    log = []

    def append(self, n):
        self.log.append(n)
        return True


class Client(Node):
    async def run(self):
        for n in range(5):
            await quorum([s.append(n) for s in servers])


servers = Server.many(3)

client = Client.one()


@always
def no_gap():
    assert all(s.log == list(range(len(s.log))) for s in servers)
