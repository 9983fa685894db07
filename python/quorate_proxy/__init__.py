"""Unmodified programs against a real PostgreSQL and Redis, as a model. `docs/programs.md` is the manual.

A client is a child process whose URLs lead to a proxy. Its state is the list of its replies, so it is started once for
each list that is no prefix of another. A server is a real one. Its state is a digest, and a table keeps one schedule
that leads to each digest. Quorate's search sees one node, which chooses the next step.

Imports only go down in this list.

| module | contains |
|---|---|
| `boot`, `serve`, `model` | the requests of `docs/model-protocol.md` |
| `search` | the steps of all clients together, and the properties |
| `setup` | the start of the servers, and the spec's `setup` |
| `clients` | a client as a function of its replies |
| `stores` | a server as a function of its state |
| `host` | ports, clocks and random numbers of other processes, and their end |
| `check`, `text` | what the spec says; texts for reports |
"""
