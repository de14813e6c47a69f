"""The tests of backups to object storage."""
