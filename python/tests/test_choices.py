"""Only a node can choose or wait. Other code that tries is refused with that reason, and violates nothing."""

from support import Case

MODEL = """
class Bag({base}):
    {method}
bag = {instance}
class Client(Node):
    def start(self): self.set_timer(self.go)
    def go(self): {call}
Client.one()
"""
AWAITS = "async def take(self): return await choose(1, 2)"
LACKS_AWAIT = "def take(self): return choose(1, 2) + 1"


class OutsideOfNodes(Case):
    def sequential(self, method: str, operation: str = "take") -> None:
        call = f"bag.invoke(Bag.{operation}); bag.returned(1)"
        self.model(MODEL.format(base="Sequential", method=method, instance="linearizable(Bag)", call=call))

    def test_a_sequential_object_must_be_deterministic(self) -> None:
        for method in (AWAITS, LACKS_AWAIT, "def take(self): self.choose(self.take, [1, 2])"):
            with self.subTest(method):
                self.sequential(method)
                self.quorate("check model.py", 2, "must be deterministic", "model.py:3")

    def test_an_operation_may_be_called_choose(self) -> None:
        self.sequential("def choose(self): return 1", "choose")
        self.quorate("check model.py", 0)

    def test_a_history_must_be_deterministic(self) -> None:
        for method in (AWAITS, LACKS_AWAIT):
            with self.subTest(method):
                model = MODEL.format(
                    base="History", method=f"{method}\n    size = 0", instance="Bag()", call="bag.take()"
                )
                self.model(model + "@always\ndef is_empty(): assert bag.size == 0")
                self.quorate("check model.py", 2, "must be deterministic", "model.py:3")

    def test_a_property_cannot_wait(self) -> None:
        self.model("class A(Node): x = 0\na = A.one()\n@always\nasync def low(): assert a.x < await choose(1, 2)")
        self.quorate("check model.py", 2, "`low` cannot use `async`")
