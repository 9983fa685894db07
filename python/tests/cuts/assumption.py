from quorate import Node, action, assumption, choose, eventually


class Server(Node):
    async def acquire(self):
        if await choose(True, False):  # the bug: it may drop the request
            client.grant()


class Client(Node):
    state = "waits"

    def grant(self):
        self.state = "holds"

    def start(self):
        server.acquire()

    @action(when=lambda self: self.state == "waits")
    def give_up(self):
        self.state = "gave up"


server = Server.one()
client = Client.one()


@assumption
def patient():
    return client.state != "gave up"


@eventually
def gets_the_lock():
    return client.state == "holds"
