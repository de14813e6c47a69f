"""What a process must refuse after an operator's mistake, and the next step that it must name."""

from tests.system.random.client import RETRIABLE, Client
from tests.system.random.history import Write
from tests.system.random.node import Node
from tests.system.random.report import DETECTION_S, Abort, Report
from tests.system.random.workload import VICTIM


def expect_no_start(report: Report, node: Node, advice: str, **changed_flags: object) -> None:
    code, output = node.run_once(**changed_flags)
    if not code or advice not in output:
        report.violate(7, "mistake_accepted", f"with {changed_flags}, {node} exits with {code}: {output}")
        raise Abort


def expect_complaint(report: Report, node: Node, advice: str) -> None:
    def silent() -> str:
        return "" if advice in (said := node.complaints()) else f"{node} does not name {advice}: {said or 'ready'}"

    report.require(7, "mistake_unnoticed", silent, DETECTION_S)


def expect_conflict(client: Client, node: Node, advice: str, *forwarders: Node) -> None:
    expect_complaint(client.report, node, advice)
    status = node.admin("/readyz").status
    write = client.new_write("staff", "post", VICTIM)
    for receiver in (node, *forwarders):
        client.send(write, receiver)
    if status == 200 or write.result != "unknown":
        client.report.violate(1, "mistake_accepted", f"in a conflict, /readyz gives {status}, and it decides {write}")
        raise Abort


def expect_lost_token(client: Client, node: Node, write: Write) -> None:
    def waits() -> str:
        response = client.request(node, "staff", "GET /wallets", None, {"Consistency-Token": write.token})
        if response.status not in RETRIABLE and b"consistency-token-lost" not in response.body:
            client.report.violate(2, "lost_token_accepted", f"the token of the lost {write} gets {response}")
        return str(response) if response.status in RETRIABLE else ""

    client.report.require(2, "lost_token_waits", waits)
