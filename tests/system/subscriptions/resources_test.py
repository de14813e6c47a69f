"""What slow and idle subscribers cost."""

import contextlib
import http.client
import json
import os
import resource

import daybook
import grpc
from daybook import _wire

from tests.data_fault import data_fault
from tests.system.service import wait_for
from tests.system.subscriptions import case

STALLED = 8
EVENTS_PER_COMMAND = 1000
PADDING = 200  # with its attributes, an event has more than 350 bytes
IDLE = 1000


def heap_mib(pid):
    return case.process_status(pid, "RssAnon") / 1024


class ResourcesTest(case.ServiceCase):
    def write_events(self, instance):
        """Returns the growth of the service's memory, which includes the store's write buffers and caches."""
        before = heap_mib(instance.service.process.pid)
        peak = before
        for command in range(case.EVENTS // EVENTS_PER_COMMAND):
            instance.write(case.bulk(command % 10, EVENTS_PER_COMMAND, PADDING))
            peak = max(peak, heap_mib(instance.service.process.pid))
        return peak - before

    def test_subscribers_that_stop_reading_are_kept_and_nothing_is_queued_for_them(self):
        control = self.start(name="control")
        baseline = self.write_events(control)
        control.kill()
        instance = self.start()
        with self.assertNoLogs("daybook"):  # of a reconnection
            stalled = [self.enterContext(daybook.follow(instance.grpc, after="end", name=f"s{number}"))
                       for number in range(STALLED)]
            ours = heap_mib(os.getpid())
            growth = self.write_events(instance)
            ours = heap_mib(os.getpid()) - ours
            print(f"{case.EVENTS} events: the service grew by {baseline:.0f} MiB without subscribers, and by "
                  f"{growth:.0f} MiB with {STALLED} that do not read; they grew by {ours:.0f} MiB", flush=True)
            # Queues would take 270 MiB for every 100,000 events.
            self.assertLess(growth, 1.25 * baseline + 64)
            self.assertLess(ours, STALLED * 8)
            self.assertEqual(instance.metric("subscribers"), STALLED)
            self.assertGreater(instance.metric('subscriber_lag_events{name="s0",slice="1/1"}'), case.EVENTS - 30_000)
            for sequence in range(1, case.EVENTS + 1):
                self.assertEqual(next(stalled[0]).sequence, sequence, data_fault("an event is missing or repeated"))
        self.assertEqual(instance.service.stop(), 0, "the remaining subscribers must not block the shutdown")

    def test_idle_subscribers_add_no_threads(self):
        _, files_max = resource.getrlimit(resource.RLIMIT_NOFILE)
        resource.setrlimit(resource.RLIMIT_NOFILE, (files_max, files_max))
        instance = self.start()
        calls = self.open_streams(instance, 50)  # gRPC starts its own threads on demand
        before = case.process_status(instance.service.process.pid, "Threads")
        calls += self.open_streams(instance, IDLE)
        polls = [self.open_poll(instance) for _ in range(IDLE)]
        wait_for(lambda: instance.metric("subscribers") == len(calls) + len(polls), "all are subscribed")
        after = case.process_status(instance.service.process.pid, "Threads")
        print(f"threads: {before}, and {after} with {IDLE} more streams and {IDLE} long polls", flush=True)
        self.assertLessEqual(after, before + 4, "only gRPC's timer and executor pools may vary")
        instance.write(case.parcel())
        for call in calls:
            pages = map(_wire.Page.FromString, call)
            self.assertEqual([event.sequence for event in next(page for page in pages if page.events).events], [1])
        for poll in polls:
            self.assertEqual(len(json.load(poll.getresponse())["events"]), 1)

    def open_streams(self, instance, count):
        """Uses a connection for every 50 streams. The package would need two threads for each."""
        calls = []
        for _ in range(count // 50):
            channel = self.enterContext(grpc.insecure_channel(instance.grpc, [("grpc.use_local_subchannel_pool", 1)]))
            calls += [channel.unary_stream(_wire.FOLLOW_METHOD)(b"") for _ in range(50)]
            for call in calls[-50:]:
                next(call)
        return calls

    def open_poll(self, instance):
        connection = self.enterContext(contextlib.closing(http.client.HTTPConnection(instance.http, timeout=60)))
        connection.request("GET", "/events?wait=60")
        return connection
