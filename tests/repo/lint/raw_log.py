"""Lists who may use the unfiltered log, which has erased values until a sweep removes them."""

import re
from collections.abc import Iterator

from tests.repo.lint.source import Source

# Paths below framework/daybook/, each with the reason why it serves no erased values.
CALLERS = {
    "engine/internal/engine.cc": "it forwards to the filtered view",
    "admin/internal/leader_calls.cc": "it reads no events",
    "engine/internal/sealed_cursor.cc": "it reads no events",
    "engine/internal/command_gate.cc": "it reads timelines, and starts partitions",
    "engine/internal/engine_core.*": "it creates the filtered views",
    "engine/internal/log_readers.cc": "it reads no events",
    "engine/internal/ticker.cc": "ticks have no personal values",
    "engine/internal/upgrade/fold_watch.cc": "it only compares states",
    "engine/internal/upgrade/placement_guard.cc": "it reads no payloads",
    "engine/internal/upgrade/row_sample.cc": "it removes all personal values itself",
    "engine/internal/upgrade/tag_watch.cc": "it stores only the tags that the filtered events have too",
    "engine/internal/upgrade/waiting_work.cc": "it reports only names and types",
    "app/internal/creation.cc": "it only compares a command with its first use",
    "admin/internal/partition_metrics.cc": "it reads no events",
    "capture/internal/log_lineage.cc": "it only compares histories",
    "erasure/*": "it hides and removes the values",
    "postgres/internal/model.cc": "it reads no events",
    "postgres/internal/partition_sync.cc": "the sweep waits for read models",
    "postgres/internal/statement_check.cc": "it only compares hashes",
    "postgres/internal/translator.cc": "the sweep waits for read models",
    "postgres/internal/writer.cc": "the sweep waits for read models",
    "subscriptions/internal/cursor.*": "it only compares positions and histories",
    "subscriptions/internal/hub.cc": "it reads no events",
    "subscriptions/internal/listener_store.h": "it reads no events",
    "subscriptions/internal/scheduler.cc": "it only watches the end of the log",
    "topics/internal/publish/publishing.cc": "the sweep waits for the publisher, which has its own filter",
    "topics/internal/query/writes_server.cc": "a query service applies the erasing events itself",
}
ALLOWED = [("raw_log", f"framework/daybook/{path}", why) for path, why in CALLERS.items()]

BELOW_THE_ENGINE = {"store", "runtime", "bus", "kafka", "process", "cluster", "forwarding", "testing"}
BYPASS = re.compile(r"\bpartitions?\(\)(?:\[[^\]]*\]|\.\w+\(\w*\))?\s*(?:\.|->)store\(\)")
USE = re.compile(r"\braw_log\(|(?<!engine)(?<!engine_)(?<!engine\(\))(?:\.|->)store\(\)")


def check(source: Source) -> Iterator[tuple[int, str, str]]:
    module = re.match(r"framework/daybook/(\w+)/", source.path)
    if not module or module[1] in BELOW_THE_ENGINE or not source.is_cpp or source.is_test:
        return
    for m in BYPASS.finditer(source.code):
        yield source.line_at(m.start()), "raw_store", "use Engine::log, or else EngineCore::raw_log"
    for m in USE.finditer(source.code):
        yield source.line_at(m.start()), "raw_log", "this log has erased values: use Engine::log, or see raw_log.py"
