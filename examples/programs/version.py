"""Withdraws 10 with SQLAlchemy. Usage: version.py plain|versioned"""

import os
import sys

from sqlalchemy import Column, Integer, create_engine
from sqlalchemy.orm import DeclarativeBase, Session
from sqlalchemy.orm.exc import StaleDataError


class Base(DeclarativeBase):
    pass


class Account(Base):
    __tablename__ = "account"
    id = Column(Integer, primary_key=True)
    balance = Column(Integer)
    version = Column(Integer)
    __mapper_args__ = {"version_id_col": version} if sys.argv[1] == "versioned" else {}


url = os.environ["DATABASE_URL"].replace("postgresql:", "postgresql+psycopg2:")
engine = create_engine(url, use_native_hstore=False)
for _ in range(2):
    try:
        with Session(engine) as session:
            session.get(Account, 1).balance -= 10
            session.commit()
        break
    except StaleDataError:
        pass
else:
    sys.exit("the account is busy")
