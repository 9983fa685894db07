"""Random clients that retry a call until it is answered, and a server whose value shows how many copies have arrived.

Suppose that the server adds 1 for each request, and is down while the client retries. After its restart the value can
reach the cap, but only in a run with several abandoned calls. So `-p late=1` hides a violation that `-p late=3` shows.
"""

from random import Random
from textwrap import indent

CAP = 4
"""The largest value of the server."""
TIMEOUTS_MAX = 3
"""A client counts its timeouts up to this number."""

_SERVER = """
class Server(Node):
    value = durable(0)
    def _store(self, value):
        self.value = min(value, {cap})
        {save}
        return self.value
    def read(self): return self.value
    def put(self, value): return self._store(value)
    def add(self): return self._store(self.value + 1)
    def compare_and_set(self, old, new): return self._store(new) if self.value == old else self.value
    async def add_later(self):
        await sleep(1)
        return self._store(self.value + 1)
"""
_STORE = """
from quorate import stores
class Server(stores.Redis):
    def _value(self): return self.get("value") or 0
    def _store(self, value):
        self.set("value", min(value, {cap}))
        return self._value()
    def put(self, value): return self._store(value)
    def add(self): return self._store(self._value() + 1)
    def compare_and_set(self, old, new): return self._store(new) if self._value() == old else self._value()
"""
"""The same server as scripts of Redis, whose steps quorate takes itself."""
_CLIENT = """
class Client{k}(Node):
    done = False
    timeouts = 0
    async def run(self):
        while True:
            try:
{attempt}
            except TimeoutError:
{after_timeout}
                continue
{after_answer}
            self.done = True
            return
"""
_PROPERTIES = """
def all_done(): return all(client.done for client in clients)
@eventually
def finishes(): return all_done()
@no_deadlock
def is_never_stuck(): return all_done()
@always_possible
def can_finish(): return all_done()
@eventually_always
def ends_below_cap(): return server.value < {cap}
@always_possible
def can_end_below_cap(): return all_done() and server.value < {cap}
@leads_to(when=lambda: server.value > 1)
def finishes_after_copies(): return all_done()
@always_step
def rests_when_done(): assert not all(before(it).done for it in clients) or server.value == before(server).value
"""
_LIMITS = """
@always
def value_below_{limit}(): assert server.value < {limit}
@always
def timeouts_below_{limit}(): assert sum(client.timeouts for client in clients) < {limit}
"""

_ADD = "answer = await wait_for(server.add(), 5)"
_READ = "seen = await wait_for(server.read(), 5)"
_ATTEMPTS = (
    _ADD,
    _ADD,
    "answer = await wait_for(server.put({own}), 5)",
    "answer = await wait_for(server.compare_and_set(0, {own}), 5)",
    "answer = await wait_for(server.add_later(), 5)",
    f"{_READ}\nanswer = await wait_for(server.compare_and_set(seen, seen + 1), 5)",
    f"{_READ}\nanswer = seen or await wait_for(server.add(), 5)",
)
_OF_STORE = (
    ("server.add_later()", 'server.setnx("value", 1)'),
    ("server.read()", 'server.incr("value", 0)'),
    ("server.value", 'server.data.get("value", 0)'),
    ("before(server).value", 'before(server).data.get("value", 0)'),
)
"""What clients and properties write instead, if the server is a store. Two calls become plain commands."""
_COUNT = f"self.timeouts = min(self.timeouts + 1, {TIMEOUTS_MAX})"
_AFTER_TIMEOUT = ("pass", "await sleep(1)", _COUNT, f"{_COUNT}\nawait sleep(1)")
_AFTER_ANSWER = (
    "pass",
    "pass",
    "if answer > 2: return",
    f"if answer == {CAP}: return",
    f"if answer == {CAP}: continue",
    "if answer < 2: continue",
)

_CRASHES = (
    '{"total": 1, "of": server}',
    '{"total": 1, "of": server, "in_flight": "lost"}',
    '{"total": 1, "of": server, "restart": False}',
    "1",
)
_FAULTS_OF_ONE = (
    ("crashes={crashes}", 0),
    ("crashes={crashes}", 1),
    ("crashes={crashes}, loss=1", 0),
    ("partitions=1", 0),
    ("loss=1", 2),
    ("", 3),
    ("", "unlimited"),
)
"""The arguments of `faults`, each with a budget of early timeouts."""
_FAULTS_OF_TWO = (("crashes={crashes}", 0), ("loss=1", 1), ("", 2))
"""Two clients have far more states, so they get fewer faults."""


def _client(random: Random, k: int) -> str:
    return _CLIENT.format(
        k=k,
        attempt=indent(random.choice(_ATTEMPTS).format(own=k + 1), " " * 16),
        after_timeout=indent(random.choice(_AFTER_TIMEOUT), " " * 16),
        after_answer=indent(random.choice(_AFTER_ANSWER), " " * 12),
    )


def retriers(random: Random, has_store: bool) -> str:
    """A whole file, without its import. Its parameter `late` is the bound on abandoned calls."""
    client_count = random.choice([1, 1, 1, 2])
    faults, timeouts = random.choice(_FAULTS_OF_ONE if client_count == 1 else _FAULTS_OF_TWO)
    clients = ", ".join(f"Client{k}.one(name='client{'ab'[k]}')" for k in range(client_count))

    is_saved = random.choice([True, True, False])
    if has_store:
        server, options = _STORE.format(cap=CAP), f"durability={'always' if is_saved else 'none'!r}"
    else:
        server, options = _SERVER.format(save="self.save()" if is_saved else "pass", cap=CAP), ""

    parts = [
        f'timing(late=param("late", 1), timeouts={timeouts!r})',
        server,
        *(_client(random, k) for k in range(client_count)),
        f"server, clients = Server.one({options}), [{clients}]",
        f"faults({faults.format(crashes=random.choice(_CRASHES))})",
        _PROPERTIES.format(cap=CAP),
        *(_LIMITS.format(limit=limit) for limit in range(2, CAP + 1)),
    ]
    source = "\n".join(parts)
    for own, of_store in _OF_STORE if has_store else ():
        source = source.replace(own, of_store)
    return source
