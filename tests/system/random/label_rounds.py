"""What the feature `labels` adds to a run: its first writes, and the steps around a release that changes the filter."""

import itertools
import time
from typing import Any

from tests.system.random import final, labels
from tests.system.random.client import Client
from tests.system.random.history import Write
from tests.system.random.plan import Round
from tests.system.random.workload import GROUPS, Workload

NEEDLESS_REBUILDS = ("rebuilding the read model labels.v1", "rebuilding the tags",
                     '"projection":"mailing.v1","cause":"the rows differ')


class LabelRounds:
    def __init__(self, workload: Workload) -> None:
        self.workload, self.client, self.history = workload, workload.client, workload.history
        self.deployment, self.report = workload.deployment, workload.client.report
        self._folders = labels.folders(self.deployment.plan.has("postgres"))

    def begin(self) -> None:
        """Uses every pair of a folder and a name. Each filter then changes some rows and tags."""
        pairs = enumerate(itertools.product(self._folders, labels.NAMES))
        post_all(self.client, [(GROUPS[n % len(GROUPS)], folder, name, (3, 2, 3, 2, 1)[n % 5])
                               for n, (folder, name) in pairs])

    def before(self, step: Round) -> None:
        if step.action == "rare_filter":
            self._bury_rare_label()
        # After the release, an action can bring back data of the old build, which is used until it has been compared.
        if step.action in labels.WEIGHTS or (step.action and self._has_released()):
            self.history.weights.append((time.monotonic(), None))

    def after(self) -> None:
        """Once every process has compared its data, all rows and tags must be those of the running release."""
        nodes = self.deployment.nodes
        for node in () if self._has_released() else nodes:
            if any(line in node.log.read_text("utf-8", "replace") for line in NEEDLESS_REBUILDS):
                self.report.violate(9, "needless_rebuild", f"{node} has found other labels without a release")
        if self.history.weights[-1][1] is not None:
            return
        with self.workload.paused():
            self.report.require(9, "sample_stalls", lambda: [node for node in nodes if not node.has_sampled()])
            resolve(self.client, [write for write in self.history.writes if write.response])
            final.check_labels(self.client, self.client.events(self.deployment.instances[0]))
            self.history.weights.append((time.monotonic(), self.deployment.weights()))
            probes = itertools.product(GROUPS, [*self._folders, labels.RARE_FOLDER])
            post_all(self.client, [(group, folder, "", labels.PROBE_WEIGHT) for group, folder in probes])

    def _has_released(self) -> bool:
        return not self.report.tags.isdisjoint(labels.WEIGHTS)

    def _bury_rare_label(self) -> None:
        """The only event that the release treats differently lies where a sample is unlikely to look."""
        def pad() -> None:
            self.client.execute("post", f"{GROUPS[-1]}.cy", also=f"{GROUPS[-1]}.ann", repeats=150)

        pad()
        pad()
        post_all(self.client, [(GROUPS[-1], labels.RARE_FOLDER, "b", labels.RARE_WEIGHT)])
        pad()


def post_all(client: Client, posts: list[tuple[str, str, str, int]]) -> None:
    """Each post is a group of wallets, a folder, a name and a weight."""
    def effects(*label: Any) -> dict[str, Any]:
        return {"label": dict(zip(("folder", "name", "weight"), label, strict=True))}

    writes = [client.new_write("staff", "post", f"{group}.cy", effects=effects(*label)) for group, *label in posts]
    client.send_batch(writes, client.deployment.balance())
    resolve(client, writes)


def resolve(client: Client, writes: list[Write]) -> None:
    client.report.require(6, "no_recovery", lambda: next(filter(None, map(client.unsent, writes)), ""))
