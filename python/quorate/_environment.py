"""What a model says about time, timeouts and connections."""

from __future__ import annotations

import ast
from math import gcd

from ._clock import TICK_MS_MAX, deadline_commands, exact_tick_ms, finer_ticks_ms, longest_tick_ms
from ._context import ModelError, TickTooLong, context, only_while_loading, refuse
from ._declare import chosen, declared
from ._frames import plans
from ._mentions import mentions

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Sequence
    from typing import Any, Literal

NOTICE: dict[str, Any] = {"Disconnected": {}}
"""What a node gets when a connection has closed."""
_DEFAULT_LATE = 2
_STRANDED_MAX = 255


class Settings:
    def __init__(self) -> None:
        self.delay_ms: int | None = None
        """The longest delay of a message. None if time is not modelled."""
        self.tick_ms: int | None = None
        self.is_tick_inferred = False
        self.exact_tick_ms = 1
        """The tick that the readings of the clock need, as far as the source shows them."""
        self.horizon_ms: int | None = None
        """Up to when the clock can be read."""
        self.has_tokens = False
        self.timeouts: int | str = 1
        self.has_calls = False
        """Whether any role may await another node."""
        self.has_timeouts = False
        self.replaces_reads = False
        """Whether a retry replaces a read that has timed out."""
        self.late = _DEFAULT_LATE
        self.is_late_given = False
        """Whether the model sets `late`. Otherwise a check may raise it."""
        self.reads_in_flight = False
        self.durations_ms: set[int] = set()
        self.connections: set[tuple[str, str]] = set()
        """Pairs of roles, each in ascending order."""
        self.servers: dict[tuple[str, str], str] = {}
        """By such a pair: the role that `connect` has named second."""
        self.callers_only: set[tuple[str, str]] = set()
        """Each is a role that counts as the client of a connection, and its server."""
        self.pools: set[tuple[str, str]] = set()
        self.connections_for_faults: set[tuple[str, str]] = set()
        """The connections of stores that exist only because a fault can close them."""
        self.has_unordered_answers = False
        """Whether a store answers with lists in any order."""

    def network(self) -> str:
        return str(chosen.get("network") or declared.get("network", "unordered"))

    def last_tick(self) -> int:
        """The first tick after the horizon, at which the clocks stop. 0 without clocks."""
        return self.horizon_ms // self.tick_ms + 1 if self.horizon_ms is not None and self.tick_ms else 0

    def is_timed(self) -> bool:
        return self.delay_ms is not None if chosen.get("timed") is None else bool(chosen["timed"])

    def may_copy(self, one: Any, other: Any) -> bool:
        """Whether a message between two nodes may arrive twice."""
        is_exact = self.is_connected(one, other) and _pair(one, other) not in self.connections_for_faults
        return bool(chosen.get("duplicates") or self.network() == "duplicating") and not is_exact

    def resets(self) -> int:
        """How often a fault can close the connection to a store."""
        return int(chosen.get("resets", 0))

    def has_partitions(self) -> bool:
        return bool(chosen.get("partitions"))

    def may_crash_store(self) -> bool:
        return bool(chosen.get("server_crashes"))

    def paused_nodes(self) -> list[Any]:
        """The nodes that the check can pause. Only a model with a store knows them."""
        if not chosen.get("pauses"):
            return []
        roles = [role["name"] for role in declared["roles"] if role["count"]]
        return [node for node in context.nodes if roles.index(node._role_name) not in chosen["pauses"]["spared"]]

    def of_stores(self) -> tuple[Any, ...]:
        """What a store knows of the check, as the fields of `Setting` in Rust."""
        clients = tuple(node for node in context.nodes if not node._role._is_store)
        stated = chosen.get("pauses") or {}
        pauses = stated.get("total", 0), tuple(self.paused_nodes()), stated.get("longest_ms")
        delay_ms = self.delay_ms if self.is_timed() else None
        late = min(self.late, _STRANDED_MAX)
        return clients, self.is_timed(), delay_ms, self.may_crash_store(), pauses, late, bool(chosen.get("all_races"))

    def is_pool(self, one: Any, other: Any) -> bool:
        return _pair(one, other) in self.pools

    def is_connected(self, one: Any, other: Any) -> bool:
        return _pair(one, other) in self.connections


settings = Settings()


def milliseconds(seconds: float) -> int:
    if type(seconds) not in (int, float) or not 0 <= seconds < 1e9:
        refuse(f"expected a number of seconds from 0, not {seconds!r}")
    return max(round(seconds * 1000), int(seconds > 0))


def note_duration(ms: int) -> None:
    """Makes the tick a divisor of a duration that the source does not show."""
    settings.durations_ms.add(ms)


def timing(
    delay: float | None = None,
    timeouts: int | Literal["unlimited"] = 1,
    late: int | None = None,
    *,
    tick: float | None = None,
    horizon: float | None = None,
) -> None:
    """The model's bounds on time. Options of the command line override the first two.

    With `delay`, the check is timed: durations count, and a message takes at most this many seconds. The `tick` is by
    default the greatest common divisor of all durations. Otherwise `timeouts` says how often in a run a call may time
    out although its answer could still come. The search is cut where a loop repeats a write to a peer that has more
    than `late` abandoned ones, and the report then says so. Without `late`, a check raises that bound, and is undecided
    if runs still reach it.

    `horizon` is the number of seconds up to which `now()` can be read. Unless `tick` is given, a check that finds
    nothing is repeated with shorter ticks, so that the clock also shows the times in between. It is undecided
    if no search shows them all.
    """
    only_while_loading("`timing`")
    if timeouts != "unlimited" and not _is_count(timeouts) or late is not None and not _is_count(late):
        refuse('`timeouts` and `late` are whole numbers from 0; `timeouts` may also be "unlimited"')
    if tick is not None and (delay is None or not milliseconds(tick)):
        refuse("`tick` must be above 0, and needs timed mode: add `delay=`")
    if max(milliseconds(tick or 0), milliseconds(delay or 0)) > TICK_MS_MAX:
        refuse("`tick` and `delay` are at most 49 days")
    if horizon is not None and delay is None:
        refuse("`horizon` needs timed mode: add `delay=`")
    settings.horizon_ms = None if horizon is None else milliseconds(horizon)
    settings.delay_ms = None if delay is None else milliseconds(delay)
    settings.tick_ms = None if tick is None else milliseconds(tick)
    settings.timeouts, settings.is_late_given = timeouts, late is not None
    settings.late = _DEFAULT_LATE if late is None else late


def _is_count(value: object) -> bool:
    return type(value) is int and value >= 0


def _pair(one: Any, other: Any) -> tuple[str, str]:
    return min(one._role_name, other._role_name), max(one._role_name, other._role_name)


def _pairs(what: str, *sides: Any) -> set[tuple[str, str]]:
    only_while_loading(f"`{what}`")
    one, other = (side if isinstance(side, list | tuple) else [side] for side in sides)
    if not all(any(it is node for node in context.nodes) for it in (*one, *other)):
        refuse(f"`{what}` takes what `one()` and `many()` return: `{what}(clients, server)`")
    return {_pair(first, second) for first in one for second in other}


def connect(one: Any | Sequence[Any], other: Any | Sequence[Any]) -> None:
    """Puts a connection between each node of one role and each of the other. A crash, a loss or a partition closes it.

    Open calls then raise `ConnectionError`, and the handler `disconnected` runs, with the peer as `self.sender`. While
    the node that is called is down, further calls can fail too. If both roles call each other, that is the second one.
    """
    settings.connections |= _pairs("connect", one, other)
    servers: Any = other if isinstance(other, list | tuple) else [other]
    for server in servers:
        settings.servers.update(dict.fromkeys(_pairs("connect", one, server), server._role_name))


def pool(one: Any | Sequence[Any], other: Any | Sequence[Any]) -> None:
    """Messages between these roles take a pool of connections, so they have no order even on the network "fifo"."""
    settings.pools |= _pairs("pool", one, other)


def _tick_ms() -> int:
    """The tick to begin with. `check_duration` compares each timer with it, and asks for a shorter one."""
    mistake = context.mistake
    for path, node, unit in mentions.durations:
        parts = list(ast.walk(node))
        if not any(isinstance(it, ast.Call | ast.Await | ast.NamedExpr | ast.Yield) for it in parts):
            try:
                value = eval(compile(ast.Expression(node), path, "eval"), mentions.scopes[path])
            except (Exception, ModelError):
                context.mistake = mistake
                value = [it.value for it in parts if isinstance(it, ast.Constant)]
            numbers = value if isinstance(value, list | tuple) else [value]
            settings.durations_ms.update(round(it * unit) for it in numbers if type(it) in (int, float) and it < 1e12)
    return longest_tick_ms(gcd(*settings.durations_ms, settings.delay_ms or 0) or 1000)


def check_duration(ms: int) -> None:
    """Rounding would add runs that the model's times rule out, and so could report a false violation."""
    if settings.is_tick_inferred and settings.tick_ms and ms % settings.tick_ms:
        tick_ms = gcd(ms, settings.tick_ms)
        problem = f"{ms / 1000:g} s is no multiple of the {settings.tick_ms} ms tick"
        message = f"{problem}; add `tick={tick_ms / 1000:g}` to `timing`, or a longer tick, which rounds durations"
        if _is_tick_free():
            raise TickTooLong(message, tick_ms)
        refuse(message)


def _asymmetries() -> list[str]:
    """The loops that wait for symmetric nodes one after the other."""
    symmetric, found = {role["name"] for role in declared["roles"] if role["symmetric"]}, []
    for path, line, names in mentions.waiting_loops if symmetric else ():
        values = [value for value in map(mentions.scopes[path].get, names) if isinstance(value, list | tuple)]
        nodes = [node for node in context.nodes if any(node is it for value in values for it in value)]
        if "peers" in names or any(node._role_name in symmetric for node in nodes):
            advice = "use `quorum`, or handlers that count the answers, or check without symmetry"
            found.append(f"the loop at {context.files[path]}:{line} awaits them in a fixed order: {advice}")
    return found


def _is_called(name: str) -> bool:
    return any(any(map(mentions.may_send, node._role._methods)) for node in context.nodes if node._role_name == name)


def _may_get_old_answers(role_name: str) -> bool:
    """Whether the answer to a call from before a crash can reach the restarted caller.

    A store forgets the calls of a connection that has closed. ZooKeeper keeps its sessions, and a task of any other
    node may answer on the next connection.
    """
    caller = next(node for node in context.nodes if node._role_name == role_name)
    for node in context.nodes:
        role = node._role
        if role._is_store and (role._is_ordered or role._has_own_code() or not settings.is_connected(caller, node)):
            return True
        if not role._is_store and _is_called(node._role_name):
            return True
    return False


def _connection(pair: tuple[str, str], callers: list[str]) -> dict[str, Any]:
    connection: dict[str, Any] = {"between": list(pair), "notice": NOTICE}
    stores = {node._role_name: node._role for node in context.nodes if node._role._is_store and node._role_name in pair}
    if len(stores) == 1 and pair[0] != pair[1]:
        ((name, role),) = stores.items()
        connection.update(server=name, ordered=role._is_ordered)
        connection["strands"] = min(settings.late + 1, _STRANDED_MAX)
        connection["duplicates"] = pair in settings.connections_for_faults
    elif not stores and pair[0] != pair[1]:
        called = [server for client, server in (pair, pair[::-1]) if client in callers and _is_called(server)]
        if called:
            connection["server"] = called[0] if len(called) == 1 else settings.servers[pair]
            settings.callers_only.add(pair if pair[1] == connection["server"] else (pair[1], pair[0]))
        else:
            connection["answering"] = settings.servers[pair]
    return connection


def _is_tick_free() -> bool:
    """To an `on_tick`, a shorter tick would be a faster clock."""
    return settings.is_tick_inferred and not any(counts_ticks(node._role) for node in context.nodes)


def between(tick_ms: int) -> str:
    """What a search with this tick leaves out."""
    return f"times of the clock that are no multiple of {tick_ms} ms (`timing(tick=)`)"


def hidden_reading(tick_ms: int) -> list[str]:
    """The effect of a reading of the clock that the source does not show, so that no search has a shorter tick."""
    if not settings.is_tick_inferred:
        return ["caveat", "not-explored", between(tick_ms)]
    remedy = f"The model sets no tick: to accept this one, add `tick={tick_ms / 1000:g}` to `timing`"
    return ["caveat", "default-bound", f"the clock shows only multiples of {tick_ms} ms. {remedy}"]


def _describe_clock(tick_ms: int, keys: dict[str, Any]) -> None:
    settings.exact_tick_ms = keys["timing"]["exact_tick_ms"] = exact_tick_ms(tick_ms)
    keys["timing"]["finer_ticks_ms"] = finer_ticks_ms(tick_ms) if _is_tick_free() else []
    keys["timing"]["inferred"] = settings.is_tick_inferred
    if not settings.is_tick_inferred and tick_ms != settings.exact_tick_ms:
        keys["not_explored"].append(between(tick_ms))


def counts_ticks(role: Any) -> bool:
    return not role.on_tick.__module__.startswith("quorate.")


def _connect_stores(stores: list[Any]) -> None:
    """Each client has a pool of connections to each store.

    Without a fault no connection closes, and no pool matters on a network without order. They are then left out,
    because fewer searches support them.
    """
    clients = [node for node in context.nodes if not node._role._is_store]
    for store in stores:
        pairs = {_pair(store, client) for client in clients}
        if store._role._is_connected:
            settings.connections |= pairs
        elif settings.resets():
            if settings.network() == "duplicating":
                problem = f"a loss, a partition or a crash closes the connection to {store}"
                refuse(f"{problem}, and the network `duplicating` has none; use `unordered` with `--duplicates 1`")
            settings.connections_for_faults |= pairs - settings.connections
            settings.connections |= pairs

        if settings.network() == "fifo" and not store._role._is_ordered:
            settings.pools |= pairs


def describe(callers: list[str]) -> dict[str, Any]:
    """The keys of the description, once the model has loaded. `callers` are the roles that may await other nodes."""
    settings.has_calls = bool(callers)
    if callers and not settings.is_late_given:
        settings.late = chosen.get("late") or _DEFAULT_LATE
    stores = [node for node in context.nodes if node._role._is_store]
    _connect_stores(stores)

    settings.has_unordered_answers = any(store._role._has_unordered_answers for store in stores)
    may_time_out = bool(stores and chosen.get("pauses"))
    actions = [it for node in context.nodes for it in node._role._actions.values()]
    has_alternatives = any(it.has_alternatives for it in actions)
    keys: dict[str, Any] = {
        "connections": [_connection(pair, callers) for pair in sorted(settings.connections)],
        "pools": [list(pair) for pair in sorted(settings.pools)],
        "asymmetries": _asymmetries(),
        "counts_restarts": list(filter(_may_get_old_answers, callers)),
        "reads_network": bool(callers or stores),
        "reads_setting": bool(callers),
        "reads_resets": sorted({store._role_name for store in stores}),
        "reads_pauses": bool(stores),
        "wider_stores": any(store._role._has_wider_races() for store in stores),
        "editions": bool(plans or callers or has_alternatives or any(node._role._is_store for node in context.nodes)),
        "marks": [
            *(["excess", "owner", "urgent"] if plans or callers else []),
            *(["optional"] if may_time_out or any(not it.is_fair for it in actions) else []),
            *(["action"] if has_alternatives else []),
        ],
    }
    if callers and not settings.is_late_given:
        keys["default_late"] = settings.late
    if any("strands" in connection for connection in keys["connections"]):
        keys["marks"].append("stranded")
    settings.reads_in_flight = mentions.uses("in_flight") or mentions.has_name("in_flight")
    settings.has_timeouts = mentions.uses("wait_for", "timeout")
    # With unlimited timeouts, searches apply that cannot replace a message.
    is_unlimited = (
        settings.timeouts == "unlimited" if chosen.get("unlimited_timeouts") is None else chosen["unlimited_timeouts"]
    )
    if callers and settings.has_timeouts and (settings.is_timed() or not is_unlimited):
        settings.replaces_reads = True
        keys["marks"].append("slot")
    settings.has_tokens = mentions.uses("unique_token")
    if settings.has_tokens:
        makers = [node._role_name for node in context.nodes if node._role._has_own_code()]
        keys.update(counts_restarts=list(dict.fromkeys(makers)), counts_all_restarts=True)
    # A token and a session of a store have the number of the restart in their names.
    elif all(node._role._answers_at_once() for node in context.nodes if node._role._is_store):
        keys["restarts_name_only_calls"] = bool(callers)
    omissions = dict.fromkeys(
        line for node in context.nodes if node._role._is_store for line in node._role._omissions()
    )
    keys["not_explored"] = list(omissions)
    if settings.delay_ms is not None:
        settings.is_tick_inferred = settings.tick_ms is None
        settings.tick_ms = chosen.get("tick_ms") or settings.tick_ms or _tick_ms()
        keys["timing"] = {"tick_ms": settings.tick_ms, "delay_ms": settings.delay_ms, "choices": "at-once"}
        keys["timing"].update(last_tick=settings.last_tick(), divisible=_is_tick_free())
        if settings.horizon_ms is not None or deadline_commands():
            _describe_clock(settings.tick_ms, keys)
    keys = {key: value for key, value in keys.items() if value}
    return {**keys, "timeouts": settings.timeouts} if settings.has_timeouts else keys
