"""Only a sample of the calls runs twice. A result that differs in a rare call is still found."""

from support import Case

MODEL = """
    {head}
    class Counter(Node):
        count = 0
        seen = None

        @action(when=lambda self: self.count < 100)
        def step(self):
            self.count += 1
            {body}

    counter = Counter.one()

    @always
    def small():
        assert counter.count <= 100
"""


class Reruns(Case):
    def test_a_rare_branch_is_repeated(self) -> None:
        # Nothing in the source shows that this opens a file.
        chance = 'sum.__self__.open("/dev/urandom", "rb").read(16)'
        self.model(MODEL.format(head="", body=f"if self.count == 75: self.seen = {chance}"))
        self.quorate("check model.py --threads 1", 2, "it gave two results for one call")

    def test_each_call_of_a_model_with_a_library_is_repeated(self) -> None:
        self.write("site/library.py", "import itertools\nturns = itertools.count()\ndef turn(): return next(turns)")
        self.env["PYTHONPATH"] = str(self.folder / "site")
        self.model(MODEL.format(head="import library", body="self.seen = self.count == 75 and library.turn()"))
        self.quorate("check model.py --threads 1", 2, "it gave two results for one call")
