"""The ready-made stores in Rust. `test_store_law.py` compares them with those in Python."""

from support import Case

TIMED = """--timing '{mode="timed",tick_ms=500,delay=0}'"""


class ReadyMade(Case):
    def setUp(self):
        super().setUp()
        # The searches are small, so optimising would take longer than it saves.
        self.env["RUSTFLAGS"] = "-Copt-level=0"

    def test_each_store_has_the_runs_of_its_server(self):
        model = self.copy("tests/laws/ready_made.rs")
        for case, options, text in (
            ("late-commit", "--loss 1", "late COMMIT of client arrives"),
            ("late-commit", "--crashes 1,client --property at-most-once", "t[1]"),
            ("snapshot", "", "right is violated"),
            ("stale-read", "", "other.is_wrong = true"),
            ("lease", TIMED, "right is violated"),
        ):
            with self.subTest(case):
                self.quorate(f"check {model} -p case={case} {options}", 1, text)
                self.quorate(f"check {model} -p case={case} {options} -p fixed=true", 0)

        for case in ("session --crashes 1,client", "script", "subscription", "abandon", "close"):
            with self.subTest(case):
                self.quorate(f"check {model} -p case={case}", 0)
        self.quorate(f"check {model} -p case=busy", 2, "use another connection with `call_on`")
        self.quorate(f"check {model} -p case=wrong-store", 2, "which is a `stores::Redis`")

    def test_a_client_that_gives_up_follows_its_crate(self):
        model = self.copy("tests/laws/giving_up.rs")
        any_delay = """--timing '{mode="timed",tick_ms=500}'"""
        for options, code, text in (
            (f"one {TIMED} --property no-timeout", 0, ""),
            (f"one {any_delay} --property no-timeout", 1, "times out"),
            ("two --pauses 1 --property one-timeout", 1, "times out"),
            ("again --pauses 2 --property one-timeout", 1, "times out"),
            ("long-pop", 2, "timeout_ms(None)"),
            (f"behind {TIMED} --property no-write", 1, "SET k 1"),
            (f"closed-pop {TIMED} --property right", 0, ""),
            (f"lock {TIMED} --property no-timeout", 1, "times out"),
            ("transaction --crashes 1,db --property no-write", 0, ""),
            ("tree --loss 1 --property right", 0, "restores its watches"),
            ("bad-path", 2, "rejects the path"),
        ):
            with self.subTest(options):
                self.quorate(f"check {model} -p case={options}", code, text)

    def test_a_role_around_a_plain_store_does_not_pass_without_the_runs_that_it_lacks(self):
        model = self.copy("tests/laws/by_hand.rs")
        for store, options in (("ZooKeeper", ""), ("Etcd", TIMED), ("Queue", ""), ("Sql", "--loss 1"), ("Bucket", "")):
            with self.subTest(store):
                check = f"check {model} -p store={store.lower()}"
                self.quorate(f"{check} {options}", 3, f"`role server: stores::{store};`")
                self.quorate(f"{check} {options} --allow kinder-store", 0)
                self.quorate(f"{check} {options} -p is_stated=true", 0, "assumes")
                if options:
                    self.quorate(check, 0)

        self.assertNotIn("unconfirmed", self.quorate(f"check {model} -p store=write --loss 1", 3, "stores::Sql"))

    def test_a_mistake_in_the_role_of_a_store_says_what_to_write(self):
        for declaration, text in (
            ("role redis: stores::Reddis;", "did you mean `Redis`?"),
            ("role redis: stores::Redis { n: u8 }", "expected `;`, or options"),
            ("role redis: stores::Redis; enum Timer { Store }", "adds `Timer::Store` itself"),
            ("role redis: stores::Redis; storage u8;", "use `saved` fields"),
        ):
            with self.subTest(declaration):
                self.write("model.rs", f"quorate::protocol! {{ protocol Model; {declaration} }}")
                self.quorate("check model.rs", 2, text)
