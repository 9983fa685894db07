"""Workers take payouts from a queue, and ask a bank to transfer the money."""

from quorate import Node, always, eventually, param, stores

PAYOUTS = range(param("payouts", 1))


class Bank(Node):
    transfers: list[int] = []

    def transfer(self, payout):
        self.transfers.append(payout)


class Worker(Node):
    async def run(self):
        while True:
            job, payout = await queue.receive()
            if await db.get("payout", payout) is None:
                await bank.transfer(payout)
                await db.insert_or_ignore("payout", payout)
            await queue.ack(job)


queue = stores.Queue.one(messages=list(PAYOUTS))
db = stores.Sql.one()
bank = Bank.one()
workers = Worker.many(param("workers", 2))


@always
def paid_at_most_once():
    for payout in PAYOUTS:
        assert bank.transfers.count(payout) <= 1, f"payout {payout} is paid twice"


@eventually
def all_paid():
    return all(payout in bank.transfers for payout in PAYOUTS)
