from quorate import Node, always_possible, assumption, choose, eventually, no_deadlock, sleep


class Client(Node):
    n = 0
    done = False

    async def run(self):
        n = await choose(1, 2)
        await sleep(1)
        self.n = n
        await sleep(1)
        self.done = True


client = Client.one()


@assumption
def small():
    return client.n < 2


@eventually
def finishes():
    return client.done


@no_deadlock
def not_stuck():
    return client.done


@always_possible
def can_finish():
    return client.done
