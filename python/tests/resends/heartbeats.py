"""Followers suspect a leader whose heartbeats are late, and trust it again with the next one."""

from quorate import Node, leads_to, param, sleep


class Leader(Node):
    async def run(self) -> None:
        while True:
            for follower in followers:
                follower.beat()
            await sleep(1)


class Follower(Node):
    suspects = True

    def beat(self) -> None:
        self.suspects = False
        self.set_timer(self.expire)

    def expire(self) -> None:
        self.suspects = True


leader = Leader.one()
followers = Follower.many(param("followers", 3))


@leads_to(when=lambda: followers[0].suspects)
def trusts_again() -> bool:
    return not followers[0].suspects
