"""Types that only type checkers see. No module imports this one when it runs."""

from collections.abc import Generator
from typing import Any, Generic, TypeVar

Value = TypeVar("Value", covariant=True)


class Reply(Any, Generic[Value]):  # type: ignore[misc]
    """The result of a call to a node.

    A handler awaits it, and gets a `Value`. A property, or a method of the same store, gets that value at once.
    Python has no type for both, so without `await` it passes for any type.
    """

    def __await__(self) -> Generator[Any, None, Value]:
        raise NotImplementedError
