"""Makes the tasks of a node from the value that `writer` has put into its state."""

from __future__ import annotations

from types import CellType, FunctionType, MethodType

from .._codes import codes
from .._context import context
from .._frames import Frame, plans
from .._order import Dict, items_of
from .._values import (
    decode,
    find,
)
from .answers import open_orders
from .calls import detached
from .loop import COUNTS, Loop
from .names import MAIN
from .task import Task
from .waits import Future, running

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

    Json = dict[str, Any]


class Reader:
    """Decodes what `Writer` has written, on top of the fields of the node."""

    def __init__(self, node: Any, state: Json) -> None:
        self.node, self.state, self.loop = node, state, Loop()
        self.parts = [state, *(group for _, group in state["dormant"]["#map"])] if "dormant" in state else [state]
        self.table = {repr(name): contents for name, contents in self.entries("shared")}
        self.made: dict[Any, Any] = {}

    def entries(self, name: str) -> Any:
        return [entry for part in self.parts if name in part for entry in part[name]["#map"]]

    def read(self) -> Loop:
        running.loop = loop = self.loop
        for name in COUNTS:
            if name in self.state:
                value = decode(self.state[name])
                setattr(loop, name, dict(dict.items(value)) if isinstance(value, dict) else value)
        if type(self.state.get("closed_sessions")) is int:
            loop.closed_sessions = {MAIN: self.state["closed_sessions"]}
        if "abandoned" in self.state:
            loop.calls.open.update(dict.fromkeys(items_of(decode(self.state["abandoned"]))))
        if "detached" in self.state:
            loop.calls.open.update((it[0], detached(*it)) for it in items_of(decode(self.state["detached"])))
        handles = [(self.follow(path), contents) for path, contents in self.entries("handles")]
        loop.in_fields = {id(stub) for stub, _ in handles}
        loop.tasks.update((decode(contents["task"]), stub) for stub, contents in handles if "task" in contents)
        tasks = [(decode(key), attributes) for key, attributes in self.entries("tasks")]
        for key, _ in tasks:
            task = loop.tasks.setdefault(key, Task())
            task.key, task.name = key, key[0]
        for key, attributes in tasks:
            self.fill(loop.tasks[key], attributes)
        for stub, contents in handles:
            if "object" in contents:
                self.fill(stub, contents["object"][1])
        if "excess" in self.state:
            loop.calls.excess.update(items_of(decode(self.state["excess"])))
        return loop

    def follow(self, path: list[Any]) -> Any:
        value = self.node
        for step in path:
            value = getattr(value, step) if type(step) is str else value[step if type(step) is int else decode(step[0])]
        return value

    def value(self, value: Any) -> Any:
        if type(value) is not dict:
            return value
        ((tag, inner),) = value.items()
        match tag:
            case "new":
                return self.make(inner, None)
            case "self":
                return self.node
            case "#node":
                return context.nodes[inner]
            case "#tuple":
                return tuple(map(self.value, inner))
            case "shared":
                name = repr(inner)
                return self.made[name] if name in self.made else self.make(self.table[name], name)
            case "task":
                return self.loop.tasks[decode(inner)]
            case "field":
                return self.follow(inner)
            case "data":
                return decode(inner)
            case "name":
                return find(inner)
            case "literal":
                return eval(inner, {"inf": float("inf"), "nan": float("nan")})
            case "member":
                return find(inner[0])(self.value(inner[1]))
            case "named":
                return tuple.__new__(find(inner[0]), self.value(inner[1]))
            case "view":
                return getattr(self.value(inner[0]), inner[1])()
        owner, method = map(self.value, inner)
        return getattr(owner, method) if type(method) is str else MethodType(method, owner)

    def make(self, contents: Json, name: str | None) -> Any:
        """Enters the object under its name before its parts are read, since they may refer to it."""
        ((tag, inner),) = contents.items()
        made: Any
        match tag:
            case "frame":
                plan = plans[inner["plan"]]
                self.made[name] = made = plan.kind(plan, None)
                self.frame(made, inner)
            case "object" | "error":
                kind = find(inner[0])
                self.made[name] = made = object.__new__(kind) if tag == "object" else kind.__new__(kind)
                if tag == "error":
                    made.args = self.value(inner[1])
                self.fill(made, inner[-1])
            case "cell":
                self.made[name] = made = CellType()
                for item in inner:
                    made.cell_contents = self.value(item)
            case "list" | "answers":
                self.made[name] = made = []
                made += map(self.value, inner["#set"] if type(inner) is dict else inner)
                if tag == "answers":
                    open_orders.add(made)
            case "dict" | "map":
                self.made[name] = made = {} if tag == "dict" else Dict()
                for key, item in inner if tag == "dict" else inner["#map"]:
                    made[decode(key)] = self.value(item)
                if tag == "map":
                    made.origin = id(inner)
            case _:
                self.made[name] = made = self.make_whole(tag, inner)
        return made

    def make_whole(self, tag: str, inner: Any) -> Any:
        if tag == "set":
            return decode(inner)
        if tag == "closure":
            code, scope = codes[inner[0]]
            function = FunctionType(code, scope, closure=tuple(map(self.value, inner[1])))
            function.__defaults__, function.__kwdefaults__ = self.value(inner[2])
            return function
        if tag == "iterator":
            if "list" not in inner:
                return iter(self.value(inner["rest"]))
            source = self.value(inner["list"])
            iterator: Any = iter(source)
            iterator.__setstate__(inner["index"])
            return iterator
        make, args, state, items, pairs = self.value(inner)
        made = make(*args)
        if state is not None:
            made.__setstate__(state)
        for item in items:
            made.append(item)
        for key, item in pairs:
            made[key] = item
        return made

    def fill(self, made: Any, attributes: Json) -> None:
        for name, item in attributes.items():
            object.__setattr__(made, name, self.value(item))
        if isinstance(made, Future):
            made.revived()

    def frame(self, frame: Frame, state: Json) -> None:
        frame.block = state.get("at")
        if frame.block is not None:
            (code, scope), variables, private = codes[state["code"]], state["with"], frame.plan.private
            cells = [
                CellType()
                if name not in variables
                else CellType(self.value(variables[name]))
                if name in private
                else self.value(variables[name])
                for name in code.co_freevars
            ]
            frame.step, frame.inner = FunctionType(code, scope, closure=tuple(cells)), self.value(state.get("inner"))
