"""An operator exposes a port, or gives a process the wrong peer secret."""

import secrets

from tests.system.random import refusals
from tests.system.random.deployment import Deployment

OUTSIDE = "192.0.2.1"  # reserved for documentation, so even a start that is not refused cannot listen there


class AccessMistakes:
    def __init__(self, deployment: Deployment) -> None:
        self.deployment, self.report = deployment, deployment.report

    def expose_port(self, target: int) -> None:
        """Nothing authenticates the callers of the port."""
        node = self.deployment.instance(target)
        advice = {f"{link}_address": "--peer_secret_file" for link in ("writes", "cluster")}
        if not self.deployment.plan.has("tokens"):
            advice |= {f"{edge}_address": "--behind_proxy" for edge in ("http", "grpc")}
        names = [name for name in advice if node.flags.get(name)] or ["writes_address"]
        name = names[target // 4 % len(names)]
        with node.stopped():
            refusals.expect_no_start(self.report, node, advice[name], peer_secret_file=None, **{name: f"{OUTSIDE}:7"})

    def wrong_secret(self, target: int) -> None:
        """The process names the setting, and works again once it is corrected."""
        node = self.deployment.queries[0] if self.deployment.queries else self.deployment.instance(target)
        right, wrong = node.flags["peer_secret_file"], self.deployment.folder / "wrong-secret"
        wrong.write_text(secrets.token_hex(32), "ascii")
        with node.stopped():
            node.flags["peer_secret_file"] = wrong
        refusals.expect_complaint(self.report, node, "--peer_secret_file")
        with node.stopped():
            node.flags["peer_secret_file"] = right
