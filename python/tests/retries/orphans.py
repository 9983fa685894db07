"""A write that the client has abandoned may still arrive, and undo a later one.

A proof that forgot the requests of abandoned calls would see only the two writes that are answered, in their order.
"""

from contextlib import suppress

from quorate import Node, always, timing, wait_for

timing(timeouts=1)


class Server(Node):
    value = 0

    def write(self, value: int) -> None:
        self.value = value


class Client(Node):
    done = False

    async def run(self) -> None:
        await self.put(1)
        await self.put(2)
        self.done = True

    async def put(self, value: int) -> None:
        while True:
            with suppress(TimeoutError):
                return await wait_for(server.write(value), 5)


server, client = Server.one(), Client.one()


@always
def claim() -> bool:
    return not client.done or server.value == 2
