"""The client of `one_client.rs`, in Python. Each parameter `first`, `second` and `third` selects one operation."""

from quorate import Node, eventually, param, stores, timing, until

FAILED = 5
"""The result of an operation that has failed."""

KIND = param("store", "redis", options=["redis", "sql", "etcd", "zookeeper", "queue", "bucket"])
OPERATIONS = [param(name, 0, 0, 4) for name in ("first", "second", "third")]
CLIENTS = param("clients", 1, 1, 2)
RETRIES = param("retries", 0, 0, 2)
if param("timed", False):
    timing(delay=1, tick=1)

ERRORS = ConnectionError, stores.ReadTimeout, stores.WatchError, stores.ConnectionLoss, stores.SessionExpiredError


async def on_redis(operation):
    match operation:
        case 0:
            return await store.incr("n")
        case 1:
            return await store.get("n") or 0
        case 2:
            return bool(await store.set("n", 1, nx=True, px=2000))
        case 3:
            return await store.delete("n")
    return (await store.multi(await store.watch("n"), ("incr", "n")))[0]


async def on_sql(operation, connections):
    match operation:
        case 0:
            return await store.update("t", 1, n=lambda row: row["n"] + 1)
        case 1:
            return (await store.get("t", 1))["n"]
        case 3:
            connections.append(await store.connect(autocommit=True))
            return await connections[-1].try_advisory_lock(1)
    async with store.transaction() as tx:
        if operation == 2:
            return await tx.update("t", 1, n=lambda row: row["n"] + 1)
        return await tx.get("t", 1, for_update=True, skip_locked=True) is not None


async def on_etcd(operation):
    match operation:
        case 0:
            return await store.put("n", 1)
        case 1:
            found = await store.get("n")
            return found.value if found else 0
        case 2:
            return await store.put_if_not_exists("n", 2)
        case 3:
            return await store.delete("n")
    return await store.put("n", 3, lease=await store.grant(1))


async def on_zookeeper(operation):
    match operation:
        case 0:
            return bool(await store.set("/n", 1))
        case 1:
            return (await store.get("/n"))[0]
        case 2:
            return bool(await store.create("/e", 0, ephemeral=True))
        case 3:
            names = await store.get_children("/")
            return len(names) + (names[0] == "e")
    return await store.delete("/e")


async def on_queue(operation):
    match operation:
        case 0:
            return bool(await store.put("job"))
        case 2:
            return await store.ack(1)
        case 3:
            return await store.nack(1)
    message = await store.receive(2, wait=operation == 4)
    return message[0] if message else 0


async def on_bucket(operation):
    match operation:
        case 0:
            return bool(await store.put("n", 1))
        case 1:
            found = await store.get("n")
            return found.content if found else 0
        case 2:
            return bool(await store.put("n", 2, if_none_match=True))
        case 3:
            return await store.delete("n")
    return len(await store.list_keys())


async def result_of(operation, connections):
    others = {"redis": on_redis, "etcd": on_etcd, "zookeeper": on_zookeeper, "queue": on_queue, "bucket": on_bucket}
    try:
        return min(3, int(await (on_sql(operation, connections) if KIND == "sql" else others[KIND](operation))))
    except (stores.LeaseNotFound, stores.NodeExistsError, stores.NoNodeError, stores.PreconditionFailed):
        return 0
    except stores.ConditionalRequestConflict:
        return 3
    except ERRORS:
        return FAILED


class Client(Node):
    results = ()
    has_no_session = False

    def on_state(self, state):
        self.has_no_session = state == "LOST"

    async def run(self):
        connections = []
        if KIND == "zookeeper":
            store.add_listener(self.on_state)
        for operation in OPERATIONS:
            # The client in Rust has its next session at once.
            await until(lambda: not self.has_no_session)
            result = await result_of(operation, connections)
            self.results = (*self.results, result)


match KIND:
    case "redis":
        store = stores.Redis.one(name="store", retries=RETRIES, socket_timeout=5 if RETRIES else None)
    case "sql":
        store = stores.Sql.one(name="store", rows={("t", 1): {"n": 0}})
    case "etcd":
        store = stores.Etcd.one(name="store", revokes_within=1)
    case "zookeeper":
        store = stores.ZooKeeper.one(name="store", nodes={"/n": 0}, timeout=6, tick_time=1)
    case "queue":
        store = stores.Queue.one(name="store", messages=["job"], retries=RETRIES)
    case _:
        store = stores.Bucket.one(name="store", retries=RETRIES)
clients = Client.many(CLIENTS)


def content():
    match KIND:
        case "redis":
            return store.data.get("n", 0)
        case "sql":
            return store.rows["t", 1]["n"]
        case "etcd":
            return store.keys["n"].value if "n" in store.keys else 0
        case "zookeeper":
            return store.nodes["/n"] + 2 * ("/e" in store.nodes)
        case "queue":
            return len(store.messages)
    return store.objects.get("n", 0)


def shows(number, has_first_failed, last):
    results = clients[0].results
    is_done = len(results) == len(OPERATIONS)
    return is_done and (min(3, content()), results[0] == FAILED, results[-1]) == (number, has_first_failed, last)


@eventually
def ends():
    return all(len(client.results) == len(OPERATIONS) for client in clients)


# PROPERTIES
