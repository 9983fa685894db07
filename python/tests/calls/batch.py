"""A writer flushes full batches. A user submits at most two items, and may stop after one."""

from quorate import Node, action, leads_to, param

LINGER = param("linger", False, about="The fix: a timer flushes a partial batch.")


class Writer(Node):
    pending = 0

    def add(self):
        self.pending += 1
        if self.pending == 2:
            self.flush()
        elif LINGER:
            self.set_timer(self.flush)

    def flush(self):
        self.pending = 0


class User(Node):
    @action(times=2, fair=False)
    def submit(self):
        writer.add()


writer, user = Writer.one(), User.one()


@leads_to(when=lambda: writer.pending > 0)
def flushed():
    return writer.pending == 0
