"""Deletes replaced and abandoned files after their retention.

Each run of maintenance lists the files that it finds dead in a manifest. Delta's tombstones cannot serve for that: they
expire, and abandoned files have none. If a manifest is lost or torn, the next one lists its files again.
"""

import json
import time
from collections.abc import Iterator
from typing import NamedTuple

from . import log
from .table import Table

_FOLDER = "_daybook_vacuum"


class _Manifest(NamedTuple):
    version: int
    listed_at_ms: int
    erasures: int  # so many are complete once these files, and those of earlier manifests, are deleted
    paths: list[str]

    @property
    def path(self) -> str:
        return f"{_FOLDER}/{self.version:010}-{self.listed_at_ms}.json"


class Vacuum:
    def __init__(self, table: Table, retain_seconds: float) -> None:
        self._table = table
        self._retain_seconds = retain_seconds
        self._manifests: list[_Manifest] = []
        for path in table.files.paths_in(_FOLDER):
            try:
                self._manifests.append(_Manifest(**json.loads(table.files.get(path))))
            except (ValueError, TypeError):
                table.files.delete(path)

    @property
    def is_due(self) -> bool:
        return bool(self._manifests) and (
            abs(time.time() - self._manifests[0].listed_at_ms / 1000) >= self._retain_seconds)

    def schedule(self, erasures: int) -> None:
        """Starts the retention of the newly dead files. The live files have so many erasures applied."""
        paths = self._table.dead_files().difference(*(one.paths for one in self._manifests))
        if paths or erasures > max([self._table.state.erasures_vacuumed, *(one.erasures for one in self._manifests)]):
            manifest = _Manifest(self._table.version, int(time.time() * 1000), erasures, sorted(paths))
            self._table.files.put(manifest.path, json.dumps(manifest._asdict()).encode())
            self._manifests.append(manifest)

    def run(self) -> Iterator[str]:
        table = self._table
        dead = table.dead_files()
        while self.is_due:
            manifest = self._manifests[0]
            paths = dead.intersection(manifest.paths)
            for number, path in enumerate(paths, 1):
                table.files.delete(path)
                yield f"vacuuming file {number:,} of {len(paths):,}"
            completed = max(0, manifest.erasures - table.state.erasures_vacuumed)
            table.record(erasures_vacuumed=table.state.erasures_vacuumed + completed)
            table.files.delete(self._manifests.pop(0).path)
            log.info("The vacuum deleted %d file(s), and completed %d erasure(s).", len(paths), completed)
