"""Random models. All roles and the history draw their fields and handlers from the same few names."""

import textwrap

NAMES = ("term", "vote", "commit", "put", "count")

HEAD = """\
import functools, operator
from quorate import History, Node, always, always_step, before, choose, durable, saved, sometimes
class Reader:
    def of(self, subject, name):
        return READERS[name](subject)
READERS = {%s}
reader = Reader()
"""

WAYS_TO_READ = (
    "{subject}.{name}",
    "{subject}.{name}",
    "{subject}.get_{name}()",
    "reader.of({subject}, '{name}')",
    "operator.attrgetter('{name}')({subject})",
    "functools.partial(READERS['{name}'])({subject})",
    "getattr({subject}, '{name}'.upper().lower())",
)


class Role:
    def __init__(self, draw, name, count):
        names = draw.sample(NAMES, len(NAMES))
        self.name, self.count = name, count
        self.fields, self.handlers, self.timer = names[:2], names[2:4], names[4]
        self.durable = self.fields[0] if draw.random() < 0.7 else None


class Generator:
    """One model and its environment. Fields stay below 3, and `fuel` ends each exchange of messages."""

    def __init__(self, draw):
        self.draw = draw
        self.has_awaits = draw.random() < 0.4
        self.environment = self._environment()
        self.roles = [Role(draw, name, count) for name, count in zip("ab", draw.choice([(1, 1), (1, 2)]), strict=True)]
        self.history = Role(draw, "log", 1) if draw.random() < 0.7 else None
        self.text = HEAD % ", ".join(f"'{name}': lambda subject: subject.{name}" for name in NAMES)
        self.text += "\n".join([*self._history(), *(line for role in self.roles for line in self._role(role))]) + "\n"
        self.text += "".join(f"{role.name} = {role.name.upper()}.many({role.count})\n" for role in self.roles)

    def _environment(self):
        draw = self.draw
        # A task may resume after later messages, which the explorer does not model.
        environment = {
            "network": draw.choice(["unordered", "unordered", "duplicating", *["fifo"] * (not self.has_awaits)])
        }
        if draw.random() < 0.6:
            environment.update(crashes=1, within_steps=draw.choice(["never", "saves", "saves", "messages"]))
        if draw.random() < 0.3:
            environment[draw.choice(["loss", *["duplicates"] * (environment["network"] != "duplicating")])] = 1
        return environment

    def _getters(self, role):
        return [f"    def get_{name}(self): return self.{name}" for name in role.fields]

    def _history(self):
        if self.history is None:
            return []
        (first, second), (mark, other) = self.history.fields, self.history.handlers
        return [
            "class Log(History):",
            f"    {first}, {second} = 0, 0",
            f"    def {mark}(self, x): self.{first} = (self.{first} * 2 + x + 1) % 3",
            f"    def {other}(self, x): self.{second} = max(self.{second}, x)",
            *self._getters(self.history),
            "log = Log()",
        ]

    def _role(self, role):
        draw, lines = self.draw, [f"class {role.name.upper()}(Node):", "    fuel, is_open = 1, False"]
        lines += [f"    {name} = {'durable(0)' if name == role.durable else 0}" for name in role.fields]
        start = [f"self.set_timer(self.{role.timer})", self._send(role, "1"), "self.choose(self.pick, [0, 1])"]
        start = [draw.choice(start[:2])] + ["self.is_open = True", start[2], "self.choose(self.pick, [2])"] * (
            draw.random() < 0.2
        )
        methods = {"start(self)": start}
        for name in role.handlers:
            methods[f"{name}(self, x)"] = [*self._branches(role, "x", True), f"return self.{role.fields[1]}"]
        methods[f"{role.timer}(self)"] = self._actions(role, "1", False)
        methods["pick(self, x)"] = ["self.is_open = False", *self._branches(role, "x", False)]
        for head, body in methods.items():
            lines += [f"    def {head}:", textwrap.indent("\n".join(body), " " * 8)]
        if self.has_awaits and role is self.roles[0]:
            lines += ["    async def ask(self, x):", f"        return await {self._send(role, 'x')}"]
            lines += ["    async def run(self):", textwrap.indent("\n".join(self._run(role)), " " * 8)]
        return lines + self._getters(role)

    def _run(self, role):
        lines = ["x = 0"]
        for _ in range(self.draw.randint(1, 2)):
            awaited = self.draw.choice(["choose(0, 1)", "self.ask(x)", self._send(role, "x"), self._send(role, "1")])
            body = [f"x = await {awaited}", *self._actions(role, "x", False)]
            head = self.draw.choice([None, None, "for _ in range(2):", f"if self.{role.fields[0]} == 0:"])
            lines += [head, textwrap.indent("\n".join(body), "    ")] if head else body
        return [*lines, f"self.{role.fields[1]} = 2 - x"]

    def _send(self, role, value):
        other = self.roles[role is self.roles[0]]
        return f"{other.name}[{self.draw.randrange(other.count)}].{self.draw.choice(other.handlers)}({value})"

    def _branches(self, role, argument, has_sender):
        lines = []
        for keyword in ("if", "elif")[: self.draw.randint(1, 2)]:
            subject = self.draw.choice([argument, *(f"self.{name}" for name in role.fields)])
            lines.append(f"{keyword} {subject} {self.draw.choice(['== 0', '<= 1', '== 1'])}:")
            lines.append(textwrap.indent("\n".join(self._actions(role, argument, has_sender)), "    "))
        return lines

    def _actions(self, role, argument, has_sender):
        draw, other = self.draw, self.roles[role is self.roles[0]]

        def value():
            return draw.choice(["1", "2", argument, f"self.{draw.choice(role.fields)}"])

        send = self._send(role, value())
        send = f"self.sender.{draw.choice(other.handlers)}({value()})" if has_sender and draw.random() < 0.4 else send
        effects = [(0.6, send), (0.15, send)]
        effects += [(0.6, f"self.{role.durable} = {value()}\nself.save()")] * 2 * bool(role.durable)
        effects += [(0.5, f"log.{name}({value()})") for name in (self.history.handlers if self.history else ())]
        effects += [(0.1, f"self.{draw.choice(['set', 'cancel'])}_timer(self.{role.timer})")]
        effects += [(0.1, "if not self.is_open:\n    self.is_open = True\n    self.choose(self.pick, [0, 1])")]
        chosen = [line for odds, line in draw.sample(effects, len(effects)) if draw.random() < odds]
        spent = ["if self.fuel:", textwrap.indent("\n".join(["self.fuel -= 1", *chosen]), "    ")]
        return [f"self.{draw.choice(role.fields)} = {value()}", *spent]

    def reading(self):
        """An expression for one field, and one for its value before the step."""
        role = self.draw.choice([*self.roles, *[self.history] * bool(self.history)])
        subject = "log" if role is self.history else f"{role.name}[{self.draw.randrange(role.count)}]"
        name, way = self.draw.choice(role.fields), self.draw.choice(WAYS_TO_READ)
        if name == role.durable and role is not self.history and self.draw.random() < 0.3:
            subject = f"saved({subject})"
        return tuple(way.format(subject=it, name=name) for it in (subject, f"before({subject})"))
