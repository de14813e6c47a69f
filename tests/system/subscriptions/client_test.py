"""The Python package against a scripted service."""

import itertools
import pathlib
import re
import subprocess
import sys
import tempfile
import threading
import time
import unittest

import daybook
import grpc
from daybook import _retry, _status
from grpc import StatusCode

from tests.system.service import wait_for
from tests.system.subscriptions.mock_service import SILENCE, Failure, MockService, page, schemas

DOWN = Failure(StatusCode.UNAVAILABLE)


def read(address, **options):
    return [(event.sequence, event.cursor) for event in daybook.follow(address, until_caught_up=True, **options)]


class ClientCase(unittest.TestCase):
    def serve(self, *scripts, **options):
        service = MockService(*scripts, **options)
        self.addCleanup(service.close)
        return service


class CursorTest(ClientCase):
    def test_a_cursor_is_never_ahead_of_the_events_seen_or_inside_a_command(self):
        service = self.serve([page([1, 2], "b"), page([], "c"), page([4], ""), page([5], "e"),
                              page([], "f", caught_up=True)])
        subscription = daybook.follow(service.address, after="a", until_caught_up=True)
        seen = [(event.sequence, event.cursor, subscription.cursor) for event in subscription]
        self.assertEqual(seen, [(1, "a", "a"), (2, "b", "b"), (4, "c", "c"), (5, "e", "e")])
        self.assertEqual(subscription.cursor, "f")

    def test_an_incomplete_command_is_read_again_after_a_reconnection(self):
        service = self.serve([page([1], "a"), page([2], ""), DOWN], [page([2], ""), page([3], "c", caught_up=True)])
        with self.assertLogs("daybook"):
            pages = list(daybook.follow(service.address, until_caught_up=True).pages())
        self.assertEqual([([event.sequence for event in one.events], one.cursor) for one in pages],
                         [([1], "a"), ([2, 3], "c")])
        self.assertEqual(service.cursors, ["", "a"])

    def test_pages_continue_where_the_events_stopped(self):
        subscription = daybook.follow(self.serve([page([1, 2, 3], "c"), SILENCE]).address)
        self.assertEqual(next(subscription).sequence, 1)
        self.assertEqual([event.sequence for event in next(subscription.pages()).events], [2, 3])

    def test_the_end_becomes_a_cursor_before_follow_returns(self):
        service = self.serve([DOWN], [page([7], "g"), DOWN], [page([8, 9], "i"), SILENCE])
        with self.assertLogs("daybook"), daybook.follow(service.address, after="END") as subscription:
            self.assertEqual(subscription.cursor, "g")
            event = next(subscription)
        self.assertEqual((event.sequence, event.cursor), (8, "g"))
        self.assertEqual(service.cursors, ["end", "end", "g"])

    def test_each_connection_has_its_own_schemas(self):
        upgraded = page([2], "b", caught_up=True)
        upgraded.schemas = schemas("renamed")
        service = self.serve([page([1], "a"), DOWN], [upgraded])
        with self.assertLogs("daybook"):
            events = list(daybook.follow(service.address, until_caught_up=True))
        self.assertEqual([event.data_dict() for event in events], [{"text": "hi"}, {"renamed": "hi"}])

    def test_an_undecodable_event_is_not_skipped(self):
        service = self.serve([page([1], "a"), page([2], "b", data=b"\xff"), page([3], "c")], [page([2], "b")])
        subscription = daybook.follow(service.address)
        next(subscription)
        with self.assertRaisesRegex(daybook.DecodeError, "test.Noted at position 2"):
            next(subscription)
        self.assertEqual(subscription.cursor, "a")
        self.assertEqual((next(subscription).sequence, service.cursors), (2, ["", "a"]))


class ReconnectionTest(ClientCase):
    def test_temporary_failures_are_logged_and_retried(self):
        for ending, logged in [
            ([Failure(StatusCode.UNAVAILABLE, reason="STOPPING")], "STOPPING: scripted"),
            ([Failure(StatusCode.CANCELLED)], "CANCELLED"),
            ([Failure(StatusCode.RESOURCE_EXHAUSTED)], "RESOURCE_EXHAUSTED"),
            ([Failure(StatusCode.INTERNAL, "Received RST_STREAM with error code 2")], "RST_STREAM"),
            ([], "ended the stream"),
        ]:
            service = self.serve([page([1], "a"), *ending], [page([2], "b", caught_up=True)])
            with self.subTest(logged), self.assertLogs("daybook", "WARNING") as logs:
                self.assertEqual(read(service.address), [(1, "a"), (2, "b")])
                self.assertIn(logged, logs.output[0])
                self.assertEqual(service.cursors, ["", "a"])

    def test_permanent_failures_are_raised(self):
        for failure, kind in [
            (Failure(StatusCode.FAILED_PRECONDITION, reason="LOG_REPLACED"), daybook.LogReplacedError),
            (Failure(StatusCode.FAILED_PRECONDITION, reason="LOG_NOT_HERE"), daybook.RefusedError),
            (Failure(StatusCode.UNIMPLEMENTED), daybook.RefusedError),
            (Failure(StatusCode.INTERNAL), daybook.RefusedError),
        ]:
            with self.subTest(failure):
                with self.assertRaises(daybook.RefusedError) as raised:
                    read(self.serve([failure]).address)
                error = raised.exception
                self.assertEqual((type(error), error.code, error.reason), (kind, failure.code, failure.reason))

    def test_a_message_that_is_too_large_is_not_retried(self):
        with self.assertRaises(daybook.RefusedError) as raised:
            read(self.serve([page(range(100), "a")]).address, channel_options={"grpc.max_receive_message_length": 500})
        self.assertEqual(raised.exception.code, StatusCode.RESOURCE_EXHAUSTED)

    def test_it_leaves_instances_that_are_silent_behind_or_without_the_log(self):
        heartbeats = (time.sleep(0.05) or page([], "a") for _ in itertools.count())
        services = [self.serve([SILENCE]), self.serve(heartbeats),
                    self.serve([Failure(StatusCode.FAILED_PRECONDITION, reason="LOG_NOT_HERE")]),
                    self.serve([page([2], "b", caught_up=True)])]
        with self.assertLogs("daybook") as logs:
            self.assertEqual(read([one.address for one in services], after="a", silence_timeout=1), [(2, "b")])
        self.assertRegex("\n".join(logs.output), r"sent nothing for 1 s.*\n.*behind the cursor.*\n.*LOG_NOT_HERE")

    def test_it_gives_up_after_retry_for(self):
        service = self.serve(*[[DOWN]] * 20)
        with self.assertLogs("daybook"), self.assertRaisesRegex(daybook.UnavailableError, "scripted. Gave up"):
            read(service.address, retry_for=0.3)

    def test_the_requested_delay_is_respected(self):
        service = self.serve([Failure(StatusCode.UNAVAILABLE, retry_after_ms=300)], [page([], "a", caught_up=True)])
        with self.assertLogs("daybook") as logs:
            read(service.address)
        self.assertRegex(logs.output[0], r"in 0\.[34] s")

    def test_the_backoff_is_jittered_bounded_and_reset_by_a_page(self):
        retry, failure = _retry.Retry(["unused"], None), _status.TransientError("")
        with self.assertLogs("daybook"):
            delays = [retry.delay_after(failure) for _ in range(20)]
            retry.reset()
            self.assertLessEqual(retry.delay_after(failure), 0.1)
        for number, delay in enumerate(delays):
            limit = min(0.1 * 2**number, 5)
            self.assertTrue(limit / 2 <= delay <= limit, delays)
        self.assertEqual(len(set(delays)), len(delays))


class ConsumerTest(ClientCase):
    def test_a_slow_consumer_is_not_mistaken_for_silence(self):
        may_send = threading.Event()
        service = self.serve(itertools.chain([page([1], "a")], (may_send.wait(60) and page([2], "b") for _ in "x")))
        with self.assertNoLogs("daybook"), daybook.follow(service.address, silence_timeout=1) as subscription:
            next(subscription)
            self.assertFalse(service.disconnected.wait(1.5))
            may_send.set()
            self.assertEqual(next(subscription).sequence, 2)

    def test_close_ends_an_iteration_in_another_thread(self):
        service = self.serve([page([1], "a"), SILENCE])
        subscription, events = daybook.follow(service.address, silence_timeout=600), []
        thread = threading.Thread(target=lambda: events.extend(subscription), daemon=True)
        with self.assertNoLogs("daybook"):
            thread.start()
            wait_for(lambda: events, "the event arrives")
            subscription.close()
            wait_for(lambda: not thread.is_alive(), "the iteration ends")

    def test_leaving_the_loop_disconnects(self):
        service = self.serve([page([1], "a"), SILENCE])
        for _ in daybook.follow(service.address):
            break
        self.assertTrue(service.disconnected.wait(60))
        wait_for(lambda: all(one.name != "daybook-watchdog" for one in threading.enumerate()), "its thread ends")

    def test_every_connection_has_the_parameters_and_fresh_metadata(self):
        service, tokens = self.serve([DOWN], [page([], "a", caught_up=True)]), iter("12")
        with self.assertLogs("daybook"):
            read(service.address, types="a.*", subjects=["b/1", "b/2"], slice="2/8", name="c",
                 metadata=lambda: {"Authorization": next(tokens)})
        self.assertEqual([metadata["authorization"] for metadata in service.metadata], ["1", "2"])
        self.assertEqual([(list(one.types), list(one.subjects), one.slice, one.name) for one in service.requests],
                         [(["a.*"], ["b/1", "b/2"], "2/8", "c")] * 2)

    def test_invalid_arguments_are_refused_immediately(self):
        address = self.serve().address
        for options, text in [({"address": []}, "address"), ({"address": f"http://{address}"}, "is a URL"),
                              ({"address": f"{address}, http://{address}"}, "is a URL"),
                              ({"types": []}, "types"), ({"silence_timeout": 0}, "positive")]:
            with self.subTest(options), self.assertRaisesRegex(ValueError, re.escape(text)):
                daybook.follow(**{"address": address} | options)

    def test_the_command_connects_with_mutual_tls(self):
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="daybook-tls-")))
        key, certificate = folder / "key.pem", folder / "certificate.pem"
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes",
                        "-subj", "/CN=test", "-addext", "subjectAltName=IP:127.0.0.1", "-keyout", key, "-out",
                        certificate], check=True, capture_output=True)
        pem = certificate.read_bytes()
        service = self.serve([page([1], "a", caught_up=True)],
                             credentials=grpc.ssl_server_credentials([(key.read_bytes(), pem)], pem, True))
        command = [sys.executable, "-m", "daybook", service.address, "--until-caught-up", "--retry-for=0"]
        untrusted = subprocess.run([*command, "--tls"], capture_output=True, text=True, check=False)
        self.assertEqual((untrusted.returncode, untrusted.stdout), (1, ""))
        trusted = [f"--ca-file={certificate}", f"--cert-file={certificate}", f"--key-file={key}", "--header=X-A: b:c"]
        self.assertIn('"data":{"text":"hi"}', subprocess.check_output(command + trusted, text=True))
        self.assertEqual([metadata["x-a"] for metadata in service.metadata], ["b:c"])
