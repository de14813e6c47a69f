"""A release that changes a statement in PostgreSQL, and what its first queries return."""

import contextlib
import functools
import json
import time

from tests.system.postgres.wallets import kill_postgres
from tests.system.random import final, labels
from tests.system.random.client import RETRIABLE, Client
from tests.system.random.history import log_of
from tests.system.random.label_rounds import resolve
from tests.system.random.node import Node, second_build
from tests.system.random.report import Abort
from tests.system.random.workload import Workload

POLL_S = 0.02
POLLS = 100  # in one attempt, so that the pauses between attempts cannot hide a brief wrong result


def perform(workload: Workload, release: str) -> None:
    client, deployment, report = workload.client, workload.deployment, workload.client.report
    with workload.paused():
        resolve(client, [write for write in client.history.writes if write.response])
        log = log_of(client.events(deployment.instances[0]))
        wanted = sorted(write.entry for write in labels.counted(client.history, log, labels.WEIGHTS[release]))
        with contextlib.ExitStack() as outage:
            with contextlib.ExitStack() as stops:
                for node in reversed(deployment.nodes):
                    stops.enter_context(node.stopped())
                for node in deployment.nodes + deployment.spares:
                    node.environment["RANDOM_FEATURES"] += f" {release}"
                    node.program = second_build()
                if release == "late_database":
                    report.note("PostgreSQL is down")
                    kill_postgres(deployment.servers.postgres)
                    outage.callback(deployment.servers.postgres.start)
            if release == "late_database":
                report.require(6, "no_start", lambda: [node for node in deployment.nodes if not node.ready_since])
                report.note("PostgreSQL starts")
        for node in deployment.nodes:
            report.require(9, "table_stays_stale", functools.partial(unserved, client, node, wanted))


def unserved(client: Client, node: Node, wanted: list[str]) -> str:
    """Polls the table's query until it has the wanted entries, and otherwise describes the last response.

    A single instance compares a small log before it serves the table, so its first result must be right. Any other
    process may serve the old rows until the leaders have compared them.
    """
    begin, problem = time.monotonic(), ""
    is_only_writer = client.deployment.instances == [node]
    for _ in range(POLLS):
        response = client.request(node, "staff", "GET /labelled")
        problem = f"GET /labelled at {node} gets {response}"
        if response.status == 200:
            found = sorted(json.loads(response.body)["entries"].split())
            if not (problem := final.difference(f"the table at {node}", {"all labels": found}, {"all labels": wanted})):
                break
            if is_only_writer:
                client.report.violate(9, "stale_table", problem, client.report.was_starved(begin))
                raise Abort
        elif response.status not in RETRIABLE:
            client.report.violate(2, "read_fails", problem)
        time.sleep(POLL_S)
    return problem
