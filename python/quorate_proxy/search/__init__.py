"""All clients and servers together.

| module | contains |
|---|---|
| `outcomes`, `differences` | the verdict on a final state, and its words |
| `generated`, `bijection` | new ids and random values in an outcome; equality except for them |
| `wording` | steps in words |
| `serial` | the runs with one client after the other |
| `moves`, `loops` | the steps that are possible; clients that poll |
| `world`, `state` | what a step does |
"""
