"""Whether one renaming of generated values maps one multiset of texts to another.

This is graph isomorphism. Colour refinement (Weisfeiler and Leman) tells most values apart, and the rest are tried.
"""

import collections
from collections.abc import Hashable
from typing import NamedTuple


class Generated(NamedTuple):
    #: Only values of one source replace each other.
    source: str
    value: Hashable


#: A text, divided at its generated values.
Marked = tuple[str | Generated, ...]
Colours = dict[Generated, int]


def _coloured(text: Marked, colours: Colours) -> tuple[str | int, ...]:
    return tuple(part if isinstance(part, str) else colours[part] for part in text)


def _refined(texts: list[Marked], colours: Colours) -> Colours:
    """A collision of hashes only leaves more to try."""
    while True:
        places = collections.defaultdict(list)
        for text in texts:
            whole = hash(_coloured(text, colours))
            for place, part in enumerate(text):
                places[part].append((whole, place))
        finer = {value: hash((colour, *sorted(places[value]))) for value, colour in colours.items()}
        if len(set(finer.values())) <= len(set(colours.values())):
            return finer
        colours = finer


def _extends(one: list[Marked], other: list[Marked], left: Colours, right: Colours) -> bool:
    def agree(left: Colours, right: Colours) -> bool:
        own = collections.Counter(_coloured(text, left) for text in one)
        return own == collections.Counter(_coloured(text, right) for text in other)

    def ranks(colours: Colours) -> Colours:
        return {value: rank for rank, value in enumerate(sorted(colours, key=colours.__getitem__))}

    left = _refined(one, left)
    right = _refined(other, right)
    if sorted(left.values()) != sorted(right.values()) or not agree(left, right):
        return False
    if agree(ranks(left), ranks(right)):
        return True
    sizes = collections.Counter(left.values())
    value = next(value for value, colour in left.items() if sizes[colour] > 1)
    fresh = hash((left[value], "chosen"))
    images = [image for image, colour in right.items() if colour == left[value]]
    return any(_extends(one, other, left | {value: fresh}, right | {image: fresh}) for image in images)


def has_bijection(one: list[Marked], other: list[Marked]) -> bool:
    def by_source(texts: list[Marked]) -> Colours:
        return {part: hash(part.source) for text in texts for part in text if isinstance(part, Generated)}

    return _extends(one, other, by_source(one), by_source(other))
