"""Commands that share a connection, and streams of events."""

from __future__ import annotations

from .._context import refuse
from .._nodes import Generic, local
from .._tasks import CancelledError, send, shield
from .._tasks.retries import may_lack_retries
from .._tasks.sessions import Named
from .._tasks.waits import choose, current_loop, running
from ._node import form, incomplete

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable
    from typing import Any

    from typing_extensions import TypeVar

    Event = TypeVar("Event", covariant=True, default=Any)
else:
    Event = None


@form
def ignored(_: Any) -> None:
    return None


@incomplete
class Session(Named):
    """A connection of one task. It closes if a call on it is abandoned, and is never used again."""

    def __init__(self, store: Any, *purpose: Any) -> None:
        if running.task is None:
            refuse("only a task has a connection; make this handler an `async def`")
        self.store = store
        self.name = current_loop().session_name(*purpose)
        self.is_open = True
        current_loop().opened.append(self)

    async def call(self, its_form: Callable[..., Any], request: Any, *arguments: Any, opens: Any = "never") -> Any:
        """`opens` is "once" or "again" for the first command: whether one of that name may be open."""
        if not self.is_open:
            raise self.store._role._lost("the session has ended")
        try:
            return await self.store.execute(request, (its_form.__name__, *arguments), self.name, opens)
        except CancelledError:
            self.abandon()
            raise

    def abandon(self) -> None:
        """Closes it while a request may still arrive. So its name must not come again."""
        if self.is_open:
            current_loop().retire_session(self.name)
            send(self.store.end_session(self.name))
        self.is_open = False


@incomplete
class Stream(Generic[Event]):
    """Events in their own order, which is independent of all answers. A timeout of the reader loses none."""

    def __init__(self, session: Session, its_form: str) -> None:
        self.session, self.form = session, its_form
        self.pending: Any = None

    def __aiter__(self) -> Stream[Event]:
        return self

    async def __anext__(self) -> Event:
        if not self.session.is_open:
            raise StopAsyncIteration
        if self.pending is None:
            self.pending = self.session.store.execute_blocking(None, (self.form,), self.session.name, "never")
        try:
            event: Event = await shield(self.pending)
        except ConnectionError:
            self.pending = None
            raise
        self.pending = None
        self._received(event)
        return event

    def _received(self, event: Any) -> None:
        pass

    @local
    async def close(self) -> None:
        """Ends the subscription or the watch."""
        self.session.is_open, self.pending = False, None
        try:
            await self.session.store.end_session(self.session.name)
        except CancelledError:
            current_loop().retire_session(self.session.name)
            raise


async def open_stream(store: Any, request: Any, its_form: Callable[..., Any], kind: type[Stream] = Stream) -> Stream:
    """A task that opens the same stream again ends the earlier one, unless its node still holds that."""
    session = Session(store, request)
    await session.call(ignored, request, opens="again")
    return kind(session, its_form.__name__)


class Subscription(Stream[Event]):
    """The messages of a channel of Redis. As in redis-py, it silently subscribes again after a lost connection."""

    def __init__(self, session: Session, its_form: str, request: Any) -> None:
        super().__init__(session, its_form)
        self.request = request
        self.confirmation: Any = None

    def _subscribe(self) -> None:
        self.confirmation = self.session.store.execute(self.request, (ignored.__name__,), self.session.name, "again")
        self.confirmation.start()

    @local
    async def confirmed(self) -> None:
        """Waits until the server has the subscription, like reading the message "subscribe" in redis-py."""
        if self.confirmation is None:
            return
        try:
            await shield(self.confirmation)
        except ConnectionError:
            self.confirmation = None
            raise
        self.confirmation = None

    async def __anext__(self) -> Event:
        while True:
            await self.confirmed()
            try:
                return await Stream.__anext__(self)
            except ConnectionError:
                if not self.session.store._role._client().retries:
                    raise
                if may_lack_retries(self.session.store) and await choose("to fail", "to subscribe again") == "to fail":
                    raise
            self._subscribe()


async def subscribe(store: Any, request: Any, its_form: Callable[..., Any]) -> Subscription[Any]:
    """Sends the request, and does not wait for its reply."""
    subscription: Subscription[Any] = Subscription(Session(store, request), its_form.__name__, request)
    subscription._subscribe()
    return subscription
