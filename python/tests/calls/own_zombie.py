from quorate import Node, always, stores


class Worker(Node):
    ended = False

    async def run(self):
        async with db.transaction() as tx:
            for job in await tx.select("job", {"done": False}, for_update=True, skip_locked=True):
                await tx.update("job", job["id"], done=True)
        self.ended = True


db, worker = stores.Sql.one(rows={("job", 1): {"done": False}}), Worker.one()


@always
def drained():
    return not worker.ended or db.row("job", 1)["done"]
