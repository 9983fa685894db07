"""An object store with conditional writes, like Amazon S3."""

from __future__ import annotations

from typing import Any, NamedTuple

from .._ambient import note_order
from .._context import refuse
from .._environment import settings
from .._mentions import mentions
from .._nodes import local
from .._values import Token, known, tokens
from ._node import Store, as_list, command, form, incomplete, retried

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
class NoSuchKey(Exception):
    """404: a write with `if_match` has found no object."""


@known
class ConditionalRequestConflict(Exception):
    """409: a conditional write has overlapped another write of its key. It has had no effect, and may be repeated."""


@form
def _keys(reply: Any) -> list[str]:
    note_order(list(reply))
    return list(reply)


@form
def _object(reply: Any) -> Object | None:
    return None if reply is None else Object(*reply)


@form
def _written(reply: Any) -> Any:
    if reply is None:
        raise NoSuchKey("404 not found")
    return reply


def _has_conditions() -> bool:
    """Whether the model may write with a condition. Nothing else can notice that a write takes time."""
    return any(name in mentions.keywords or name in mentions.texts for name in ("if_match", "if_none_match"))


def _require_mention(is_conditional: bool) -> None:
    if is_conditional and not _has_conditions():
        refuse("the source must show that a write has a condition; pass it as `if_match=` or `if_none_match=`")


class Bucket(Store):
    """`Bucket.one(objects={"head": 0})`. A key is a string.

    boto3 raises a `ClientError` with a code, and here each code is a class. For a server that never answers 409, pass
    `conflicts=False`. For one whose lists show a single moment, pass `pages=False`.
    """

    _kind = "bucket"
    _shown_as = {"stored": "objects"}
    _tokens = {"Digest": "the tag of"}

    @classmethod
    def _configure(
        cls, objects: Any = None, retries: int | None = None, conflicts: bool = True, pages: bool = True
    ) -> dict[str, Any]:
        if type(conflicts) is not bool or type(pages) is not bool:
            refuse("`conflicts` and `pages` are True or False")
        tokens.update(cls._tokens)

        first = [("Put", key, it, ("Always",)) for key, it in dict.items(objects or {})]
        return {"_first_commands": first, "_options": {"conflicts": conflicts, "pages": pages}, **retried(retries)}

    @classmethod
    def _server_options(cls) -> dict[str, Any]:
        return {**cls._options, "conflicts": cls._options["conflicts"] and _has_conditions()}

    @classmethod
    def _answers_at_once(cls) -> bool:
        return not any(cls._options.values())

    @classmethod
    def _label_answer(cls, name: str, value: Any, error: BaseException | None) -> str | None:
        if name == "execute" and type(value) is Object:
            return f"returns {value.content!r} with its tag"
        if name == "execute" and type(value) is Token:
            return f"returns the tag of {value[1]!r}"
        return super()._label_answer(name, value, error)

    def _execute_now(self, request: Any, caller: Any) -> Any:
        if self._server_options()["conflicts"] and request[0] in ("Put", "Delete"):
            refuse("a method of `Bucket` writes in one step, so no other write could overlap it; let the client write")
        return super()._execute_now(request, caller)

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

        A write with a condition can raise each of the three errors below.
        """
        if if_none_match and if_match is not None:
            refuse("`if_match` and `if_none_match` exclude each other")
        _require_mention(if_none_match or if_match is not None)
        condition = ("IfNoneMatch",) if if_none_match else ("Always",) if if_match is None else ("IfMatch", if_match)
        return command(self, _written, ("Put", key, content, condition))

    @local
    def delete(self, key: str, *, if_match: Any = None) -> Reply[Any]:
        """Deletes an object. `if_match` is a condition, as for `put`."""
        _require_mention(if_match is not None)
        return command(self, _written, ("Delete", key, if_match))

    @local
    def list_keys(self, prefix: str = "") -> Reply[list[str]]:
        """The keys that begin with `prefix`, sorted. They come from all pages, and each page shows its own moment."""
        return command(self, _keys if settings.has_tokens else as_list, ("List", prefix))
