"""Follows the subscription, commits at intervals, and runs maintenance in between."""

import concurrent.futures
import dataclasses
import json
import math
import time
from collections.abc import Iterator

import daybook
from deltalake import DeltaTable
from deltalake.exceptions import CommitFailedError, DeltaError

from . import log, maintenance
from .batch import Batch
from .layouts import History
from .policy import NONE, PLAN, Policy
from .settings import Settings
from .status import Status
from .table import Table, create
from .vacuum import Vacuum

_RETRY_SECONDS = 2
_IDLE_SECONDS = 0.2
_POLICY, _KNOWN_RULES = "daybook.policy", "daybook.rules"  # table properties
_RENAMED, _LAYOUTS = "daybook.renamed", "daybook.layouts"


def run(settings: Settings, status: Status) -> None:
    """Starts again from the table's cursor after a lost race or a storage failure."""
    writer = None
    while True:
        try:
            if status.is_standby:
                _wait_until_unchanged(settings)
                status.is_standby = False
            if writer is None and not DeltaTable.is_deltatable(settings.table):
                with settings.subscribe("", settings.types) as probe:  # the service checks the filters
                    next(probe.pages())
                create(settings.table, settings.filters)
            writer = _Writer(settings, status)
            return writer.run()
        except daybook.LogReplacedError:
            if writer is None or writer.cursor in ("", writer.table.cursor):  # else the committed one may be valid
                raise
        except (DeltaError, OSError) as error:
            lost_creation = writer is None and isinstance(error, CommitFailedError) and _has_passed(settings, -1)
            status.is_standby = lost_creation or (writer is not None and _has_passed(settings, writer.table.version))
            if status.is_standby:
                log.warning("The table has a newer version (%s). Standing by while another writer commits.", error)
                continue
            if writer is None or settings.until_caught_up:
                raise
            log.warning("Cannot update %s: %s. Retrying in %d s.", settings.table, error, _RETRY_SECONDS)
            time.sleep(_RETRY_SECONDS)


def _has_passed(settings: Settings, version: int) -> bool:
    try:
        return DeltaTable(settings.table).version() > version
    except (DeltaError, OSError):
        return False


def _wait_until_unchanged(settings: Settings) -> None:
    seen = None
    while seen != (seen := DeltaTable(settings.table).version()):
        time.sleep(2 * settings.every)


def _read_policy(settings: Settings, table: Table) -> Policy:
    stored, renamed, layouts = (json.loads(table.properties.get(name, "{}")) for name in (_POLICY, _RENAMED, _LAYOUTS))
    return Policy([one for one in settings.personal or stored.get("personal", []) if one != PLAN],
                  [one for one in settings.erase_when or stored.get("erase_when", []) if one != NONE],
                  renamed | dict(settings.renamed), {name: History(**one) for name, one in layouts.items()},
                  PLAN in settings.personal or stored.get("follows_plan", False))


class _Writer:
    def __init__(self, settings: Settings, status: Status) -> None:
        self._settings = settings
        self._status = status
        self.table = Table(settings.table, settings.filters)
        self._policy = _read_policy(settings, self.table)
        self._batch = Batch(self.table.fields, settings.types, self._policy,
                            json.loads(self.table.properties.get(_KNOWN_RULES, "{}")))
        self._vacuum = Vacuum(self.table, settings.retain)
        self.cursor = ""  # of the last page
        self._current_at = status.current_at
        self._steps: Iterator[str] | None = None
        status.state = self.table.state

    def run(self) -> None:
        log.info("Following %s into %s, which has %s events.", self._settings.follow, self._settings.table,
                 f"{self.table.state.rows:,}")
        with concurrent.futures.ThreadPoolExecutor(1) as reader, self._settings.subscribe(self.table.cursor) as events:
            self._follow(reader, events.pages())
        self._finish()

    def _follow(self, reader: concurrent.futures.Executor, pages: Iterator[daybook.Page]) -> None:
        """Reads on another thread, because a read has no timeout."""
        reading = reader.submit(pages.__next__)
        commit_at = step_at = time.monotonic()
        while True:
            wake_at = min(commit_at, step_at) if self.cursor else step_at
            if concurrent.futures.wait([reading], max(0, wake_at - time.monotonic())).done:
                page = reading.result()
                self._add(page)
                if page.caught_up and self._settings.until_caught_up:
                    return self._commit()
                reading = reader.submit(pages.__next__)
            if self.cursor and (self._batch.is_full or time.monotonic() >= commit_at):
                began = time.monotonic()
                self._commit()
                commit_at = max(began + self._settings.every, _after_equal_pause(began))
            if (began := time.monotonic()) >= step_at:
                self._steps = self._steps or self._due_maintenance()
                step_at = _after_equal_pause(began) if self._step() else began + _IDLE_SECONDS

    def _add(self, page: daybook.Page) -> None:
        self.cursor = page.cursor
        if page.caught_up:
            self._current_at = time.time()
        elif page.events:
            self._current_at = page.events[-1].recorded_time.timestamp()
        self._batch.add(page)

    def _commit(self) -> None:
        days = self._batch.take()
        self._policy.check(self.table.fields)  # a misspelt condition would miss these rows for ever
        self._store_properties()
        self.table.append(days, self.cursor)
        self._status.state, self._status.current_at = self.table.state, self._current_at
        self._status.report()

    def _store_properties(self) -> None:
        """The table keeps the policy, so that a start without its flags cannot erase the history."""
        policy = dataclasses.asdict(self._policy)
        renamed, layouts = policy.pop("renamed"), policy.pop("histories")
        properties = {_POLICY: json.dumps(policy), _RENAMED: json.dumps(renamed), _LAYOUTS: json.dumps(layouts),
                      _KNOWN_RULES: json.dumps(self._batch.known_rules, sort_keys=True)}
        if (days := math.ceil(self._settings.retain / 86400)) > 1:  # time travel needs the log too
            properties["delta.logRetentionDuration"] = f"interval {days} days"
        self.table.set_properties(properties)

    def _due_maintenance(self) -> Iterator[str] | None:
        if self._vacuum.is_due:
            return self._vacuum.run()
        age = abs(time.time() - self.table.state.maintained_at_ms / 1000)
        if self.cursor and age >= self._settings.maintain_every and not self._settings.until_caught_up:
            return self._rewrite()
        return None

    def _rewrite(self) -> Iterator[str]:
        for warning in self._policy.check(self.table.fields):
            log.warning("%s", warning)
        return maintenance.rewrite(self.table, self._batch.personal_columns(), self._batch.kept_since(), self._vacuum)

    def _step(self) -> bool:
        activity = next(self._steps, "") if self._steps else ""
        if not activity:
            self._steps = None
        self._status.state, self._status.activity = self.table.state, activity
        self._status.report()
        return bool(activity)

    def _finish(self) -> None:
        self._complete(self._rewrite())
        self._complete(self._due_maintenance())
        state = self.table.state
        log.info("Caught up. The table has %s events.", f"{state.rows:,}")
        if pending := state.erasures - state.erasures_vacuumed:
            log.warning("%d erasure(s) are incomplete. Run again after --retain, or with --retain=0s.", pending)

    def _complete(self, steps: Iterator[str] | None) -> None:
        self._steps = steps
        while self._step():
            pass


def _after_equal_pause(began: float) -> float:
    """Leaves as much time for reading as the work has taken."""
    return 2 * time.monotonic() - began
