"""An action with `over` must run, and may take the same arguments every time."""

from support import Case

DIE = """
{top}
class Player(Node):
    face, throws = 1, 0
    @action(when=lambda self: self.face != 6, over=lambda self: {faces}, fair={fair})
    {kind} throw(self, face):
        self.face, self.throws = face, (self.throws + 1) % {period}
player = Player.one()
@eventually
def wins(): return player.face == 6
"""


class Actions(Case):
    def die(self, **changes: object) -> None:
        self.model(DIE.format(**{"top": "", "faces": "[1, 6]", "fair": True, "kind": "def", "period": 2, **changes}))

    def test_fairness_picks_no_arguments(self) -> None:
        for changes in ({}, {"period": 1}, {"kind": "async def"}, {"top": "timing(delay=1)"}):
            with self.subTest(changes):
                self.die(**changes)
                self.quorate("check model.py --output json=run.json", 1, "wins is violated")
                self.quorate("replay run.json --load model.py", 0, "confirmed")

    def test_strong_fairness_picks_none_either(self) -> None:
        self.die()
        self.quorate("check model.py --fairness strong", 1, "wins is violated")

    def test_no_reduction_proves_more(self) -> None:
        for period in (1, 2):
            self.die(period=period)
            self.quorate("check model.py --search reduced", 3, "undecided")
            self.quorate("check model.py --search commuting", 3, "undecided")

    def test_the_action_itself_must_run(self) -> None:
        self.die(faces="[self.face + 1, 6]")
        self.quorate("check model.py", 0)

    def test_a_model_can_make_each_call_fair(self) -> None:
        self.die(fair='"each"')
        self.quorate("check model.py", 0)
        self.die(fair='"all"')
        self.quorate("check model.py", 2, '`fair` is True or False, or "each"')
