"""The checks of a system at rest: its log, and every copy of it in rows, tables, topics and files."""

import contextlib
import dataclasses
import functools
import itertools
import json
import math
import re
import shutil
import subprocess
import time
from typing import Any

from stack.base import Problem
from tests.system.random import labels, safety, screens
from tests.system.random.client import ROUTES, Client
from tests.system.random.deployment import EVENTS, tool_problem
from tests.system.random.history import CLIENTS, Log, log_of
from tests.system.random.label_reader import LabelReader
from tests.system.random.liveness import Liveness
from tests.system.random.node import TOOL, Node
from tests.system.random.report import RECOVERY_S
from tests.system.random.servers import DATABASE
from tests.system.random.workload import Workload
from tests.system.traces import rows_of


def check_history(client: Client, log: Log) -> None:
    for finding in safety.check(client.history, log):
        client.report.violate(*finding)


def check_so_far(liveness: Liveness) -> None:
    """Checks the history while timers and sagas still append to the log. The workload must be stopped."""
    client = liveness.client
    history = dataclasses.replace(client.history, reads=list(client.history.reads))
    liveness.settle()  # every replica now has what those reads have shown
    events = client.events(client.deployment.instances[0])
    for finding in safety.check(history, log_of(events)):
        client.report.violate(*finding)
    check_labels(client, events)


def check_labels(client: Client, events: list[Any]) -> None:
    """The tags, rows and table of labels equal a fold by the installed release. The workload must be stopped."""
    def table() -> str:
        try:
            found = deployment.servers.postgres.sql("TABLE bank_mailing_v1.labelled", DATABASE).split()
        except Problem as problem:
            return str(problem)
        wanted = [write.entry for write in counted]
        return difference("the table", {"all labels": sorted(found)}, {"all labels": sorted(wanted)})

    deployment, report = client.deployment, client.report
    if not deployment.plan.has("labels"):
        return
    for finding in labels.check_tags(client.history, events):
        report.violate(*finding)
    counted = labels.counted(client.history, log_of(events), deployment.weights())
    rows = labels.fold(counted)
    for node, folder in itertools.product(deployment.nodes, labels.READABLE):
        reader = LabelReader(client, node, folder)
        report.require(2, "labels_differ", functools.partial(reader.difference, rows[folder]))
    if deployment.plan.has("postgres"):
        report.require(2, "label_table_differs", table)


def stuck_sagas(node: Node) -> list[str]:
    listed = subprocess.run([TOOL, "sagas", node.address("admin")], capture_output=True, text=True, check=False)
    return re.findall(r"^onboarding/(\S+)/1 +stuck", listed.stdout, re.MULTILINE)


def resend_refused_calls(node: Node) -> None:
    """The operator resends only the outbox's letters, so that any other one still shows as lost work."""
    response = node.admin("/dead-letters?limit=10000")
    letters = json.loads(response.body)["letters"] if response.status == 200 else []
    if ids := [letter["id"] for letter in letters if letter["error"] == "CALL_REFUSED"]:
        subprocess.run([TOOL, "dead-letters", node.address("admin"), "resend", *ids], capture_output=True, check=False)


def await_effects(client: Client) -> list[Any]:
    """Returns the final log."""
    deployment = client.deployment
    events: list[Any] = []
    open_work: list[tuple[int, str, str]] = []

    def unfinished() -> object:
        for node in deployment.instances if any(symptom == "call_lost" for _, symptom, _ in open_work) else ():
            resend_refused_calls(node)
        events[:] = client.events(deployment.instances[0])
        stuck = stuck_sagas(deployment.instances[0]) if open_work else []
        open_work[:] = safety.unfinished(client.history, log_of(events), deployment.plan.has("saga"), stuck)
        return open_work

    due = max(write.start + (write.effect("timer_ms") or 0) / 1000 for write in client.history.writes)
    time.sleep(max(0, due - time.monotonic()))
    begin = time.monotonic()
    client.report.wait(unfinished, RECOVERY_S)
    for finding in open_work:
        client.report.violate(*finding, client.report.was_starved(begin))
    return events


def difference(place: object, found: Log, log: Log) -> str:
    for wallet in sorted(found.keys() | log.keys()):
        if (has := found.get(wallet, [])) != (wanted := log.get(wallet, [])):
            return f"{place} has {len(has)} of {len(wanted)} entries of {wallet}: {has[-5:]} instead of {wanted[-5:]}"
    return ""


def table_difference(client: Client, events: list[Any]) -> str:
    posted = sorted(event["data"]["entry"] for event in events if event["type"] == "bank.v1.Posted")
    query = "SET search_path = bank_mailing_v1; TABLE total; TABLE posted"
    try:
        total, *lines = client.deployment.servers.postgres.sql(query, DATABASE).split()
    except Problem as problem:
        return str(problem)
    rows = [line.split("|") for line in lines]
    transactions = {row[0]: row[1] for row in rows}
    for entry, transaction in rows:
        if transactions.get(f"{entry}/part", transaction) != transaction:
            client.report.violate(1, "partial_read", f"PostgreSQL has got the parts of {entry} in two transactions")
    miscount = "" if int(total) == len(posted) else f"the running total is {total} instead of {len(posted)}"
    return difference("the table", {"all wallets": sorted(row[0] for row in rows)}, {"all wallets": posted}) or miscount


def total_difference(client: Client, log: Log, node: Node, caller: str) -> str:
    response = client.request(node, caller, f"GET {ROUTES['list'].replace('limit=6', 'limit=1')}")
    page = json.loads(response.body) if response.status == 200 else {}
    readable = sum(client.history.may_use(caller, wallet) for wallet in log)
    is_right = page.get("total_is_exact") and page["total"] == readable
    return "" if is_right else f"{caller}'s list at {node} does not count {readable} wallets: {response}"


def check_convergence(workload: Workload, events: list[Any]) -> None:
    client, deployment, log = workload.client, workload.deployment, log_of(events)
    require = functools.partial(client.report.require, 2, "diverged")

    def row(node: Node, route: str, wallet: str) -> str:
        response, rows = client.read(node, route, wallet)
        place = f"the {route} at {node} ({200 if rows else response})"
        return difference(place, {one["id"]: one["entries"] for one in rows}, {wallet: log[wallet]})

    def replica(node: Node) -> str:
        return difference(node, log_of(client.events(node)), log)

    def subscriber() -> str:
        workload.receive_page()
        return difference("the subscriber", log_of(workload.received), log)

    def topic() -> str:
        data = {event["id"]: event["data"] for event in events}
        records = deployment.servers.topics.read_events(EVENTS)
        return difference("the topic", log_of([{"subject": subject, "data": data.get(name, {"entry": name})}
                                               for subject, name in records]), log)

    for node in deployment.instances[1:]:
        require(functools.partial(replica, node))
    for node in deployment.nodes:
        for route in client.models:
            for wallet in log:
                require(functools.partial(row, node, route, wallet))
        for caller in CLIENTS:
            require(functools.partial(total_difference, client, log, node, caller))
    screens.check_totals_and_filters(client, log)
    require(subscriber)
    check_labels(client, events)
    if deployment.plan.has("topics"):
        require(topic)
    if deployment.plan.has("postgres"):
        require(functools.partial(table_difference, client, events))


def check_sweep(client: Client) -> None:
    """Rule 4: after a sweep, no file or table has a value that was erased before it."""
    deployment, history, report = client.deployment, client.history, client.report
    report.note("the operator sweeps")
    for folder in deployment.folder.glob("*/expired-replica-*"):  # the manual tells the operator to delete these
        shutil.rmtree(folder)
    for node in deployment.nodes:
        report.require(4, "not_swept", functools.partial(tool_problem, "erasures", node.address("admin"), "sweep"))
        for path in (node.log, *node.data_dir.rglob("*")):
            with contextlib.suppress(FileNotFoundError, IsADirectoryError):
                content = path.read_bytes() + (rows_of(path) if path.suffix == ".sst" else b"")
                if erased := history.erased_in(content, math.inf):
                    report.violate(4, "erased_in_file", f"{path.relative_to(deployment.folder)} has those of {erased}")
    for table in ("bank_mailing_v1.address", "bank_tables_v1.wallet") if deployment.plan.has("postgres") else ():
        rows = deployment.servers.postgres.sql(f"SET bytea_output = escape; SELECT * FROM {table}", DATABASE)
        if erased := history.erased_in(rows.encode(), math.inf):
            report.violate(4, "erased_in_table", f"{table} has the addresses of {erased}")


def check_file_limit(client: Client) -> None:
    for node in client.deployment.nodes:
        if found := re.search(r".*Too many open files.*", node.log.read_text("utf-8", "replace")):
            client.report.violate(6, "files_exhausted", f"{node} says: {found[0]}")


def check_files(client: Client) -> None:
    """The service itself finds its log dense, and its read models equal to a rebuild, indexes included."""
    with (node := client.deployment.instances[0]).stopped():
        code, output = node.run_once(verify="true")
    if code != 0:
        client.report.violate(2, "verify_fails", output)
