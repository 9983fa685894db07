"""The client polls for something that never happens, so its deadline is free, although no timeout may be early.

A proof does not see all messages, and cannot know that the wait has no end. If it took the timeout to be early, the
empty budget would forbid it.
"""

from quorate import Node, always, timeout, timing

timing(timeouts=0)


class Server(Node):
    def is_ready(self) -> bool:
        return False


class Client(Node):
    has_timed_out = False

    async def run(self) -> None:
        try:
            async with timeout(5):
                while not await server.is_ready():
                    pass
        except TimeoutError:
            self.has_timed_out = True


server, client = Server.one(), Client.one()


@always
def claim() -> bool:
    return not client.has_timed_out
