"""Keeps a model from swallowing a typo, a failed `assert` or a failed test, since such a model would hold.

`_rewrite` puts these into plain functions. In a coroutine, `_lower` lets no `except`, `finally` or `__exit__` get one.
"""

from __future__ import annotations

import sys

from ._context import LOADING, PROPERTY, ModelError, context, refuse
from ._mentions import mentions

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

_TYPOS = (AssertionError, AttributeError, NameError, TypeError)


def mistakes(caught: Any = Exception) -> tuple[type[BaseException], ...]:
    """The exceptions that `except caught` must not get."""
    if context.phase is LOADING or not issubclass(Exception, caught):
        return ()
    return ModelError, *(kind for kind in _TYPOS if kind.__name__ not in mentions.names)


def raise_mistake() -> None:
    """Begins a `finally`, which could replace the exception or return."""
    if isinstance(sys.exc_info()[1], mistakes()):
        raise


def dropped(result: Any) -> None:
    """Gets the result of a function of the model whose call is a statement."""
    if result is False and context.phase is PROPERTY:
        refuse("this call returns False, which is not used; put `assert` or `return` before it")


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
