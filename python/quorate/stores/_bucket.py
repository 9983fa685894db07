"""An object store with conditional writes, like Amazon S3."""

from __future__ import annotations

from typing import Any, NamedTuple

from .._context import refuse
from .._nodes import local
from .._values import Token, known, tokens
from ._node import Store, as_list, command, form, incomplete

TYPE_CHECKING = False
if TYPE_CHECKING:
    from .._types import Reply


@known
@incomplete
class Object(NamedTuple):
    """Equal contents have equal tags, as in S3."""

    content: Any
    etag: Any


@known
class PreconditionFailed(Exception):
    """412: the condition of a write is false."""


@known
class NoSuchKey(PreconditionFailed):
    """404: a write with `if_match` has found no object."""


@form
def _object(reply: Any) -> Object | None:
    return None if reply is None else Object(*reply)


@form
def _written(reply: Any) -> Any:
    if reply is None:
        raise NoSuchKey("404 not found")
    return reply


class Bucket(Store):
    """`Bucket.one(objects={"head": 0})`. A key is a string."""

    _kind = "bucket"
    _shown_as = {"stored": "objects"}
    _tokens = {"Digest": "the tag of"}

    @classmethod
    def _configure(cls, objects: Any = None) -> dict[str, Any]:
        tokens.update(cls._tokens)
        return {"_first_commands": [("Put", key, it, ("Always",)) for key, it in dict.items(objects or {})]}

    @classmethod
    def _label_answer(cls, name: str, value: Any, error: BaseException | None) -> str | None:
        if name == "execute" and type(value) is Object:
            return f"returns {value.content!r} with its tag"
        if name == "execute" and type(value) is Token:
            return f"returns the tag of {value[1]!r}"
        return super()._label_answer(name, value, error)

    @property
    def objects(self) -> dict[str, Any]:
        """The contents, by key."""
        return self._contents  # type: ignore[no-any-return]

    @local
    def get(self, key: str) -> Reply[Object | None]:
        """The object, or None."""
        return command(self, _object, ("Get", key))

    @local
    def put(self, key: str, content: Any, *, if_match: Any = None, if_none_match: bool = False) -> Reply[Any]:
        """The new tag. `if_match` is the tag that the object must have. With `if_none_match` it must be missing.

        Raises `PreconditionFailed` if the condition is false.
        """
        if if_none_match and if_match is not None:
            refuse("`if_match` and `if_none_match` exclude each other")
        condition = ("IfNoneMatch",) if if_none_match else ("Always",) if if_match is None else ("IfMatch", if_match)
        return command(self, _written, ("Put", key, content, condition))

    @local
    def delete(self, key: str, *, if_match: Any = None) -> Reply[Any]:
        """Deletes an object. With `if_match`, raises `PreconditionFailed` unless the object has that tag."""
        return command(self, _written, ("Delete", key, if_match))

    @local
    def list_keys(self, prefix: str = "") -> Reply[list[str]]:
        """The keys that begin with `prefix`, sorted."""
        return command(self, as_list, ("List", prefix))
