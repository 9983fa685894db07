"""An allocator with a queue refines one that serves its clients in any order.

The problem is from Merz, "The Specification Language TLA+" (2008). For three clients and two resources,
https://github.com/tlaplus/Examples/tree/master/specifications/allocator has the counts of TLC: 1,690 states, and 400
with `-p queue=false`, which checks the abstract role itself.
"""

from itertools import combinations, permutations

from quorate import Node, action, always, param, refines

CLIENTS = range(3)
RESOURCES = range(2)
BUNDLES = [frozenset(some) for size in RESOURCES for some in combinations(RESOURCES, size + 1)]


def pairs(is_possible):
    return [(client, bundle) for client in CLIENTS for bundle in BUNDLES if is_possible(client, bundle)]


class Allocator(Node):
    wanted: list[frozenset[int]] = [frozenset() for _ in CLIENTS]
    held: list[frozenset[int]] = [frozenset() for _ in CLIENTS]

    def may_get(self, client, bundle):
        return bundle <= self.wanted[client] and not any(bundle & held for held in self.held)

    @action(over=lambda self: pairs(lambda client, _: not self.wanted[client] and not self.held[client]))
    def request(self, client, bundle):
        self.wanted[client] = bundle

    @action(over=lambda self: pairs(self.may_get))
    def grant(self, client, bundle):
        self.wanted[client] -= bundle
        self.held[client] |= bundle

    @action(over=lambda self: pairs(lambda client, bundle: bundle <= self.held[client]))
    def release(self, client, bundle):
        self.held[client] -= bundle


class Queueing(Allocator):
    queue: list[int] = []

    def newcomers(self):
        return [client for client in CLIENTS if self.wanted[client] and client not in self.queue]

    def may_get(self, client, bundle):
        if client not in self.queue:
            return False
        ahead = self.queue[: self.queue.index(client)]
        return super().may_get(client, bundle) and not any(bundle & self.wanted[other] for other in ahead)

    @action(when=lambda self: self.newcomers(), over=lambda self: permutations(self.newcomers()))
    def enqueue(self, order):
        self.queue += order

    @action(over=lambda self: pairs(self.may_get))
    def grant(self, client, bundle):
        super().grant(client, bundle)
        self.queue = [other for other in self.queue if self.wanted[other]]


allocator = Queueing.one() if param("queue", True) else Allocator.one()


@always
def exclusive():
    return not any(one & other for one, other in combinations(allocator.held, 2))


@refines(Allocator)
def is_an_allocator():
    return {"wanted": allocator.wanted, "held": allocator.held}
