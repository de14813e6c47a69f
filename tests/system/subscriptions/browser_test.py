"""Chromium's EventSource receives each event once, across restarts of the service."""

import http.server
import importlib

from stack.base import HOST, ROOT
from tests.data_fault import data_fault
from tests.system.service import wait_for
from tests.system.subscriptions import case

chromium = importlib.import_module("tests.system.beneficiary-switch.browser")

SUBSCRIBE = """
    window.ids = [];
    window.cursor = "";
    window.source = new EventSource("/events");
    source.onmessage = message => ids.push(JSON.parse(message.data).id);
    source.addEventListener("cursor", message => cursor = message.lastEventId);
    true
"""


class BadGateway(http.server.BaseHTTPRequestHandler):
    timeout = 2  # the browser also opens spare connections
    refused_streams = 0

    def do_GET(self):
        self.send_error(502)
        BadGateway.refused_streams += self.headers["Accept"] == "text/event-stream"


class BrowserTest(case.ServiceCase):
    def test_event_source_continues_after_a_shutdown_and_a_kill(self):
        instance = self.start()
        instance.write(case.bulk("history", 1500), case.parcel())
        browser = chromium.Browser()
        self.addCleanup(browser.close)
        browser.new_page()
        browser.open(f"http://{instance.http}/openapi.json")  # any page of the same origin
        browser.evaluate(SUBSCRIBE)
        self.check_received(browser, instance)
        for stop in (lambda: self.assertEqual(instance.service.stop(), 0), instance.kill):
            wait_for(lambda: instance.metric("subscribers") == 1, "the browser waits for events")
            stop()
            instance.start()
            instance.write(case.parcel(), case.bulk("new", 3))
            self.check_received(browser, instance)
        self.check_the_guide_survives_a_502(browser, instance)

    def check_the_guide_survives_a_502(self, browser, instance):
        script = (ROOT / "docs/guides/subscriptions.md").read_text("utf-8").split("```js")[1].split("```")[0]
        browser.evaluate(script + 'source.close(); ids = []; follow("/events", event => ids.push(event.id)); true')
        browser.wait_for(f"ids.length >= {len(instance.stored_events())}", seconds=60)
        instance.service.stop()
        with http.server.HTTPServer((HOST, int(instance.http.rpartition(":")[2])), BadGateway) as proxy:
            proxy.timeout = 0.1
            wait_for(lambda: proxy.handle_request() or BadGateway.refused_streams > 0, "the browser has got a 502")
        instance.start()
        instance.write(case.parcel())
        expected = [event["event_id"] for event in instance.stored_events()]
        browser.wait_for(f"ids.length >= {len(expected)}", seconds=60)
        self.assertEqual(browser.evaluate("ids"), expected, data_fault("the browser's events differ from the log"))

    def check_received(self, browser, instance):
        browser.wait_for(f"cursor === {instance.poll('after=end')['cursor']!r}", seconds=60)
        expected = [event["event_id"] for event in instance.stored_events()]
        self.assertEqual(browser.evaluate("ids"), expected, data_fault("the browser's events differ from the log"))
