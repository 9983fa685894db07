"""A breadth-first search over whole states. The values of a model must be hashable."""

import itertools
import sys
from functools import cache
from typing import NamedTuple

from .library import FILE, Awaited, firsts


class TooLarge(Exception):
    pass


class Local(NamedTuple):
    """A node. Its `fields` are None while it is down."""

    fields: tuple | None = None
    disk: tuple | None = None
    timers: frozenset = frozenset()
    choices: frozenset = frozenset()
    resumed: tuple = ()
    """How to bring a new coroutine of `run` to where this one waits: the fields and the value of each resumption."""
    call: tuple | None = None
    """The call that `run` waits for. No two calls of a node are equal."""
    restarts: int = 0


class Message(NamedTuple):
    sender: int
    receiver: int
    handler: str | None
    """None for an answer."""
    args: tuple
    call: tuple | None


class State(NamedTuple):
    nodes: tuple
    network: tuple
    history: tuple
    loss: int
    duplicates: int
    crashes: int


class Explorer:
    def __init__(self, model, states_max, *, network, loss=0, duplicates=0, crashes=0, within_steps="never"):
        self.model, self.network, self.within_steps = model, network, within_steps
        self.lines = set()
        """The lines of the model that some step has run."""
        self.handle, self.record, self.scene = cache(self.handle), cache(self.record), cache(self.scene)
        history = tuple(firsts(model.history).items()) if model.history else ()
        state = State((Local(),) * len(model.nodes), (), history, loss, duplicates, crashes)
        for node in range(len(model.nodes)):
            state = self.apply(state, node, *self.handle(node, Local(), "start", None))
        self.depths, self.edges, queue = {state: 0}, [], [state]
        for state in queue:
            for after in self.successors(state):
                self.edges.append((state, after))
                if after not in self.depths:
                    self.depths[after] = self.depths[state] + 1
                    queue.append(after)
            if len(queue) > states_max:
                raise TooLarge

    def handle(self, node, local, event, value):
        """The node after an event, and its saves, messages and facts in order."""

        def trace(frame, event, _):
            if frame.f_code.co_filename != FILE:
                return None
            self.lines.add(frame.f_lineno)
            return trace

        sys.settrace(trace)
        try:
            local = self.run_handler(node, local, event, value)
        finally:
            sys.settrace(None)
        effects = []
        for effect in self.model.effects:
            if effect.kind == "send":
                effects.append(("send", Message(node, *effect.parts, effect.call)))
            elif effect.kind == "record":
                effects.append(("record", effect.parts[1:]))
            elif effect.kind == "save" and effect.parts[0] != local.disk:
                local = local._replace(disk=effect.parts[0])
                effects.append(("save", local.disk))
            elif effect.kind == "choose":
                local = local._replace(choices=local.choices | {effect.parts})
            elif effect.kind in ("set", "cancel"):
                change = frozenset.union if effect.kind == "set" else frozenset.difference
                local = local._replace(timers=change(local.timers, {effect.parts}))
        return local, tuple(effects)

    def run_handler(self, node, local, event, value):
        me, self.model.effects = self.model.nodes[node], []
        instance = object.__new__(me._kind)
        sender = self.model.nodes[value.sender] if event == "message" else None
        vars(instance).update({**firsts(me._kind), **dict(local.fields or local.disk or ())}, me=me, sender=sender)
        if event == "start":
            instance.start()
            local = self.resume(instance, local, None) if hasattr(instance, "run") else local
        elif event == "timer":
            local = local._replace(timers=local.timers - {value})
            getattr(instance, value[0])(*value[1])
        elif event == "choice":
            choice, option = value
            local = local._replace(choices=local.choices - {choice})
            if choice[0] is None:
                local = self.resume(instance, local, option)
            else:
                getattr(instance, choice[0])(option)
        elif value.handler is None:
            local = self.resume(instance, local, *value.args) if value.call == local.call else local
        else:
            answer = Awaited("send", value.sender, None, (getattr(instance, value.handler)(*value.args),))
            if value.call:
                self.model.emit(answer).call = value.call
        return local._replace(fields=self.fields(instance))

    def fields(self, instance):
        return tuple((name, getattr(instance, name)) for name in firsts(type(instance)))

    def resume(self, instance, local, value):
        """A coroutine cannot be copied, so a new one repeats all that the last has done."""
        now, effects, coroutine = self.fields(instance), self.model.effects, instance.run()
        self.model.effects = []
        for fields, earlier in local.resumed:
            vars(instance).update(fields)
            coroutine.send(earlier)
        vars(instance).update(now)
        self.model.effects = effects
        try:
            awaited = coroutine.send(value)
        except StopIteration:
            return local._replace(resumed=(), call=None)
        awaited.call = local.restarts, len(local.resumed)
        if awaited.kind == "choose":
            self.model.emit(awaited)
        return local._replace(resumed=(*local.resumed, (now, value)), call=awaited.call)

    def record(self, history, fact):
        instance = object.__new__(self.model.history)
        vars(instance).update(history)
        getattr(instance, fact[0])(*fact[1])
        return self.fields(instance)

    def apply(self, state, node, local, effects):
        network, history = [*state.network, *(it for kind, it in effects if kind == "send")], state.history
        for fact in (it for kind, it in effects if kind == "record"):
            history = self.record(history, fact)
        network = set(network) if self.network == "duplicating" else network
        network = sorted(network, key=(lambda message: message[:2]) if self.network == "fifo" else repr)
        nodes = (*state.nodes[:node], local, *state.nodes[node + 1 :])
        return state._replace(nodes=nodes, network=tuple(network), history=history)

    def crash(self, state, node, effects=()):
        """The node crashes after these effects."""
        local = state.nodes[node]
        disk = [local.disk, *(it for kind, it in effects if kind == "save")][-1]
        restarts = local.restarts + hasattr(self.model.nodes[node]._kind, "run")
        return self.apply(state._replace(crashes=state.crashes - 1), node, Local(disk=disk, restarts=restarts), effects)

    def beginnings(self, effects):
        """What may be done when a crash interrupts a step. All facts before the first missing save are recorded."""
        saves = [at for at, (kind, _) in enumerate(effects) if kind == "save"]
        for start, end in zip([0, *saves], [*saves, len(effects)], strict=True):
            sends = [at for at in range(start, end) if effects[at][0] == "send" and self.within_steps == "messages"]
            receivers = {effects[at][1].receiver for at in sends}
            links = [[at for at in sends if effects[at][1].receiver == receiver] for receiver in receivers]
            for unsent in itertools.product(*([link[cut:] for cut in range(len(link) + 1)] for link in links)):
                done = [effects[at] for at in range(end) if not any(at in link for link in unsent)]
                if len(done) < len(effects):
                    yield done

    def step(self, state, node, event, value, *, consumes=False):
        """The whole step, and each crash within it. A crash before any effect only removes a consumed message."""
        local, effects = self.handle(node, state.nodes[node], event, value)
        yield self.apply(state, node, local, effects)
        beginnings = list(self.beginnings(effects)) if self.within_steps != "never" and state.crashes else []
        for done in [*filter(None, beginnings), *[[]] * bool(consumes and beginnings)]:
            yield self.crash(state, node, done)

    def successors(self, state):
        is_fifo = self.network == "fifo"
        for at, message in enumerate(state.network):
            if at and (message[:2] == state.network[at - 1][:2] if is_fifo else message == state.network[at - 1]):
                continue
            node, local = message.receiver, state.nodes[message.receiver]
            without = state._replace(network=state.network[:at] + state.network[at + 1 :])
            if state.loss:
                yield without._replace(loss=state.loss - 1)
            if local.fields is None:
                continue
            acts = self.handle(node, local, "message", message) != (local, ())
            if acts or is_fifo:
                taken = state if self.network == "duplicating" else without
                yield from self.step(taken, node, "message", message, consumes=is_fifo)
            if acts and state.duplicates:
                yield from self.step(state._replace(duplicates=state.duplicates - 1), node, "message", message)
        for node, local in enumerate(state.nodes):
            if local.fields is None:
                yield from self.step(state, node, "start", None)
            elif state.crashes:
                yield self.crash(state, node)
            for timer in local.timers:
                yield from self.step(state, node, "timer", timer)
            for choice in local.choices:
                for option in choice[1]:
                    yield from self.step(state, node, "choice", (choice, option))

    def scene(self, nodes, history):
        """All that a property can read, by node, part and name."""
        scene = {(None, "fields", name): value for name, value in history}
        for node, local in enumerate(nodes):
            disk = {**firsts(self.model.nodes[node]._kind), **dict(local.disk or ())}
            fields = {**disk, **dict(local.fields or ()), "up": local.fields is not None}
            for part, values in (("disk", disk), ("fields", fields)):
                scene.update({(node, part, name): value for name, value in values.items()})
        return scene

    def values(self, expression, *, of_steps=False):
        """The values of an expression, each with the length of the shortest run to it.

        A step counts only if it changes something that the expression has read.
        """
        code, found, seen = compile(expression, "<property>", "eval"), {}, set()
        for ends in self.edges if of_steps else zip(self.depths, self.depths, strict=True):
            before, now = (self.scene(state.nodes, state.history) for state in ends)
            if (id(before), id(now)) in seen:
                continue
            seen.add((id(before), id(now)))
            self.model.scenes, self.model.read = {"before": before, "now": now}, set()
            value = eval(code, self.model.names)
            if not of_steps or any(before[place] != now[place] for place in self.model.read):
                found.setdefault(value, self.depths[ends[0]] + of_steps)
        self.model.scenes = None
        return found
