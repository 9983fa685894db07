"""`server` makes a function of a `store`, which is `postgres` or `redis`. The other modules are parts of these two."""
