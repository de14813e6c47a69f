"""The throughput and memory of the event archive."""
