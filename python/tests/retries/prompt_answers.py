"""The server answers each call only when the next one arrives. So each attempt times out for free.

A proof that forgot the first attempt would give its tag to the second. The late answer would then seem to be certain,
and to rule out that timeout.
"""

from quorate import Node, always, send, sleep, timing, until, wait_for

timing(timeouts=0)


class Server(Node):
    count = 0

    async def ask(self) -> None:
        own = self.count = self.count + 1
        send(client.arrived())
        await until(lambda: self.count > own)


class Client(Node):
    has_arrived = False
    timeouts = 0

    def arrived(self) -> None:
        self.has_arrived = True

    async def run(self) -> None:
        while self.timeouts < 2:
            try:
                return await wait_for(server.ask(), 5)
            except TimeoutError:
                # It retries only if the server has the tag of the first attempt.
                if not self.has_arrived:
                    return
                self.timeouts += 1
            await sleep(1)


server, client = Server.one(), Client.one()


@always
def claim() -> bool:
    return client.timeouts < 2
