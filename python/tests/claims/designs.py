"""A seed stands for a model of one or two parts, an older version of it, and what the user says about it.

Each part in turn is the first of a design, so a few seeds in a row draw different kinds. With an even seed the design
is *calm*: the user gives no option, and no other part sets a default. The first property then holds at the defaults,
and is violated one or two steps away. With an odd seed, any part can meet any other part and any option.
"""

import textwrap
from dataclasses import dataclass, replace
from random import Random
from string import Template

from .parts import BALLAST, IN_PYTHON, IN_RUST, Part
from .requests import Budget, Request

DEVIATION = "harsh"
"""It raises the level of the first part, so it can move a default as a parameter does."""
JUMP = 2
"""What a flag or the deviation adds to a level. It is also the distance from the default of a count to its end."""

ASYNCHRONOUS = '{ mode = "asynchronous" }'
TIMED = [
    '{ mode = "timed", tick_ms = 1000, delay = 1 }',
    # The delay still comes from the model.
    '{ mode = "timed", tick_ms = 1000 }',
]

RUST = """\
use quorate::model::{Environment, Hints, NetworkKind};

quorate::protocol! {
    protocol Model;
    params { $params }
    deviations { Harsh breaks $broken }
    enum Msg { Note(usize) }
    enum Timer { Alarm }
$declarations
    impl {
$items
    }
}
$handlers
"""


@dataclass(frozen=True)
class Knob:
    """A part with its parameter."""

    part: Part
    default: int
    """The level at the default of the parameter."""
    limit: int
    is_flag: bool = False
    slack: int = 0
    """What an older version takes from the level."""
    is_reversed: bool = False
    """Whether the level falls as the parameter rises. Only in Python."""

    def default_value(self) -> str:
        return "false" if self.is_flag else str(self.default)

    def violating_value(self) -> str:
        return "true" if self.is_flag else str(self.limit + 1)

    def neighbours(self, value: str) -> list[str]:
        """The values that `--against` and `audit --beyond` try beside this one."""
        if self.is_flag:
            return ["true" if value == "false" else "false"]
        return [str(int(value) + step) for step in (1, -1, 2) if 1 <= int(value) + step <= self.default + JUMP]

    def filled(self, text: str, **names: str) -> str:
        violating = f"{self.part.name}={self.violating_value()}"
        return Template(textwrap.dedent(text).strip()).substitute(limit=self.limit, violating=violating, **names)


@dataclass(frozen=True)
class Design:
    seed: int
    file: str
    knobs: tuple[Knob, ...]
    request: Request
    is_in_spec: bool
    """Whether the user has written the request as a spec."""

    @property
    def is_calm(self) -> bool:
        return self.seed % 2 == 0

    def source(self) -> str:
        return _in_python(self.knobs) if self.file.endswith(".py") else _in_rust(self.knobs)

    def older(self) -> "Design":
        """A version whose first part fails later. It has a higher limit, or a lower level and so other defaults."""
        first, *others = self.knobs
        gentler = replace(first, limit=first.limit + JUMP) if self.seed % 4 in (0, 3) else replace(first, slack=1)
        return replace(self, knobs=(gentler, *others))

    def default_values(self) -> dict[str, str]:
        return {knob.part.name: knob.default_value() for knob in self.knobs}

    def neighbours(self) -> list[Request]:
        """The user's request with another value of one parameter."""
        values = self.default_values() | self.request.params
        return [
            self.request.with_param(knob.part.name, value)
            for knob in self.knobs
            for value in knob.neighbours(values[knob.part.name])
        ]


def draw(file: str, seed: int, first: Part | None = None) -> Design:
    """The design of a seed, in the language of `file`."""
    random = Random(f"{file} {seed}")
    parts = _parts(file)
    is_calm = seed % 2 == 0

    first = first or parts[seed % len(parts)]
    knobs = [_knob(random, first, [0, 1] if is_calm else [-1, 0, 0, 1])]

    others = [it for it in parts if it.claim != first.claim and (it.sets is None or it.sets != first.sets)]
    second = random.choice([it for it in others if it.sets is None] if is_calm else others)
    if random.random() < (0.3 if is_calm else 0.8):
        knobs.append(replace(_knob(random, second, [0, 1]), is_flag=random.random() < 0.4))

    request = Request() if is_calm else _request(random, knobs)
    return Design(seed, file, tuple(knobs), request, is_in_spec=random.random() < 0.4)


def draw_for_advice(file: str, seed: int) -> Design:
    """A design with a property about progress. The deviation breaks its first part at the default, and not below it."""
    parts = _parts(file)
    [progress] = (it for it in parts if it.claim == "arrives")
    # Only a protocol in Rust can say that a property is off. That part comes first.
    others = sorted((it for it in parts if it is not progress), key=lambda it: "hints" not in it.items)

    knobs = (Knob(others[seed % len(others)], default=2, limit=3), Knob(progress, default=1, limit=1))
    return Design(seed, file, knobs, Request(), is_in_spec=False)


def draw_too_large(seed: int) -> Design:
    """A design whose property holds, but which has too many states. With a smaller parameter it has few.

    With an even seed the property is violated there, and with an odd seed it holds.
    """
    part = IN_PYTHON[seed // 2 % len(IN_PYTHON)]
    is_reversed = seed % 2 == 0
    highest = 1 + JUMP

    knob = Knob(
        replace(part, text=part.text + BALLAST), 1, limit=1 if is_reversed else highest, is_reversed=is_reversed
    )
    return Design(seed, "model.py", (knob,), Request().with_param(part.name, highest), is_in_spec=False)


def _parts(file: str) -> list[Part]:
    return IN_PYTHON if file.endswith(".py") else IN_RUST


def _knob(random: Random, part: Part, margins: list[int]) -> Knob:
    default = random.choice([1, 1, 2])
    return Knob(part, default, limit=max(default + random.choice(margins), 1))


def _request(random: Random, knobs: list[Knob]) -> Request:
    """One or two options. Each may replace a default that a parameter sets."""
    request = Request()
    for kind in random.sample(["parameter", "loss", "crashes", "network", "time"], random.randint(1, 2)):
        knob = random.choice(knobs)
        match kind:
            case "parameter":
                request = request.with_param(knob.part.name, knob.neighbours(knob.default_value())[0])
            case "loss":
                request = request.with_fault("loss", random.randint(0, 1))
            case "crashes":
                budget = Budget(1, (random.choice(knob.part.roles),), is_forever=random.random() < 0.3)
                request = replace(request, faults={**request.faults, "crashes": budget})
            case "network":
                request = replace(request, network=random.choice(["fifo", "unordered"]))
            case "time":
                times = TIMED if any(it.part.reads_clock for it in knobs) else [ASYNCHRONOUS, *TIMED]
                request = replace(request, time=random.choice(times))
    return request


def _in_python(knobs: tuple[Knob, ...]) -> str:
    blocks = [f'from quorate import *\n\nHARSH = deviation("{DEVIATION}", breaks="{knobs[0].part.claim}")']
    for knob in knobs:
        name = knob.part.name
        if knob.is_flag:
            level = f'{knob.default} + {JUMP} * param("{name}", False)'
        else:
            level = f'param("{name}", {knob.default}, 1, {knob.default + JUMP})'
        if knob.is_reversed:
            level = f"{knob.default + JUMP + 1} - {level}"
        if knob.slack:
            level = f"max({level} - {knob.slack}, 1)"
        if knob is knobs[0]:
            level += f" + {JUMP} * HARSH"

        blocks.append(f"{name.upper()} = {level}\n" + knob.filled(knob.part.text, level=name.upper()))
    return "\n\n".join(blocks) + "\n"


def _in_rust(knobs: tuple[Knob, ...]) -> str:
    params, declarations, items, handlers = [], [], [], []
    for knob in knobs:
        name = knob.part.name
        if knob.is_flag:
            params.append(f"{name} = false")
            plain = f"{knob.default} + {JUMP} * usize::from(params.{name})"
        else:
            params.append(f"{name} = {knob.default} in 1..={knob.default + JUMP}")
            plain = f"params.{name}"
        if knob.slack:
            plain = f"({plain} - {knob.slack}).max(1)"
        of_deviation = f" + {JUMP} * usize::from(deviations.has(Deviation::Harsh))" if knob is knobs[0] else ""

        names = {"level": f"{name}_level", "plain_level": plain}
        declarations += [f"let {name}_level: usize = {plain}{of_deviation};", knob.filled(knob.part.text, **names)]
        items.append(knob.filled(knob.part.items, **names))
        handlers.append(knob.filled(knob.part.handlers, **names))

    return Template(RUST).substitute(
        params=", ".join(params),
        broken=knobs[0].part.claim.replace("-", "_"),
        declarations=textwrap.indent("\n".join(declarations), " " * 4),
        items=textwrap.indent("\n".join(items), " " * 8),
        handlers="\n".join(handlers),
    )
