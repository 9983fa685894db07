"""Withdraws 150 if both accounts together cover it. Usage: skew.py LEVEL ACCOUNT"""

import os
import sys

import psycopg2

connection = psycopg2.connect(os.environ["DATABASE_URL"])
connection.set_session(isolation_level=sys.argv[1])
with connection, connection.cursor() as sql:
    sql.execute("select sum(balance) from account")
    if sql.fetchone()[0] >= 150:
        sql.execute("update account set balance = balance - 150 where id = %s", [sys.argv[2]])
