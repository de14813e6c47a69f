"""The columns that each captured table has had over time, and which of them its plan keeps after a deletion.

It depends only on the log, so a prompt, a lagging and a refilled lake agree. Reading events again changes nothing.
"""

import dataclasses
from typing import Any


@dataclasses.dataclass
class History:
    sequence: int = 0  # of the last event that changed this object
    layouts: list[list[str]] = dataclasses.field(default_factory=list)  # lower-case column names, oldest first
    kept_since: dict[str, int] = dataclasses.field(default_factory=dict)  # by column, the first event that keeps it
    current_name: str = ""  # in the source, after a rename
    is_retired: bool = False

    @property
    def declared_personal(self) -> list[str]:
        return [name for name in self.layouts[-1] if name not in self.kept_since] if self.kept_since else []

    def has_lost(self, names: set[str]) -> bool:
        """Whether rows have stopped having any of these columns, even if one came back."""
        present = [not names.isdisjoint(layout) for layout in self.layouts]
        return bool(present) and (not present[-1] or present != sorted(present))

    def after(self, sequence: int, row: Any) -> History:
        if sequence <= self.sequence:
            return self
        later = dataclasses.replace(self, is_retired=getattr(row, "table_retired", False))
        personal = {name.lower() for name in getattr(row, "newly_personal", ())}
        if hasattr(row, "cells"):
            declared = getattr(row, "kept_cells", ())
            layout = [cell.name.lower() for cell in declared or row.cells]
            if layout and [layout] != self.layouts[-1:]:
                later.layouts = [*self.layouts, layout]
            personal = {cell.name.lower() for cell in declared if cell.withheld}
            later.kept_since = dict.fromkeys(layout, sequence) | self.kept_since if declared else {}
            later.current_name = getattr(row, "current_table", "").lower()
        later.kept_since = {name: since for name, since in later.kept_since.items() if name not in personal}
        return self if later == self else dataclasses.replace(later, sequence=sequence)
