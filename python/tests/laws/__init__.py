"""Random services, and their runs on real asyncio, for `test_laws`."""
