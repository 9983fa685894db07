"""`trace check` keeps the faults that a node can tell from a delay."""

from support import Case


class NoticedFaults(Case):
    def test_a_fault_explains_a_timeout_that_cannot_be_early(self):
        self.model("""
            class Server(Node):
                def read(self):
                    return 1
            class Client(Node):
                has_given_up = False
                async def run(self):
                    try:
                        await wait_for(server.read(), 1)
                    except TimeoutError:
                        self.has_given_up = True
            server, client = Server.one(), Client.one()
        """)
        self.write("log.ndjson", '{"node": "client", "state": {"has_given_up": true}}\n')
        self.quorate("trace check --protocol model.py log.ndjson --timeouts 0", 1, "rejected")
        for fault in ("--loss 1", "--partitions 1"):
            with self.subTest(fault):
                self.quorate(f"trace check --protocol model.py log.ndjson --timeouts 0 {fault}", 0, "accepted")
