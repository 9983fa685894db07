"""The budget for the expiries of etcd's leases, and of the keys of Redis."""

from support import Case

CRASH = """--crashes '{total=1,of=["client"]}'"""
LEADERS = """
    from contextlib import suppress
    from quorate import stores
    class Client(Node):
        leads = False
        has_tried = durable(False)
        async def run(self):
            if not self.has_tried:
                self.has_tried = True
                self.save()
                with suppress(stores.LeaseNotFound, ConnectionError):
                    lease = await etcd.grant(2)
                    self.leads = await etcd.put_if_not_exists("leader", self.me, lease=lease)
    etcd, clients = stores.Etcd.one(expiries=param("expiries", 0, low=0)), Client.many(2)
    @always
    def one_leader(): assert sum(c.leads for c in clients) <= 1
    @eventually_always
    def key_has_owner(): return all(it.value.leads for it in etcd.keys.values())
"""
RENEWING = """
    from quorate import stores
    class Client(Node):
        losses = 0
        async def run(self):
            while True:
                lease = await etcd.grant(2)
                while (await etcd.keep_alive(lease))[0].TTL:
                    pass
                self.losses += 1
    etcd, client = stores.Etcd.one(expiries={expiries}), Client.one()
    @always
    def few(): assert client.losses <= 2
    @eventually
    def loses(): return client.losses > 0
"""
REDIS_LOCK = """
    from contextlib import suppress
    from quorate import stores
    class Client(Node):
        holds = False
        has_tried = durable(False)
        async def run(self):
            if not self.has_tried:
                self.has_tried = True
                self.save()
                with suppress(ConnectionError):
                    self.holds = bool(await redis.set("lock", self.me, nx=True, ex=2))
    redis, clients = stores.Redis.one(expiries=param("expiries", 0, low=0)), Client.many(2)
    @always
    def one_holder(): assert sum(c.holds for c in clients) <= 1
    @eventually_always
    def key_has_owner(): return all(owner.holds for owner in redis.data.values())
"""
REDIS_RENEWING = """
    from quorate import stores
    class Client(Node):
        losses = 0
        async def run(self):
            await redis.set("kept", 1, ex=2)
            await redis.persist("kept")
            while True:
                await redis.set("lock", 1, ex=2)
                while await redis.expire("lock", 2):
                    pass
                self.losses += 1
    redis, client = stores.Redis.one(expiries={expiries}), Client.one()
    @always
    def few(): assert client.losses <= 2
    @eventually
    def loses(): return client.losses > 0
    @always_step
    def persists(): return client.losses == 0 or ("kept" in before(redis).data) == ("kept" in redis.data)
"""


class KeyExpiries(Case):
    def test_only_an_expiry_makes_two_holders(self) -> None:
        self.model(REDIS_LOCK)
        self.quorate("check model.py", 0, "beyond `Redis.one(expiries=)`")
        self.quorate("check model.py -p expiries=1", 1, "one-holder is violated", "lock expires early")

    def test_the_key_of_a_dead_client_expires_without_a_budget(self) -> None:
        self.model(REDIS_LOCK)
        self.quorate(f"check model.py {CRASH}", 0, "2 properties hold")

    def test_in_timed_mode_a_key_still_expires_on_time(self) -> None:
        self.model(REDIS_LOCK + "    timing(delay=2)")
        self.quorate("check model.py --property one-holder", 1, "one-holder is violated")

    def test_the_budget_bounds_a_loop_and_need_not_be_spent(self) -> None:
        for expiries, verdict in ((2, "holds"), (3, "violated")):
            self.model(REDIS_RENEWING.format(expiries=expiries))
            verdicts = self.verdicts("check model.py", 1)
            self.assertEqual([verdicts[it] for it in ("few", "loses", "persists")], [verdict, "violated", "holds"])


class Expiries(Case):
    def test_only_an_expiry_makes_two_leaders(self):
        self.model(LEADERS)
        self.quorate("check model.py", 0, "beyond `Etcd.one(expiries=)`")
        self.quorate("check model.py -p expiries=1", 1, "one-leader is violated", "expires before its renewal")

    def test_the_lease_of_a_dead_client_expires_without_a_budget(self):
        self.model(LEADERS)
        self.quorate(f"check model.py {CRASH}", 0, "2 properties hold")

    def test_in_timed_mode_a_lease_still_expires_on_time(self):
        self.model(LEADERS + "    timing(delay=1)")
        self.quorate("check model.py --property one-leader", 1, "one-leader is violated")

    def test_the_budget_bounds_a_loop_and_need_not_be_spent(self):
        for expiries, verdict in ((2, "holds"), (3, "violated")):
            self.model(RENEWING.format(expiries=expiries))
            verdicts = self.verdicts("check model.py", 1)
            self.assertEqual((verdicts["few"], verdicts["loses"]), (verdict, "violated"))

    def test_a_wrong_budget_is_an_error(self):
        self.model(RENEWING.format(expiries=-1))
        self.quorate("check model.py", 2, "`expiries` is a whole number from 0, not -1")
