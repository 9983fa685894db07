"""Small programs for `client.py`. Ids begin at 701, so that the oracle knows them by sight."""

import random
from typing import NamedTuple

SCHEMA = """create sequence ids start 701;
    create table counter (id int primary key, n int);
    insert into counter values (1, 0);
    create table item (id varchar(40) primary key default nextval('ids'), tag varchar(40) unique);
    create table log (note varchar(90));"""
TRIGGER = """create function note() returns trigger language plpgsql as
        'begin insert into log select new.id || ''/'' || n from counter; return new; end';
    create trigger note after insert on item for each row execute function note();"""
ADD = "update counter set n = n + 1"
READ = "select n from counter"
#: A client is one or two of these. `@` is its name.
PIECES = {
    "postgres": [
        [ADD],
        ["update counter set n = 1 - n"],
        [READ],
        [READ, "update counter set n = {got} + 1"],
        [f"{ADD} | update counter set n = n - 1"],
        ["set application_name = '@' -- a comment & update counter set n = n * 2 + 2"],
        ["insert into item values ('{new}')"],
        ["insert into item values ('{new}', 'once') on conflict do nothing"],
        ["insert into item (tag) values ('once') on conflict do nothing"],
        ["insert into item values (gen_random_uuid()) returning id", "insert into log values ('@ {got}')"],
        ["insert into item default values", "insert into log select '@ ' || lastval()"],
        ["insert into item default values", "insert into log select '@ ' || max(id) from item where length(id) < 9"],
        ["select nextval('ids')", "insert into item values (nextval('ids'), '@ {got}')"],
        ["select count(*) from item", "?insert into item values ('{new}')"],
        ["insert into log values ('@ {now}')"],
        ["insert into log values ('key_{own}')", "select count(*) from log where note like 'key%'"],
        ["select n into temp staged from counter", "update counter set n = (select n + 3 from staged)"],
        ["declare held cursor with hold for select n from counter", "fetch held"],
        [
            "select set_config('app.n', n::text, false) is null from counter",
            "insert into log values (current_setting('app.n'))",
        ],
        ["insert into log values (coalesce(current_setting('app.who', true), 'none'))", "set app.who = '@'"],
        [f"begin; {READ} for update", "update counter set n = {got} + 1; commit"],
        [f"begin; {ADD}", "select count(*) from item", "commit"],
        ["begin isolation level repeatable read; select 2", READ, "commit"],
        ["begin isolation level serializable; select count(*) from log", "insert into log values ('@'); commit"],
        ["insert into log select '@' where not exists (select from log)"],
        ["update counter set n = (select n + 1 from counter)"],
        [
            "*insert into log select 'lock' where not exists (select from log where note = 'lock') returning 1",
            "delete from log where note = 'lock' returning 2",
        ],
        [
            "*insert into item values ('lock') on conflict do nothing returning 1",
            "delete from item where id = 'lock' returning 2",
        ],
    ],
    "redis": [
        ["INCR n"],
        ["DEL n"],
        ["GET n", "SET n 1{got}"],
        ["INCR n | DECR n"],
        ["SET owner {new} NX"],
        ["SET owner {new}", "GET owner"],
        ["SET key_{new} 1"],
        ["DBSIZE", "?SET key_{new} @"],
        ["HSET hash @1 x | HSET hash @2 x"],
        ["HSETNX hash first {new}", "HSETNX hash second {own}"],
        ["SADD set {new}", "SCARD set"],
        ["RPUSH list @"],
        ["RPUSH list {new}", "LPOP list"],
        ["BLPOP list 0.001"],
        ["SET seen @-{now}"],
        ["WATCH n", "MULTI | SET n 5 | EXEC"],
        ["EVAL return(redis.call('incrby','n',2)) 0"],
    ],
}


class Program(NamedTuple):
    store: str
    schema: str
    clients: list[list[str]]
    reruns: int


def generated(store, seed):
    draw = random.Random(seed)
    reruns = int(draw.random() < 0.3)
    pieces = PIECES[store]
    while True:
        # Each piece has its turn, and often races with itself.
        chosen = [[pieces[seed % len(pieces)]], [draw.choice([pieces[seed % len(pieces)], *draw.sample(pieces, 2)])]]
        for own in chosen:
            if draw.random() < 0.4 and (more := draw.choice(pieces)) not in own:
                own.insert(draw.randrange(2), more)
        clients = [
            [text.replace("@", name) for piece in own for text in piece] for name, own in zip("pq", chosen, strict=True)
        ]
        sizes = [sum(1 + text.count(" | ") for text in client) for client in clients]
        if sum(sizes) <= 6:
            # A client that is killed would keep its lock.
            reruns *= not any(text[0] == "*" for client in clients for text in client)
            schema = SCHEMA + TRIGGER * (draw.random() < 0.3) if store == "postgres" else ""
            return Program(store, schema, clients[: 1 if reruns and sum(sizes) > 3 else 2], reruns)
