"""Tests of daybook-tables with PostgreSQL, Kafka and Debezium."""
