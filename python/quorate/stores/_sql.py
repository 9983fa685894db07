"""PostgreSQL. A row is a dict, and its primary key is the column `id`."""

from __future__ import annotations

from contextlib import suppress
from functools import cache, wraps
from types import FunctionType

from .._ambient import now, now_ms
from .._context import PROPERTY, context, refuse, suggestion
from .._environment import settings
from .._mentions import mentions
from .._nodes import Ref, actions, background, labels, local
from .._tasks import CancelledError, shield
from .._tasks.waits import current_loop, running
from .._values import Encoded, decode, known
from ._node import Store, as_list, caveat, command, flag, form, incomplete, number, only_remote
from ._row_functions import at_present
from ._row_orders import ANY_ORDER_DEFAULT, in_any_order, ranks, sort_keys
from ._session import Session, ignored

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Awaitable, Callable
    from typing import Any, Literal, TypeVar

    from .._types import Reply
    from ._row_orders import SortKeys

    Result = TypeVar("Result")
    Row = dict[str, Any]
    Where = Row | Callable[[Row], Any] | None

_LEVELS = {"read committed": "ReadCommitted", "repeatable read": "RepeatableRead", "serializable": "Serializable"}
_WITHOUT_WAIT = ("skip_locked", "nowait")
_CLAUSES = ("limit", "order_by", "returning", "for_update", "skip_locked", "nowait")
"""Keywords that look like options of a write, and are columns."""
_indexes: list[tuple[Any, dict[Any, Any]]] = []
"""The encoded rows that properties have read last, with each row by its key."""


@known
class DatabaseError(Exception):
    """The base of all errors. After a statement has failed, the further statements of its transaction raise this."""


@known
class IntegrityError(DatabaseError):
    """23505: the primary key exists. psycopg raises its subclass `UniqueViolation`."""


@known
class OperationalError(DatabaseError):
    """The base of the errors below, as in psycopg. So it does not tell a failed `COMMIT` from a lost one."""


@known
class SerializationFailure(OperationalError):
    """40001: run the whole transaction again."""


@known
class Deadlock(OperationalError):
    """40P01: run the whole transaction again. psycopg calls it `DeadlockDetected`."""


@known
class LockNotAvailable(OperationalError):
    """55P03: `nowait` has found a locked row."""


@known
class BrokenConnection(OperationalError, ConnectionError):
    """The statement or the `COMMIT` may have taken effect, or may do so later.

    psycopg raises an `OperationalError` that is no `ConnectionError`, and sets `broken` of the connection.
    """


@form
def _only_row(rows: Any) -> Any:
    return rows[0] if rows else None


@form
def _inserted(count: Any) -> None:
    if not count:
        raise IntegrityError("error 23505: duplicate key")


def _function(use: str, function: Any) -> Any:
    """A trace does not show a function, so its captured values tell two messages apart."""
    cells = function.__closure__ if type(function) is FunctionType else None
    return use, function, tuple([cell.cell_contents for cell in cells or ()])


def _rows(verb: Any, table: str, id: Any, where: Where = None, columns: Any = None, limit: int | None = None) -> Any:
    """A statement on rows, as the store reads it. With `...` for `id` it is on all rows."""
    if not (where is None or callable(where) or isinstance(where, dict)) or callable(id) or isinstance(id, dict):
        refuse("after the table comes the `id` of a row, and then `where`: a dict, or a function of the row")
    equal, test = (where, None) if isinstance(where, dict) else ({}, where and _function("where", where))
    if id is None:
        equal = {**dict(dict.items(equal)), "id": None}  # Like `id = NULL`, this matches no row.

    values = {name: it for name, it in dict.items(columns or {}) if not callable(it)}
    computed = {name: _function("set", it) for name, it in dict.items(columns or {}) if callable(it)}
    return "Rows", verb, table, None if id is ... else id, equal, test, values, computed, limit


def _options(on: Any) -> type[Sql]:
    """The class of the database, which has the options of `one`."""
    db = on.db if isinstance(on, _OnSession) else on
    return db._role if type(db) is Ref else type(db)


def _has_slow_commits() -> bool:
    """The commit of a single write takes up to one delay, if a statement can read the clock before it."""
    return bool(settings.is_timed() and settings.last_tick() and settings.delay_ms)


@cache
def _observers() -> str:
    """What in the model can notice a single write before its commit. Only then is that commit a step of its own."""
    has_level = any(name == "transaction" and count for name, count in mentions.commands)
    if _has_slow_commits():
        return "OfWrites"
    if has_level or "level" in mentions.keywords or mentions.texts & {"repeatable read", "serializable"}:
        return "OfWrites"
    return "OfLocks" if any(it in mentions.keywords or it in mentions.texts for it in _WITHOUT_WAIT) else "None"


def _warn_of_clauses(on: Any, table: str, columns: Any) -> None:
    first = _options(on)._first_stored or {}
    for name in filter(columns.__contains__, _CLAUSES):
        if not any(key[0] == table and name in row for key, row in dict.items(first)):
            caveat("warning", f"`{name}=` sets a column of that name, since a write has no such option")


def _index(rows: Encoded) -> dict[Any, Any]:
    """A property may look up each row of a large table."""
    for encoded, index in _indexes:
        if encoded is rows.json:
            return index
    index = {decode(key): row for key, row in rows.json["#map"]}
    _indexes[:] = [(rows.json, index), *_indexes[:7]]
    return index


def _select(for_update: bool, skip_locked: bool, nowait: bool) -> Any:
    if skip_locked + nowait > bool(for_update):
        refuse("`skip_locked` and `nowait` exclude each other, and need `for_update=True`")
    if (skip_locked or nowait) and _observers() == "None":
        refuse("write `skip_locked=` or `nowait=` by its name, so that the check knows of it")
    waiting = "SkipLocked" if skip_locked else "NoWait" if nowait else "Wait"
    return ("SelectForUpdate", (waiting,)) if for_update else ("Select",)


def _run(on: Any, its_form: Callable[..., Result], statement: Any) -> Reply[Result]:
    if not isinstance(on, _OnSession):
        return command(on, its_form, statement)
    if on.session is None:
        refuse("a transaction runs in `async with db.transaction() as tx`")
    return on.session.call(its_form, statement)  # type: ignore[return-value]


async def _select_in_any_order(on: Any, statement: Any, keys: SortKeys, limit: int | None) -> list[Row]:
    return await in_any_order(await _run(on, as_list, statement), keys, limit, _options(on)._any_order)


def _select_in_method(db: Any, statement: Any, keys: SortKeys, limit: int | None) -> Any:
    """A method runs in one step, so it cannot choose."""
    rows: Any = _run(db, as_list, statement)
    if len(ranks(rows, keys)) < len(rows):
        caveat("fixed-order", "other orders of the result of a `select` in a method of `Sql`; add `order_by=`")
    return rows[:limit]


def _atomic(method: Any) -> Any:
    """An exception undoes the statements of a method. Nothing else has run since its start."""

    @wraps(method)
    def atomic(self: Any, *args: Any, **named: Any) -> Any:
        before = self.stored, self.live, list(context.effects)
        try:
            return method(self, *args, **named)
        except Exception:
            self.stored, self.live, context.effects[:] = before
            raise

    if method in labels:
        labels[atomic] = labels[method]
    return atomic


class Statements:
    """`where` is a dict of the values that columns must have, in which None is `IS NULL`, or a function of the row.

    An `id` of None matches no row.
    """

    @local
    def get(
        self, table: str, id: Any, for_update: bool = False, *, skip_locked: bool = False, nowait: bool = False
    ) -> Reply[Row | None]:
        """The row with this primary key, or None."""
        if context.phase is PROPERTY:
            return Sql.row(self, table, id)  # type: ignore[arg-type, return-value]
        return _run(self, _only_row, _rows(_select(for_update, skip_locked, nowait), table, id))

    @local
    def select(
        self,
        table: str,
        where: Where = None,
        for_update: bool = False,
        *,
        order_by: str | tuple[str, ...] = (),
        limit: int | None = None,
        skip_locked: bool = False,
        nowait: bool = False,
    ) -> Reply[list[Row]]:
        """The rows that match. `order_by` names columns, with a `-` before a descending one: `("-priority", "id")`.

        Rows that are equal in those come in [any order](stores.md#the-order-of-rows). A property gets them by `id`.
        """
        verb = _select(for_update, skip_locked, nowait)
        keys = sort_keys(order_by)
        is_left_to_store = (
            for_update
            or any(column == "id" for column, _ in keys)
            or not (limit is None or type(limit) is int and limit > 0)
            or context.phase is PROPERTY
        )
        if is_left_to_store:
            return _run(self, as_list, (*_rows(verb, table, ..., where, None, limit), *keys))

        select = _select_in_method if isinstance(self, Store) else _select_in_any_order
        return select(self, (*_rows(verb, table, ..., where), *keys), keys, limit)  # type: ignore[return-value]

    @local
    def insert(self, table: str, /, id: Any, **columns: Any) -> Reply[None]:
        """Raises `IntegrityError` if the key exists. That fails the transaction, unless it has `savepoints`."""
        verb = "InsertInSavepoint" if type(self) is Transaction and self.savepoints else "Insert"
        return _run(self, _inserted, _rows((verb,), table, id, None, columns))

    @local
    def insert_or_ignore(self, table: str, /, id: Any, **columns: Any) -> Reply[bool]:
        """`ON CONFLICT DO NOTHING`. Whether the row was inserted."""
        return _run(self, flag, _rows(("InsertOrNothing",), table, id, None, columns))

    @local
    def update(self, table: str, /, id: Any = ..., where: Where = None, **columns: Any) -> Reply[int]:
        """The number of rows. A new value may be a function of the old row: `n=lambda row: row["n"] + 1`.

        Leave `id` out to write several rows. For `LIMIT` or `RETURNING`, first select them with `for_update`.
        """
        if not columns:
            refuse("an update needs a column to set, as in `update(table, id, state='done')`")
        _warn_of_clauses(self, table, columns)
        return _run(self, number, _rows(("Update",), table, id, where, columns))

    @local
    def delete(self, table: str, id: Any = ..., where: Where = None) -> Reply[int]:
        """The number of rows."""
        return _run(self, number, _rows(("Delete",), table, id, where))


class _Backend(Session):
    """A session that knows when its connection is lost."""

    async def call(self, its_form: Callable[..., Any], request: Any, *arguments: Any, opens: Any = "never") -> Any:
        try:
            return await Session.call(self, its_form, request, *arguments, opens=opens)
        except ConnectionError:
            self.is_open = False
            raise


class _KeptBackend(_Backend):
    """The session of a `Connection`. If a call is cancelled, psycopg cancels its statement, and keeps the session."""

    async def call(self, its_form: Callable[..., Any], request: Any, *arguments: Any, opens: Any = "never") -> Any:
        if opens != "never" or not self.is_open or not self.store._role._client().cancels:
            return await _Backend.call(self, its_form, request, *arguments, opens=opens)

        statement = self.store.execute(request, (its_form.__name__, *arguments), self.name, opens)
        try:
            return await shield(statement)
        except ConnectionError:
            self.is_open = False
            raise
        except CancelledError:
            await self._cancel(statement)
            raise

    async def _cancel(self, statement: Any) -> None:
        """Waits until the statement has ended. A request to cancel it may overtake it, and then does nothing."""
        try:
            while not statement.done():
                await self.store.cancel_statement(self.name)
            await statement
        except ConnectionError:
            self.is_open = False
        except DatabaseError:
            pass
        except CancelledError:
            self.abandon()
            raise


class _OnSession:
    """Its statements share one session."""

    db: Any
    session: Session | None


@incomplete
class Transaction(Statements, _OnSession):
    """The block commits at its end, and rolls back after an exception.

    As in psycopg, it ends without a commit and without an error if it has caught the error of one of its statements.
    """

    _connection: Connection | None = None

    def __init__(self, db: Any, level: str, savepoints: bool) -> None:
        if level not in _LEVELS:
            refuse(f"the level is one of {', '.join(_LEVELS)}{suggestion(str(level), _LEVELS)}")
        if level != "read committed" and _observers() != "OfWrites":
            refuse(f'write the level as `transaction("{level}")`, so that the check knows of it')
        self.db, self.level, self.savepoints = db, level, savepoints
        self.session = None

    async def __aenter__(self) -> Transaction:
        begin = "Begin", (_LEVELS[self.level],)
        if self._connection is None:
            self.session = _Backend(self.db)
            await self.session.call(ignored, begin, opens="once")
            return self

        if self._connection._is_in_transaction:
            refuse("a connection begins a transaction inside another, and the model has no such savepoints")
        self.session = self._connection.session
        await self.session.call(ignored, begin)
        self._connection._is_in_transaction = True
        return self

    async def __aexit__(self, kind: Any, *_: Any) -> None:
        assert self.session is not None
        if self._connection is not None:
            self._connection._is_in_transaction = False

        if kind is None and self.session.is_open:
            await self.session.call(ignored, ("Commit",))
        elif self.session.is_open:
            # psycopg raises the exception of the block instead.
            with suppress(ConnectionError):
                await self.session.call(ignored, ("Rollback",), opens="never" if self._connection else None)

        if self._connection is None:
            self.session.is_open = False

    @local
    def advisory_lock(self, key: int) -> Reply[bool]:
        """`pg_advisory_xact_lock`, with a key from 0 to 255."""
        return _run(self, flag, ("Advisory", ("TransactionLock",), _advisory_key(key)))

    @local
    def try_advisory_lock(self, key: int) -> Reply[bool]:
        """The same without waiting. Whether the lock was taken."""
        return _run(self, flag, ("Advisory", ("TryTransactionLock",), _advisory_key(key)))


@incomplete
class Connection(Statements, _OnSession):
    """All of them fail once it is lost, and the server then releases its locks.

    `async with await db.connect(autocommit=True) as conn` closes it at the end of the block.
    """

    session: Session

    def __init__(self, db: Any, purpose: str) -> None:
        self.db = db
        self.session = _KeptBackend(db, purpose)
        self._is_in_transaction = False

    async def __aenter__(self) -> Connection:
        return self

    async def __aexit__(self, *_: Any) -> None:
        await self.close()

    @local
    def transaction(self, level: str = "read committed", *, savepoints: bool = False) -> Transaction:
        """A transaction on this connection."""
        transaction = Transaction(self.db, level, savepoints)
        transaction._connection = self
        return transaction

    @local
    def advisory_lock(self, key: int) -> Reply[bool]:
        """`pg_advisory_lock`. The connection keeps the lock until it has unlocked as often, also over a rollback."""
        return _run(self, flag, ("Advisory", ("Lock",), _advisory_key(key)))

    @local
    def try_advisory_lock(self, key: int) -> Reply[bool]:
        """The same without waiting. Whether the lock was taken."""
        return _run(self, flag, ("Advisory", ("TryLock",), _advisory_key(key)))

    @local
    def advisory_unlock(self, key: int) -> Reply[bool]:
        """`pg_advisory_unlock`. Whether the connection had the lock."""
        return _run(self, flag, ("Advisory", ("Unlock",), _advisory_key(key)))

    @local
    async def close(self) -> None:
        """Ends the session, and releases its locks."""
        if not self.session.is_open:
            return
        self.session.is_open = False
        try:
            await self.db.end_session(self.session.name)
        except ConnectionError:
            pass
        except CancelledError:
            current_loop().retire_session(self.session.name)
            raise


async def _connect(db: Any, purpose: str, opens: str | None) -> Connection:
    """A request that opens a session may arrive after the client has closed that. So this one takes no lock."""
    connection = Connection(db, purpose)
    await connection.session.call(ignored, ("Connect",), opens=opens)
    return connection


async def _call_on_connection_of_task(db: Any, function: str, key: int) -> bool:
    """Calls a function for advisory locks. Like a pool, it opens a connection in the place of a lost one."""
    connection = dict(running.task.connections).get(db)
    if connection is None or not connection.session.is_open:
        connection = await _connect(db, "locks", None)
        running.task.connections = tuple(sorted({**dict(running.task.connections), db: connection}.items()))
    return await _run(connection, flag, ("Advisory", (function,), key))


def _advisory_key(key: int) -> int:
    if not isinstance(key, int) or not 0 <= key <= 255:
        refuse(f"the key of an advisory lock is {key!r}; in the model it is a number from 0 to 255")
    return key


class Sql(Statements, Store):
    """`Sql.one(rows={("item", 1): {"version": 0}})`. A statement outside a transaction commits by itself.

    `any_order` bounds the [orders of rows](stores.md#the-order-of-rows), and `atomic_methods` allows
    [methods with several statements](stores.md#scripts). With `checks_connections`, the server ends the sessions of a
    [lost connection](stores.md#lost-connections) before it serves the client again, unless a commit is on its way.
    """

    _kind = "sql"
    _shown_as = {"stored": "rows"}
    _is_connected = True
    _calls_functions = True
    _any_order: int | None = None
    _method_refusal = (
        "a method of `Sql` runs several statements in one step, and a stored procedure does not. If nothing can come "
        "between them, as under a lock on the table, write `one(atomic_methods=True)`. Otherwise use `db.transaction()`"
    )

    def __init_subclass__(cls) -> None:
        for name, method in list(vars(cls).items()):
            if type(method) is FunctionType and name[0] != "_" and method not in actions and method not in background:
                setattr(cls, name, _atomic(method))
        super().__init_subclass__()

    @classmethod
    def _configure(
        cls,
        rows: Any = None,
        any_order: int | None = None,
        atomic_methods: bool = False,
        checks_connections: bool = False,
    ) -> dict[str, Any]:
        if type(checks_connections) is not bool:
            refuse(f"`checks_connections` is True or False, not {checks_connections!r}")
        if any_order is not None and (type(any_order) is not int or not 1 <= any_order <= 8):
            refuse(f"`any_order` is a number of rows from 1 to 8, not {any_order!r}")

        first = {}
        for key, row in dict.items(rows or {}):
            if type(key) is not tuple or len(key) != 2 or not isinstance(row, dict) or row.get("id", key[1]) != key[1]:
                refuse(f"`rows` maps `(table, id)` to a dict of the other columns, and has {key!r}: {row!r}")
            if key[1] is None:
                refuse("a primary key cannot be None")
            first[key] = dict(dict.items(row))
        options = {
            "any_order": any_order or ANY_ORDER_DEFAULT,
            "is_any_order_stated": any_order is not None,
            "atomic_methods": bool(atomic_methods),
            "checks_connections": checks_connections,
        }
        methods = {"_method_refusal": None} if atomic_methods else {}
        return {"_first_stored": first, "_any_order": any_order, "_options": options, **methods}

    @classmethod
    def _server_options(cls) -> dict[str, Any]:
        commit_ms = settings.delay_ms if _has_slow_commits() else None
        return {**cls._options, "observers": {"#tuple": [_observers()]}, "commit_ms": commit_ms}

    @classmethod
    def _lost(cls, message: str) -> Exception:
        return BrokenConnection(message)

    @classmethod
    def _omissions(cls) -> list[str]:
        is_checked: bool = cls._options["checks_connections"]
        return ["locks that outlast their connection, by `Sql.one(checks_connections=True)`"] * is_checked

    def _ask_about_contents(self, question: dict[str, Any]) -> dict[str, Any]:
        if settings.last_tick():
            question = {**question, "options": {**question["options"], "ticks": running.loop.ticks}}
        return super()._ask_about_contents(question)

    @classmethod
    def _for_label(cls, statement: Any) -> Any:
        from ._source import source

        if statement[0] != "Rows":
            return statement
        *start, test, values, computed = statement[:8]
        sources = {name: source(it[1]) for name, it in dict.items(computed)}
        return *start, test and source(test[1]), values, sources, *statement[8:]

    @property
    def rows(self) -> dict[tuple[str, Any], Row]:
        """The committed rows, by table and primary key."""
        return self._contents  # type: ignore[no-any-return]

    def row(self, table: str, id: Any) -> Row | None:
        """For properties. The committed row with this primary key, or None."""
        if context.phase is PROPERTY and type(rows := self.stored) is Encoded:
            return decode(_index(rows).get((table, id)))  # type: ignore[no-any-return]
        return self.rows.get((table, id))

    @local
    def transaction(self, level: str = "read committed", *, savepoints: bool = False) -> Transaction:
        """For `async with`. With `savepoints=True` each insert has one, so the transaction survives a duplicate key."""
        return Transaction(only_remote(self, "transaction"), level, savepoints)

    @local
    def connect(self, *, autocommit: Literal[True] | None = None) -> Awaitable[Connection]:
        """Opens a connection of its own, for the locks of a session and the statements that they protect.

        It is psycopg's with `autocommit=True`. To model one without that, put its statements into `conn.transaction()`.
        """
        if autocommit is None:
            remedy = "pass `autocommit=True`, and put what psycopg would not commit at once into `conn.transaction()`"
            caveat(
                "kinder-store", f"`db.connect()` commits each statement, which psycopg does not by default; {remedy}"
            )
        elif autocommit is not True:
            refuse("the model has only `autocommit=True`; put the statements into `async with conn.transaction()`")
        return _connect(only_remote(self, "connect"), "connection", "again")

    @local
    def advisory_lock(self, key: int) -> Awaitable[bool]:
        """`pg_advisory_lock`, on a connection that this task keeps for its locks. Other statements do not use that."""
        return _call_on_connection_of_task(only_remote(self, "advisory_lock"), "Lock", _advisory_key(key))

    @local
    def try_advisory_lock(self, key: int) -> Awaitable[bool]:
        """The same without waiting. Whether the lock was taken."""
        return _call_on_connection_of_task(only_remote(self, "try_advisory_lock"), "TryLock", _advisory_key(key))

    @local
    def advisory_unlock(self, key: int) -> Awaitable[bool]:
        """`pg_advisory_unlock`. Whether this task had the lock."""
        return _call_on_connection_of_task(only_remote(self, "advisory_unlock"), "Unlock", _advisory_key(key))

    @local
    def clock_timestamp(self) -> int:
        """In a function of a row: the database's present time in seconds. `now()` is the transaction's start."""
        return at_present(now)

    @local
    def clock_timestamp_ms(self) -> int:
        """The same in milliseconds."""
        return at_present(now_ms)
