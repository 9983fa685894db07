"""`stores.Queue` is a standard queue of SQS, unless the model says that it is a FIFO queue."""

from support import StoreCase

TIMED = "timing(delay=0)"


class Queues(StoreCase):
    def check(self, options: str, body: str, code: int, *texts: str, head: str = TIMED) -> None:
        self.script(f"stores.Queue.one({options})", body, head)
        self.quorate("check model.py", code, *texts)

    def test_only_a_fifo_queue_keeps_the_order(self) -> None:
        body = 'assert await store.receive() == (1, "first")'
        self.check('messages=["first", "second"]', body, 1, "message 2 overtakes the older ones")
        self.check('messages=["first", "second"], fifo=True', body, 0)

    def test_a_fifo_queue_delivers_nothing_while_its_oldest_message_is_hidden(self) -> None:
        body = """
            number, _ = await store.receive()
            assert await store.receive(wait=False) is None
            await store.ack(number)
            assert await store.receive() == (2, "second")
            """
        self.check('messages=["first", "second"], fifo=True', body, 0)

    def test_a_message_can_come_while_it_is_hidden_and_after_its_acknowledgement(self) -> None:
        for between in ("pass", "await store.ack(1)"):
            body = f"await store.receive()\n{between}\nassert await store.receive(wait=False) is None"
            with self.subTest(between):
                self.check('messages=["job"]', body, 1, "a duplicate of message 1 appears")
                self.check('messages=["job"], duplicates=0', body, 0, "`Queue.one(duplicates=0)`")
                self.check('messages=["job"], fifo=True', body, 0)

    def test_the_budget_counts_the_duplicates_and_none_has_to_happen(self) -> None:
        body = """
            count = 0
            while await store.receive(wait=False):
                count += await store.ack(1)
            assert count <= 2
            """
        self.check('messages=["job"]', body, 1, head="")
        self.check('messages=["job"], duplicates=1', body, 0, head="")
        self.check('messages=["job"], duplicates=2', body, 1, head="")
        body = "await store.receive()\nawait store.ack(1)\nawait store.receive()"
        self.check('messages=["job"]', body, 1, "ends is violated", head="")

    def test_a_property_does_not_see_the_duplicate_of_an_acknowledged_message(self) -> None:
        body = "await store.receive()\nawait store.ack(1)\nself.done = True\nawait store.receive(wait=False)"
        tail = "@always\ndef drained():\n    return not client.done or not store.messages"
        self.script('stores.Queue.one(messages=["job"])', body, tail=tail)
        self.quorate("check model.py", 0)

    def test_short_polls_can_miss_any_number_of_times_but_not_forever(self) -> None:
        body = "assert any([await store.receive(wait=False) for _ in range(4)])"
        self.check('messages=["job"]', body, 1, "the short poll of client finds nothing")

        body = "while not await store.receive(wait=False):\n    pass"
        tail = "@eventually\ndef gets_it():\n    return client.done"
        self.script('stores.Queue.one(messages=["job"])', body, tail=tail)
        self.quorate("check model.py", 0)

    def test_no_result_says_whether_a_message_was_there(self) -> None:
        self.check("", "assert await store.ack(1) and await store.nack(1) and await store.extend(1, 5)", 0)

    def test_any_waiting_consumer_can_get_a_message(self) -> None:
        self.model("""
            from quorate import stores
            timing(delay=0)
            class Consumer(Node):
                got = False
                async def run(self):
                    await sleep(self.me.index)
                    number, self.got = await queue.receive()
                    await queue.ack(number)
            class Producer(Node):
                async def run(self):
                    await sleep(2)
                    await queue.put(True)
            queue, consumers, _ = stores.Queue.one(duplicates=0), Consumer.many(2), Producer.one()
            @always
            def longest_wait_wins():
                return not consumers[1].got
            """)
        self.quorate("check model.py", 1, "consumer1 overtakes the other waiting consumers")

    def test_a_wrong_option_is_refused(self) -> None:
        self.check("duplicates=-1", "pass", 2, "`duplicates` is a whole number from 0")
        self.check('fifo="yes"', "pass", 2, "`fifo` is True or False")
