"""Each customer draws two tickets. The counter counts every request, so it must get no duplicates."""

from quorate import Node, always, param


class Counter(Node):
    last = 0

    def draw(self):
        self.last += 1
        return self.last


class Customer(Node):
    rising = True

    async def run(self):
        first = await counter.draw()
        self.rising = first < await counter.draw()


counter = Counter.one()
customers = Customer.many(param("customers", 3))


@always
def tickets_rise():
    return all(customer.rising for customer in customers)
