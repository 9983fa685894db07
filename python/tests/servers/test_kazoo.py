"""`stores.ZooKeeper` against kazoo on a real server. The same text of a client runs on both."""

import asyncio
import contextlib
import inspect
import logging
import math
import random
import select
import socket
import subprocess
import sys
import tempfile
import textwrap
import threading
import time
import types
from pathlib import Path

from kazoo import exceptions
from kazoo.client import KazooClient
from kazoo.protocol import states

sys.path[:0] = [str(Path(__file__).resolve().parents[up]) for up in (0, 1, 2)]

from daemons import free_port  # noqa: E402
from effort import case_count, seeds  # noqa: E402
from quorate import stores  # noqa: E402
from quorate.stores import _kazoo  # noqa: E402
from support import Case  # noqa: E402

JAVA = ["java", "-Xmx128m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-XX:-UsePerfData"]
SERVER = ["-cp", "/usr/share/java/zookeeper.jar", "org.apache.zookeeper.server.ZooKeeperServerMain", "zoo.cfg"]
CONFIG = "dataDir=./data\nclientPortAddress=127.0.0.1\nadmin.enableServer=false\nforceSync=no\npreAllocSize=1024\n"
CONFIG += "tickTime=100\nmaxSessionTimeout=60000\n"
SECONDS = 60
#: kazoo has a thread for each of these lists, so their order among each other means nothing.
CLIENT = """
def plain(value):
    if type(value).__name__ == "ZnodeStat":
        return value.version, value.cversion, value.numChildren, value.ephemeralOwner != 0
    if isinstance(value, list):
        return tuple(sorted(value))
    return tuple(map(plain, value)) if isinstance(value, tuple) else value

class Client(Node):
    results = states = events = ()
    done = False
    def changed(self, state):
        self.states += (state,)
    def once(self, state):
        self.states += (state,)
        return True
    def fired(self, event):
        self.events += (tuple(event),)
    async def run(self):
{body}
        self.done = True
"""
CALL = """try:
    result = plain(await zk.{})
except stores.ConnectionClosedError:
    result = "closed"
except stores.KazooException as error:
    result = type(error).__name__
self.results += (result,)"""
MODEL = """
zk = stores.ZooKeeper.one(expiries={expiries})
client = Client.one()
@{kind}
def ends_like_kazoo():
    return client.done and (client.results, client.states, client.events) == {seen!r}
"""


def call(text):
    return CALL.format(text)


class Relay:
    """Stands between a client and the server. It can hold back what the client sends."""

    def __init__(self, server):
        self.server = server
        self.listener = socket.create_server(("127.0.0.1", 0))
        self.passes = threading.Event()
        self.passes.set()
        self.link = None
        threading.Thread(target=self.serve, daemon=True).start()

    def serve(self):
        with contextlib.suppress(OSError):
            while True:
                self.link = self.listener.accept()[0]
                self.passes.wait()
                with self.link, socket.create_connection(self.server) as server, contextlib.suppress(OSError):
                    self.copy({self.link: server, server: self.link})

    def copy(self, peers):
        while data := (source := select.select(peers, [], [])[0][0]).recv(1 << 16):
            if self.passes.is_set() or source is not self.link:
                peers[source].sendall(data)


class Awaited:
    """kazoo behind `await`. `around` has a context manager for some paths, within which their call is sent."""

    def __init__(self, client, around):
        self.client = client
        self.around = around
        self.add_listener = client.add_listener
        self.remove_listener = client.remove_listener

    def session_id(self):
        return self.client.client_id[0]

    def __getattr__(self, name):
        async def method(*args, **named):
            if not args:
                with self.around.get(name, contextlib.nullcontext)():
                    return getattr(self.client, name)()
            with self.around.get(args[0], contextlib.nullcontext)():
                result = getattr(self.client, f"{name}_async")(*args, **named)
            return result.get(timeout=SECONDS)

        return method


class Kazoo(Case):
    @classmethod
    def setUpClass(cls):
        logging.getLogger("kazoo").setLevel(logging.CRITICAL)
        folder = tempfile.TemporaryDirectory()
        cls.addClassCleanup(folder.cleanup)
        with socket.create_server(("127.0.0.1", 0)) as free:
            cls.address = free.getsockname()
        Path(folder.name, "zoo.cfg").write_text(f"{CONFIG}clientPort={cls.address[1]}\n")
        server = subprocess.Popen(JAVA + SERVER, cwd=folder.name, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        cls.addClassCleanup(server.wait)
        cls.addClassCleanup(server.kill)

    def connect(self, port, timeout=SECONDS, **options):
        retry = {"max_tries": -1, "max_delay": 0.2}
        client = KazooClient(f"127.0.0.1:{port}", timeout=timeout, connection_retry=retry, **options)
        self.addCleanup(client.close)
        self.addCleanup(client.stop)
        client.start(SECONDS)
        return client

    def compare(self, lines, around=None, expiries=0, options=""):
        """Without a fault the model must always end as kazoo does, and with one in some run. Returns that end."""
        admin = self.connect(self.address[1])
        for name in set(admin.get_children("/")) - {"zookeeper"}:
            admin.delete(name, recursive=True)
        admin.stop()
        self.relay = Relay(self.address)
        self.addCleanup(self.relay.listener.close)
        self.client = self.connect(self.relay.listener.getsockname()[1])
        text = CLIENT.format(body=textwrap.indent("\n".join(lines), " " * 8))
        scope = {"Node": object, "stores": exceptions, "zk": Awaited(self.client, around or {})}
        exec(text, scope)
        real = scope["Client"]()
        asyncio.run(real.run())
        self.wait_until(lambda: self.client.connected)
        self.client.exists("/")
        delivered = threading.Event()
        self.client.handler.dispatch_callback(types.SimpleNamespace(func=delivered.set, args=()))
        self.assertTrue(delivered.wait(SECONDS))
        seen = real.results, real.states, real.events
        self.client.stop()
        tail = MODEL.format(expiries=expiries, kind="sometimes" if around else "no_deadlock", seen=seen)
        self.model(f"from quorate import stores\n{text}{tail}")
        self.quorate(f"check model.py --search full --threads 1 {options}", 0)
        return seen

    def test_the_model_has_the_real_order_of_children(self):
        client = self.connect(self.address[1])
        for name in "dcba":
            client.create(f"/order/{name}", makepath=True)
        names = client.get_children("/order")

        self.model(f"""
            from quorate import stores
            class Client(Node):
                names = None
                async def run(self):
                    for name in "dcba":
                        await zk.create(f"/order/{{name}}", makepath=True)
                    self.names = list(await zk.get_children("/order"))
            zk, client = stores.ZooKeeper.one(), Client.one()
            @sometimes
            def as_the_server(): return client.names == {names}
            @sometimes
            def reversed_too(): return client.names == {names[::-1]}
            """)
        self.quorate("check model.py", 0)

    def end_session(self):
        """As at an expiry, the server ends the session and closes its connection."""
        self.connect(self.address[1], client_id=self.client.client_id).stop()
        self.wait_until(lambda: self.client.state == "SUSPENDED")

    def test_a_session_ends_when_the_model_allows_it(self):
        """A busy machine only makes the real session look longer, which cannot fail this test."""
        observer = self.connect(self.address[1])
        relay = Relay(self.address)
        self.addCleanup(relay.listener.close)
        owner = self.connect(relay.listener.getsockname()[1], timeout=9)
        self.addCleanup(relay.passes.set)

        requested = time.monotonic()
        owner.create("/session", ephemeral=True)
        # The silence begins shortly before the first ping.
        time.sleep(2.4)
        relay.passes.clear()
        self.wait_until(lambda: not observer.exists("/session"))
        since_request = time.monotonic() - requested

        self.assertGreaterEqual(since_request, 9)
        self.copy("tests/cuts/session_end.py")
        seconds = min(math.ceil(since_request - 2.4), 9)
        self.quorate(f"check session_end.py -p seconds={seconds}", 1, "has-node is violated")

    def test_a_busy_client_gets_no_warning_before_its_session_ends(self):
        """Only a machine that stalls for two thirds of the timeout could make kazoo give up here."""
        observer = self.connect(self.address[1])
        relay = Relay(self.address)
        self.addCleanup(relay.listener.close)
        owner = self.connect(relay.listener.getsockname()[1], timeout=12)
        self.addCleanup(relay.passes.set)
        owner.create("/busy", ephemeral=True)

        relay.passes.clear()
        state = owner.state
        while observer.exists("/busy"):
            state = owner.state
            owner.exists_async("/busy")
            time.sleep(1)
        self.assertEqual(state, "CONNECTED")

    def test_errors_and_constants_are_those_of_kazoo(self):
        errors = [it for it in vars(_kazoo).values() if inspect.isclass(it) and issubclass(it, Exception)]
        self.assertIn(_kazoo.ConnectionLoss, errors)
        for error in errors:
            real = getattr(exceptions, error.__name__)
            self.assertEqual([it.__name__ for it in error.__bases__], [it.__name__ for it in real.__bases__])
        for kind in (stores.KazooState, stores.EventType):
            own, real = (
                {name: value for name, value in vars(it).items() if name.isupper()}
                for it in (kind, getattr(states, kind.__name__))
            )
            self.assertEqual(own, real)

    def test_random_calls_have_the_results_and_events_of_kazoo(self):
        calls = ["create({path}, {data}, ephemeral={rare}, sequence={other}, makepath={flag})", "create({path})"]
        calls += ["set({path}, {data}, {version})", "delete({path}, {version})", "ensure_path({path})"]
        calls += [f"{name}({{path}}, watch={{watch}})" for name in ("exists", "get", "get_children")]
        values = {
            "path": ["'/a'", "'/a/b'", "'/c'"],
            "data": [b"", b"x", b"\xff'\0"],
            "version": [-1, -1, 0, 1],
            "watch": [None, "self.fired"],
            "flag": [False, True],
            **dict.fromkeys(["rare", "other"], [False, False, False, True]),
        }
        for seed in seeds(case_count(3, 3)):
            chance = random.Random(seed)
            texts = [
                chance.choice(calls).format(**{key: chance.choice(it) for key, it in values.items()}) for _ in range(25)
            ]
            # The root of the server counts the children of earlier runs.
            texts = ["create('/top', b'')", *(text.replace("('/", "('/top/") for text in texts)]
            with self.subTest(seed=seed):
                self.compare(list(map(call, texts)))

    def test_stop_tells_listeners_and_fails_calls_until_start(self):
        texts = ["create('/a', b'x', ephemeral=True)", "stop()", "exists('/a')", "stop()", "start()", "exists('/a')"]
        for first, heard in [
            ("zk.add_listener(self.changed)", ("LOST", "CONNECTED")),
            ("zk.add_listener(self.once)", ("LOST",)),
            ("zk.add_listener(self.changed); zk.remove_listener(self.changed)", ()),
        ]:
            seen = self.compare([first, *map(call, texts)])
            self.assertEqual(seen, (("/a", None, "closed", None, None, None), heard, ()))

    def test_expiry_fails_the_open_call_and_then_the_next(self):
        @contextlib.contextmanager
        def expiring():
            self.relay.passes.clear()
            yield
            self.end_session()

        @contextlib.contextmanager
        def reconnecting():
            yield
            self.relay.passes.set()

        @contextlib.contextmanager
        def connected():
            self.wait_until(lambda: self.client.connected)
            yield

        texts = ["create('/a', ephemeral=True)", "exists('/b', watch=self.fired)", "get('/open')", "get('/next')"]
        lines = ["zk.add_listener(self.changed)", *map(call, [*texts, "exists('/a')"])]
        seen = self.compare(lines, {"/open": expiring, "/next": reconnecting, "/a": connected}, expiries=1)
        self.assertEqual(seen[0][2:], ("ConnectionLoss", "SessionExpiredError", None))
        self.assertEqual(seen[1:], (("SUSPENDED", "LOST", "CONNECTED"), (("NONE", "CONNECTING", None),)))

    def test_session_survives_a_lost_connection(self):
        @contextlib.contextmanager
        def breaking():
            self.relay.passes.clear()
            yield
            self.relay.link.shutdown(socket.SHUT_RDWR)
            self.wait_until(lambda: self.client.state == "SUSPENDED")
            self.relay.passes.set()

        texts = ["create('/a', b'x', ephemeral=True)", "get('/a', watch=self.fired)", "get('/open')", "get('/a')"]
        lines = ["zk.add_listener(self.changed)", *map(call, texts)]
        results, heard, _ = self.compare(lines, {"/open": breaking}, options="--partitions 1")
        self.assertEqual((results[2:], heard), (("ConnectionLoss", results[1]), ("SUSPENDED", "CONNECTED")))

    def test_a_suspended_client_has_no_id_and_its_stop_leaves_the_nodes(self):
        @contextlib.contextmanager
        def breaking():
            self.relay.passes.clear()
            yield
            self.relay.link.shutdown(socket.SHUT_RDWR)
            self.wait_until(lambda: self.client.state == "SUSPENDED")

        @contextlib.contextmanager
        def stopping():
            """An attempt to connect may be under way, and `stop` waits for its end."""
            stopped = threading.Event()

            def refuse():
                while not stopped.wait(0.05):
                    with contextlib.suppress(OSError):
                        self.relay.link.shutdown(socket.SHUT_RDWR)

            threading.Thread(target=refuse, daemon=True).start()
            yield
            stopped.set()

        @contextlib.contextmanager
        def starting():
            self.relay.listener.close()
            self.client.set_hosts(f"127.0.0.1:{self.address[1]}")
            yield

        read_id = "try:\n    zk.session_id()\nexcept TypeError:\n    self.results += ('no id',)"
        lines = [call("create('/a', ephemeral=True)"), call("get('/open')"), read_id]
        lines += map(call, ["stop()", "start()", "create('/a')"])
        around = {"/open": breaking, "stop": stopping, "start": starting}
        results, *_ = self.compare(lines, around, options="--loss 1")
        self.assertEqual(results, ("/a", "ConnectionLoss", "no id", None, None, "NodeExistsError"))

    def test_an_expired_client_fails_several_calls(self):
        is_over = threading.Event()

        @contextlib.contextmanager
        def expiring():
            """A listener runs in the thread that would connect again, and so holds that up."""
            self.client.add_listener(lambda state: state == "LOST" and is_over.wait(SECONDS))
            self.connect(self.address[1], client_id=self.client.client_id).stop()
            self.wait_until(lambda: self.client.state == "LOST")
            yield

        @contextlib.contextmanager
        def recovered():
            is_over.set()
            self.wait_until(lambda: self.client.connected)
            yield

        texts = ["exists('/a')", "exists('/first')", *["exists('/a')"] * 3, "exists('/last')"]
        results, *_ = self.compare(list(map(call, texts)), {"/first": expiring, "/last": recovered}, expiries=1)
        self.assertEqual(results, (None, *["SessionExpiredError"] * 4, None))

    def test_answers_overtake_the_callback_of_a_watch(self):
        is_over = threading.Event()

        @contextlib.contextmanager
        def busy():
            self.client.handler.dispatch_callback(types.SimpleNamespace(func=is_over.wait, args=(SECONDS,)))
            yield

        @contextlib.contextmanager
        def idle():
            is_over.set()
            yield

        lines = [*map(call, ["exists('/a', watch=self.fired)", "create('/a')", "delete('/a')"])]
        lines += ["self.results += (self.events,)", call("exists('/last')")]
        results, _, events = self.compare(lines, {"/a": busy, "/last": idle})
        self.assertEqual((results[3], len(events)), ((), 1))

    def test_the_order_of_children_is_one_of_the_model(self):
        lines = [call(f"create('/top/{name}', makepath=True)") for name in ("q", "b", "a", "z")]
        self.compare(
            [*lines, "self.results += (tuple(await zk.get_children('/top')),)"], {"/top": contextlib.nullcontext}
        )


class Gate:
    """Stands between an observer and its leader. It can hold back what the leader sends."""

    def __init__(self, leader_port):
        self.listener = socket.create_server(("127.0.0.1", 0))
        self.is_open = threading.Event()
        self.is_open.set()
        threading.Thread(target=self.serve, args=(leader_port,), daemon=True).start()

    def serve(self, leader_port):
        with contextlib.suppress(OSError):
            while True:
                observer = self.listener.accept()[0]
                with (
                    observer,
                    contextlib.suppress(OSError),
                    socket.create_connection(("127.0.0.1", leader_port)) as leader,
                ):
                    self.copy({observer: leader, leader: observer})

    def copy(self, peers):
        while data := (source := select.select(peers, [], [])[0][0]).recv(1 << 16):
            self.is_open.wait()
            peers[source].sendall(data)


class Ensemble(Case):
    def serve(self, number, members):
        """Starts a member, and returns a client of it."""
        folder, port = self.folder / f"member{number}", free_port()
        self.write(f"member{number}/data/myid", str(number))
        settings = "tickTime=2000\ninitLimit=60\nsyncLimit=60\nstandaloneEnabled=false\n"
        self.write(f"member{number}/zoo.cfg", f"{CONFIG}{settings}clientPort={port}\n{members}")
        command = [*JAVA, *SERVER[:2], "org.apache.zookeeper.server.quorum.QuorumPeerMain", "zoo.cfg"]
        server = subprocess.Popen(command, cwd=folder, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        self.addCleanup(server.wait)
        self.addCleanup(server.kill)

        client = KazooClient(f"127.0.0.1:{port}", timeout=SECONDS, connection_retry={"max_tries": -1, "max_delay": 0.2})
        self.addCleanup(client.close)
        self.addCleanup(client.stop)
        client.start(2 * SECONDS)
        return client

    def test_a_read_is_stale_until_sync(self):
        logging.getLogger("kazoo").setLevel(logging.CRITICAL)
        quorum_port, election_port = free_port(), free_port()
        gate = Gate(quorum_port)
        self.addCleanup(gate.listener.close)
        members = f"server.1=127.0.0.1:{{}}:{election_port}\nserver.2=127.0.0.1:{free_port()}:{free_port()}:observer\n"
        writer = self.serve(1, members.format(quorum_port))
        reader = self.serve(2, members.format(gate.listener.getsockname()[1]) + "peerType=observer\n")
        self.addCleanup(gate.is_open.set)

        gate.is_open.clear()
        writer.create("/config")
        before = bool(reader.exists("/config"))
        gate.is_open.set()
        reader.sync("/config")
        seen = before, bool(reader.exists("/config"))
        self.assertEqual(seen, (False, True))

        self.model(f"""
            from quorate import stores
            class Writer(Node):
                async def run(self):
                    await zk.create("/config")
                    send(reader.look())
            class Reader(Node):
                seen = None
                async def look(self):
                    before = bool(await zk.exists("/config"))
                    await zk.sync("/config")
                    self.seen = before, bool(await zk.exists("/config"))
            zk, _, reader = stores.ZooKeeper.one(), Writer.one(), Reader.one()
            @sometimes
            def ends_like_kazoo():
                return reader.seen == {seen}
            """)
        self.quorate("check model.py", 0)
