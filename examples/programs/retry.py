"""Pays 10, and tries again if the connection breaks. Usage: retry.py plain|idempotent"""

import os
import sys
import uuid

import psycopg2

key = str(uuid.uuid4())
for _ in range(2):
    try:
        with psycopg2.connect(os.environ["DATABASE_URL"]) as connection, connection.cursor() as sql:
            if sys.argv[1] == "idempotent":
                sql.execute("insert into payment values (%s) on conflict do nothing", [key])
            if sql.rowcount != 0:
                sql.execute("update account set balance = balance - 10 where id = 1")
        break
    except psycopg2.Error:
        pass
else:
    sys.exit("the database is away")
