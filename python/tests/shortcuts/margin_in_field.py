"""A worker may start a write with less of its lease left than the write needs."""

from quorate import Node, always, now_ms, sleep, timing

timing(delay=0, horizon=10)


class Worker(Node):
    write_ms = 2000
    overran = False

    async def run(self):
        ends = now_ms() + 10_000
        await sleep(0, at_most=10)
        if now_ms() < ends:
            self.overran = now_ms() + self.write_ms > ends


worker = Worker.one()


@always
def within_lease():
    assert not worker.overran
