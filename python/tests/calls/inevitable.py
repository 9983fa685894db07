from quorate import Node, action, always


class Counter(Node):
    value = 0

    def start(self):
        if self.value < 12:
            self.choose(self.add, [1, 2, 3])

    def add(self, digit):
        self.value = self.value + 1
        self.start()


class Fuse(Node):
    blown = False

    @action(times=1)
    def blow(self):
        self.blown = True


counters, fuse = Counter.many(6), Fuse.one()


@always
def whole():
    return sum(it.value for it in counters) >= 0 and not fuse.blown
