"""A balance in PostgreSQL, with a cache in Redis. Usage: cache.py write|read|read-locked"""

import os
import sys

import psycopg2
import redis

cache = redis.Redis.from_url(os.environ["REDIS_URL"])
database = psycopg2.connect(os.environ["DATABASE_URL"])
sql = database.cursor()
if sys.argv[1] == "write":
    sql.execute("update account set balance = balance + 10 where id = 1")
    database.commit()
    cache.delete("balance:1")
elif cache.get("balance:1") is None:
    # With the row lock, a writer commits and deletes the key only after this client has set it.
    lock = " for share" if sys.argv[1] == "read-locked" else ""
    sql.execute("select balance from account where id = 1" + lock)
    cache.set("balance:1", sql.fetchone()[0])
    database.commit()
