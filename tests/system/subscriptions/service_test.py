"""The Python package, its command and the CloudEvents SDK against a real service."""

import json
import subprocess
import sys

import daybook
import grpc
from cloudevents.core.formats.json import JSONFormat
from cloudevents.core.v1.event import CloudEvent

from tests.data_fault import data_fault
from tests.system.subscriptions import case

EVERY_KIND = {
    "i64": -(2**62) - 1, "u64": 2**64 - 1, "real": "-Infinity", "single": 0.1, "flag": True, "some_text": 'é\n"😀',
    "raw": "AP8=", "size": "SIZE_LARGE", "part": {"text": "a"}, "numbers": [1, -2], "parts": [{"text": "b"}, {}],
    "counts": {"c": 3}, "maybe": "", "at": "2026-03-01T12:00:00.120Z", "by_number": {"7": {"text": "d"}},
}


def history(instance, **options):
    return list(daybook.follow(instance.grpc, until_caught_up=True, **options))


def run_command(*arguments):
    return subprocess.run([sys.executable, "-m", "daybook", *arguments], capture_output=True, text=True, timeout=120,
                          check=False)


class ServiceTest(case.ServiceCase):
    def test_the_cloudevents_sdk_accepts_every_event_and_agrees_with_the_package(self):
        instance = self.start("--partitions=4")
        traced = {"traceparent": "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01"}
        instance.service.request("PUT", "/bulk/traced", traced | {"Content-Type": "application/json"}, "{}")
        instance.write(*(case.parcel() for _ in range(20)), case.bulk("a", 2, **EVERY_KIND), case.bulk("b", 1))
        expected = {event.id: event for event in history(instance)}
        self.assertEqual(len(expected), 24)
        polled = [json.dumps(event) for event in instance.poll("wait=0")["events"]]
        _, _, stream = instance.service.request("GET", "/events?wait=0", {"Accept": "text/event-stream"})
        sent = [block.removeprefix("data: ") for block in stream.decode().split("\n\n") if block.startswith("data: ")]
        for texts in (polled, sent):
            events = [JSONFormat().read(CloudEvent, text) for text in texts]
            self.assertCountEqual([event.get_id() for event in events], expected)
            for event in events:
                ours = expected[event.get_id()]
                self.assertEqual(
                    (event.get_source(), event.get_type(), event.get_subject(), event.get_time(), event.get_data()),
                    (ours.source, ours.type, ours.subject, ours.time, ours.data_dict()))

    def test_filters_select_events_and_mistakes_are_refused(self):
        instance = self.start("--read_clients_header=X-Read", "--write_clients_header=X-Write")
        rights = {"X-Caller-Identity": "test", "X-Read": "*", "X-Write": "*"}
        body = json.dumps({"requests": [case.parcel(), case.bulk("a", 2), case.bulk("b", 1)]})
        instance.service.request("POST", "/operations:batch", rights | {"Content-Type": "application/json"}, body)
        selected = history(instance, metadata=rights, types="daybook_test.v1.S*")
        self.assertEqual([event.data.parcel.to for event in selected], ["Riga"])
        selected = history(instance, metadata=rights, subjects=["bulk/a"])
        self.assertEqual([(one.revision, one.event_index, one.event_count) for one in selected], [(1, 0, 2), (2, 1, 2)])
        for options, code, reason in [
            ({"types": "no.such.Type"}, grpc.StatusCode.INVALID_ARGUMENT, "BAD_PARAMETER"),
            ({"after": "17"}, grpc.StatusCode.INVALID_ARGUMENT, "BAD_PARAMETER"),
            ({"metadata": rights | {"X-Read": "C1"}}, grpc.StatusCode.PERMISSION_DENIED, "CLIENT_NOT_ALLOWED"),
        ]:
            with self.subTest(options), self.assertRaises(daybook.RefusedError) as raised:
                history(instance, **{"metadata": rights} | options)
            self.assertEqual((raised.exception.code, raised.exception.reason), (code, reason))

    def test_a_large_command_arrives_as_one_page(self):
        instance = self.start()
        instance.write(case.bulk("many", 7, padding=1 << 20), case.bulk("large", 1, padding=5 << 20))
        pages = daybook.follow(instance.grpc, until_caught_up=True).pages()
        self.assertEqual([[len(event.data.some_text) >> 20 for event in page.events] for page in pages if page.events],
                         [[1] * 7, [5]])

    def test_consecutive_large_commands_are_not_joined_without_limit(self):
        instance = self.start()
        # Seven of these events fill a gRPC page, so each page could end just before the last event of a command.
        instance.write(*(case.bulk("a", events, padding=400_000) for events in (8, 7, 7)))
        pages = daybook.follow(instance.grpc, until_caught_up=True).pages()
        self.assertEqual([len(page.events) for page in pages if page.events], [8, 7, 7])

    def test_the_end_stays_fixed_across_a_restart(self):
        instance = self.start()
        instance.write(case.parcel("before"))
        with daybook.follow(instance.grpc, after="end") as subscription:
            instance.kill()
            instance.start()
            instance.write(case.parcel("missed"), case.parcel("later"))
            with self.assertLogs("daybook"):
                self.assertEqual(next(subscription).data.parcel.to, "missed", data_fault("an event was skipped"))

    def test_a_cursor_from_beyond_a_restored_backup_is_refused(self):
        instance = self.start()
        instance.write(case.parcel("kept"))
        kept = history(instance)[-1].cursor
        case.run_tool("backup", instance.admin, str(self.folder / "backups"))
        instance.write(case.parcel("lost"))
        running = self.enterContext(daybook.follow(instance.grpc, after=kept))
        lost = next(running).cursor
        instance.kill()
        instance.data_dir = self.folder / "restored"
        case.run_tool("restore", str(self.folder / "backups"), str(instance.data_dir))
        instance.start()
        with self.assertLogs("daybook"), self.assertRaises(daybook.LogReplacedError):  # the log ends before the cursor
            next(running)
        instance.write(case.parcel("new"), case.parcel("newer"))
        with self.assertRaises(daybook.LogReplacedError):  # the log has another event at the cursor
            history(instance, after=lost)
        self.assertIn(b"problem:log-replaced", instance.service.request("GET", f"/events?after={lost}")[2])
        refused = run_command(instance.grpc, "--after", lost, "--until-caught-up")
        self.assertEqual((refused.returncode, refused.stdout), (3, ""))
        self.assertIn("subscribe from the beginning", refused.stderr)
        self.assertEqual([event.data.parcel.to for event in history(instance, after=kept)], ["new", "newer"])

    def test_the_command_prints_json_lines(self):
        instance = self.start()
        instance.write(case.parcel(), case.bulk("a", 2, **EVERY_KIND))
        done = run_command(instance.grpc, "--subject=bulk/*", "--until-caught-up")
        self.assertEqual((done.returncode, done.stderr), (0, ""))
        lines = [json.loads(line) for line in done.stdout.splitlines()]
        page = instance.poll("subject=bulk/*")
        self.assertEqual([(line["id"], line["time"], line["data"]) for line in lines],
                         [(event["id"], event["time"], event["data"]) for event in page["events"]])
        self.assertEqual([line["cursor"] for line in lines], ["", page["cursor"]])
