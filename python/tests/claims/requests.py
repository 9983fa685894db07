"""What a user says: parameters, deviations, faults, the network and the timing. The model supplies the rest.

A report names another instance by how it differs. After `check model.py --loss 1`, the words "delay = 3 and a crash of
server" stand for `check model.py --loss 1 -p delay=3 --crashes 1,server`.
"""

import json
import re
from dataclasses import dataclass, field, replace

GIVEN = "the given instance"
ANY_DELIVERY = " (so with any loss, duplicates, pauses and partitions)"
NETWORKS = {"a FIFO network": "fifo", "an unordered network": "unordered", "a duplicating network": "duplicating"}
AMOUNTS = {"no": 0, "a": 1, "an": 1}
NOUNS = {
    "loss": "lost messages?",
    "duplicates": "duplicated messages?",
    "corruptions": "corrupted messages?",
    "crashes": "crash(?:es)?",
    "lost_saves": "lost saves?",
    "torn_saves": "torn saves?",
    "failed_saves": "failed saves?",
    "power_failures": "power failures?",
    "pauses": "pauses?",
    "partitions": "partitions?",
    "timeouts": "early timeouts?",
}


@dataclass(frozen=True)
class Budget:
    total: int
    roles: tuple[str, ...] = ()
    is_forever: bool = False

    def as_option(self) -> str:
        return ",".join([str(self.total), *self.roles, *["forever"] * self.is_forever])

    def as_table(self) -> str:
        """Only a crash can be for good here."""
        of = [f"of = {json.dumps(self.roles)}"] if self.roles else []
        return "{ " + ", ".join([f"total = {self.total}", *of, *["restart = false"] * self.is_forever]) + " }"


@dataclass(frozen=True)
class Request:
    params: dict[str, str] = field(default_factory=dict)
    deviations: tuple[str, ...] = ()
    faults: dict[str, Budget] = field(default_factory=dict)
    network: str | None = None
    time: str | None = None
    """A table in TOML."""

    def as_options(self) -> list[str]:
        pairs = [("-p", f"{name}={value}") for name, value in self.params.items()]
        pairs += [("--deviation", name) for name in self.deviations]
        pairs += [(f"--{key.replace('_', '-')}", budget.as_option()) for key, budget in self.faults.items()]
        pairs += [("--network", self.network)] if self.network else []
        pairs += [("--timing", self.time)] if self.time else []
        return [word for pair in pairs for word in pair]

    def as_check(self, name: str) -> str:
        """The same request in a spec."""
        lines = ["[[check]]", f"name = {json.dumps(name)}"]
        lines += [f"params.{name} = {value}" for name, value in self.params.items()]
        lines += [f"deviations = {json.dumps(self.deviations)}"] if self.deviations else []
        lines += [f"faults.{key} = {budget.as_table()}" for key, budget in self.faults.items()]
        lines += [f'network = "{self.network}"'] if self.network else []
        lines += [f"time = {self.time}"] if self.time else []
        return "\n".join(lines) + "\n"

    def with_param(self, name: str, value: object) -> "Request":
        return replace(self, params={**self.params, name: str(value).lower()})

    def with_deviation(self, name: str) -> "Request":
        return replace(self, deviations=(*self.deviations, name))

    def with_fault(self, key: str, total: int, roles: tuple[str, ...] = ()) -> "Request":
        """Another budget. Crashes that were for good stay so."""
        is_forever = total > 0 and key in self.faults and self.faults[key].is_forever
        return replace(self, faults={**self.faults, key: Budget(total, roles, is_forever)})

    def changed_by(self, words: str) -> "Request":
        """The request that a report means by these words."""
        words = words.removesuffix(ANY_DELIVERY)
        request = self
        for phrase in [] if words == GIVEN else re.split(", and |, | and ", words):
            request = request._changed_by_phrase(phrase)
        return request

    def _changed_by_phrase(self, phrase: str) -> "Request":
        if phrase in NETWORKS:
            return replace(self, network=NETWORKS[phrase])
        if parameter := re.fullmatch(r"(\w+) = (\w+)", phrase):
            return self.with_param(parameter[1], parameter[2])

        for key, noun in NOUNS.items():
            if fault := re.fullmatch(rf"(no|an?|\d+) {noun}(?: of (.+))?", phrase):
                total = AMOUNTS[fault[1]] if fault[1] in AMOUNTS else int(fault[1])
                return self.with_fault(key, total, tuple(fault[2].split(" or ")) if fault[2] else ())

        raise AssertionError(f"the words `{phrase}` name no option")
