"""Unmodified programs against a real PostgreSQL or Redis, as a model. `docs/programs.md` is the manual.

A client is a child process whose URL leads to a proxy. Its state is the list of its replies, so it is started once for
each list that is no prefix of another. The server is a real one. Its state is a digest, and a table keeps one schedule
that leads to each digest. Quorate's search sees one node, which chooses the next step.

Imports only go down in this list.

| module | contains |
|---|---|
| `serve` | the requests of `docs/model-protocol.md` |
| `outcomes` | the final condition, and the comparison with serial runs |
| `world` | the steps that are possible, and what each does |
| `program`, `twins`, `tokens`, `process` | a client as a function of its replies; two copies of it; what differs \
between them; one copy |
| `server` | the server as a function of its state |
| `postgres`, `pgtables`, `pgwire`; `redis`, `resp` | the two stores, and their wire formats |
| `store` | what they have in common |
| `door`, `clock`, `keeper` | ports for this user only; the time of other processes; the end of all of them |
| `check` | what the spec says |
"""
