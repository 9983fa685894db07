"""Payers move a coin through a row of banks. They repeat a request on a timer, and a bank books each payer once."""

from quorate import Node, always, eventually_always, param

SENDS = param("sends", 2)


class Bank(Node):
    booked = frozenset()

    def book(self):
        self.booked = self.booked | {self.sender}
        self.sender.confirmed()


class Payer(Node):
    done = 0
    sends = 0

    def start(self):
        self.ask()

    def ask(self):
        self.sends += 1
        banks[self.done].book()
        if self.sends < SENDS:
            self.set_timer(self.ask)

    def confirmed(self):
        if self.sender.index == self.done:
            self.done, self.sends = self.done + 1, 0
            self.cancel_timer(self.ask)
            if self.done < len(banks):
                self.ask()


banks = Bank.many(param("banks", 3))
payers = Payer.many(param("payers", 2))


@always
def booked_in_order():
    return all(banks[index].booked >= banks[index + 1].booked for index in range(len(banks) - 1))


@eventually_always
def all_arrive():
    return all(payer.done == len(banks) for payer in payers)
