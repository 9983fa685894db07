"""A counter that clients increment with compare-and-set.

Replace it with your own protocol. `quorate show` lists the parameters, deviations and properties of this file.
"""

from quorate import Node, always, deviation, durable, eventually, param, sometimes

BLIND_WRITE = deviation("blind-write", breaks="no-lost-update", about="The server does not compare the number.")


class Server(Node):
    # A class attribute is a field. A durable one survives a crash once it is saved.
    number = durable(0)

    # A method handles the message of the same name.
    def read(self):
        return self.number

    def write(self, old, new):
        if self.number != old and not BLIND_WRITE:
            return False
        self.number = new
        self.save()
        return True


class Client(Node):
    added = False

    # Other nodes take their steps at each `await`.
    async def run(self):
        while not self.added:
            number = await server.read()
            self.added = await server.write(number, number + 1)


server = Server.one()
clients = Client.many(param("clients", 2, about="The number of clients."), symmetric=True)


@always
def no_lost_update():
    """The number counts every acknowledged write."""
    added = sum(client.added for client in clients)
    assert server.number >= added, f"the number is {server.number}, and the clients have added {added}"


@sometimes
def counts_all():
    """The number reaches the number of clients."""
    return server.number == len(clients)


@eventually
def all_add():
    """Every client finishes."""
    return all(client.added for client in clients)
