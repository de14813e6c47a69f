"""An operator's mistakes with the event topic and the journal. Each ends with the repair that the manual gives."""

import contextlib
import functools
import pathlib
import shutil
from collections.abc import Callable

from tests.system.random import final, refusals
from tests.system.random.backups import Backups
from tests.system.random.deployment import EVENTS, new_journal
from tests.system.random.report import Abort

IMPORT = "--cluster_import"


class KafkaMistakes:
    def __init__(self, backups: Backups) -> None:
        self.backups, self.branches = backups, backups.branches
        self.client, self.deployment, self.report = self.branches.client, backups.deployment, backups.report
        self.servers = self.deployment.servers

    def share_topics(self, _: int) -> None:
        self.branches.await_publisher()
        flags = {"kafka_brokers": self.servers.kafka.bootstrap, "publish_events": "true",
                 "events_retention": "forever", "dead_letter_retention": "21d"}
        with self.deployment.other_installation(**flags) as other:
            refusals.expect_conflict(self.client, other, "TOPIC_AHEAD_OF_LOG")
            self.branches.liveness.settle()
            self.branches.await_publisher()

    def delete_topic(self, target: int) -> None:
        with self.deployment.instance(target).stopped():
            self.deployment.delete_event_topic()
        self.deployment.replace_queries()

    def expire_topic(self, target: int) -> None:
        self.branches.await_publisher()
        with (node := self.deployment.instance(target)).stopped():
            self.servers.topics.expire_all(EVENTS)
        refusals.expect_complaint(self.report, node, "TOPIC_EXPIRED")
        self.deployment.replace_queries()
        first = self.client.history.writes[0]
        for query in self.deployment.queries:  # it reads the expired events from the instance
            self.report.require(6, "no_recovery", functools.partial(self.client.unseen, query, "view", first))
        self.delete_topic(target)

    def delete_journal(self, _: int) -> None:
        self._lose_journal(self.servers.topics.delete)

    def empty_journal(self, _: int) -> None:
        if self.deployment.plan.has("retention"):  # expired records are then no loss
            self._lose_journal(self.servers.topics.delete)
        else:
            self._lose_journal(self.servers.topics.expire_all)

    def _lose_journal(self, lose: Callable[[str], object]) -> None:
        deployment, first = self.deployment, self.deployment.instances[0]
        with self.branches.workload.paused():
            final.await_effects(self.client)  # replicas that lag could be inconsistent
            self.branches.liveness.settle()
            lose(deployment.journal)
            for node in deployment.instances:
                refusals.expect_conflict(self.client, node, IMPORT)
            replicas = self._newest_replicas()
            with contextlib.ExitStack() as stopped:
                for node in deployment.instances:
                    stopped.enter_context(node.stopped())
                refusals.expect_no_start(self.report, first, IMPORT)
                self._import(replicas)
            self.branches.liveness.settle()
        shutil.rmtree(self.backups.folder, ignore_errors=True)  # its replicas belong to the lost journal
        self.backups.renew()

    def _newest_replicas(self) -> list[pathlib.Path]:
        found = sorted((node.cluster_page()["partitions"][number]["position"], number, folder)
                       for node in self.deployment.instances for number, folder in node.replicas().items())
        return list({number: folder for _, number, folder in found}.values())

    def _import(self, replicas: list[pathlib.Path]) -> None:
        deployment = self.deployment
        shutil.rmtree(source := deployment.folder / "replicas", ignore_errors=True)
        for folder in replicas:
            shutil.copytree(folder, source / "events" / folder.name)
        deployment.journal = new_journal()
        for node in deployment.instances + deployment.spares:
            node.flags["cluster"] = deployment.journal
            node.wipe()
        self.report.note("the operator imports the replicas into a new journal")
        code, output = deployment.instances[0].run_once(cluster_import=source, accept_inconsistent="true")
        if code != 0:
            self.report.violate(6, "tool_fails", f"{IMPORT} exits with {code}: {output}")
            raise Abort
