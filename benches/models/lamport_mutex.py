"""Lamport's mutual exclusion, with the steps of `lamport_mutex/LamportMutex.tla` in https://github.com/tlaplus/Examples.

With `--assume clocks-bounded`, three processes have the 724,274 states that TLC finds for `maxClock = 6`.
"""

from quorate import Node, always, assumption, network, param

CLOCK_MAX = param("clock_max", 6)
network("fifo")


class Process(Node):
    time = 1
    stamps = (0, 0, 0)  # by process: the time of its open request, or 0
    answered = frozenset()
    is_inside = False

    def start(self):
        self._schedule()

    def _stamp(self, process, time):
        self.stamps = tuple(time if index == process.index else old for index, old in enumerate(self.stamps))

    def _schedule(self):
        """At most one of the actions Request, Enter and Exit is enabled, so one timer stands for all three."""
        own = (self.stamps[self.me.index], self.me.index)
        is_first = all(own <= (time, index) for index, time in enumerate(self.stamps) if time)
        if not own[0] or self.is_inside or (is_first and len(self.answered) == len(processes) - 1):
            self.set_timer(self.act)
        else:
            self.cancel_timer(self.act)

    def act(self):
        peers = [process for process in processes if process != self.me]
        if not self.stamps[self.me.index]:
            self._stamp(self.me, self.time)
            for peer in peers:
                peer.requested(self.time)
        elif not self.is_inside:
            self.is_inside = True
        else:
            self._stamp(self.me, 0)
            self.is_inside, self.answered = False, frozenset()
            for peer in peers:
                peer.released()
        self._schedule()

    def requested(self, time):
        self._stamp(self.sender, time)
        self.time = 1 + max(time, self.time)
        self.sender.acknowledged()
        self._schedule()

    def acknowledged(self):
        self.answered = self.answered | {self.sender}
        self._schedule()

    def released(self):
        self._stamp(self.sender, 0)
        self._schedule()


processes = Process.many(3)


@assumption
def clocks_bounded():
    return max(process.time for process in processes) <= CLOCK_MAX


@always
def one_inside():
    return [process.is_inside for process in processes].count(True) <= 1
