"""Tests of the archive with a real broker and third-party clients."""
