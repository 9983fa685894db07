"""A client books again after each timeout. Two early timeouts give three bookings."""

from quorate import Node, always, timing, wait_for

timing(timeouts=2)


class Api(Node):
    bookings = 0

    def book(self):
        self.bookings += 1


class Client(Node):
    async def run(self):
        for _ in range(3):
            try:
                return await wait_for(api.book(), 2)
            except TimeoutError:
                pass


api = Api.one()
client = Client.one()


@always
def at_most_two():
    assert api.bookings <= 2
