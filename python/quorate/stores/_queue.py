"""A queue with a visibility timeout, like Amazon SQS."""

from __future__ import annotations

from .._context import PROPERTY, context, refuse
from .._environment import milliseconds, note_duration
from .._nodes import local
from ._node import Store, as_is, checked_count, command, form, number, retried, take_detour

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, Literal, overload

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
    return command(queue, _accepted, request)


class Queue(Store):
    """`Queue.one(messages=["job"])`. A message that is not acknowledged in time is delivered again.

    It is a standard queue of SQS, which delivers its messages in any order. It also delivers a message that is
    hidden or acknowledged: any number of times, or at most `duplicates` times in a run.

    With `fifo` it is a FIFO queue with one group of messages. That has no such duplicates, delivers its oldest message
    first, and delivers no other while that one is hidden.
    """

    _kind = "queue"
    _shown_as = {"stored": "messages"}

    @classmethod
    def _configure(
        cls, messages: Any = (), retries: int | None = None, fifo: bool = False, duplicates: int | None = None
    ) -> dict[str, Any]:
        if isinstance(messages, dict):
            if any(number not in messages for number in range(1, len(messages) + 1)):
                refuse("the numbers of `messages` count from 1; a list of the bodies is simpler")
            messages = [messages[number] for number in range(1, len(messages) + 1)]
        if type(fifo) is not bool:
            refuse(f"`fifo` is True or False, not {fifo!r}")
        note_duration(milliseconds(_VISIBILITY))

        options = {"fifo": fifo, "duplicates": 0 if fifo else checked_count("duplicates", duplicates)}
        first = [("Put", body) for body in messages]
        return {"_first_commands": first, "_options": options, "take_detour": take_detour, **retried(retries)}

    @classmethod
    def _countdown(cls) -> str:
        return "for-restarts"

    @classmethod
    def _has_wider_races(cls) -> bool:
        return cls._options["duplicates"] is None

    @classmethod
    def _omissions(cls) -> list[str]:
        if cls._options["fifo"] or (most := cls._options["duplicates"]) is None:
            return []
        return [f"more duplicates of hidden or acknowledged messages than `Queue.one(duplicates={most})`"]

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
