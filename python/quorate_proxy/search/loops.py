"""Clients that poll.

A client is in a loop if, running alone, it would only repeat requests that it has sent since its last write, get the
same replies, and commit nothing. It then pauses until another step changes that. So its first attempt interleaves with
the other clients, and so does each attempt with a new reply.
"""

import collections
import functools
import itertools
from typing import NamedTuple

from ..clients.program import History
from ..clients.tokens import LONG_WORD, parts, replaced, spellings
from ..stores.store import Blocking
from ..text import is_text
from .state import State
from .world import World

#: A loop that ends after so many further attempts is explored like any other code.
ATTEMPTS_EXPLORED = 8
#: A loop counts as endless after so many attempts or requests.
ATTEMPTS_MAX = 128
REQUESTS_MAX = 400
#: The timers of an event loop take real time. Such a loop counts as endless sooner.
SLOW_ATTEMPTS_MAX = 16
SLOW_SECONDS = 10


#: A request and its reply.
Exchange = tuple[tuple[bytes, ...], bytes | None]


class Loop(NamedTuple):
    #: The state in which the client has given up, if it does.
    exit: State | None


@functools.cache
def _request(history: History) -> tuple[bytes, ...]:
    """Without what may be a new token in each attempt."""
    return tuple(LONG_WORD.sub(b"", part) if is_text(part) or len(part) < 12 else b"" for part in parts(history.act))


def _exchange(history: History) -> Exchange:
    """The last request that was answered, and its reply."""
    assert history.parent
    return _request(history.parent), history.reply


class Loops:
    def __init__(self, world: World) -> None:
        self._world = world
        self._known: dict[tuple[str, int], Loop | None] = {}
        #: Commands, and the exchanges that they repeat without end.
        self._endless: set[tuple[str, frozenset[Exchange]]] = set()

    def of(self, state: State, ix: int) -> Loop | None:
        if (state.key, ix) not in self._known:
            self._known[state.key, ix] = self._find(state, ix)
        return self._known[state.key, ix]

    def _find(self, start: State, ix: int) -> Loop | None:
        history, life, idle = start.clients[ix]
        if not history or start.blockers(ix) is not None:
            return None
        earlier = list(itertools.islice(history.past(), idle))
        seen = set(map(_exchange, earlier))
        if self._world.blocking(start, ix) is Blocking.UNTIL_TIMEOUT:
            # A timeout after which it only blocks again is no news, even the first time.
            seen.add((_request(history), self._world.serve(start, ix)[1]))
        if all(request != _request(history) for request, _ in seen):
            return None
        repeated: collections.Counter[Exchange] = collections.Counter()
        before = start
        attempts = 0
        slept_seconds = 0.0
        for state in self._world.alone(start, ix):
            now = state.clients[ix].history
            assert now
            if state.blockers(ix) is not None:
                # Two clients that lock a row in each attempt would otherwise take turns forever.
                if attempts <= ATTEMPTS_EXPLORED and not start.held(ix) and self._has_polled(earlier, now):
                    return Loop(None)
                break
            # It pauses between two attempts, where it holds least.
            if _exchange(now) not in seen or not state.has_contents_of(start) or state.held(ix) < start.held(ix):
                break
            before = state
            repeated[_exchange(now)] += 1
            if attempts == ATTEMPTS_EXPLORED < repeated[_exchange(now)] and not self._repeats(ix, life, now, repeated):
                return None
            attempts = max(repeated.values())
            key = self._world.check.clients[ix], frozenset(repeated)
            slept_seconds += now.slept_seconds
            is_slow = attempts >= SLOW_ATTEMPTS_MAX and slept_seconds > SLOW_SECONDS
            if attempts >= ATTEMPTS_MAX or repeated.total() >= REQUESTS_MAX or is_slow:
                self._endless.add(key)
            if attempts > 1 and key in self._endless:
                return Loop(None)
        return Loop(before) if attempts > ATTEMPTS_EXPLORED else None

    @staticmethod
    def _has_polled(earlier: list[History], now: History) -> bool:
        """Whether this very request has got one reply twice."""
        replies = [it.reply for it in earlier if it.parent and parts(it.parent.act) == parts(now.act)]
        return len(set(replies)) < len(replies)

    def _repeats(self, ix: int, life: int, last: History, repeated: collections.Counter[Exchange]) -> bool:
        """Whether the long words in the requests are equal or random. Otherwise it works through a list."""
        requests = [tuple(parts(it.act)) for it in itertools.islice(last.past(), 1, repeated.total() + 1)]

        def are_repeated(requests: list[tuple[bytes, ...]]) -> bool:
            return min(collections.Counter(requests).values()) > 1

        if are_repeated(requests):
            return True
        blanks = [(it, b"") for word in self._world.programs[ix, life].random_words(last) for it in spellings(word)]
        return are_repeated([tuple(replaced(part, blanks) for part in request) for request in requests])

    def require_end(self, state: State, ix: int) -> None:
        """Follows a client that repeats a request in another way, so that its limit is hit before the search grows."""
        history = state.clients[ix].history
        if history and sum(_request(it) == _request(history) for it in history.past()) == ATTEMPTS_EXPLORED + 1:
            for later in self._world.alone(state, ix):
                if self.of(later, ix):
                    return
