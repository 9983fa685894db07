"""The client repeats a call until it times out. The answer can always come, so only a fault ends that loop.

If a proof took a timeout that may be early for an ordinary step, it would be a way out of the trap.
"""

from quorate import Node, always_possible, timing, wait_for

timing(timeouts=1)


class Server(Node):
    value = 0

    def write(self) -> None:
        self.value = 1


class Client(Node):
    done = False

    async def run(self) -> None:
        while not self.done:
            try:
                await wait_for(server.write(), 5)
            except TimeoutError:
                self.done = True


server, client = Server.one(), Client.one()


@always_possible
def claim() -> bool:
    return client.done
