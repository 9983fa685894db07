"""A plain explorer for Python models, and random models for it. It is written from the manual, and imports no part of
quorate: a model runs unchanged, on real coroutines, against a small library of the same names."""
