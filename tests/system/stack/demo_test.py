"""The demo accepts every right answer, whatever its status, and no error in place of one. BOS, Daybook and the switch
are stand-ins that answer as told. When something is really broken, the demo says so and still shows what runs."""

import contextlib
import http.server
import io
import json
import pathlib
import tempfile
import threading
import unittest
from unittest import mock

from stack import __main__ as command_line, agreement, cluster_demo, demo, overview, web
from stack.base import ROOT, Problem, wait_until
from stack.component import Component
from stack.connect import Connect, Source
from stack.handler import QuietHandler
from stack.stack import Stack

NO_CLIENT = (404, b'{"detail":"No Client matches the given query."}')
PAGE = (200, b'[{"name":"Acme"}]')
CLIENTS = ["EBPCLI000001", "EBPCLI000002"]


class Side:
    """Answers each request with the next of `answers`, (status, body), and goes on with the last one."""

    def __init__(self, test, *answers, headers=None):
        self.answers = list(answers)
        self.asked = []
        self.server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), self._handler(headers or {}))
        self.address = f"127.0.0.1:{self.server.server_port}"
        self.url = f"http://{self.address}"
        thread = threading.Thread(target=self.server.serve_forever, kwargs={"poll_interval": 0.02})
        thread.start()
        test.addCleanup(self.server.server_close)
        test.addCleanup(thread.join)
        test.addCleanup(self.server.shutdown)

    def _handler(side, headers):
        class Handler(QuietHandler):
            def do_GET(self):
                side.asked.append(self.path)
                status, body = side.answers.pop(0) if len(side.answers) > 1 else side.answers[0]
                self.respond(status, body, headers)

            def do_POST(self):
                self.rfile.read(int(self.headers["Content-Length"]))
                self.do_GET()

        return Handler


class CallersTest(unittest.TestCase):
    def ask(self, *answers, **headers):
        """What callers make of a switch that answers so."""
        switch = Side(self, *answers, headers={name.replace("_", "-"): value for name, value in headers.items()})
        callers = demo.Callers(switch.address, CLIENTS, 1, 0)
        self.assertTrue(wait_until(lambda: len(switch.asked) >= 4, 30))
        callers.stop()
        return callers

    def test_that_bos_does_not_know_a_client_any_more_is_an_answer(self):
        self.ask(PAGE, NO_CLIENT, X_Answered_By="bos")

    def test_nobody_answering_for_a_moment_is_counted_and_does_not_end_the_demo(self):
        callers = self.ask((503, b"busy"), PAGE, X_Answered_By="bos")
        self.assertEqual(len(callers.failures), 1)
        self.assertIn("503 busy", callers.failures[0])

    def test_a_switch_that_answers_nothing_of_bos_is_a_failure(self):
        for answer in (NO_CLIENT, PAGE):
            with self.assertRaisesRegex(Problem, "(?s)has served none.*dev stack logs beneficiary-switch"):
                self.ask(answer)
        with self.assertRaisesRegex(Problem, "500 broken"):
            self.ask((500, b"broken"), X_Answered_By="bos")

    def test_each_client_is_asked_for_however_short_the_time(self):
        switch = Side(self, PAGE, headers={"X-Answered-By": "bos"})
        demo.Callers(switch.address, CLIENTS, 1).stop()
        self.assertEqual(sorted(path.partition("&")[0][-12:] for path in switch.asked), CLIENTS)


class TrafficTest(unittest.TestCase):
    """The clients of ./dev demo --instances."""

    def traffic(self, *sides):
        """What its clients make of instances that answer so."""
        self.enterContext(mock.patch.object(cluster_demo, "PAUSE_SECONDS", 0.01))
        instances = [mock.Mock(address=lambda _, side=side: side.address) for side in sides]
        made = cluster_demo.Traffic(list(instances), CLIENTS[0], seed=1)
        self.assertTrue(wait_until(lambda: len(made.created) + len(made.failures) >= 20, 30))
        made.stop()
        return made

    def test_what_an_instance_leaves_unanswered_is_sent_to_another_one(self):
        dead, living = Side(self, (201, b"{}")), Side(self, (201, b"{}"))
        dead.server.shutdown()
        dead.server.server_close()
        traffic = self.traffic(dead, living)
        self.assertEqual(traffic.failures, [])
        self.assertGreater(traffic.sent_again, 0)
        self.assertEqual(len(living.asked), len(traffic.created))

    def test_an_answer_that_is_an_error_is_a_failure(self):
        traffic = self.traffic(Side(self, (503, b"busy"), (201, b"{}")))
        self.assertEqual(traffic.failures, ["503 busy"])


class AgreementTest(unittest.TestCase):
    def wait(self, bos, daybook, **options):
        return agreement.wait_for(Side(self, *bos).url, Side(self, *daybook).url, CLIENTS[:1], **options)

    def test_a_daybook_that_starts_and_catches_up_is_waited_for(self):
        late = [(503, b"catching up"), NO_CLIENT, (200, b"[]"), PAGE]
        self.assertEqual(self.wait([PAGE], late), 1)

    def test_a_client_that_neither_knows_is_the_same_on_both_sides(self):
        self.assertEqual(self.wait([NO_CLIENT], [NO_CLIENT]), 1)

    def test_a_bos_that_fails_once_is_asked_again(self):
        self.assertEqual(self.wait([(500, b"the connection was closed"), PAGE], [PAGE]), 1)

    def test_the_same_error_on_both_sides_is_no_agreement(self):
        with self.assertRaisesRegex(Problem, "(?s)1 of 1 clients.*EBPCLI000001.*BOS: +500 oh.*Daybook: +500 oh"):
            self.wait([(500, b"oh")], [(500, b"oh")], patience_seconds=0)

    def test_what_differs_is_shown_however_far_behind_it_begins(self):
        same = b"x" * 1000
        with self.assertRaisesRegex(Problem, "(?s)BOS: +200 …x+new\n  Daybook: 200 …x+old\n"):
            self.wait([(200, same + b"new")], [(200, same + b"old")], patience_seconds=0)

    def test_waiting_ends_when_it_is_useless(self):
        def check():
            raise Problem("beneficiary-gateway has ended")

        with self.assertRaisesRegex(Problem, "gateway has ended"):
            self.wait([PAGE], [NO_CLIENT], check=check)


class WebTest(unittest.TestCase):
    def test_any_status_is_an_answer_and_silence_says_why(self):
        side = Side(self, (418, b"tea"))
        self.assertEqual((web.ask(side.url).status, web.ask(side.url).body), (418, b"tea"))
        side.server.shutdown()
        side.server.server_close()
        silent = web.ask(side.url)
        self.assertEqual(silent.status, 0)
        self.assertIn("refused", str(silent))


class ConnectorTest(unittest.TestCase):
    def test_a_task_that_failed_is_a_failure_though_its_connector_runs(self):
        scratch = tempfile.TemporaryDirectory(prefix="daybook-demo-")
        self.addCleanup(scratch.cleanup)
        connect = Connect(scratch.name, None, None, [Source("uk", "bos_uk")])
        why = "the connector of uk has failed:\nno database\nCaused by: x"
        for state, failure in (("RUNNING", ""), ("FAILED", why)):
            told = {"connector": {"state": "RUNNING"},
                    "tasks": [{"state": state, "trace": "no database\n\tat a.b(c)\nCaused by: x\n\t... 3 more"}]}
            port = Side(self, (200, json.dumps(told).encode())).server.server_port
            pathlib.Path(scratch.name, "port").write_text(str(port), "ascii")
            self.assertEqual(connect.failure(), failure)


class Part(Component):
    """Serves after it has said "ready", and shows so only `times` times: a busy machine may be slow the next time."""

    def __init__(self, directory, name, script, times=1000):
        self.name = name
        super().__init__(directory / name, attached=False)
        self.script = script
        self.times = times

    def command(self):
        return ["bash", "-c", self.script]

    def is_ready(self):
        if "ready" in self.said():
            self.times -= 1
        return "ready" in self.said() and self.times >= 0

    def failure(self):
        return "it has failed" if "failed" in self.said() else ""

    def about(self):
        return {"url": "http://127.0.0.1:4711"}


class FailureTest(unittest.TestCase):
    def setUp(self):
        scratch = tempfile.TemporaryDirectory(prefix="daybook-demo-")
        self.addCleanup(scratch.cleanup)
        self.path = pathlib.Path(scratch.name).resolve()

    def part(self, name, script, **options):
        made = Part(self.path, name, script, **options)
        self.addCleanup(made.stop)
        return made

    def demo(self, *parts):
        """(exit code, output, errors) of ./dev demo with these processes."""
        def stack(*arguments, **options):
            made = Stack(*arguments, **options)
            made.components = [(part, []) for part in parts]
            return made

        with (contextlib.redirect_stdout(io.StringIO()) as out, contextlib.redirect_stderr(io.StringIO()) as errors,
              mock.patch.object(command_line, "Stack", stack)):
            code = command_line.main(["demo", "--dir", str(self.path)])
        return code, out.getvalue(), errors.getvalue()

    def test_one_sign_of_being_ready_is_enough(self):
        self.part("slow", "echo ready; exec sleep 1000", times=1).start()

    def test_one_that_runs_but_has_failed_is_started_again(self):
        part = self.part("part", "echo ready; exec sleep 1000").start()
        first = part.pid
        self.assertEqual(part.start().pid, first)
        with open(part.log, "a", encoding="utf-8") as log:
            log.write("failed\n")
        self.assertNotEqual(part.start().pid, first)

    def test_what_runs_is_shown_when_the_rest_does_not_start(self):
        code, shown, errors = self.demo(self.part("good", "echo ready; exec sleep 1000"),
                                        self.part("bad", "echo 'no space left'; exit 3"))
        self.assertEqual(code, 1)
        self.assertRegex(shown, r"good +http://127.0.0.1:4711")
        self.assertRegex(shown, r"bad +NOT RUNNING")
        self.assertIn(f"./dev stack --dir {self.path} logs NAME", shown)
        self.assertRegex(errors, r"(?s)./dev demo.* failed: bad ended:\nno space left\nIts whole output is .*/bad.log")

    def test_commands_name_the_directory_unless_it_is_the_usual_one(self):
        text = "./dev stack up, then ./dev demo"
        self.assertEqual(overview.as_typed(text, ROOT / "build" / "stack"), text)
        self.assertEqual(overview.as_typed(text, "/a b"), "./dev stack --dir '/a b' up, then ./dev demo --dir '/a b'")


if __name__ == "__main__":
    unittest.main(verbosity=2)
