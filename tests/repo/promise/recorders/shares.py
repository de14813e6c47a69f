"""Records atomic transfers on four partitions, whose accounts have lent slices to their shares. Eight stay reserved."""

import datetime
import json
import pathlib
import tempfile
import uuid

from stack.base import HOST, free_ports
from tests.repo.promise import participants
from tests.repo.promise.recorders import files
from tests.system.service import Service, wait_for

FLAGS = ("--atomic_transfers", "--partitions=4")
COMMITTED, RESERVED = ([f"{phase}-{number}" for number in range(8)] for phase in ("committed", "reserved"))


def make_transfers(service, banks):
    def read(path):
        return json.loads(service.request("GET", path)[2])

    for name in ("north", "south"):
        service.request("PUT", f"/accounts/{name}.EUR", {"Prefer": "wait=30"},
                        json.dumps({"net_debit_cap": "100.00", "endpoint": f"{HOST}:{banks.server_port}"}))
    for name, key in banks.transfers.items():
        participants.prepare(service, key, datetime.timedelta(days=70 * 365))
        wait_for(lambda name=name: (name, "POST") in banks.calls, "the payee has the request")
        if name in COMMITTED:
            participants.fulfil(service, key)
            wait_for(lambda name=name: (name, "PUT") in banks.calls, "the payer has the result")
    wait_for(lambda: read("/accounts/south.EUR")["position"] == -15000 * len(COMMITTED), "the payee has the money")
    wait_for(lambda: {read(f"/ledger/{key}").get("is_atomic") for key in banks.transfers.values()} == {True, False},
             "the accounts and their shares have booked transfers")


def record(work, out, program):
    ids, port = {name: str(uuid.uuid4()) for name in (*COMMITTED, *RESERVED)}, free_ports(1)[0]
    with participants.Participants(port, ids) as banks:
        with Service(program, work / "data", *FLAGS) as service:
            make_transfers(service, banks)
            service.stop()  # stores the outboxes' positions; the second run is killed
        with Service(program, work / "data", *FLAGS) as service:
            files.write_answers(out, service, ["/accounts/north.EUR", "/accounts/south.EUR",
                                               *(f"/ledger/{key}" for key in ids.values())])
    files.write_facts(out, endpoint=f"{HOST}:{port}", transfers=ids)
    files.pack(out / "data.tar.xz", work / "data")


if __name__ == "__main__":
    with tempfile.TemporaryDirectory(prefix="daybook-kept-") as folder:
        record(pathlib.Path(folder), *files.arguments("TRANSFERS"))
