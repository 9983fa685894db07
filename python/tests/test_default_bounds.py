"""No property holds up to a bound or a tick that quorate has chosen, and all properties have the same free timeouts."""

import re

from support import Case, long

HOLDS, VIOLATED, UNDECIDED = 0, 1, 3

# Each request that arrives takes a seat, and the client repeats it until it is answered.
SEATS = """
    class Office(Node):
        sold = 0
        def sell(self): self.sold += 1
    class Buyer(Node):
        async def run(self):
            while True:
                try: return await wait_for(office.sell(), 1)
                except TimeoutError: pass
    office, buyer = Office.one(), Buyer.one()
    {timing}
    @always
    def not_oversold(): assert office.sold <= {seats}
    """

SHIFT = """
    timing({timing})
    class Guard(Node):
        left = 0
        async def run(self):
            await sleep(0, at_most={length})
            self.left = {clock}()
    guard = Guard.one()
    @always
    def leaves_well(): assert {condition}
    """

# The rival keeps taking the room, so the guest may be refused until its deadline.
ROOM = """
    class Room(Node):
        guest = None
        def enter(self):
            self.guest = self.guest or self.sender
            return self.guest == self.sender
        def leave(self): self.guest = None
    class Rival(Node):
        async def run(self):
            {rounds}:
                if await room.enter(): await room.leave()
    class Guest(Node):
        has_left = False
        async def run(self):
            try:
                async with timeout(3):
                    while not await room.enter(): pass
            except TimeoutError:
                self.has_left = True
    room, rival, guest = Room.one(), Rival.one(), Guest.one()
    timing(timeouts=0)
    @always
    def stays(): assert not guest.has_left
    """
ENTERS = """
    @eventually
    def enters(): return room.guest == guest
    """


class DefaultBounds(Case):
    def assert_violation_replays(self, options: str, *texts: str) -> None:
        printed = self.quorate(f"check model.py {options} --output text --output json=report.json", VIOLATED, *texts)
        self.quorate("replay report.json --load model.py", 0, "confirmed")
        stored = re.search(r"explore (\S+)", printed)
        assert stored
        self.quorate(f"replay {stored[1]} --load model.py", 0, "confirmed")


class AbandonedCalls(DefaultBounds):
    def test_a_violation_beyond_the_default_is_found(self) -> None:
        self.model(SEATS.format(timing="", seats=5))
        self.assert_violation_replays("--partitions 1", "not-oversold is violated")

    def test_a_bound_that_the_user_has_chosen_is_named(self) -> None:
        self.model(SEATS.format(timing="timing(late=2)", seats=5))
        self.quorate("check model.py --partitions 1", HOLDS, "holds up to a bound", "over 2 abandoned ones")
        self.model(SEATS.format(timing="", seats=5))
        self.quorate("check model.py --partitions 1 --allow bound-reached", HOLDS, "holds up to a bound")

    def test_a_higher_bound_that_no_run_reaches_proves_the_property(self) -> None:
        self.model(SEATS.format(timing="timing(timeouts=4)", seats=5))
        self.assertNotIn("bound", self.quorate("check model.py", HOLDS, "holds in every run"))

    def test_requests_that_never_take_effect_need_no_bound(self) -> None:
        self.model(SEATS.format(timing="timing(delay=0)", seats=3))
        printed = self.quorate("check model.py --crashes '{total=1,of=[\"office\"],restart=false}'", HOLDS)
        self.assertNotIn("bound", printed)

    def test_a_bound_that_runs_always_reach_leaves_an_invariant_undecided(self) -> None:
        self.model(SEATS.format(timing="", seats=1000))
        self.quorate("check model.py --partitions 1 --max-states 3000", UNDECIDED, "write `timing(late=2)`")


class Ticks(DefaultBounds):
    def test_one_second_of_a_long_sleep_is_found(self) -> None:
        self.model(SHIFT.format(timing="delay=0, horizon=200", length=200, clock="now", condition="guard.left != 177"))
        self.assert_violation_replays("", "ticks of 1000 ms")

    def test_times_that_no_search_has_leave_an_invariant_undecided(self) -> None:
        # With a tick of a second, a message would take more than 255 ticks.
        shift = {"length": 600, "clock": "now", "condition": "guard.left != 177"}
        self.model(SHIFT.format(timing="delay=600, horizon=600", **shift))
        self.quorate("check model.py", UNDECIDED, "add `tick=300` to `timing`")
        self.quorate("check model.py --allow bound-reached", HOLDS, "in steps of 300000 ms")
        self.quorate("check model.py --timing '{mode=\"timed\",tick_ms=300000}'", HOLDS, "with time in steps of")
        self.model(SHIFT.format(timing="delay=600, horizon=600, tick=300", **shift))
        self.quorate("check model.py", HOLDS, "in steps of 300000 ms")

    def test_a_search_with_the_exact_tick_proves_the_property(self) -> None:
        self.model(SHIFT.format(timing="delay=0, horizon=20", length=20, clock="now", condition="guard.left <= 20"))
        self.assertNotIn("steps of", self.quorate("check model.py", HOLDS, "holds in every run"))

    @long
    def test_milliseconds_that_no_search_has_leave_an_invariant_undecided(self) -> None:
        self.model(SHIFT.format(timing="delay=0, horizon=20", length=20, clock="now_ms", condition="guard.left != 7"))
        self.quorate("check model.py", UNDECIDED, "add `tick=0.1` to `timing`")


class StarvedTimeouts(DefaultBounds):
    def test_an_invariant_is_checked_after_a_starved_timeout(self) -> None:
        self.model(ROOM.format(rounds="while True"))
        self.assert_violation_replays("", "stays is violated")
        self.quorate("check model.py --search decoupled", VIOLATED, "stays is violated")

    def test_the_selected_properties_change_no_verdict(self) -> None:
        self.model(ROOM.format(rounds="while True") + ENTERS)
        self.quorate("check model.py", VIOLATED, "stays and enters are violated")
        for name in "stays", "enters":
            self.quorate(f"check model.py --property {name}", VIOLATED, f"{name} is violated")

    def test_a_rival_that_ends_starves_no_timer(self) -> None:
        self.model(ROOM.format(rounds="for _ in range(2)") + ENTERS)
        self.quorate("check model.py", HOLDS, "2 properties hold in every run")

    def test_the_resend_search_proves_nothing_about_a_loop_within_a_timeout(self) -> None:
        self.model(ROOM.format(rounds="while True"))
        self.quorate("check model.py --search resend", UNDECIDED, "a loop repeats calls within one timeout")
