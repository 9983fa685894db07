"""What a model imports from `quorate`. A handler only appends its effects to a list."""

import builtins
import copy
from types import SimpleNamespace

FILE = "<model>"


class Durable:
    def __init__(self, first):
        self.first = first


class Awaited:
    """A message or a choice. A coroutine that awaits it yields it."""

    def __init__(self, kind, *parts):
        self.kind, self.parts, self.call = kind, parts, None

    def __await__(self):
        return (yield self)


def fields(kind):
    own = vars(kind).items()
    return {name: value for name, value in own if name[0] != "_" and not hasattr(value, "__get__")}


def firsts(kind):
    return {name: getattr(value, "first", value) for name, value in copy.deepcopy(fields(kind)).items()}


class Subject:
    """A node by its number, or the history. Handlers send it messages, and properties read it."""

    def __init__(self, model, kind, number, index=0, end="now", part="fields"):
        vars(self).update(_model=model, _kind=kind, _number=number, index=index, _end=end, _part=part)

    def __deepcopy__(self, _):
        return self

    def __getattr__(self, name):
        model, number = self._model, self._number
        if name.startswith("__"):
            raise AttributeError(name)
        if model.scenes is None:
            return lambda *args: model.emit(Awaited("record" if number is None else "send", number, name, args))
        if name not in fields(self._kind) and name != "up":
            return vars(self._kind)[name].__get__(self, self._kind)
        model.read.add((number, self._part, name))
        return model.scenes[self._end][number, self._part, name]

    def _seen(self, **view):
        view = {"end": self._end, "part": self._part, **view}
        return Subject(self._model, self._kind, self._number, self.index, **view)


class Model:
    """A model that has run from its top."""

    def __init__(self, text):
        self.nodes, self.history, self.effects = [], None, []
        self.scenes, self.read = None, set()
        library = self._library()

        def imported(name, *rest):
            return library if name == "quorate" else __import__(name, *rest)

        self.names = {"__builtins__": {**vars(builtins), "__import__": imported}, "__name__": "model"}
        exec(compile(text, FILE, "exec"), self.names)

    def emit(self, effect):
        self.effects.append(effect)
        return effect

    def _library(self):
        model = self

        class Node:
            @classmethod
            def many(cls, count):
                model.nodes += [Subject(model, cls, len(model.nodes) + index, index) for index in range(count)]
                return model.nodes[-count:]

            def start(self):
                pass

            def save(self):
                durable = [name for name, first in fields(type(self)).items() if isinstance(first, Durable)]
                model.emit(Awaited("save", tuple((name, getattr(self, name)) for name in sorted(durable))))

            def set_timer(self, handler, *args):
                model.emit(Awaited("set", handler.__name__, args))

            def cancel_timer(self, handler, *args):
                model.emit(Awaited("cancel", handler.__name__, args))

            def choose(self, handler, options):
                model.emit(Awaited("choose", handler.__name__, tuple(options)))

        class History:
            def __new__(cls):
                model.history = cls
                return Subject(model, cls, None)

        return SimpleNamespace(
            History=History,
            Node=Node,
            before=lambda subject: subject._seen(end="before"),
            choose=lambda *options: Awaited("choose", None, options),
            durable=Durable,
            saved=lambda subject: subject._seen(part="disk"),
            **dict.fromkeys(("always", "always_step", "sometimes")),
        )
