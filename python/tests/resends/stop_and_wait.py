"""A sender repeats each item until it is acknowledged. With `-p numbers=2` that is the alternating bit."""

from quorate import Node, always, always_possible, deviation, durable, eventually, no_deadlock, param

ITEMS = param("items", 3)
NUMBERS = param("numbers", 9)
ONE_ACK = deviation("one-ack", breaks="finishes")


class Sender(Node):
    item: int = durable(0)

    def start(self) -> None:
        self.resend()

    def resend(self) -> None:
        if self.item < ITEMS:
            receiver.data(self.item % NUMBERS, self.item)
            self.set_timer(self.resend)

    def ack(self, number: int) -> None:
        if self.item < ITEMS and number == self.item % NUMBERS:
            self.item += 1
            self.save()
            self.resend()


class Receiver(Node):
    items: list[int] = durable([])

    def data(self, number: int, item: int) -> None:
        if number == len(self.items) % NUMBERS:
            self.items.append(item)
            self.save()
        elif ONE_ACK:
            return
        sender.ack(number)


sender = Sender.one()
receiver = Receiver.one()


@always
def in_order() -> bool:
    return receiver.items == list(range(len(receiver.items)))


@eventually
def finishes() -> bool:
    return sender.item == ITEMS


@no_deadlock
def never_stuck() -> bool:
    return sender.item == ITEMS


@always_possible
def can_finish() -> bool:
    return sender.item == ITEMS
