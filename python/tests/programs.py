"""Programs with `await`, for comparing lowered code with real coroutines: some written out, and a generator."""

PRELUDE = """
class Boom(Exception): pass
class W(Suspension):
    def __init__(self, tag): self.tag = tag
class Guard:
    def __init__(self, tag, swallows): self.tag, self.swallows = tag, swallows
    async def __aenter__(self): return await W(("enter", self.tag))
    async def __aexit__(self, kind, error, _):
        await W(("exit", self.tag, kind and kind.__name__))
        return self.swallows
    def __enter__(self): log("enter"); return 1
    def __exit__(self, kind, error, _): log(kind and kind.__name__); return self.swallows
class Box:
    n = 0
async def helper(x, y=0, *rest, z=0):
    return x + await W(("helper", y, rest, z))
async def stream(n):
    for i in range(n):
        yield i + await W("item")
"""

WRITTEN = [
    """
async def main():
    total = 0
    async def add(n):
        nonlocal total
        total += await W(n)
    read = lambda: total
    await add(1); await add(2); total = total * 2; await W(0); log(read())
    await W(1); total = 7; await W(2); log(read())
""",
    """
class A:
    async def f(self): return await W("a")
class B(A):
    async def f(self): return await W("b") + await super().f()
async def down(n):
    return n and await W(n) + await down(n - 1)
async def main():
    x: int = await B().f() + await down(3)
    log(f"{x:>3}{await W(1)!r}{x}", {await W(2): await W(3), **{9: x}, 8: await W(4)})
    log([1, 2, 3][await W(5):await W(6)], sum(y for y in [x, await W(7)]), {await W(8) for _ in "a"}.pop())
""",
    """
import collections, contextlib, dataclasses, enum, functools
class Colour(enum.Enum): RED = 1
@dataclasses.dataclass
class Pair: x: int; ys: list
MISSING = object()
@contextlib.contextmanager
def inside(xs):
    xs.append("in")
    try: yield xs
    finally: xs.append("out")
@asynccontextmanager
async def lock(tag):
    await W(("lock", tag))
    try: yield tag
    finally: await W(("unlock", tag))
async def main():
    xs = []; pair = Pair(1, xs); queue = collections.deque([Colour.RED, 2.5, b"x"]); ring = [xs]; ring.append(ring)
    counts, missing, add = collections.defaultdict(list), MISSING, functools.partial(xs.insert, 0)
    with contextlib.suppress(Boom), inside(xs) as same:
        async with lock(1) as a, lock(2):
            for i, (k, v) in enumerate(zip("abé", reversed(range(5)))):
                same.append((i, k, v, await W(a)))
                counts[v % 2].append(await W(k))
    await W(0); add(9)
    log(xs, pair.ys is xs, ring[1] is ring, queue.popleft() is Colour.RED, list(queue), counts, missing is MISSING)
""",
    """
async def retry(work, times):
    for attempt in range(times):
        try: return await work()
        except Boom as error: last = error
    raise last
async def main():
    xs = [1, 2]
    for x in xs:
        if len(xs) < 4: xs.append(await retry(lambda: helper(x), 2))
    del xs[await W(0)]
    assert await W(1) < 9, await W(2)
    log(xs, [y async for y in stream(2) if await W(y)], {k: await W(k) for k in sorted({1, 2})})
""",
    """
async def main():
    table = {"z": 0, "a": 1, "m": 2}
    view = table.values()
    for key, value in table.items():
        table["m"] += await W((key, value))
    log(list(view))
    for key in table:
        if await W(key) == 2: table["new"] = 0
""",
]


class Generator:
    """Random programs over the variables a, b and c, with every statement in which a coroutine can be suspended."""

    def __init__(self, dice):
        self.dice = dice

    def name(self):
        return self.dice.choice("abc")

    def expression(self, depth):
        dice = self.dice
        if depth == 0:
            return dice.choice([*"abc012", "box.n", *[f"(await W({dice.randrange(99)}))"] * 3])
        x, y, z = (self.expression(dice.randrange(depth)) for _ in range(3))
        forms = [f"({x} + {y})", f"({x} and {y})", f"({x} or {y} or {z})", f"({x} if {y} else {z})", f"(not {x})"]
        forms += [f"({x} < {y} <= {z})", f"(await helper({x}, *[{y}, 1], z={z}))", f"(await W({x}))", "peek()"]
        forms += [f"[{x}, {y}][{z} % 2]", f"({self.name()} := {x})", f"len({{{x}: {y}, {z}: 0}})"]
        return dice.choice([*forms, "sum([b + (await W(b)) for b in (1, c) if (await W(a))])"])

    def block(self, depth, jumps):
        statements = [self.statement(depth - 1, jumps) for _ in range(self.dice.randint(1, 3))]
        return [f"    {line}" for lines in statements for line in lines]

    def statement(self, depth, jumps):
        dice, name, value = self.dice, self.name(), self.expression(1)
        if depth <= 0 or dice.random() < 0.4:
            if dice.random() < 0.25:
                return [f"if {self.expression(0)}: {dice.choice([f'return {value}', 'raise Boom', *jumps, *jumps])}"]
            simple = [f"{name} = {self.expression(2)}", f"{name} += {value}", f"box.n += {value}", f"a, b = {value}, a"]
            return [dice.choice([*simple, f"log({self.expression(2)})", f"log({value}, a, b, c)"])]

        def body(*more):
            return self.block(depth, [*jumps, *more])

        def optional(head):
            return [head, *body()] if dice.randrange(2) else []

        def cleanup():
            return ["finally:", *self.block(depth, [it for it in jumps if it != "raise"])]

        match dice.randrange(8):
            case 0:
                return [f"if {value}:", *body(), *optional("else:")]
            case 1 | 2 | 3 as kind:
                heads = [f"while (await W(0)) and {value}:", f"for {name} in [{value}, 2]:"]
                head = [*heads, f"async for {name} in stream(2):"][kind - 1]
                return [head, *body("break", "continue"), *optional("else:")]
            case 4:
                handler = [dice.choice(["except Boom:", "except Boom as error:", "except:"]), *body("raise")]
                return ["try:", *body(), *handler, *optional("else:"), *(cleanup() if dice.randrange(2) else [])]
            case 5:
                return ["try:", *body(), *cleanup()]
            case 6:
                return [f"{dice.choice(['async ', ''])}with Guard({value}, {dice.randrange(2)}) as {name}:", *body()]
        cases = ["case 0:", *body(), f"case {name} if {self.expression(1)}:", *body()]
        return [f"match {value}:", *(f"    {line}" for line in cases)]

    def program(self):
        first = f"    a, b, c, box, peek = 0, 1, 2, Box(), lambda: {self.dice.choice('c1')}"
        return "\n".join(["async def main():", first, *self.block(3, []), *self.block(2, []), "    log(a, b, c)"])
