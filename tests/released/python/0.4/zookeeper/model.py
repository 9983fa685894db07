"""The session of a leader expires, and a second one is elected."""

from quorate import Node, always, stores


class Member(Node):
    leads = False

    async def run(self):
        try:
            path = await zk.create("/members/m-", self.me, ephemeral=True, sequence=True)
            self.leads = path.endswith(min(await zk.get_children("/members"), default="none"))
        except Exception:
            pass


zk = stores.ZooKeeper.one(nodes={"/members": None}, expiries=1)
members = Member.many(2)


@always
def one_leader():
    assert sum(member.leads for member in members) <= 1
