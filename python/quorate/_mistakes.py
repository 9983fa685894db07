"""Keeps a model from swallowing a typo, a failed `assert` or a failed test, since such a model would hold.

`_rewrite` puts these into plain functions. In a coroutine, `_lower` lets no `except`, `finally` or `__exit__` get one.
"""

from __future__ import annotations

import sys
from enum import Enum
from types import FunctionType, GeneratorType, MethodType

from ._constant_tests import UNUSED_TEST
from ._context import LOADING, PROPERTY, ModelError, context, refuse
from ._frames import Resumable
from ._mentions import mentions

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

_FUNCTIONS = (FunctionType, MethodType)
_LAZY = (GeneratorType, filter, map)
_TYPOS = (AssertionError, AttributeError, NameError, TypeError)


def mistakes(caught: Any = Exception) -> tuple[type[BaseException], ...]:
    """The exceptions that `except caught` must not get. The one that is being raised may be of a foreseen subclass."""
    if context.phase is LOADING or not issubclass(Exception, caught):
        return ()
    raised = type(sys.exc_info()[1])
    if raised not in _TYPOS and mentions.has_name(raised.__name__):
        return (ModelError,)
    return ModelError, *(kind for kind in _TYPOS if kind.__name__ not in mentions.names)


def raise_mistake() -> None:
    """Begins a `finally`, which could replace the exception or return."""
    if isinstance(sys.exc_info()[1], mistakes()):
        raise


def tested(value: Any, name: bytes) -> Any:
    """Gets a value that is tested or compared. `name` is its variable or attribute, unless that is a parameter."""
    if context.phase is PROPERTY:
        if type(value) in _FUNCTIONS and value.__name__.encode() == name:
            refuse(f"`{value.__name__}` is a function, which passes every test; call it: `{value.__name__}(...)`")
        if isinstance(value, Resumable):
            refuse("a property cannot await this, so it passes every test; make it a plain `def`")
        if isinstance(value, _LAZY):
            refuse("a generator passes every test; use `all(...)` or `any(...)`")
    return value


def alternative(value: Any, is_asserted: bool) -> Any:
    """Gets the constant `B` of `x == A or B`."""
    is_always_true = isinstance(value, str | int | Enum) and value and value is not True
    if is_always_true and (is_asserted or context.phase is PROPERTY):
        refuse(f"`or {value!r}` is always true; to compare with several values, use `in`")
    return value


def asserted(value: Any) -> Any:
    """Gets the value of an `assert`."""
    if type(value) is list and context.phase is PROPERTY and {type(it) for it in value} == {bool} and not all(value):
        refuse("a list is true although it has `False`; use `all(...)`, `any(...)` or `len(...)`")
    return value


def as_statement(function: Any) -> Any:
    """Gets the function of a call whose result is not used."""
    if context.phase is PROPERTY and function is any:
        refuse(UNUSED_TEST)
    if context.phase is not PROPERTY or type(function) not in _FUNCTIONS:
        return function

    def call(*args: Any, **named: Any) -> None:
        result = function(*args, **named)
        if isinstance(result, Resumable):
            refuse(f"a property cannot await `{function.__name__}`, so it never runs; make it a plain `def`")
        if result is False and function.__code__.co_filename in context.files:
            refuse(f"`{function.__name__}` returns False, which is not used; put `assert`, `return` or `_ =` before it")

    return call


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
