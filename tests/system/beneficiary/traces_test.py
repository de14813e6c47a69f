"""Traces and log lines of the real binary, as its operator meets them: a receiver gets the way of each request, one
that does not answer delays nobody, and the log level is changed while the process runs.

    traces_test.py BINARY
"""

import json
import os
import sys
import tempfile
import unittest

from stack import trace_tree
from stack.base import wait_until
from tests.system.collector import Collector
from tests.system.service import Service

BINARY = ""
CLIENT = "/v1/clients/EBPCLI000042/beneficiaries"
TRACE = "4bf92f3577b34da6a3ce929d0e0e4736"
NAME = "Ada Lovelace"


class TracesTest(unittest.TestCase):
    def setUp(self) -> None:
        directory = tempfile.TemporaryDirectory(prefix="daybook-traces-")
        self.addCleanup(directory.cleanup)
        self.data_dir = os.path.join(directory.name, "data")

    def create(self, service: Service, key: str, **headers: str) -> tuple[int, dict[str, str], bytes]:
        body = json.dumps({"name": NAME, "type": "personal"})
        answer: tuple[int, dict[str, str], bytes] = service.request(
            "POST", CLIENT, {"Content-Type": "application/json", "Idempotency-Key": key, **headers}, body)
        return answer

    def dropped(self, service: Service) -> int:
        return int(service.metric_values("trace_spans_dropped_total")[0])

    def test_a_request_is_followed_into_the_read_models(self) -> None:
        with Collector() as collector, Service(BINARY, self.data_dir, f"--trace_endpoint={collector.url}") as service:
            caller = f"00-{TRACE}-00f067aa0ba902b7-01"
            self.assertEqual(self.create(service, "1", traceparent=caller, Prefer="wait=10")[0], 201)
            self.assertEqual(self.create(service, "2", traceparent=caller.replace("-01", "-00"))[0], 202)
            self.assertEqual(service.request("GET", "/v1/beneficiaries/nobody")[0], 404)
            self.assertEqual(service.stop(), 0)  # what it has recorded goes out first
            steps = collector.traces.find(TRACE)
            tree = trace_tree.tree(steps)
            print(tree, file=sys.stderr)
            self.assertRegex(tree, rf"(?s)  POST {CLIENT.replace('EBPCLI000042', '{client_id}')} .*\n"
                                   r".*    command RegisterBeneficiary .*\n.*      read model \S+ ")
            self.assertEqual(sum(step.name.startswith("POST") for step in steps), 1)  # the second asked for no trace
            self.assertIn("GET /v1/beneficiaries/{id}", collector.traces.newest())
            self.assertNotIn(NAME, collector.text())
            self.assertEqual({step.process for step in steps}, {"beneficiary"})

    def test_a_collector_that_does_not_answer_delays_no_command(self) -> None:
        with Collector() as collector, Service(BINARY, self.data_dir, f"--trace_endpoint={collector.url}") as service:
            collector.answers.clear()
            self.assertEqual(self.create(service, "0")[0], 202)
            self.assertTrue(collector.is_asked.wait(60))
            for number in range(1, 50):
                self.assertEqual(self.create(service, str(number))[0], 202)
            self.assertEqual(collector.messages, [])
            self.assertTrue(wait_until(lambda: self.dropped(service) > 0, 60))
            service.wait_line("the collector does not accept traces")
            collector.answers.set()
            service.wait_line("the collector accepts traces again")
            self.assertEqual(service.stop(), 0)

    def test_the_log_level_is_changed_while_it_runs(self) -> None:
        with Collector() as collector, Service(BINARY, self.data_dir, f"--trace_endpoint={collector.url}") as service:
            def level(method: str, name: str = "") -> tuple[int, str]:
                status, _, body = service.request(method, "/log_level", body=name, edge="admin")
                return status, body.decode()

            self.assertEqual(level("GET"), (200, "info\n"))
            status, refusal = level("PUT", "loud")
            self.assertEqual(status, 400)
            self.assertIn("debug, info, warning or error", refusal)
            self.assertEqual(level("PUT", "debug"), (200, "debug\n"))
            self.assertEqual(self.create(service, "1", traceparent=f"00-{TRACE}-00f067aa0ba902b7-01")[0], 202)
            self.assertEqual(service.wait_line('"message":"command RegisterBeneficiary')["trace_id"], TRACE)
            self.assertEqual(level("PUT", "error"), (200, "error\n"))


if __name__ == "__main__":
    BINARY = os.path.abspath(sys.argv.pop(1))
    unittest.main(verbosity=2)
