"""A client gives up after a timeout. One assumption blocks its request, and the other only an unrelated node."""

from quorate import Node, action, always, assumption, wait_for


class Server(Node):
    writes = 0

    def write(self):
        self.writes += 1


class Client(Node):
    has_given_up = False

    async def run(self):
        try:
            await wait_for(server.write(), 1)
        except TimeoutError:
            self.has_given_up = True


class Monitor(Node):
    beats = 0

    @action(times=3)
    def beat(self):
        self.beats += 1


server, client, monitor = Server.one(), Client.one(), Monitor.one()


@assumption
def read_only():
    return server.writes == 0


@assumption
def few_beats():
    return monitor.beats <= 1


@always
def never_gives_up():
    return not client.has_given_up
