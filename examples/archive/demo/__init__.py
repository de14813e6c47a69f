"""A demo of the archive with MongoDB, its outbox sidecar and Kafka."""
