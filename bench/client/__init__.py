"""What a client waits for, on Varve and on PostgreSQL: docs/benchmarks.md."""
