"""A beneficiary whose erasure a restore has undone is on no route and on no topic.

    erasure_test.py BENEFICIARY RoutesTest
    erasure_test.py BENEFICIARY TopicsTest
"""

import datetime
import json
import pathlib
import re
import sys
import tempfile
import unittest
import uuid

from stack.base import wait_until
from stack.daybook import role_flags
from stack.kafka import Broker
from tests.data_fault import data_fault
from tests.system.markers import MARKER, TRACES, grpc_response, recorded_routes, records_of
from tests.system.service import Service

BENEFICIARY = ""
CLIENT = "EBPCLI000001"
CREATE = f"/v1/clients/{CLIENT}/beneficiaries"
QUERIES = {
    ("rest", "/client/beneficiaries"): "?client_id={client_id}",
    ("rest", "/events"): "?wait=0",
    ("admin", "/events"): "?log=events/0&from=1",
    ("admin", "/upcasts"): "?partition=0&from=1",
    ("admin", "/state"): "?stream=beneficiary/{id}",
    ("admin", "/console/state"): "?stream=beneficiary/{id}",
    ("admin", "/console/causes"): "?event=0:1",
    ("admin", "/console/processes"): "?name=screening",
}


def beneficiary(name):
    account = {"account_holder": name, "currency": "EUR", "iban": "DE89370400440532013000",
               "bank": {"name": "Nordbank", "country_code": "DE"}}
    return {"name": name, "type": "business", "bank_accounts": [account]}


class Restored(unittest.TestCase):
    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="daybook-erasure-")))
        self.start(BENEFICIARY, "--subscriptions")
        created = json.loads(self.send("POST", CREATE, beneficiary(MARKER), key="first"))
        self.ids = {"id": created["id"], "beneficiary": created["id"], "client_id": CLIENT,
                    "account_id": created["bank_accounts"][0]["id"]}

    def start(self, program, *flags, **options):
        self.service = self.enterContext(
            Service(program, self.folder / "data", f"--erasure_register={self.folder}/register", *flags, **options))

    def send(self, method, path, body=None, key=None, edge="rest"):
        headers = {"Idempotency-Key": key or str(uuid.uuid4()), "Prefer": "wait=30"}
        if method == "PATCH":
            headers["If-Match"] = "*"
        text = None if method in ("GET", "DELETE") else json.dumps(body or {})
        return self.service.request(method, path, headers, text, edge=edge)[2].decode(errors="replace")

    def lose_erasure(self):
        """Only BOS erases beneficiaries, so this writes the line that remains of an erasure after a restore."""
        self.assertEqual(self.service.stop(), 0)
        now = datetime.datetime.now(datetime.UTC)
        (self.folder / "register").write_text(f"beneficiary/{self.ids['id']}\t{now:%Y-%m-%dT%H:%M:%S.%fZ}\n")


class RoutesTest(Restored):
    def routes_with_marker(self, *methods):
        responses = {"repeated create": self.send("POST", CREATE, beneficiary(MARKER), key="first")}
        for method in ("GetBeneficiary", "GetBeneficiaryValidation", "GetBeneficiaryRefusal", "ListBeneficiaries"):
            responses[method] = grpc_response(self.service, f"beneficiary.api.v1.BeneficiaryQueries/{method}", {},
                                              CLIENT if method.startswith("List") else self.ids["id"])
        routes = [route for method in methods for route in recorded_routes("beneficiary") if route[1] == method]
        for edge, method, route in routes:
            path = re.sub(r"{(\w+)}", lambda name: self.ids.get(name[1], "x"), route + QUERIES.get((edge, route), ""))
            responses[f"{edge} {method} {route}"] = self.send(method, path, edge=edge)
        return {name for name, text in responses.items() if TRACES.search(text)}

    def test_no_recorded_route_shows_it(self):
        shown = {"repeated create", "GetBeneficiary", "ListBeneficiaries", "rest GET /beneficiaries/{id}",
                 "rest GET /v1/beneficiaries/{id}", "rest GET /v1/clients/{client_id}/beneficiaries",
                 "rest GET /v1/beneficiaries/{id}/bank-accounts/{account_id}", "rest PATCH /v1/beneficiaries/{id}",
                 "rest GET /events", "admin GET /events", "admin GET /state", "admin GET /console/state"}
        self.assertEqual(shown - self.routes_with_marker("GET", "PATCH"), set(), "these requests prove nothing")
        self.lose_erasure()
        self.start(BENEFICIARY, "--subscriptions", until=Service.SERVING)
        self.assertTrue(wait_until(lambda: self.send("GET", "/readyz?exclude=erasures", edge="admin") == "ok\n", 60))
        self.assertEqual(self.routes_with_marker("GET", "PATCH", "PUT", "POST", "DELETE"), set(),
                         data_fault("erased data is served"))
        self.assertIn("erasures-missing", self.send("GET", f"/v1/beneficiaries/{self.ids['id']}"))


class TopicsTest(Restored):
    def test_a_command_service_publishes_neither_its_events_nor_its_state_with_the_values(self):
        self.send("POST", CREATE, beneficiary("Harbour Tools"))
        self.lose_erasure()
        broker = Broker(self.folder / "kafka")
        self.addCleanup(broker.remove)
        broker.start()
        self.start(BENEFICIARY, *role_flags("command"), f"--kafka_brokers={broker.bootstrap}", "--replication=1",
                   "--writes_address=127.0.0.1:0", until=Service.SERVING, edges=("admin",))
        for topic in ("beneficiary.beneficiary.events.v1", "beneficiary.beneficiary.state.v1"):
            self.assertTrue(wait_until(lambda topic=topic: "Harbour Tools" in records_of(broker.bootstrap, topic), 120))
            self.assertNotRegex(records_of(broker.bootstrap, topic), TRACES, data_fault("erased data is published"))


if __name__ == "__main__":
    BENEFICIARY = sys.argv[1]
    unittest.main(argv=[sys.argv[0], sys.argv[-1]], verbosity=2)
