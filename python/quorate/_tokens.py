"""The texts of unique tokens, and their order.

The text of a token is `<client0#1>`. In a state, a string with such a text is a list of parts, in which the name is a
node. So symmetry can rename it.

Random values have any order, and these texts have one. If a step has several, it is computed again with their order
reversed. Most steps then have the same result. One that has another gets the remark `fixed-order`.

An *ordered* token has a rank before its name, as in `<2~client0#1>`, and each node chooses the ranks of its tokens when
it starts. Three ranks give every order of three tokens. That multiplies the states, so other tokens have no rank.
"""

from __future__ import annotations

import re

from ._context import context

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

TAG = "Text"
PARTS = "parts"
OTHER_ORDERS = (
    "other orders of the keys or texts that are made of unique tokens. With `unique_token(ordered=True)`, every order "
    "of three tokens is explored, if each node makes its share before it restarts"
)
_REVERSED = r"(?:![0-9a-f]+~)?"
_TOKEN = re.compile(rf"<{_REVERSED}(\d~)?([^<>#~]+)(#[\d.]+>)")


class TokenTexts:
    """The texts of tokens in one run of a call."""

    def __init__(self) -> None:
        self.is_reversed = False
        self.seen: set[str] = set()
        self.has_unranked = False

    def begin(self) -> None:
        self.seen, self.has_unranked = set(), False

    def may_be_compared(self) -> bool:
        """After a run: whether the reverse order could give another result."""
        return self.has_unranked and len(self.seen) > 1

    def text(self, rank: str, name: str, rest: str) -> str:
        """`rank` is like "2~", or empty, and `rest` like "#1>"."""
        body = rank + name + rest
        self.seen.add(body)
        self.has_unranked |= not rank

        # The complement of each byte reverses the order, and `!` comes before every rank.
        if self.is_reversed and not rank:
            return f"<!{bytes(255 - it for it in body.encode()).hex()}~{body}"
        return f"<{body}"


token_texts = TokenTexts()


def encode_text(text: str) -> Any:
    """A string as it is in a state or a message."""
    if "#" not in text:
        return text

    parts: list[Any] = []
    literal, end = "", 0
    for found in _TOKEN.finditer(text):
        rank, name, rest = found.groups("")
        if node := next((it for it in context.nodes if it._name == name), None):
            parts += [f"{literal}{text[end : found.start()]}<{rank}", {"#node": node._id}]
            literal, end = rest, found.end()
    return {TAG: {PARTS: [*parts, literal + text[end:]]}} if parts else text


def is_text(tag: str, fields: Any) -> bool:
    """Whether an encoded instance is such a string. A class of the model may have the same name."""
    parts = fields.get(PARTS) if tag == TAG else None
    return type(parts) is list and len(parts) > 2 and type(parts[2]) is str and parts[2].startswith("#")


def decode_text(fields: dict[str, Any]) -> str:
    plain = "".join(it if type(it) is str else context.nodes[it["#node"]]._name for it in fields[PARTS])
    return _TOKEN.sub(lambda found: token_texts.text(*found.groups("")), plain)


def has_unranked_text(text: str) -> bool:
    return any(not rank for rank, *_ in _TOKEN.findall(text))
