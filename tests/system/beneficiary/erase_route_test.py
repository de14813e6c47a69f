"""Who may erase which beneficiary through the API, directly and through a query service: erase_route_test.py BINARY"""

import json
import socket
import sys
import tempfile
import unittest
import uuid

from tests.system.service import Service

CLIENT = "EBPCLI000042"
RIGHTS = ("--read_clients_header=X-Read", "--write_clients_header=X-Write", "--roles_header=X-Roles")


def send(service, method, path, body=None, clients="*", roles="eraser"):
    headers = {"X-Caller-Identity": "desk", "X-Read": clients, "X-Write": clients, "X-Roles": roles,
               "Idempotency-Key": uuid.uuid4().hex, "Prefer": "wait=30"}
    return service.request(method, path, headers, body)


class EraseRouteTest(unittest.TestCase):
    def start(self, *flags):
        folder = self.enterContext(tempfile.TemporaryDirectory(prefix="daybook-erase-"))
        side = self.enterContext(Service(sys.argv[1], f"{folder}/side", *RIGHTS, "--writes_address=127.0.0.1:0",
                                         "--partitions=3", "--subscriptions", *flags))
        address = side.wait_line("query services forward writes")["writes_address"]
        return side, self.enterContext(Service(sys.argv[1], f"{folder}/query", *RIGHTS, "--queries_only",
                                               "--events_from=command_side", f"--writes_address={address}"))

    def create(self, service):
        body = json.dumps({"name": "Varnhope", "type": "business", "email_notification": False})
        return send(service, "POST", f"/v1/clients/{CLIENT}/beneficiaries", body)[1]["Location"]

    def check_refused(self, response, status, problem):
        self.assertEqual((response[0], json.loads(response[2])["type"]), (status, f"urn:daybook:problem:{problem}"))

    def test_an_eraser_erases_a_deleted_beneficiary(self):
        side, query = self.start()
        for service in (side, query):
            path = self.create(service)
            self.check_refused(send(service, "POST", f"{path}:erase"), 409, "not-removed")
            send(service, "DELETE", path)
            self.check_refused(send(service, "POST", f"{path}:erase", roles="reviewer"), 403, "role-required")
            self.check_refused(send(service, "POST", f"{path}:erase", clients=CLIENT), 403, "client-not-allowed")
            for _ in range(2):
                self.assertEqual(send(service, "POST", f"{path}:erase")[0], 204)
            self.assertEqual(send(service, "GET", path)[0], 404)
        events = str(send(side, "GET", "/events?wait=10")[2])
        self.assertIn("BeneficiaryRegistered", events)
        self.assertNotIn("Varnhope", events)

    def test_one_on_its_way_to_bos_is_refused(self):
        bos = self.enterContext(socket.create_server(("127.0.0.1", 0)))
        bos.settimeout(60)
        services = self.start(f"--write_back_address=127.0.0.1:{bos.getsockname()[1]}", "--write_back_instance=uk")
        path = self.create(services[0])
        self.enterContext(bos.accept()[0])
        send(services[0], "DELETE", path)
        for service in services:
            self.check_refused(send(service, "POST", f"{path}:erase"), 409, "kept-by-bos")


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1], verbosity=2)
