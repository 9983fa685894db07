"""A backup takes over from a primary that it suspects. That is safe only if it never suspects a live primary.

Heartbeats in timed mode give that guarantee, but time makes a model large. So the model has two forms:

    quorate check failover.py -p heartbeats=true --property accurate    # small and timed: proves the assumption
    quorate check failover.py                                           # untimed: relies on it
"""

from quorate import Node, action, always, assumption, deviation, faults, param, send, sleep, sometimes, timing

HEARTBEATS = param("heartbeats", False, about="Whether the failure detector is modelled, and not only assumed.")
IMPATIENT = deviation("impatient", breaks="one-primary", about="The backup takes over without a suspicion.")
PERIOD, DELAY, PATIENCE_MS = 1, 1, 3000

if HEARTBEATS:
    timing(delay=DELAY)


class Primary(Node):
    async def run(self) -> None:
        while HEARTBEATS:
            send(backup.heartbeat())
            await sleep(PERIOD)


class Backup(Node):
    suspects = False
    serves = False

    def start(self) -> None:
        # Without time, this timer can fire at any moment.
        self.set_timer(self.suspect, ms=PATIENCE_MS)

    def heartbeat(self) -> None:
        self.set_timer(self.suspect, ms=PATIENCE_MS)

    def suspect(self) -> None:
        self.suspects = True

    @action(when=lambda self: self.suspects or IMPATIENT)
    def take_over(self) -> None:
        self.serves = True


primary, backup = Primary.one(), Backup.one()
faults(crashes={"total": 1, "of": [primary], "restart": False})


@assumption(given=not HEARTBEATS)
def accurate() -> bool:
    """The backup suspects only a primary that is down."""
    return not (backup.suspects and primary.up)


@always
def one_primary() -> None:
    assert not (backup.serves and primary.up), "both nodes serve"


@sometimes
def fails_over() -> bool:
    return backup.serves
