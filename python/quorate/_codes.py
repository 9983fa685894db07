"""Numbers the functions of the model and of the stores, so that frames and closures can be in a state."""

from __future__ import annotations

from types import CodeType

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

codes: dict[int, tuple[CodeType, dict[str, Any]]] = {}
"""The code of each function with its globals. The numbers are the same in all processes."""
code_numbers: dict[int, int] = {}
"""The keys of `codes`, by the identity of the code."""


def register(code: CodeType, scope: dict[str, Any]) -> None:
    """Numbers a module, and then the functions in it."""
    number = code_numbers[id(code)] = len(codes)
    codes[number] = (code, scope)
    for inner in code.co_consts:
        if type(inner) is CodeType:
            register(inner, scope)
