"""Nodes, references to them, and messages."""

from __future__ import annotations

from functools import cache, partial

from ._context import HANDLER, PROPERTY, context, emit, only_while_loading, refuse, suggestion
from ._declare import declared
from ._tasks.calls import Call
from ._tasks.waits import RETURN as RETURN
from ._tasks.waits import current_loop
from ._values import SCALARS, NodeId, Opaque, Record, canonical, decode, encode, encode_named, has_mutable_part

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable, Iterable
    from typing import Any, ClassVar, Literal, overload
    from typing import Generic as Generic

    from typing_extensions import Self, TypeVar

    from ._types import Reply as Reply

    Value = TypeVar("Value")
    Function = TypeVar("Function", bound=Callable[..., Any])
    Role = TypeVar("Role", covariant=True, default=Any)
else:
    Role = None

    class Generic:
        """Allows `Ref[Server]` without the import of `typing`."""

        __slots__ = ()

        def __class_getitem__(cls, _):
            return cls


SAVE_ENDS = (("done", True), ("failed", False), ("in-doubt", False), ("in-doubt", True))
"""How a save that can fail ends, and whether the value is stored."""
_ANY_KEYWORDS = 0x08
_NOT_PLAIN = 0x04 | _ANY_KEYWORDS | 0x20  # The flags of code with `*args`, `**kwargs` or `yield`.

labels: dict[Any, str] = {}
corruptions: dict[Any, Any] = {}
background: set[Any] = set()
"""The methods under `@task`."""
actions: dict[Any, Action] = {}
CHOICES_MAX = 16
LISTED_OPTIONS_MAX = 64
_own_calls: dict[Any, dict[str, Any]] = {}
"""The timers and options so far whose arguments have the `_KEY_TYPES`. Most steps set the same few."""
_KEY_TYPES = SCALARS - {bool}
_OWN_CALLS_MAX = 10_000


class Durable:
    def __init__(self, first: Any, is_buffered: bool) -> None:
        self.first, self.is_buffered = first, is_buffered


if TYPE_CHECKING:

    @overload
    def durable(first: None, *, buffered: bool = ...) -> Any: ...

    @overload
    def durable(first: Value, *, buffered: bool = ...) -> Value: ...


def durable(first: Any, *, buffered: bool = False) -> Any:
    """A field that `self.save()` writes to the disk, and that a restart reads from it.

    A power failure may lose what is saved in a `buffered` field, until `self.sync()`.
    """
    return Durable(first, buffered)


def label(text: str) -> Callable[[Function], Function]:
    """How reports show the message or the timer of this handler: a format string over its arguments.

    On a role it is a format string over the fields, which the explorer writes on the lane of each node.
    """

    def decorate(handler: Function) -> Function:
        labels[handler] = text
        return handler

    return decorate


def corrupts(handler: Callable[..., Any]) -> Callable[[Function], Function]:
    """Marks a function that gets the arguments of this handler's message, and returns what corruption may change.

    The result is a list of dicts, each with new values for some of the arguments.
    """

    def decorate(function: Function) -> Function:
        corruptions[handler] = function
        return function

    return decorate


def task(method: Function) -> Function:
    """Marks an `async def` that runs from the start and after each restart, like `run` and beside it."""
    background.add(method)
    return method


class Action:
    def __init__(self, method: Any, when: Any, over: Any, times: int | None, fair: bool | str) -> None:
        self.names = parameters(method)[1]
        self.when = when
        self.over = over
        self.times = times
        self.is_fair = bool(fair)
        self.is_each_fair = fair == "each"
        """Whether each of its calls has a fairness of its own."""
        self.has_alternatives = over is not None and fair is True
        """Whether it has several calls, any of which satisfies its fairness."""

    def arguments(self, node: Any) -> list[dict[str, Any]]:
        """The encoded arguments of each call that is possible now."""
        if self.when is not None and not self.when(node):
            return []
        if self.over is None:
            return [{}]
        if len(self.names) == 1:
            return [encode_named({self.names[0]: item}) for item in self.over(node)]
        calls = []
        for values in self.over(node):
            if not isinstance(values, tuple | list) or len(values) != len(self.names):
                refuse(f"`over` gives {values!r}; expected a tuple with `{'`, `'.join(self.names)}`")
            calls.append(encode_named(dict(zip(self.names, values, strict=True))))
        return calls


if TYPE_CHECKING:

    @overload
    def action(method: Function, /) -> Function: ...

    @overload
    def action(
        *,
        when: Callable[[Any], object] = ...,
        over: Callable[[Any], Iterable[Any]] = ...,
        times: int = ...,
        fair: bool | Literal["each"] = ...,
    ) -> Callable[[Function], Function]: ...


def action(
    method: Any = None, /, *, when: Any = None, over: Any = None, times: int | None = None, fair: Any = True
) -> Any:
    """Marks a method that runs by itself, at any moment.

    It runs only while `when(self)` is true, and at most `times` times between two restarts. Deadlocks and
    liveness assume that it does run. With `fair=False` it never has to, like a user, an operator or an eviction.

    If it has parameters, `over(self)` lists the arguments with which it can run now: values for one parameter, and
    tuples for several. Each is explored. Fairness makes the action run, and it may take the same arguments every time.
    With `fair="each"` it must also run with each of them that stays listed.
    """
    if method is None:
        return partial(action, when=when, over=over, times=times, fair=fair)
    if not hasattr(method, "__code__") or parameters(method)[1] and over is None:
        refuse("an action is a method with no parameter but `self`, unless `@action(over=...)` lists its arguments")
    if over is not None and not (callable(over) and parameters(method)[1]):
        refuse("`over` is a function of the node, `lambda self: ...`, for an action with parameters")
    if when is not None and not callable(when) or times is not None and (type(times) is not int or times < 0):
        refuse("`when` is a function of the node, `lambda self: ...`, and `times` a whole number from 0")
    if type(fair) is not bool and (fair != "each" or over is None):
        refuse(f'`fair` is True or False, or "each" for an action with `over`, not {fair!r}')
    actions[method] = Action(method, when, over, times, fair)
    return method


@cache
def message_name(method: str) -> str:
    return "".join(word[:1].upper() + word[1:] for word in method.split("_"))


def parameters(method: Any) -> tuple[Any, tuple[str, ...]]:
    """The function inside any decorators, and the names of its parameters after `self`."""
    while hasattr(method, "__wrapped__"):
        method = method.__wrapped__
    code = method.__code__
    return method, code.co_varnames[1 : code.co_argcount + code.co_kwonlyargcount]


def _defaults(method: Any) -> dict[str, Any]:
    function, names = parameters(method)
    positional = names[: function.__code__.co_argcount - 1]
    last = zip(positional[::-1], (function.__defaults__ or ())[::-1], strict=False)
    return {**dict(last), **(function.__kwdefaults__ or {})}


@cache
def _mutable_defaults(method: Any) -> dict[str, Any]:
    is_own = parameters(method)[0].__code__.co_filename in context.files
    return {name: value for name, value in _defaults(method).items() if is_own and has_mutable_part(value)}


def with_own_defaults(method: Any, arguments: dict[str, Any]) -> dict[str, Any]:
    """A message has a copy of each default. The method gets the default itself, so that a change of it is noticed."""
    for name, default in _mutable_defaults(method).items():
        if name in arguments and canonical(encode(arguments[name])) == canonical(encode(default)):
            arguments[name] = default
    return arguments


def message(name: str, method: Any, args: tuple[Any, ...], named: dict[str, Any]) -> dict[str, Any]:
    """The call of a method as a value. Wrong arguments are an error here, at the line of the sender."""
    function, names = parameters(method)
    code = function.__code__
    if code.co_flags & _NOT_PLAIN or code.co_posonlyargcount > 1:
        refuse(f"`{name}` cannot be a handler: it must have named parameters, and no `yield`")
    if len(args) >= code.co_argcount:
        refuse(f"`{name}` takes {code.co_argcount - 1} arguments after `self`, and gets {len(args)}")
    arguments = dict(zip(names, args, strict=False))
    if named or len(args) < len(names):
        for key in named:
            if key not in names or key in arguments:
                refuse(f"`{name}` has no further parameter `{key}`{suggestion(key, names[len(args) :])}")
        # With its defaults, the same call is the same message.
        arguments = {**_defaults(method), **arguments, **named}
        for key in names:
            if key not in arguments:
                refuse(f"`{name}` needs the argument `{key}`")
    return {message_name(name): encode_named(arguments)}


def deliver(record: Any, value: dict[str, Any]) -> Any:
    """Calls the method that `message` has made a value of."""
    ((tag, fields),) = value.items()
    context.function = method = record._handlers[tag]
    arguments = {name: decode(item) for name, item in fields.items() if name != "await"}
    return method(record, **with_own_defaults(method, arguments))


def prepare(kind: Any) -> None:
    """Completes a class once the model has loaded."""
    firsts = {name: value.first if type(value) is Durable else value for name, value in kind._fields.items()}
    kind._first, kind._handlers = encode_named(firsts), {}
    for name, method in kind._methods.items():
        if message_name(name) in (RETURN, *kind._handlers):
            context.function = method
            refuse(f"rename `{name}`: there is another message `{message_name(name)}`")
        kind._handlers[message_name(name)] = method
    kind._actions = {name: actions[method] for name, method in kind._methods.items() if method in actions}


class Local:
    """A method of a store that runs in the caller, as in a client library. There its `self` is the reference."""

    def __init__(self, function: Any) -> None:
        self.__wrapped__, self.__doc__ = function, function.__doc__

    def __get__(self, instance: Any, owner: Any = None) -> Any:
        return self if instance is None else partial(call_checked, instance, self.__wrapped__)


if TYPE_CHECKING:

    def local(function: Function) -> Function: ...

else:
    local = Local


def call_checked(instance: Any, function: Any, /, *args: Any, **named: Any) -> Any:
    """Arguments that do not fit may be right for the real client, so they are no violation."""
    try:
        return function(instance, *args, **named)
    except TypeError as error:
        if error.__traceback__ and error.__traceback__.tb_next:
            raise
        names = parameters(function)[1]
        lacked = [f"lacks the option `{name}`{suggestion(name, names)}" for name in named if name not in names]
        problem = (
            lacked[0]
            if lacked and not function.__code__.co_flags & _ANY_KEYWORDS
            else f"does not take these arguments: {error}"
        )
        refuse(f"the model's `{function.__name__}({', '.join(names)})` {problem}")


def _call(to: Ref, name: str, /, *args: Any, **named: Any) -> Call:
    if context.phase is not HANDLER:
        refuse("only a handler can send a message; use the method `start` of a node")
    return Call(to, name, message(name, to._role._methods[name], args, named))


def replace_choices(node: Node, handler: Any, wanted: list[list[Any]]) -> None:
    """Makes these the open choices of a handler. The oldest must come first: then fairness serves each in the end."""
    choices = current_loop().choices
    if not (choices or wanted):
        return
    wanted = [*wanted[: CHOICES_MAX - 1], [it for options in wanted[CHOICES_MAX - 1 :] for it in options]]
    for place, key in enumerate(_choice_keys(handler)):
        if place < len(wanted) and wanted[place]:
            _open_choice(handler, key, [node._own_call(handler, (it,)) for it in wanted[place]])
        elif choices.pop(key, None) is not None:
            emit("choose", key, [])


def _choice_keys(handler: Any) -> list[str]:
    return [handler.__name__, *(f"{handler.__name__} {number}" for number in range(2, CHOICES_MAX + 1))]


def _open_choice(handler: Any, key: str, calls: list[dict[str, Any]]) -> None:
    options = sorted((fields for call in calls for fields in call.values()), key=repr)
    current_loop().choices[key] = Opaque(_digest(options) or {"#set": options})
    if key != handler.__name__:
        calls = [{tag: {**fields, "~key": key} for tag, fields in call.items()} for call in calls]
    emit("choose", key, sorted(calls, key=repr))


def _digest(options: list[dict[str, Any]]) -> str | None:
    """What a node's state has in the place of many options. Each of their steps would otherwise read them all.

    None for few options, and for those that a symmetry must rename.
    """
    texts = _texts(options) if len(options) > LISTED_OPTIONS_MAX else ()
    if len(texts) <= LISTED_OPTIONS_MAX or _has_node(options):
        return None

    from hashlib import sha256  # Few models need it, and it is slow to import.

    return sha256(repr(sorted(texts)).encode()).hexdigest()


def _has_node(json: Any) -> bool:
    if type(json) is dict:
        return "#node" in json or any(map(_has_node, json.values()))
    return type(json) is list and any(map(_has_node, json))


def _has_options(choice: Opaque, options: list[dict[str, Any]]) -> bool:
    """Whether an open choice has exactly these options."""
    if type(choice.json) is str:
        return choice.json == _digest(options)
    return _texts(choice.json["#set"]) == _texts(options)


def _texts(options: list[dict[str, Any]]) -> set[str]:
    """Options in a form that does not depend on how the checker has sorted them."""
    return {canonical({name: encode(decode(value)) for name, value in fields.items()}) for fields in options}


class Ref(NodeId, Generic[Role]):
    """A node, as others see it. Handlers send it messages, and properties read its fields."""

    __slots__ = ("_name", "_role", "_role_name", "index")
    _name: str
    _role_name: str
    _role: Any
    index: int
    """Its place among the nodes of its role, from 0."""
    up: bool
    """In a property: False from a crash to the restart."""

    def __init__(self, role: type[Node], index: int, role_name: str, name: str) -> None:
        slots = {"_id": len(context.nodes), "_role": role, "_role_name": role_name, "index": index, "_name": name}
        for slot, value in slots.items():
            object.__setattr__(self, slot, value)
        context.nodes.append(self)

    def __repr__(self) -> str:
        return self._name

    def __hash__(self) -> int:
        return self._id

    def __lt__(self, other: Ref) -> bool:
        return self._id < other._id

    def __le__(self, other: Ref) -> bool:
        return self._id <= other._id

    def __copy__(self) -> Ref:
        return self

    def __deepcopy__(self, _: object) -> Ref:
        return self

    def __setattr__(self, name: str, value: object) -> None:
        refuse(f"only {self} can change its `{name}`; send it a message")

    def __getattr__(self, name: str) -> Any:
        role = self._role
        if context.phase is PROPERTY:
            return context.scene.attribute(self, self, name)
        if name in role._methods:
            return partial(_call, self, name)
        if type(method := getattr(role, name, None)) is Local:
            return method.__get__(self)
        if name in role._fields or name == "up":
            refuse(f"only a property can read `{name}` of {self}; send it a message")
        near = "" if name.startswith("_") else role._unknown(name)
        raise AttributeError(f"{self} has no handler `{name}`{near}")


class Node(Record):
    """The base of a role. Each class attribute is a field, and each node gets its own copy of the value."""

    __slots__ = ("me", "sender")
    me: Ref[Self]
    """This node, as a value for messages and fields."""
    sender: Ref
    """The sender of the message that is being handled. None at the start, in a timer and after a choice."""

    _actions: ClassVar[dict[str, Action]]
    _shown_as: ClassVar[dict[str, str]] = {}
    """By each internal field: the attribute that a report shows in its place."""
    _is_store: ClassVar[bool] = False
    """Whether it is a server of the library. A call to one needs `await` or `send`."""
    _is_connected: ClassVar[bool] = False
    """Whether it has a connection with each node that is no store."""
    _is_ordered: ClassVar[bool] = False
    """Whether its connections keep the order of messages on any network."""
    _blocking: ClassVar[tuple[str, ...]] = ()
    """The handlers that are meant to hold their answer back."""

    def __init_subclass__(cls) -> None:
        only_while_loading("a role")
        super().__init_subclass__()
        if "on_start" in cls._methods and "start" not in cls._methods:
            refuse(f"rename `on_start` in `{cls.__name__}`: the method that runs at the start is `start`")
        for name in (*cls._fields, *cls._methods):
            if (
                name in ("me", "sender", "up", "index")
                or name in cls._fields
                and (hasattr(Node, name) and name != "peers" or name == "run")
            ):
                refuse(f"rename `{name}` in `{cls.__name__}`: every node has that name already")

    def __new__(cls, *_: object, **__: object) -> Any:
        refuse(f"add nodes with `{cls.__name__}.one()` or `{cls.__name__}.many(count)`")

    def __eq__(self, other: object) -> bool:
        refuse("compare `self.me`, not `self`")

    def __hash__(self) -> int:
        refuse("use `self.me`, not `self`")

    @classmethod
    def _unknown(cls, name: str) -> str:
        """The end of the message about a handler that does not exist."""
        return suggestion(name, [*cls._methods, *(it for it in dir(cls) if type(getattr(cls, it)) is Local)])

    @classmethod
    def _has_own_code(cls) -> bool:
        """False for a store as the library has it."""
        return not cls._is_store or any(not it.__module__.startswith("quorate.") for it in cls._methods.values())

    @property
    def peers(self) -> list[Ref[Self]]:
        """The other nodes of this role."""
        return [node for node in context.nodes if node._role_name == self.me._role_name and node is not self.me]

    @classmethod
    def one(cls, *, name: str | None = None, **firsts: Any) -> Ref[Self]:
        """Adds one node of this role. Its name is that of the class, in lower case. `firsts` are values for fields."""
        return cls.many(1, name=name, **firsts)[0]

    @classmethod
    def many(cls, count: int, symmetric: bool = False, *, name: str | None = None, **firsts: Any) -> list[Ref[Self]]:
        """Adds nodes of this role. If they are `symmetric`, `--reduce symmetry` may exchange them."""
        only_while_loading("adding nodes")
        role = name or cls.__name__.lower()
        if any(other["name"] == role for other in declared["roles"]):
            refuse(f"the role `{role}` has its nodes already; give these another with `name=`")
        declared["roles"].append({"name": role, "count": count, "symmetric": bool(symmetric)})
        kind = cls._with_firsts(firsts) if firsts else cls
        return [Ref(kind, index, role, role if count == 1 else f"{role}{index}") for index in range(count)]

    @classmethod
    def _with_firsts(cls, firsts: dict[str, Any]) -> type[Node]:
        for name, value in firsts.items():
            if name not in cls._fields:
                refuse(f"`{cls.__name__}` has no field `{name}`{suggestion(name, cls._fields)}")
            if type(old := cls._fields[name]) is Durable:
                firsts[name] = Durable(value, old.is_buffered)
        return type(cls.__name__, (cls,), {**firsts, "__module__": cls.__module__})

    def start(self) -> None:
        """Runs at the start, and after each restart. `async def run` comes after it."""

    def on_tick(self) -> None:
        """Runs when the node's clock ticks, in timed mode. It may only change fields."""

    def save(self) -> None:
        """Writes all `durable` fields to the disk, before the messages that follow."""
        emit("save", self._disk())

    def try_save(self, handler: Callable[[str], Any]) -> None:
        """Starts a save that `--failed-saves` can make fail. `handler` later gets "done", "failed" or "in-doubt".

        One such save runs at a time. A second call or a crash cancels it, and nothing is written.
        """
        (call,), disk = self._own_call(handler, ("done",)), self._disk()
        emit("try_save", [{RETURN: {"call": call, "disk": disk, "end": end}} for end in range(len(SAVE_ENDS))])

    def _disk(self) -> dict[str, Any]:
        fields = {name: getattr(self, name) for name, first in self._fields.items() if type(first) is Durable}
        if not fields:
            refuse(f"`{type(self).__name__}` has nothing to save; declare a field as `durable(first_value)`")
        return encode_named(fields)

    def sync(self) -> None:
        """Makes what is saved in buffered fields survive a power failure."""
        for name, first in self._fields.items():
            if type(first) is Durable and first.is_buffered:
                emit("sync", name)

    def set_timer(self, handler: Callable[..., Any], *args: Any, ms: int | tuple[int, int] = 0) -> None:
        """`handler(*args)` may run at any moment from now on, once. In timed mode `ms` is its time or range."""
        low, high = ms if isinstance(ms, tuple) else (ms, ms)
        if type(low) is not int or type(high) is not int or not 0 <= low <= high:
            refuse("`ms` must be a whole number from 0, or an ascending pair of them")
        emit("set_timer", self._own_call(handler, args), low, high)

    def cancel_timer(self, handler: Callable[..., Any], *args: Any) -> None:
        """Cancels the timer with this handler and these arguments, if it is set."""
        emit("cancel_timer", self._own_call(handler, args))

    def choose(self, handler: Callable[[Value], Any], options: Iterable[Value]) -> None:
        """In a later step, runs `handler` with one of the options. Each is explored.

        A choice with the same handler and the same options as an open one is that choice.
        """
        calls = [self._own_call(handler, (option,)) for option in options]
        if not calls:
            refuse("a choice needs at least one option")
        choices, shown = current_loop().choices, [fields for call in calls for fields in call.values()]
        keys = _choice_keys(handler)
        if any(_has_options(choices[key], shown) for key in keys if key in choices):
            return
        key = next((key for key in keys if key not in choices), None)
        if key is None:
            refuse(f"more than {CHOICES_MAX} choices of `{handler.__name__}` are open; use `@action` or `await choose`")
        _open_choice(handler, key, calls)

    def note(self, text: str) -> None:
        """Describes this step in reports."""
        emit("note", str(text))

    def _own_call(self, handler: Any, args: tuple[Any, ...]) -> dict[str, Any]:
        if getattr(handler, "__self__", None) is self:
            # `True` equals 1, so a key has no Boolean.
            key, is_kept = (type(self), handler.__func__, args), True
            for argument in args:
                is_kept &= type(argument) in _KEY_TYPES
            if is_kept and (known := _own_calls.get(key)):
                return known

            for name, method in self._methods.items():
                if method is handler.__func__:
                    call = message(name, method, args, {})
                    if is_kept and len(_own_calls) < _OWN_CALLS_MAX and len(args) == len(parameters(method)[1]):
                        _own_calls[key] = call
                    return call
        refuse("expected a public method of this node, without parentheses: `self.method`")
