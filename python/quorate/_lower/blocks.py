"""The graph of blocks of one function, while it is built."""

from __future__ import annotations

from .syntax import BLOCK, template

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Iterable
    from typing import Any, NoReturn

    from .._frames import Plan


class Block:
    """Simple statements, of which the last one leaves the block."""

    def __init__(self, handler: int | None) -> None:
        self.statements: list[Any] = []
        self.handler = handler
        """The block that gets an exception of this one. None if the exception leaves the function."""
        self.successors: dict[int, frozenset[str]] = {}
        """The blocks that can follow, each with the variables that a pattern binds on the way there."""


class Builder:
    """Appends code to the current block."""

    def __init__(self, function: Any, plan: Plan) -> None:
        self.plan = plan
        self.at = function
        """The statement that is being lowered. New code gets its position."""
        self.blocks: list[Block] = []
        self.temporaries: list[str] = []
        self.handler: int | None = None
        """The handler of new blocks."""
        self.here = self.new_block()

    def new_block(self) -> int:
        self.blocks.append(Block(self.handler))
        return len(self.blocks) - 1

    def append(self, statement: Any) -> None:
        self.blocks[self.here].statements.append(statement)

    def emit(self, text: str, **parts: Any) -> None:
        self.blocks[self.here].statements += template(text, self.at, **parts)

    def link(self, target: int, binds: Iterable[str] = ()) -> None:
        self.blocks[self.here].successors[target] = frozenset(binds)

    def goto(self, target: int, then: int | None = None) -> None:
        """Ends the current block with a jump, and continues in `then`, or else in a block that nothing reaches."""
        self.link(target)
        # The blocks are tested in the order of their numbers, so a jump forward falls through to its target.
        self.emit(f"{BLOCK} = TO" if target > self.here else f"{BLOCK} = TO; continue", TO=target)
        self.here = self.new_block() if then is None else then

    def goto_unless(self, test: Any, target: int) -> None:
        self.link(target)
        self.emit(f"if not TEST: {BLOCK} = TO; continue", TEST=test, TO=target)
        self.begin()

    def begin(self) -> int:
        """Continues in a new block, which has the current handler."""
        block = self.new_block()
        self.goto(block, block)
        return block

    def temporary(self, value: Any = None) -> str:
        """A new variable. Its name is no identifier, so the model cannot have it."""
        self.temporaries.append(name := f"%{len(self.temporaries)}")
        if value is not None:
            self.emit("NAME = VALUE", NAME=name, VALUE=value)
        return name

    def parse(self, text: str, **parts: Any) -> Any:
        """An expression from a template."""
        return template(text, self.at, **parts)[0].value

    def refuse(self, node: Any, message: str) -> NoReturn:
        raise SyntaxError(message, (self.plan.path, node.lineno, node.col_offset + 1, None))

    def reachable(self) -> dict[int, Block]:
        """The blocks that can run, by ascending number."""
        found, pending = set(), [0]
        while pending:
            if (number := pending.pop()) not in found:
                found.add(number)
                block = self.blocks[number]
                pending += [*block.successors, block.handler or 0]
        return {number: self.blocks[number] for number in sorted(found)}
