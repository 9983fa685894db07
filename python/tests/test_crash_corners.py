"""Corners of crashes and connections, in which a rule could lose a real run, or add one that cannot happen."""

from support import Case

PIPELINE = """
class Client(Node):
    def start(self):
        send(server.data())
        send(server.commit())
class Server(Node):
    has_data, is_committed = False, False
    def data(self): self.has_data = True
    def commit(self): self.is_committed = True
client, server = Client.one(), Server.one()
connect(client, server)
@always
def in_order(): return server.has_data or not server.is_committed
"""


class Corners(Case):
    def test_late_requests_of_one_connection_keep_their_order(self):
        self.model(PIPELINE)
        for fault in ["--loss 1", "--crashes 1,client,forever"]:
            self.quorate(f"check model.py --network fifo {fault}", 0)
        self.quorate("check model.py --loss 1", 1)

    def test_reliable_links_keep_a_send_that_follows_a_fact(self):
        self.model("""
            network("unordered", reliable_links=True)
            class Count(History):
                total = 0
                def add(self): self.total += 1
            count = Count()
            class Service(Node):
                is_saved = durable(False)
                @action(when=lambda self: not self.is_saved)
                def place(self):
                    self.is_saved = True; self.save(); count.add(); send(broker.publish())
            class Broker(Node):
                has_event = False
                def publish(self): self.has_event = True
            service, broker = Service.one(), Broker.one()
            @no_deadlock
            def published(): return broker.has_event
        """)
        self.quorate("check model.py --crashes 1,service", 0)
        self.quorate("simulate model.py --crashes 1,service --walks 300 --seed 1", 0)
        self.quorate("check model.py --crashes 1,service,within_steps=messages", 1)

    def test_a_node_that_has_taken_a_step_has_sent_its_first_messages(self):
        self.model("""
            class Sender(Node):
                def start(self):
                    send(far.hello())
                    send(near.ping())
                def pong(self): send(near.go())
            class Far(Node):
                has_heard = False
                def hello(self): self.has_heard = True
            class Near(Node):
                is_pinged, goes = False, False
                def ping(self): self.is_pinged = True; send(sender.pong())
                def go(self): self.goes = True
            sender, far, near = Sender.one(), Far.one(), Near.one()
            @no_deadlock
            def after_a_ping(): return far.has_heard or not near.is_pinged
            @no_deadlock
            def after_a_step(): return far.has_heard or not near.goes
        """)
        verdicts = self.verdicts("check model.py --crashes 1,sender,forever", 1)
        self.assertEqual((verdicts["after-a-ping"], verdicts["after-a-step"]), ("violated", "holds"))

    def test_a_crash_within_a_first_start_closes_the_connections(self):
        self.model("""
            class Client(Node):
                is_done = False
                async def run(self):
                    try: await server.get()
                    except ConnectionError: pass
                    self.is_done = True
            class Server(Node):
                first, second = durable(0), durable(0)
                def start(self):
                    self.first = 1; self.save(); self.second = 1; self.save()
                def get(self): return self.first
            client, server = Client.one(), Server.one()
            connect(client, server)
            @eventually
            def ends(): return client.is_done
        """)
        self.quorate("check model.py --crashes 1,server,forever", 0)

    def test_a_lost_message_can_keep_an_exception_from_being_received(self):
        self.model("""
            class Worker(Node):
                job, has_caught = None, False
                async def _fail(self):
                    await sleep()
                    raise KeyError
                def start(self):
                    self.job = spawn(self._fail()); send(echo.ping())
                async def pong(self):
                    try: await self.job
                    except KeyError: self.has_caught = True
            class Echo(Node):
                def ping(self): send(worker.pong())
            worker, echo = Worker.one(), Echo.one()
            @sometimes
            def caught(): return worker.has_caught
        """)
        self.quorate("check model.py", 0)
        self.quorate("check model.py --crashes 1,echo", 3, "never receives the exception")

    def test_a_message_with_a_least_delay_is_a_step(self):
        self.model("""
            class Caller(Node):
                def start(self): send(echo.ping())
            class Echo(Node):
                def ping(self): send(echo.pong())
                def pong(self): pass
            caller, echo = Caller.one(), Echo.one()
            @always
            def few(): return len(in_flight()) <= 1
        """)
        self.quorate("""check model.py --timing '{mode="timed",delay={at_least=1,at_most=2}}'""", 0)
