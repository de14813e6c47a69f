"""The ledger responds alike whether it is embedded or in PostgreSQL.

    ledger_test.py SERVICE WITNESS
"""

import json
import sys

from stack.base import scratch_folder
from tests.data_fault import data_fault
from tests.system.postgres.wallets import kill_postgres, running_postgres
from tests.system.service import Service, run_program, verify, wait_for

QUERIES = ("", "limit=200", "phase=ABORTED&limit=7", "code=PAYER_LIMIT&code=NOT_VALID", "version.gte=3", "limit=0",
           "sort=id", "colour=red", "cursor=%21")


def responses(service: Service) -> dict[str, object]:
    wait_for(lambda: service.request("GET", "/ledger")[0] == 200, "the ledger has caught up")
    found: dict[str, object] = {}

    def get(target: str, headers: dict[str, str] | None = None) -> dict:
        status, replied, body = service.request("GET", target, headers)
        found[f"{target} {headers}"] = (status, replied.get("ETag"), replied.get("Cache-Control"), body)
        return json.loads(body or "{}")

    for query in QUERIES:
        page = get(f"/ledger?{query}")
        while page.get("next_cursor"):
            page = get(f"/ledger?cursor={page['next_cursor']}&{query}".rstrip("&"))
    first = get("/ledger")["items"][0]["id"]
    for key in (first, first[:-1], f"{first}%00", f"{first}?limit=1", "zzz", "%27", "%C3%A9", "%FF"):
        get(f"/ledger/{key}")
    get(f"/ledger/{first}", {"If-None-Match": service.request("GET", f"/ledger/{first}")[1]["ETag"]})
    get("/ledger", {"Consistency-Token": "wrong"})
    found["paths"] = json.loads(service.request("GET", "/openapi.json")[2])["paths"]
    return found


def expect_equal(found: dict[str, object], expected: dict[str, object]) -> None:
    for request, response in expected.items():
        assert found[request] == response, data_fault(f"{request}: {found[request]} instead of {response}")


def main(program: str, witness: str) -> None:
    with scratch_folder("transfers-ledger-") as folder, running_postgres(folder) as database:
        data = folder / "data"
        with Service(program, data) as service:
            run_program(witness, f"--port={service.ports['rest']}", "--transfers=450")
            embedded = responses(service)
        with Service(program, data, f"--postgres_url={database.url()}") as service:
            expect_equal(responses(service), embedded)
            kill_postgres(database)
            assert service.request("GET", "/ledger")[0] == 503
            assert service.request("GET", "/accounts")[0] == 200
            assert service.stop() == 0
        code, words = verify(program, data)
        assert code == 0, words
        with Service(program, data) as service:
            expect_equal(responses(service), embedded)


if __name__ == "__main__":
    main(*sys.argv[1:])
