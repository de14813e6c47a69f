"""Copies the events of a Daybook service into a Delta table, each exactly once."""

import logging

log = logging.getLogger("daybook.lake")


class LakeError(Exception):
    """A failure that retrying would not fix."""
