"""A timer that is set again forever need not fire. No tasks: this is the rule of the engine."""

from quorate import Node, eventually


class Watcher(Node):
    fired, parity = False, 0

    def start(self):
        self.set_timer(self.expire)
        self.set_timer(self.renew)

    def renew(self):
        self.parity ^= 1
        self.set_timer(self.expire)
        self.set_timer(self.renew)

    def expire(self):
        self.fired = True


watcher = Watcher.one()


@eventually
def fires():
    return watcher.fired
