"""Two jobs take two locks in opposite orders. An operator can cancel a waiting job, and need not."""

from quorate import Node, action, eventually, no_deadlock, param

ORDERED = param("ordered", False, about="The fix: both take the locks in one order.")


class Latch(Node):
    line = []

    def take(self):
        self.line.append(self.sender)
        if len(self.line) == 1:
            self.sender.granted()

    def release(self):
        self.line.pop(0)
        if self.line:
            self.line[0].granted()


class Job(Node):
    has = []
    over = False

    def start(self):
        latches[0 if ORDERED else self.me.index].take()

    def granted(self):
        self.has.append(self.sender)
        if self.over:
            self._end()
        elif len(self.has) == 1:
            latches[1 - self.sender.index].take()

    @action(when=lambda self: len(self.has) == 2)
    def work(self):
        self._end()

    @action(when=lambda self: len(self.has) == 1, fair=False)
    def cancel(self):
        self._end()

    def _end(self):
        for latch in self.has:
            latch.release()
        self.has, self.over = [], True


latches, jobs = Latch.many(2), Job.many(2)


@no_deadlock
def not_stuck():
    return all(job.over for job in jobs)


@eventually
def all_end():
    return all(job.over for job in jobs)
