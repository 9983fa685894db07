"""A limit on time and a signal end every search within a level, and within the steps of one state."""

import shutil
import signal
import subprocess

from support import Case, long

# While the file `slow` exists, the steps of the second state take far longer than any test may.
MODEL = """
    import os
    import select

    class Picker(Node):
        seed = 0

        def start(self):
            self.choose(self.begin, [1, 2])

        def begin(self, seed):
            self.seed = seed
            self.choose(self.pick, range(3, 600))

        def pick(self, seed):
            work("handler")
            self.seed = seed

    def work(where):
        if where == slow and os.access("slow", os.F_OK):
            os.utime("slow", (0, 0))
            select.select([], [], [], tenths / 10)

    slow = "property" if param("judge", False) else "handler"
    tenths = 700 if param("blocks", False) else 2
    picker = Picker.one()

    @sometimes
    def begun():
        return picker.seed == 2

    @always
    def small():
        if picker.seed > 2:
            work("property")
        return picker.seed < 599
"""


class Limits(Case):
    def setUp(self):
        super().setUp()
        self.model(MODEL)
        self.slow = self.write("slow", "")

    def assert_resumes(self, check):
        self.slow.unlink()
        resumed = self.report(f"{check} --resume saved", 1)
        self.assertEqual(resumed["statistics"]["widths"], [1, 2, 597])
        self.slow.touch()

    def cut_in_slow_work(self, check):
        """What a check prints whose time ends in the slow work. A busy machine needs a longer limit to get there."""
        for seconds in [2, 8, 32]:
            self.slow.touch()
            shutil.rmtree(self.folder / "saved", ignore_errors=True)
            printed = self.quorate(f"{check} --max-time {seconds}s", 3, "the limit on time was reached")
            if self.slow.stat().st_mtime == 0:
                return " ".join(printed.split())
        self.fail(printed)

    def test_the_limit_on_time_ends_each_search(self):
        for search in ["auto", "reduced", "commuting", "walks"]:
            with self.subTest(search):
                self.cut_in_slow_work(f"check model.py --search {search}")

    @long
    def test_a_level_that_was_not_evaluated_is_not_reported_as_clear(self):
        check = "check model.py -p judge=true"
        self.assertIn("no violation in the first 1 step", self.cut_in_slow_work(f"{check} --checkpoint saved"))
        self.assert_resumes(check)

    @long
    def test_a_signal_keeps_the_results_and_a_checkpoint(self):
        for number, check in [(signal.SIGINT, "check model.py"), (signal.SIGTERM, "check model.py -p blocks=true")]:
            with self.subTest(check):
                process = self.start(f"{check} --checkpoint saved", stdout=subprocess.PIPE, stderr=subprocess.DEVNULL)
                self.wait_until(lambda: self.slow.stat().st_mtime == 0)
                process.send_signal(number)
                self.assertEqual(process.wait(60), 130)
                self.assertIn("reachable in 1 step", process.stdout.read())
                self.assert_resumes(check)


class WideChoices(Case):
    def test_a_wide_choice_adds_little_to_the_state_of_its_node(self):
        self.model("""
            from quorate._tasks.waits import current_loop
            class Picker(Node):
                size = 0
                def start(self):
                    self.choose(self.pick, range(300))
                    self.size = len(repr(current_loop().choices["pick"].json))
                def pick(self, option): pass
            picker = Picker.one()
            @always
            def small(): return 0 < picker.size < 100
        """)
        self.quorate("check model.py", 0)

    def test_a_repeated_choice_is_the_open_one_at_any_width(self):
        self.model("""
            class Picker(Node):
                picks = 0
                def start(self):
                    self.choose(self.pick, [(it, peer) for it in range(width)])
                    self.choose(self.pick, [(it + shift, peer) for it in reversed(range(width))] * 2)
                def pick(self, option): self.picks += 1
            class Other(Node):
                pass
            width, shift = param("width", 1, 1, 100), param("shift", 0, 0, 1)
            picker, other = Picker.one(), Other.one()
            peer = other if param("names_node", False) else None
            @always
            def once(): return picker.picks <= 1
        """)
        for width in (64, 65):
            for names_node in ("false", "true"):
                check = f"check model.py -p width={width} -p names_node={names_node}"
                self.quorate(check, 0)
                self.quorate(f"{check} -p shift=1", 1, "violated in 2 steps")

    def test_the_order_of_attributes_makes_no_other_choice(self):
        self.model("""
            class Job:
                def __init__(self, size): self.size, self.is_done = size, False
            class Picker(Node):
                picks = 0
                def start(self):
                    self.offer()
                    self.set_timer(self.offer)
                def offer(self):
                    if self.picks == 0:
                        self.choose(self.pick, [Job(size) for size in range(width)])
                def pick(self, job): self.picks += 1
            width = param("width", 1, 1, 100)
            picker = Picker.one()
            @always
            def once(): return picker.picks <= 1
        """)
        for width in (2, 65):
            self.quorate(f"check model.py -p width={width}", 0)


class Lengths(Case):
    def test_a_search_that_has_presumed_an_answer_rules_out_no_shorter_run(self):
        # The call can time out in the second step. With many rounds, the first search does not look far enough ahead.
        self.model("""
            class Server(Node):
                async def read(self):
                    await until(lambda: False)
            class Client(Node):
                has_given_up = False
                async def run(self):
                    try:
                        await wait_for(server.read(), 1)
                    except TimeoutError:
                        self.has_given_up = True
            class Sleeper(Node):
                async def run(self):
                    for _ in range(rounds):
                        await sleep(1)
            rounds = param("rounds", 20)
            server, client, sleepers = Server.one(), Client.one(), Sleeper.many(2)
            @always
            def waits():
                return not client.has_given_up
        """)
        check = "check model.py --timeouts 0 --search full"
        self.assertNotIn("a shorter run", self.quorate(f"{check} -p rounds=2", 1, "violated in 2 steps"))
        self.quorate(f"{check} -p rounds=2 --max-depth 1", 3, "no violation in the first 1 step")

        self.quorate(check, 1, "a shorter run may exist")
        self.assertNotIn("no violation in the first", self.quorate(f"{check} --max-depth 8", 3))


class Explanations(Case):
    def test_the_point_of_no_return_costs_few_calls_after_a_short_search(self):
        self.model("""
            class Counter(Node):
                n = 0
                def start(self): self.set_timer(self.count)
                def count(self):
                    print("called")
                    self.n += 1
                    self.set_timer(self.count)
            class Fuse(Node):
                is_blown = False
                def start(self): self.set_timer(self.blow)
                def blow(self): self.is_blown = True
            counter, fuse = Counter.one(), Fuse.one()
            @always
            def intact(): assert not fuse.is_blown
        """)
        self.env["QUORATE_PRINT"] = "all"
        process = self.start("check model.py --threads 1", stdout=-1, stderr=-1)
        self.assertLess(process.communicate()[1].count("called"), 500)
        self.assertEqual(process.returncode, 1)

    def test_the_point_of_no_return_does_not_fill_the_memory_with_resent_messages(self):
        self.model("""
            class Server(Node):
                total = 0
                def add(self): self.total += 1
            class Client(Node):
                def start(self): self.resend()
                def resend(self):
                    send(server.add())
                    self.set_timer(self.resend)
            server, clients = Server.one(), Client.many(2)
            @always
            def counted_once(): assert server.total <= 2
        """)
        reports = [self.report(f"check model.py --search full --memory {memory}", 1) for memory in ("512M", "1G")]
        smaller, larger = (report["properties"][0]["trace"]["no_return"]["unknown"] for report in reports)
        self.assertEqual(smaller, larger)
