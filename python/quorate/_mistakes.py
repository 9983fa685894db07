"""Keeps a model from swallowing a typo or a failed `assert`, since such a model would hold.

`_rewrite` puts these into plain functions. In a coroutine, `_lower` lets no `except`, `finally` or `__exit__` get one.
"""

from __future__ import annotations

import sys

from ._context import HANDLER, LOADING, Lacking, ModelError, context
from ._mentions import mentions

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

_TYPOS = (AssertionError, AttributeError, NameError, TypeError)
_TYPOS_OF_READERS = (AssertionError, NameError)
"""A property or a history may rely on the others, to skip a field that is still None."""


def mistakes(caught: Any = Exception) -> tuple[type[BaseException], ...]:
    """The exceptions that `except caught` must not get. The one that is being raised may be of a foreseen subclass."""
    if context.phase is LOADING or not issubclass(Exception, caught):
        return ()
    raised = type(sys.exc_info()[1])
    if raised is Lacking and "AttributeError" in mentions.names:
        return ()
    if raised not in _TYPOS and mentions.has_name(raised.__name__):
        return (ModelError,)
    typos = _TYPOS if context.phase is HANDLER else _TYPOS_OF_READERS
    return ModelError, *(kind for kind in typos if kind.__name__ not in mentions.names)


def raise_mistake() -> None:
    """Begins a `finally`, which could replace the exception or return."""
    if isinstance(sys.exc_info()[1], mistakes()):
        raise


class _Unsuppressed:
    def __init__(self, manager: Any) -> None:
        self.manager = manager

    def __enter__(self) -> Any:
        return self.manager.__enter__()

    def __exit__(self, kind: Any, error: Any, traceback: Any) -> Any:
        return not isinstance(error, mistakes()) and self.manager.__exit__(kind, error, traceback)


def unsuppressed(manager: Any) -> Any:
    """The context manager, without a say about mistakes. Anything else is left for `with` to reject."""
    is_manager = hasattr(type(manager), "__enter__") and hasattr(type(manager), "__exit__")
    return _Unsuppressed(manager) if is_manager else manager
