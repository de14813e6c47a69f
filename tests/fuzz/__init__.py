"""Fuzzes the framework's parsers. `python3 -m tests.fuzz --help` shows how."""
