"""One response of server-sent events stays open, directly and behind nginx."""

import http.client
import json
import shutil
import subprocess
import unittest
from typing import Any

from stack import web
from stack.base import free_ports
from tests.data_fault import data_fault
from tests.system.service import wait_for
from tests.system.subscriptions import case

NGINX = shutil.which("nginx") or shutil.which("/usr/sbin/nginx") or ""


def next_event(response: http.client.HTTPResponse) -> tuple[str, Any]:
    fields = {}
    while line := response.readline().decode():
        if line == "\n" and "data" in fields:
            return fields.get("event", "message"), json.loads(fields["data"])
        name, _, value = line.strip().partition(": ")
        fields[name] = value
    raise AssertionError("the response has ended")


def next_other_than_cursor(response: http.client.HTTPResponse) -> tuple[str, Any]:
    while (event := next_event(response))[0] == "cursor":
        pass
    return event


class EventStreamTest(case.ServiceCase):
    def follow(self, address: str, query: str = "") -> http.client.HTTPResponse:
        connection = http.client.HTTPConnection(address, timeout=60)
        connection.request("GET", f"/events?{query}", headers={"Accept": "text/event-stream"})
        self.addCleanup(connection.close)
        return self.enterContext(connection.getresponse())

    def check_stays_open(self, instance: case.Instance, address: str) -> None:
        response = self.follow(address)
        for key in "abc":
            instance.write(case.bulk(key, 1))
            self.assertEqual(next_other_than_cursor(response)[1]["subject"], f"bulk/{key}")
        end_of_page, heartbeat = next_event(response), next_event(response)
        self.assertEqual(heartbeat, end_of_page)
        self.assertEqual(instance.service.stop(), 0)
        self.assertEqual(next_other_than_cursor(response)[0], "unavailable")
        self.assertEqual(response.read(), b"")

    def test_events_heartbeats_and_the_shutdown_share_one_response(self) -> None:
        instance = self.start()
        self.check_stays_open(instance, instance.http)

    @unittest.skipUnless(NGINX, "nginx is not installed")
    def test_nginx_needs_no_settings(self) -> None:
        instance, address, folder = self.start(), f"127.0.0.1:{free_ports(1)[0]}", self.folder
        paths = "".join(f"{kind}_temp_path {kind};" for kind in ("client_body", "proxy", "fastcgi", "uwsgi", "scgi"))
        (folder / "conf").write_text(
            f"daemon off; master_process off; pid pid; events {{}} http {{ {paths} access_log off;"
            f"server {{ listen {address}; location / {{ proxy_pass http://{instance.http}; }} }} }}")
        nginx = self.enterContext(subprocess.Popen([NGINX, "-p", folder, "-c", "conf", "-e", "stderr"]))
        self.addCleanup(nginx.kill)
        wait_for(lambda: web.ask(f"http://{address}/events?wait=0").status == 200, "nginx has started")
        self.check_stays_open(instance, address)

    def test_nothing_is_queued_for_a_client_that_does_not_read(self) -> None:
        instance = self.start()
        slow, _stalled = self.follow(instance.http), self.follow(instance.http, "name=stalled")
        for _ in range(40):
            instance.write(case.bulk("a", 10, 100_000))
        sequences = [int(next_other_than_cursor(slow)[1]["sequence"]) for _ in range(400)]
        self.assertEqual(sequences, list(range(1, 401)), data_fault("an event is missing or repeated"))
        self.assertGreater(instance.metric('subscriber_lag_events{name="stalled",slice="1/1"}'), 200)
        slow.close()
        wait_for(lambda: instance.metric("subscribers") <= 1, "the service has noticed that a client left")
        self.assertEqual(instance.service.stop(), 0)
