"""Applies recorded changes to PostgreSQL, without Kafka."""
