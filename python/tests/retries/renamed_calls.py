"""Each attempt is abandoned before its answer arrives. Every message is delivered, so that run is strongly fair.

A proof has one request for all open attempts. If strong fairness applied to it, some attempt would be answered in time.
"""

from contextlib import suppress

from quorate import Node, eventually, timing, wait_for

timing(timeouts="unlimited")


class Server(Node):
    value = 0

    def write(self) -> None:
        self.value = 1


class Client(Node):
    done = False

    async def run(self) -> None:
        while not self.done:
            with suppress(TimeoutError):
                await wait_for(server.write(), 5)
                self.done = True


server, client = Server.one(), Client.one()


@eventually(fairness="strong")
def claim() -> bool:
    return client.done
