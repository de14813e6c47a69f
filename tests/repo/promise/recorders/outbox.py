"""Records atomic transfers whose outbox has stored its timers and failing calls. One timer is due a minute later."""

import datetime
import json
import pathlib
import tempfile
import uuid

from stack.base import HOST, free_ports
from tests.repo.promise import participants
from tests.repo.promise.recorders import files
from tests.system.service import Service, run_program, wait_for

LASTING = ("committed", "callback-pending", "request-pending", "reserved")


def make_transfers(service, banks, tool):
    ids = banks.transfers
    banks.failing = {("request-pending", "POST"), ("callback-pending", "PUT")}
    for name in ("north", "south"):
        service.request("PUT", f"/accounts/{name}.EUR", {"Prefer": "wait=30"},
                        json.dumps({"net_debit_cap": "100.00", "endpoint": f"{HOST}:{banks.server_port}"}))
    for name in LASTING:
        participants.prepare(service, ids[name], datetime.timedelta(days=70 * 365))
    participants.prepare(service, ids["expires"], datetime.timedelta(minutes=1))
    wait_for(lambda: len(banks.calls) == len(ids), "the payee has each request")
    for name in ("committed", "callback-pending"):
        participants.fulfil(service, ids[name])
    log = (tool, "events", f"{HOST}:{service.ports['admin']}")
    wait_for(lambda: f"notices/{ids['expires']}" in run_program(*log).stdout, "the last timer is stored")


def record(work, out, program, tool):
    ids, port = {name: str(uuid.uuid4()) for name in (*LASTING, "expires")}, free_ports(1)[0]
    with participants.Participants(port, ids) as banks:
        with Service(program, work / "data", "--atomic_transfers") as service:
            make_transfers(service, banks, tool)
            service.stop()  # stores the outbox's position; the second run is killed
        with Service(program, work / "data", "--atomic_transfers") as service:
            files.write_answers(out, service, [f"/ledger/{ids[name]}" for name in LASTING])
        assert ("expires", "PUT") not in banks.calls, "The timer has fired already. Record again."
    files.write_facts(out, endpoint=f"{HOST}:{port}", transfers=ids)
    files.pack(out / "data.tar.xz", work / "data")


if __name__ == "__main__":
    with tempfile.TemporaryDirectory(prefix="daybook-kept-") as folder:
        record(pathlib.Path(folder), *files.arguments("TRANSFERS", "DAYBOOK"))
