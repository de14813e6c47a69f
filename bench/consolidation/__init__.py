"""The throughput and memory of database consolidation."""
