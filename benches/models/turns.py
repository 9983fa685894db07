"""Workers poll a gate until it lets them in, and then add one to a shared number in two steps."""

from quorate import Node, eventually, no_deadlock, param


class Gate(Node):
    is_open = True

    def enter(self):
        was_open, self.is_open = self.is_open, False
        return was_open

    def leave(self):
        self.is_open = True


class Register(Node):
    number = 0

    def get(self):
        return self.number

    def put(self, number):
        self.number = number


class Worker(Node):
    async def run(self):
        while not await gate.enter():
            pass
        await register.put(await register.get() + 1)
        gate.leave()


gate, register = Gate.one(), Register.one()
workers = Worker.many(param("workers", 3))


@no_deadlock
def nothing_lost():
    return register.number == len(workers)


@eventually
def all_counted():
    return register.number == len(workers)
