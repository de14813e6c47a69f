"""The stack's receiver of traces takes what a process exports, and shows it as a tree."""

import json
import pathlib
import tempfile
import unittest

from stack import trace_tree, web

TRACE = "4bf92f3577b34da6a3ce929d0e0e4736"


def message(process, *spans):
    """As OTLP has it. Each span: id, parent, name, when it began and ended in ms, and its attributes."""
    def span(number, parent, name, start, end, **attributes):
        pairs = [{"key": key.replace("_", "."), "value": {"stringValue": value}} for key, value in attributes.items()]
        made = {"traceId": TRACE, "spanId": number, "name": name, "kind": 1, "startTimeUnixNano": f"{start}000000",
                "endTimeUnixNano": f"{end}000000", "attributes": pairs}
        return made | ({"parentSpanId": parent} if parent else {})

    named = {"attributes": [{"key": "service.name", "value": {"stringValue": process}}]}
    return {"resourceSpans": [{"resource": named, "scopeSpans": [
        {"spans": [span(*given[:5], **(given[5] if given[5:] else {})) for given in spans]}]}]}


GATEWAY = message("gateway", ("b", "a", "send commands", 1040, 1050),
                  ("a", "", "captured transaction", 1000, 1040, {"daybook_source_transaction": "771"}))
QUERY = message("query", ("c", "b", "read model", 1060, 1063))
TREE = """\
    after      took
      0.0      40.0  captured transaction 771                                           gateway
     40.0      10.0    send commands                                                    gateway
     60.0       3.0      read model                                                     query
"""


class TraceTreeTest(unittest.TestCase):
    def setUp(self):
        scratch = tempfile.TemporaryDirectory(prefix="daybook-traces-")
        self.addCleanup(scratch.cleanup)
        self.stack = pathlib.Path(scratch.name)

    def test_a_trace_is_a_tree_whatever_came_first(self):
        self.assertEqual(trace_tree.flags(self.stack), {})
        receiver = trace_tree.Receiver(self.stack / trace_tree.NAME)
        self.addCleanup(receiver.stop)
        receiver.start()
        url = receiver.about()["url"]
        self.assertEqual(trace_tree.flags(self.stack), {"trace_endpoint": url})
        for part in (QUERY, GATEWAY):
            self.assertEqual(web.ask(f"{url}/v1/traces", "POST", part).status, 200)
        for name in (TRACE, "771"):
            self.assertEqual(web.ask(f"{url}/{name}").body.decode(), TREE)
        self.assertEqual(len(json.loads(web.ask(f"{url}/771.json").body)), 3)
        self.assertEqual(web.ask(url).body.decode(), f"{TRACE}      63.0 ms  captured transaction 771\n")
        self.assertEqual(web.ask(f"{url}/772").status, 404)

    def test_only_the_newest_are_kept(self):
        traces = trace_tree.Traces()
        for number in range(trace_tree.TRACES_MAX + 1):
            one = message("p", ("a", "", "s", 1, 2, {"daybook_source_transaction": str(number)}))
            one["resourceSpans"][0]["scopeSpans"][0]["spans"][0]["traceId"] = f"t{number}"
            traces.take(one)
        self.assertEqual(traces.find("0"), [])
        self.assertEqual(len(traces.find("1")), 1)


if __name__ == "__main__":
    unittest.main()
