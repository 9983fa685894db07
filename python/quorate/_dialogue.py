"""What has a step of a store learned about its contents, the fields `stored` and `live`?

    def swap(self, value):          def swap(self, value):
        old = self.get("k")             old = self.data.get("k")
        self.set("k", value)            self.set("k", value)
        return old                      return old

The left method asks the store in Rust two *questions*. Wherever they have the same answers it does the same, so quorate
takes that step without a call (`core/cluster/src/dynamic/store_steps.rs`). The right one has seen all keys,
and keeps its call.

Nothing is guessed from the source. A step declares its questions only if all of these guards hold:

1. No other code has read the contents. They are `Opaque`, and such a value notes each read. The bound on abandoned
   calls reads `live` after the step, so `_steps` declares nothing where it applies.
2. Only answers have replaced them.
3. It asks the same questions in each order of its sets and dicts. Otherwise another order could give another result in
   a state with the same answers, and quorate would not refuse that.
"""

from __future__ import annotations

from ._values import Encoded, Opaque, encode

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable
    from typing import Any

    Json = dict[str, Any]

QUESTIONS = "store_questions"
"""The key of the questions in the outcome of a step."""


class Dialogue:
    """The questions of the running step of a store."""

    def __init__(self) -> None:
        self._questions: list[Json] = []
        self._versions: list[tuple[Any, Any]] = []
        """`stored` and `live` at the beginning, and after each answer."""
        self._is_replaced = False

    def begin(self, store: Any) -> None:
        self._questions = []
        self._versions = [(store.stored, store.live)]
        self._is_replaced = False

    def ask(self, store: Any, question: Json, answer_to: Callable[[Json], Json]) -> Json:
        """Asks about the contents, and replaces those that the answer changes."""
        self._note_replacement(store)
        stored = store.stored.unnoticed if type(store.stored) is Encoded else encode(store.stored)
        self._questions.append(question)
        answer = answer_to({**question, "stored": stored, "live": store.live.unnoticed})

        if "stored" in answer:
            store.stored = Encoded(answer["stored"])
        if "live" in answer:
            store.live = Opaque(answer["live"])
        self._versions.append((store.stored, store.live))
        return answer

    def pass_on(self, store: Any, write: Callable[[], Json]) -> Json:
        """The state or the disk that `write` encodes. Quorate puts the last contents there, so that is no read."""
        self._note_replacement(store)
        contents = {"stored": store.stored, "live": store.live}

        # With copies, it is still a read if another field or a task holds the contents.
        vars(store).update({name: type(it)(it.unnoticed) for name, it in contents.items() if isinstance(it, Opaque)})
        written = write()
        vars(store).update(contents)
        return written

    def questions(self) -> list[Json] | None:
        """None if the step depends on the contents in another way too."""
        return None if self._is_replaced or self._has_other_read() else self._questions

    def _has_other_read(self) -> bool:
        return any(not isinstance(it, Opaque) or it.is_read for version in self._versions for it in version)

    def _note_replacement(self, store: Any) -> None:
        stored, live = self._versions[-1]
        self._is_replaced |= store.stored is not stored or store.live is not live


dialogue = Dialogue()


def keep_shared_questions(first: Json, other: Json) -> None:
    """Removes the questions from the first outcome of a call, unless a run in another order has asked the same."""
    if QUESTIONS in first and repr(first[QUESTIONS]) != repr(other.get(QUESTIONS)):
        del first[QUESTIONS]
