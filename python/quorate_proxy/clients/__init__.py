"""A `program` learns what a client does from a `copy` of it: a `process` that runs a `command` behind a proxy."""
