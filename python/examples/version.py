"""An API sells the last seat of a show. A version column keeps it from selling that seat twice."""

from quorate import Node, always, deviation, eventually, stores

NO_VERSION = deviation("no-version", breaks="not-oversold", about="The update does not compare the version.")


class SoldOut(Exception):
    pass


class Api(Node):
    async def book(self):
        while True:
            show = await db.get("show", 1)
            if not show or show["seats"] == 0:
                raise SoldOut
            unchanged = {} if NO_VERSION else {"version": show["version"]}
            if await db.update("show", 1, unchanged, seats=show["seats"] - 1, version=show["version"] + 1):
                return


class Client(Node):
    has_seat: bool | None = None

    async def run(self):
        try:
            await api.book()
            self.has_seat = True
        except SoldOut:
            self.has_seat = False


db = stores.Sql.one(rows={("show", 1): {"seats": 1, "version": 0}})
api, clients = Api.one(), Client.many(2)


@always
def not_oversold():
    assert not all(client.has_seat for client in clients), "both clients have the last seat"


@eventually
def all_get_an_answer():
    return all(client.has_seat is not None for client in clients)
