"""A queue with a visibility timeout, like Amazon SQS."""

from __future__ import annotations

from .._context import PROPERTY, context, refuse
from .._environment import milliseconds, note_duration, settings
from .._nodes import action, label, local
from .._values import decode, encode
from ._node import Store, as_is, command, flag, form, number, retried

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, ClassVar, Literal, overload

    from .._types import Reply

_VISIBILITY = 30


class _Messages(dict):  # type: ignore[type-arg]
    """A property may also take these for a list of bodies. It would otherwise hold by mistake."""

    __slots__ = ()

    def __contains__(self, wanted: object) -> bool:
        return wanted in (dict.keys(self) if type(wanted) is int else dict.values(self))

    def __eq__(self, other: object) -> bool:
        if isinstance(other, list | tuple | set):
            return type(other)(self[it] for it in sorted(dict.keys(self))) == other
        return super().__eq__(other)

    def __ne__(self, other: object) -> bool:
        return not self == other


@form
def _accepted(_: Any) -> bool:
    return True


def _without_result(queue: Any, request: tuple[Any, ...]) -> Reply[bool]:
    """SQS does not say what these requests have found. boto3 returns a response, which is always true."""
    return command(queue, flag if settings.has_former_orders() else _accepted, request)


class _Actions:
    """What the queue does by itself. `models/stores/python/queue.rs` has the rules."""

    @action(over=lambda self: self._detours(), fair=False)
    def take_detour(self: Any, option: Any) -> None:
        self.continue_command(option)

    @action(when=lambda self: self._stored_part("misses") == ("Ongoing",))
    @label("short polls stop missing messages")
    def end_misses(self: Any) -> None:
        self.continue_command(("EndMisses",))


class Queue(Store):
    """`Queue.one(messages=["job"])`. A message that is not acknowledged in time is delivered again.

    It is a standard queue of SQS, which delivers its messages in any order. `duplicates` is how often in a run it also
    delivers a message that is hidden or acknowledged.

    With `fifo` it is a FIFO queue with one group of messages. That has no such duplicates, delivers its oldest message
    first, and delivers no other while that one is hidden.
    """

    _kind = "queue"
    _shown_as = {"stored": "messages"}
    _is_fifo: ClassVar[bool] = False
    _duplicates_max: ClassVar[int] = 0

    @classmethod
    def _configure(
        cls, messages: Any = (), retries: int = 2, fifo: bool = False, duplicates: int = 1
    ) -> dict[str, Any]:
        if isinstance(messages, dict):
            if any(number not in messages for number in range(1, len(messages) + 1)):
                refuse("the numbers of `messages` count from 1; a list of the bodies is simpler")
            messages = [messages[number] for number in range(1, len(messages) + 1)]
        if type(fifo) is not bool:
            refuse(f"`fifo` is True or False, not {fifo!r}")
        if type(duplicates) is not int or not 0 <= duplicates < 2**32:
            refuse(f"`duplicates` is a whole number from 0, not {duplicates!r}")
        note_duration(milliseconds(_VISIBILITY))

        kind: dict[str, Any] = {}
        if not settings.has_former_orders():
            actions = {"take_detour": _Actions.take_detour, "end_misses": _Actions.end_misses}
            kind = {"_is_fifo": fifo, "_duplicates_max": 0 if fifo else duplicates, **actions}
        return retried(retries) | {"_first_commands": [("Put", body) for body in messages], **kind}

    @classmethod
    def _matters_late(cls, request: Any, session: Any) -> bool:
        return request[0] not in ("Receive", "TryReceive") or cls._may_linger()

    @classmethod
    def _may_linger(cls) -> bool:
        """A dead receiver only hides a message for a while. Without a clock, a slow network does the same."""
        return settings.is_timed()

    @classmethod
    def _countdown(cls) -> str:
        return "for-restarts"

    @classmethod
    def _omissions(cls) -> list[str]:
        if cls._is_fifo or settings.has_former_orders():
            return []
        return [
            f"more duplicates of hidden or acknowledged messages than `Queue.one(duplicates={cls._duplicates_max})`"
        ]

    @classmethod
    def _label(cls, name: str, arguments: dict[str, Any]) -> Any:
        return super()._label("continue_command" if name == "take_detour" else name, arguments)

    def _ask_about_contents(self, question: dict[str, Any]) -> dict[str, Any]:
        if settings.has_former_orders():
            return super()._ask_about_contents(question)
        rules = ("Fifo" if self._is_fifo else "Standard",), self._duplicates_max, settings.is_timed()
        return super()._ask_about_contents({**question, "rules": encode(rules)})

    def _detours(self) -> list[Any]:
        question = {"action": "read", "client": encode(self.me), "command": encode(("Detours",))}
        ((_, (_, steps)),) = decode(self._ask_about_contents(question)["replies"])
        return list(steps)

    @property
    def messages(self) -> dict[int, Any]:
        """The bodies that are not acknowledged, by number. In a property, `in` also finds a body that is no number."""
        messages: dict[int, Any] = self._contents["messages"]
        return _Messages(sorted(dict.items(messages))) if context.phase is PROPERTY else messages

    @local
    def put(self, body: Any) -> Reply[int]:
        """The number of the message."""
        return command(self, number, ("Put", body))

    if TYPE_CHECKING:

        @overload
        def receive(self, visibility: float = ..., *, wait: Literal[True] = ...) -> Reply[tuple[int, Any]]: ...

        @overload
        def receive(self, visibility: float = ..., *, wait: bool) -> Reply[tuple[int, Any] | None]: ...

    @local
    def receive(self, visibility: float = _VISIBILITY, *, wait: bool = True) -> Reply[Any]:
        """The number and the body of a visible message, which is hidden for `visibility` seconds.

        Without `wait` it is a short poll, which may return None even if a message is visible.
        """
        return command(self, as_is, ("Receive" if wait else "TryReceive", milliseconds(visibility)), blocks=wait)

    @local
    def ack(self, number: int) -> Reply[bool]:
        """Deletes a message, also if another consumer has it by now. Always True, even if the message is gone."""
        return _without_result(self, ("Ack", number))

    @local
    def nack(self, number: int) -> Reply[bool]:
        """Makes a message visible at once. Always True."""
        return _without_result(self, ("Extend", number, 0))

    @local
    def extend(self, number: int, visibility: float) -> Reply[bool]:
        """Hides a message for this time from now on, if it is hidden. Always True."""
        return _without_result(self, ("Extend", number, milliseconds(visibility)))
