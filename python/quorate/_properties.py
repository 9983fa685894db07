"""Properties and assumptions, and what they read.

Each answer lists what its call has read, and the checker reuses it wherever those values are the same.
"""

from __future__ import annotations

from types import FunctionType

from ._compiled import asserting, returning
from ._context import PROPERTY, context, is_typo, only_while_loading, own_places, refuse, source_line, suggestion
from ._frames import Frame
from ._history import Recorder, kinds
from ._nodes import RETURN, Durable, Ref
from ._reach import Reach, place
from ._values import SCALARS, decode, decode_field

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable, Iterable, Sequence
    from typing import Any, TypeVar, overload

    from ._nodes import Node

    Function = TypeVar("Function", bound=Callable[[], Any])
    OfNode = TypeVar("OfNode", bound=Callable[[Any], Any])
    Value = TypeVar("Value")

_FAIR_CLASSES = ("deliveries", "timers", "choices", "restarts")

_ONE_BY_ONE = ("always-step", "eventually", "leads-to", "always-possible")
"""The kinds that can hold for each node, and not for all at once. With `each`, they have a condition for each node."""

_SHOWN_MAX, _SHOWN_CHARS = 8, 80
"""How many of the last values that a call has read are shown, and how much of each."""

conditions: dict[str, Condition] = {}
"""Properties, assumptions and triggers, by name."""
read: dict[tuple[Any, ...], None] = {}
"""What the runs of this call have read, in order. Each key is a path into the request."""


class Condition:
    """A function, and what it reads. It has no arguments, or else is called with each of the `subjects`."""

    def __init__(
        self, kind: str, function: Any, reads: Iterable[str], card: dict[str, Any], subjects: list[Ref] | None = None
    ) -> None:
        self.subjects = subjects
        self.further_subjects: list[Condition] = []
        """The same property for the other nodes of `each`."""
        self.is_part = kind == "when"
        """Whether another condition describes it."""
        self.kind, self.function, self.named, self.card = kind, function, set(reads), card
        self.is_witness = kind in ("sometimes", "when")
        self.fields: set[str] = set()
        self.returns = False
        self.calls_library = False
        self.failed_at: list[tuple[str, int]] = []
        """The line at which its last call has failed, if it has."""
        self.failed_within: list[tuple[str, int]] = []
        """All lines that the last failed assertion has passed."""

    def describe(self) -> dict[str, Any]:
        """Finds what it reads, once the model has loaded."""
        context.function = function = self.function
        roles = {ref._role for ref in context.nodes}
        reach = Reach((function, *(self.subjects or ())), is_told=bool(self.named))
        self.calls_library = reach.calls_library
        codes = [place(value.__code__) for value in reach.values.values() if type(value) is FunctionType]
        self.returns = function.__code__.co_name == "<lambda>" or place(function.__code__) in returning
        if not self.returns and (self.is_witness or asserting.isdisjoint(codes)):
            needs = "`return`" if self.is_witness else "`assert` or `return`"
            refuse(f"`{function.__name__}` has no {needs}, so its result is the same in every state")
        all_fields = {"up"}.union(*(role._fields for role in roles))
        history_fields = set(kinds["history"]._fields) if "history" in kinds else set()
        for unknown in sorted(self.named - all_fields - history_fields - {"in_flight", "saved"}):
            refuse(f"nothing has a field `{unknown}`{suggestion(unknown, all_fields)}")
        self.fields = reach.fields() | self.named & all_fields
        card = {
            **self.card,
            "reads": sorted(self.fields) if self.fields else None,
            "reads_disk": bool(self.fields) and ("saved" in self.named or id(saved) in reach.values),
            "reads_history": reach.has_history() or bool(self.named & history_fields),
            "reads_in_flight": "in_flight" in self.named or id(in_flight) in reach.values,
        }
        if self.subjects == []:
            card["lacks_subjects"] = True
        if self.further_subjects:
            card["further_subjects"] = [it.describe() for it in self.further_subjects]
        trigger = conditions.get(f"{self.card.get('name')}:when")
        return {**card, "when": trigger.describe()} if trigger else card

    def evaluate(self, request: dict[str, Any]) -> str | None:
        """The evidence: against a claim, or of a witness. A step counts only if it changes what the call has read."""
        context.function, context.scene = self.function, (scene := Scene(self, request))
        try:
            found = self.call()
        except BaseException as error:
            is_own = isinstance(error, Exception) and not isinstance(error, MemoryError) or error is context.mistake
            if not is_own or scene.counts():
                raise
            context.mistake = None
            return None
        return found if found is None or scene.counts() else None

    def explain(self, request: dict[str, Any]) -> dict[str, Any] | None:
        """Where it fails and what it has read, or None without evidence. Only reports need it, so searches skip it."""
        code = self.function.__code__
        self.failed_at = [(code.co_filename, code.co_firstlineno)]
        has_typo = False
        try:
            if self.evaluate(request) is None:
                return None
        except Exception as error:
            self.failed_at = own_places(error)[-1:]
            has_typo = is_typo(error)
        values = context.scene.values()
        finding = {"typo": has_typo, "read": [[f"{subject}.{name}", value] for subject, name, value in values]}
        places = [{"file": context.files[path], "line": line} for path, line in self.failed_at if path in context.files]
        return {**finding, "fields": [name for _, name, _ in values], **(places[0] if places else {})}

    def call(self) -> str | None:
        """The evidence in the scene of the context."""
        if self.subjects is None:
            return self._call_with()
        for node in self.subjects:
            if (found := self._call_with(node)) is not None:
                return f"for {node}, {found}"
        return None

    def _call_with(self, *arguments: Ref) -> str | None:
        name = self.function.__name__
        try:
            result = self.function(*arguments)
        except AssertionError as failed:
            if self.is_witness:
                raise
            self.failed_within = own_places(failed)
            self.failed_at = places = self.failed_within[-1:]
            if str(failed):
                return f"{failed}{self._origin(places)}"
            line = "".join(f" ({source_line(*place)})" for place in places)
            return f"an assertion of {name} fails{line}{self._values()}"
        if isinstance(result, Frame):
            refuse(f"`{name}` cannot use `async`: a property reads one state, and can neither wait nor choose")
        if self.is_witness:
            if result and result is not True and type(result) is not str:
                refuse(f"`{name}` returns a {type(result).__name__}; return True, False or a sentence")
            return (result if type(result) is str else f"{name}() is true") if result else None
        if result is False:
            code = self.function.__code__
            return f"{name}() is false{self._origin([(code.co_filename, code.co_firstlineno)])}"
        if result is not True and (self.returns or result is not None):
            what = "None" if result is None else f"a {type(result).__name__}"
            refuse(f"`{name}` returns {what}; return True or False on every path, or use only `assert`")
        return None

    def _origin(self, places: list[tuple[str, int]]) -> str:
        """The line of a failure if it is in the model, and the values that the call has read."""
        lines = [f"{context.files[path]}:{line}" for path, line in places if path in context.files]
        return f" ({lines[0]}{self._values()})" if lines else self._values()

    def _values(self) -> str:
        """A goal fails in most states, so its values come from `explain`."""
        found = context.scene.values() if self.kind in ("always", "always-step", "no-deadlock") else []
        values = [f"{subject}.{name} = {value}" for subject, name, value in found]
        values[:-_SHOWN_MAX] = ["…"] * (len(values) > _SHOWN_MAX)
        return f", with {', '.join(values)}" if values else ""


class Scene:
    """What one call of a condition reads. Each access decodes a mutable value again, so changing it has no effect."""

    has_fixed_values = True
    """Whether a field has one value in the whole call, so that it need be read only once."""

    def __init__(self, condition: Condition, request: dict[str, Any]) -> None:
        self.condition, self.request = condition, request
        self.is_step = "before" in request
        self.end = "scene"
        """The end of the step that `node.field` reads."""
        self._firsts: dict[tuple[Any, ...], Any] = {}
        """By each path into a scene that this run has read: the value if the scene lacks it."""
        self._paths: dict[tuple[Any, ...], None] = {}
        self._is_incomplete = False
        self._immutables: dict[tuple[Any, ...], Any] = {}
        """The fields that this run has read and that it cannot change."""

    def values(self) -> list[tuple[str, str, str]]:
        """The fields that this run has read, as the model would write them, with their values."""
        described = []
        for end, *path in list(self._paths):
            if path == ["in_flight"]:
                continue
            node = None if path[0] == "history" else context.nodes[path[1]]
            subject = "history" if node is None else repr(node)
            subject = f"before({subject})" if end == "before" else subject
            subject = f"saved({subject})" if path[2:-1] == ["disk"] else subject
            name = path[-1] if node is None else node._role._shown_as.get(path[-1], path[-1])
            if name == path[-1]:
                value = repr(self._value(end, tuple(path), self._firsts[tuple(path)]))
            else:
                value = repr(getattr(View(node, end == "before", path[2:-1] == ["disk"]), name))
            described.append((subject, name, value[:_SHOWN_CHARS] + "…" * (len(value) > _SHOWN_CHARS)))
        return described

    def counts(self) -> bool:
        """False for a step that has changed nothing of what this run has read."""
        if not self.is_step or self._is_incomplete:
            return True
        paths = list(self._firsts.items())
        return any(self._value("scene", *it) != self._value("before", *it) for it in paths)

    def _value(self, end: str, path: tuple[Any, ...], first: Any) -> Any:
        value = self.get(end, path, first)
        return value if path == ("in_flight",) else decode(value)

    def get(self, end: str, path: tuple[Any, ...], first: Any = None) -> Any:
        """The encoded value at a path into the `scene`, or into the one `before` the step."""
        whole_path = (end, *path)
        read[whole_path] = self._paths[whole_path] = None
        self._firsts[path] = first
        whole = self.request[end]
        for key in path[:-1]:
            whole = whole[key]
        return whole.get(path[-1], first)

    def attribute(self, subject: Any, view: Any, name: str) -> Any:
        """An attribute of a node or of the history. `view` is the subject, or a `View` of it."""
        is_view = type(view) is View
        end = "before" if is_view and view._is_earlier else self.end
        key = end, None if type(subject) is Recorder else subject._id, is_view and view._is_disk, name
        if key in self._immutables:
            return self._immutables[key]

        kind = kinds["history"] if type(subject) is Recorder else subject._role
        if name not in kind._fields and (name != "up" or type(subject) is Recorder):
            if name in ("me", "index") and type(subject) is Ref:
                return subject if name == "me" else subject.index
            for base in kind.__mro__:
                if name in vars(base) and not name.startswith("__"):
                    member = vars(base)[name]
                    return member.__get__(view, kind) if hasattr(member, "__get__") else member
            raise AttributeError(f"`{kind.__name__}` has no field `{name}`{suggestion(name, kind._fields)}")
        if type(subject) is Recorder:
            self.require("history" in self.request[end], name)
            return decode(self.get(end, ("history", name)))
        self.require(name in self.condition.fields, name)
        if name == "up":
            return self.get(end, ("nodes", subject._id, "up"))
        part = "disk" if is_view and view._is_disk else "fields"
        if part == "disk" and type(kind._fields[name]) is not Durable:
            refuse(f"`{name}` is not durable, so it is never saved; declare it as `durable(first_value)`")
        self.require(part in self.request[end]["nodes"][subject._id], "saved")
        value = decode_field(kind, name, self.get(end, ("nodes", subject._id, part, name), kind._first[name]))
        if self.has_fixed_values and is_immutable(value):
            self._immutables[key] = value
        return value

    def require(self, is_given: bool, name: str) -> None:
        if not is_given:
            self._is_incomplete = True
            advice = f'add `reads=["{name}"]` to its decorator'
            refuse(f"the code of the property does not show that it reads `{name}`; {advice}")


def is_immutable(value: Any) -> bool:
    kind = type(value)
    if kind is not tuple:
        return kind in SCALARS
    return SCALARS.issuperset(map(type, value)) or all(map(is_immutable, value))


class View:
    """A node or the history before the step, or the disk of a node."""

    __slots__ = ("_is_disk", "_is_earlier", "_subject")
    _is_disk: bool
    _is_earlier: bool
    _subject: Any

    def __init__(self, subject: Any, is_earlier: bool = False, is_disk: bool = False) -> None:
        if type(subject) is View:
            is_earlier, is_disk = is_earlier or subject._is_earlier, is_disk or subject._is_disk
            subject = subject._subject
        if context.phase is not PROPERTY or type(subject) not in ((Ref,) if is_disk else (Ref, Recorder)):
            refuse("`before` and `saved` take a node, in a property: `before(node).field`")
        self._subject, self._is_earlier, self._is_disk = subject, is_earlier, is_disk

    def __getattr__(self, name: str) -> Any:
        return context.scene.attribute(self._subject, self, name)

    def __eq__(self, other: object) -> bool:
        refuse("compare fields: `before(node).field == node.field`")


def before(subject: Value) -> Value:
    """In an `always_step` property: a node or the history as it was before the step."""
    view: Any = View(subject, is_earlier=True)
    if not context.scene.is_step:
        refuse("only an `always_step` property can use `before`")
    return view  # type: ignore[no-any-return]


def saved(node: Ref | Node) -> Any:
    """In a property: the durable fields of a node as they are on its disk."""
    return View(node, is_disk=True)


class Message:
    """A message in flight. `name` is that of its handler, or "return" for the result of a call."""

    def __init__(self, sender: Ref, receiver: Ref, name: str, arguments: dict[str, Any]) -> None:
        self.sender, self.receiver, self.name, self.arguments = sender, receiver, name, arguments

    def __repr__(self) -> str:
        return f"{self.sender} -> {self.receiver}: {self.name} {self.arguments}"


def in_flight() -> list[Message]:
    """In a property: the messages in flight, sorted. Call it last: each distinct list costs a call."""
    if context.phase is not PROPERTY:
        refuse("only a property can read the messages in flight")
    messages = []
    context.scene.require("in_flight" in context.scene.request["scene"], "in_flight")
    for sent in context.scene.get(context.scene.end, ("in_flight",)):
        ((tag, fields),) = sent["message"].items()
        receiver = context.nodes[sent["to"]]
        name = "return" if tag == RETURN else receiver._role._handlers[tag].__name__
        arguments = {key: decode(value) for key, value in fields.items() if key != "await" and key[0] != "~"}
        messages.append(Message(context.nodes[sent["from"]], receiver, name, arguments))
    return messages


def new_name(function: Any, name: str, has_subject: bool = False) -> str:
    """The name for a further condition: `name`, or else that of its function."""
    only_while_loading("a property")
    is_function = type(function) is FunctionType
    if not is_function or function.__code__.co_argcount - len(function.__defaults__ or ()) != has_subject:
        if has_subject:
            refuse("with `each`, a property and its `when` are functions with one argument, the node")
        refuse("a property is a function without arguments, outside of any class")
    name = name or function.__name__.replace("_", "-")
    if name in conditions:
        refuse(f"the property `{name}` exists already")
    return name


def _subject_groups(kind: str, each: Any) -> list[list[Ref] | None]:
    """The subjects of each condition of a property."""
    if each is None:
        return [None]
    if not isinstance(each, list | tuple) or any(type(node) is not Ref for node in each):
        refuse("`each` is a list of nodes, such as the result of `Role.many(count)`")
    if kind == "sometimes":
        refuse("`sometimes` has no `each`; use `any(...)` or `all(...)` over the nodes")
    return [[node] for node in each] if each and kind in _ONE_BY_ONE else [list(each)]


class _Decorator:
    """Declares a function as a condition. Its name, with `-` for `_`, is that of the function."""

    def __init__(self, kind: str) -> None:
        self._kind = kind

    if TYPE_CHECKING:

        @overload
        def __call__(self, function: Function, /) -> Function: ...

        @overload
        def __call__(
            self,
            /,
            *,
            name: str = ...,
            reads: Iterable[str] = ...,
            fairness: str | dict[str, str] = ...,
            when: Callable[[], Any] = ...,
            guard: bool = ...,
            given: bool = ...,
        ) -> Callable[[Function], Function]: ...

        @overload
        def __call__(
            self,
            /,
            *,
            each: Sequence[Any],
            name: str = ...,
            reads: Iterable[str] = ...,
            fairness: str | dict[str, str] = ...,
            when: Callable[[Any], Any] = ...,
            guard: bool = ...,
            given: bool = ...,
        ) -> Callable[[OfNode], OfNode]: ...

    def __call__(self, function: Any = None, /, **options: Any) -> Any:
        if function is None:
            return lambda function: self._declare(function, **options)
        return self._declare(function, **options)

    def _declare(
        self,
        function: Any,
        name: str = "",
        reads: Iterable[str] = (),
        fairness: Any = None,
        when: Any = None,
        guard: bool = False,
        given: bool = False,
        each: Any = None,
    ) -> Any:
        name = new_name(function, name, has_subject=each is not None)
        if when is not None:
            new_name(when, f"{name}:when", has_subject=each is not None)
            if self._kind != "leads-to":
                refuse("only `leads_to` has a `when`")
        card: dict[str, Any] = {"name": name, "about": " ".join((function.__doc__ or "").split())}
        if self._kind != "assumption":
            card["kind"] = self._kind
        if guard or given:
            if self._kind != "assumption":
                refuse("only an assumption can be a `guard`" if guard else "only an assumption can be `given`")
            card |= {"guard": True, "given": True} if given else {"guard": True}
        if fairness is not None:
            if self._kind not in ("eventually", "leads-to", "eventually-always"):
                refuse("only `eventually`, `leads_to` and `eventually_always` have a fairness")
            card["fairness"] = dict.fromkeys(_FAIR_CLASSES, fairness) if isinstance(fairness, str) else fairness

        for index, subjects in enumerate(_subject_groups(self._kind, each)):
            own = f"{name}:{index}" if index else name
            conditions[own] = condition = Condition(self._kind, function, reads, {**card, "name": own}, subjects)
            if when is not None:
                conditions[f"{own}:when"] = Condition("when", when, reads, {}, subjects)
            if index:
                condition.is_part = True
                conditions[name].further_subjects.append(condition)
        return function


always = _Decorator("always")
"""It holds in every reachable state."""
sometimes = _Decorator("sometimes")
"""It returns True, or a sentence, in some reachable state."""
always_step = _Decorator("always-step")
"""It holds in each step that changes what it reads. `before(node)` is the node before the step."""
no_deadlock = _Decorator("no-deadlock")
"""It holds in every state in which only a fault can change something."""
eventually = _Decorator("eventually")
"""Every fair run reaches a state in which it holds."""
leads_to = _Decorator("leads-to")
"""After each state in which `when` is true, or else after each state, every fair run reaches one in which it holds."""
eventually_always = _Decorator("eventually-always")
"""Every fair run reaches a point after which it holds forever."""
always_possible = _Decorator("always-possible")
"""From every reachable state, some run leads to one in which it holds."""
assumption = _Decorator("assumption")
"""Under `--assume NAME`, steps into a state in which it does not hold are left out.

A run that needs such a step is no counterexample. With `guard=True` the step cannot happen, so that run is stuck.
With `given=True` it is such a guard, and a check makes it by default.
"""
