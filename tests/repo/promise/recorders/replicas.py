"""Records three killed `accounts` with --copies=2, their broker and a backup, with two open sagas and two erasures."""

import concurrent.futures
import contextlib
import json
import pathlib
import tempfile

from examples.accounts.demo.client import Client
from examples.accounts.demo.partner import Faults
from stack.base import HOST, free_ports
from tests.repo.promise import kept, kept_replicas_test
from tests.repo.promise.keyed_partner import KeyedPartner
from tests.repo.promise.recorders import files
from tests.system.service import Service, run_program, wait_for

INSTANCES = ("a0", "a1", "a2")
HOLDERS = (*(f"kept-key-{number}" for number in range(12)), "erased-and-swept", "erased-not-swept")
CANCEL, CLOSE = "/cards/cancel", "/ledgers/close"
REMAINING_CALLS = {"kept-key-1": [CLOSE], "kept-key-2": [CANCEL, CLOSE]}


def read(instance, path, method="GET", edge="rest"):
    status, _, body = instance.request(method, path, edge=edge)
    assert status < 300, body
    return json.loads(body)


def create_accounts(instance, client):
    """Returns their ids. Three are enabled, and two are erased."""
    ids = {}
    for holder in HOLDERS:
        account = {"client_id": "c1", "holder": holder, "email": f"{holder}@example.com"}
        body = instance.request("POST", "/accounts", {"Idempotency-Key": holder, "Prefer": "wait=30"},
                                json.dumps(account))[2]
        ids[holder] = client.wait_while(json.loads(body), status="STATUS_CREATED")["id"]
    for holder in HOLDERS[1:4]:
        client.wait_while(client.call("POST", f"/accounts/{ids[holder]}:enable"), card_id="")
    for holder in HOLDERS[-2:]:
        for verb in ("deactivate", "forget"):
            client.call("POST", f"/accounts/{ids[holder]}:{verb}")
        if holder == "erased-and-swept":
            read(instance, "/erasures/sweep", "POST", "admin")
            wait_for(lambda: "swept" in [one["state"] for one in read(instance, "/erasures", edge="admin")["erasures"]],
                     "the first erasure is swept")
    return ids


def open_sagas(client, partner, ids):
    """Leaves each saga at its first remaining call. Returns the keys of those calls."""
    keys = []
    for holder, (pending, *_) in REMAINING_CALLS.items():
        partner.faults = Faults(down=1, only="" if pending == CANCEL else CLOSE)
        before = partner.calls.copy()
        client.call("POST", f"/accounts/{ids[holder]}:disable", {"reason": "on request"})
        keys += wait_for(lambda before=before, pending=pending:
                         [key for path, key in partner.calls.copy() - before if path == pending], "the call fails")
    return keys


def fill(instances, partner, out):
    first = instances[0]
    client = Client([f"{HOST}:{first.ports['rest']}"], "staff", "*")
    ids = create_accounts(first, client)
    cursor = read(first, "/events?wait=0")["cursor"]
    pending_keys = open_sagas(client, partner, ids)
    lists = ("limit=200", "status=enabled", "sort=-holder", "q=erased", "q=kept&sort=holder&limit=5",
             f"limit=5&sort=holder&cursor={read(first, '/accounts?limit=5&sort=holder')['next_cursor']}")
    files.write_answers(out, first, [*(f"/accounts/{key}{part}" for key in ids.values() for part in ("", "/history")),
                                     *(f"/accounts?{query}" for query in lists)])
    events = [event["id"] for event in read(first, f"/events?wait=0&after={cursor}")["events"]]
    return {"accounts": ids, "cursor": cursor, "events_after_cursor": events, "pending_keys": pending_keys,
            "remaining_calls": REMAINING_CALLS}


def record(work, out, program, tool):
    ports = free_ports(len(INSTANCES))
    with files.broker(work / "kafka") as broker, contextlib.ExitStack() as running:
        partner = running.enter_context(contextlib.closing(KeyedPartner()))
        partner.faults = Faults()

        def start(name, port):
            return running.enter_context(Service(
                program, work / name, *kept_replicas_test.flags_for("accounts.journal", broker, partner),
                f"--cluster_address={HOST}:{port}", "--erasure_sweep=24h",
                f"--erasure_register={work / name}.register"))

        with concurrent.futures.ThreadPoolExecutor() as pool:
            instances = list(pool.map(start, INSTANCES, ports))
        wait_for(lambda: kept.is_settled(instances, 4), "each instance leads a partition")
        files.write_facts(out, **fill(instances, partner, out), former_ports=[*ports, broker.ports["PLAINTEXT"]])
        run_program(tool, "backup", f"{HOST}:{instances[0].ports['admin']}", work / "backups")
    files.pack(out / "data.tar.xz", *sorted(work.iterdir()))


if __name__ == "__main__":
    with tempfile.TemporaryDirectory(prefix="daybook-kept-") as folder:
        record(pathlib.Path(folder), *files.arguments("ACCOUNTS", "DAYBOOK"))
