"""Models with a few clients of `stores.Sql`, and all their outcomes."""

import ast
import textwrap

from support import StoreCase

TWO_ROWS = 'rows={("t", 1): {"n": 0}, ("t", 2): {"n": 0}}'


class SqlCase(StoreCase):
    def clients(self, *bodies, options=TWO_ROWS, head=""):
        """A model with one client for each body. What the body returns is the `result` of its client."""
        text = f"from contextlib import suppress\nfrom quorate import stores\n{textwrap.dedent(head)}\n"
        for number, body in enumerate(bodies):
            text += f"async def body{number}():\n{textwrap.indent(textwrap.dedent(body), '    ')}\n"
        self.model(
            text
            + textwrap.dedent(f"""
            BODIES = [{", ".join(f"body{number}" for number in range(len(bodies)))}]
            class Client(Node):
                result = "running"
                async def run(self):
                    try:
                        self.result = await BODIES[self.me.index]()
                    except stores.DatabaseError as error:
                        self.result = type(error).__name__
            db, clients = stores.Sql.one({options}), Client.many(len(BODIES))
            @no_deadlock
            def ends():
                print("outcome", tuple(it.result for it in clients))
                return all(it.result != "running" for it in clients)
            """)
        )

    def outcomes(self, options=""):
        """The results of the clients at the end of each run."""
        self.env["QUORATE_PRINT"] = "all"
        process = self.start(f"check model.py --search full --threads 1 {options}", stdout=-1, stderr=-1)
        printed, errors = process.communicate()
        self.assertEqual(process.returncode, 0, printed + errors)
        lines = [it.removeprefix("outcome ") for it in errors.splitlines() if it.startswith("outcome ")]
        return {ast.literal_eval(it) for it in lines if "running" not in it}


def in_transaction(*lines, level=""):
    return f"async with db.transaction({level}) as tx:\n" + textwrap.indent("\n".join(lines), "    ")


def ids(select):
    return f'return tuple(row["id"] for row in await {select})'
