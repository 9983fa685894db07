"""Quorate's worst case: one node holds everything, so no step repeats, and each one is a call to Python."""

from quorate import Node, always, param

COINS = param("coins", 200)


class Bank(Node):
    balances: tuple[int, ...] = (COINS, 0, 0)

    def start(self) -> None:
        for payer in range(3):
            self.set_timer(self.pay, payer)

    def pay(self, payer: int) -> None:
        self.set_timer(self.pay, payer)
        balances = list(self.balances)
        if balances[payer] > 0:
            balances[payer] -= 1
            balances[(payer + 1) % 3] += 1
            self.balances = tuple(balances)


bank = Bank.one()


@always
def conserved() -> bool:
    return bool(sum(bank.balances) == COINS)
