"""Runs on Redis: a repeated call, a late write, a lost `multi`, an expiry, and a restart from a snapshot."""

from quorate import Node, always, param, stores

way = param("way", "repeat", options=["repeat", "late", "watch", "expiry", "restart"])


class Client(Node):
    has_failed = False
    is_done = False

    async def run(self):
        try:
            if way == "expiry":
                self.is_done = bool(await redis.set("lock", self.me, nx=True, ex=5))
            elif way == "watch":
                watch = await redis.watch("n")
                await redis.multi(watch, ("set", "n", 1))
            else:
                await redis.incr("n")
                self.is_done = True
        except stores.WatchError:
            self.has_failed = True
        except ConnectionError:
            if way == "late":
                self.has_failed = await redis.get("n") == 0


redis = stores.Redis.one(data={"n": 0}, retries=0 if way == "late" else 10)
first = Client.one(name="first")
second = Client.one(name="second") if way == "expiry" else None


@always
def as_it_seems():
    if way == "expiry":
        assert not (first.is_done and second.is_done)
    elif redis.up:
        assert redis.get("n") <= (0 if first.has_failed else 1)
        assert redis.get("n") >= first.is_done
