"""Adds 10 to an account in PostgreSQL, under a lock in Redis. Usage: unlock.py before-commit|after-commit"""

import os
import sys

import psycopg2
import redis

locks = redis.Redis.from_url(os.environ["REDIS_URL"])
database = psycopg2.connect(os.environ["DATABASE_URL"])
with locks.lock("account:1"), database.cursor() as sql:
    sql.execute("select balance from account where id = 1")
    sql.execute("update account set balance = %s where id = 1", [sql.fetchone()[0] + 10])
    if sys.argv[1] == "after-commit":
        database.commit()
database.commit()
