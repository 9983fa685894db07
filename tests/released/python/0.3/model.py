"""Two servers of an API sell the last seat of a show. They raise the row's version, and forget to compare it."""

from quorate import Node, always, stores


class Api(Node):
    sold = 0

    async def run(self):
        show = await db.get("show", 1)
        if show["seats"] > 0:
            where = {}  # the fix: {"version": show["version"]}
            self.sold = await db.update("show", 1, where, seats=show["seats"] - 1, version=show["version"] + 1)


db = stores.Sql.one(rows={("show", 1): {"seats": 1, "version": 0}})
apis = Api.many(2)


@always
def not_oversold():
    assert sum(api.sold for api in apis) <= 1, "the last seat is sold twice"
