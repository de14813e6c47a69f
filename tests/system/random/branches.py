"""A single instance continues on an older log. It may lose later writes, but must refuse their ETags and tokens."""

import contextlib
import functools
import shutil
import signal
import time
from collections.abc import Callable, Iterator

from tests.system.random import final, refusals
from tests.system.random.deployment import EVENTS, tool_problem
from tests.system.random.history import Log, log_of
from tests.system.random.liveness import CANARIES, Liveness
from tests.system.random.report import SESSION_S
from tests.system.random.workload import ERASABLE, Workload

Version = tuple[str, list[str]]  # a row's ETag and entries


class Branches:
    def __init__(self, liveness: Liveness, workload: Workload) -> None:
        self.liveness, self.workload, self.client = liveness, workload, liveness.client
        self.deployment, self.report = liveness.deployment, liveness.report
        self.node = self.deployment.instances[0]
        self._is_recoverable = not self.deployment.plan.tags & {"partitions", "saga", "outbox", "listener"}
        self.topics_advice = "--recover_from_topics" if self._is_recoverable else "--kafka_brokers"

    def rewind(self, replace: Callable[[], float], how: signal.Signals = signal.SIGTERM) -> None:
        """`replace` installs older files, and returns the time before which they have every write."""
        has = self.deployment.plan.has
        with self.workload.paused():
            final.check_so_far(self.liveness)
            versions = {wallet: self._version(wallet) for wallet in (CANARIES[0], *ERASABLE)}
            self.await_publisher()
            with self.node.stopped(how):
                since = replace()
                self.client.history.lose_calls_after(since)
                is_whole = has("topics") and self._recover_or_republish()
                if has("postgres") and not is_whole:
                    self.deployment.servers.replace_database()
            self.workload.may_lose_events = True
            self._forget_lost_writes(since, log := log_of(self.client.events(self.node)))
            if not is_whole:
                self.deployment.replace_queries()
            self.report.require(6, "no_recovery", self.liveness.unready)
            for wallet, version in versions.items():
                self._check_etag(wallet, version, log[wallet])
            self.liveness.settle()

    def promote(self) -> None:
        data_dir = self.node.data_dir
        self.report.note(f"the operator promotes {self.node}")
        self.report.require(6, "tool_fails", lambda: tool_problem("promote", data_dir), 0)
        if not any(data_dir.glob("superseded/*/read-models")):
            self.report.violate(1, "evidence_deleted", "daybook promote has not kept the old read models")
        shutil.rmtree(data_dir / "superseded", ignore_errors=True)  # it has personal data

    def await_publisher(self) -> None:
        if self.deployment.plan.has("topics"):
            stored, topics = {event["id"] for event in self.client.events(self.node)}, self.deployment.servers.topics
            self.report.require(2, "unpublished", lambda: stored - {name for _, name in topics.read_events(EVENTS)})

    @contextlib.contextmanager
    def running_wrongly(self) -> Iterator[None]:
        with self.node.running_meanwhile():
            yield
            if self.deployment.queries or self.deployment.plan.has("postgres"):
                time.sleep(SESSION_S)  # the fault lasts long enough for its followers to meet the wrong log

    def expect_conflict(self, advice: str) -> None:
        with self.running_wrongly():
            refusals.expect_conflict(self.client, self.node, advice, *self.deployment.queries)

    def _recover_or_republish(self) -> bool:
        """Returns whether the log certainly has every event again."""
        self.expect_conflict(self.topics_advice)
        code, output = self.node.run_once(recover_from_topics="true")
        self.report.note(f"--recover_from_topics exits with {code}: {output[-300:]}")
        if code != 0:
            if self._is_recoverable:
                self.report.violate(6, "tool_fails", output)
            self.deployment.delete_event_topic()
        return self._is_recoverable and code == 0

    def _forget_lost_writes(self, since: float, log: Log) -> None:
        client, history = self.client, self.client.history
        lost = [write for write in history.acknowledged()
                if write.end > since and write.entry not in log.get(write.wallet, ())]
        for write in lost:
            write.result = "optional"
        history.reads.clear()
        self.report.note(f"the log has lost {len(lost)} writes")
        undone = {write.wallet for write in history.writes  # also on an earlier branch, to which a restore may return
                  if (write.verb == "forget" or write.effect("forgets")) and write.result == "optional"
                  and write.entry not in log.get(write.wallet, ())}
        for wallet in sorted(undone & set(log)):
            for route in (*client.models, "history", "search", "statement"):
                client.read(self.node, route, wallet)  # the client reports an erased value
            client.execute("forget", wallet, self.node)
        for write in lost[:1] + lost[-1:]:
            refusals.expect_lost_token(client, self.node, write)
        kept = max((write for write in history.acknowledged() if write.end < since), key=lambda write: write.end)
        self.report.require(2, "kept_token_refused", functools.partial(client.unseen, self.node, "view", kept))

    def _version(self, wallet: str) -> Version:
        found: list[Version] = []

        def unreadable() -> str:
            response, rows = self.client.read(self.node, "view", wallet)
            found.extend((response.headers["ETag"], row["entries"]) for row in rows)
            return "" if rows else f"a read of {wallet} gets {response}"

        self.report.require(6, "no_recovery", unreadable)
        return found[0]

    def _check_etag(self, wallet: str, version: Version, stored: list[str]) -> None:
        etag, entries = version
        is_lost = any(entry.isdecimal() and entry not in stored for entry in entries)
        if not is_lost and not (entries == stored and entries[-1].isdecimal()):
            return  # a timer or a saga may have repeated a lost change
        for _ in range(len(entries) - len(stored)):  # the new branch reaches the same version
            self.client.execute("post", wallet, self.node)
        cached = self.client.request(self.node, "staff", f"GET /wallets/{wallet}", None, {"If-None-Match": etag})
        write = self.client.new_write("staff", "post", wallet)
        write.etag, write.after_version = etag, len(entries)
        self.report.require(6, "no_recovery", lambda: self.client.unsent(write, self.node))
        if is_lost and (cached.status == 304 or write.result != "refused"):
            self.report.violate(1, "lost_etag_accepted", f"{etag} gives {cached.status}, and {write} is {write.result}")
        if write.result == "refused" and log_of(self.client.events(self.node))[wallet] == entries:
            self.report.violate(1, "kept_etag_refused", f"{write} has the current ETag {etag}")
