"""Tests of what ./dev bench peers, growth, cluster, creates and transfers compute from made-up figures."""

import html.parser
import json
import types
import unittest
from xml.etree import ElementTree

from bench.cluster import report as cluster
from bench.counts import callgrind, report as counts
from bench.creates import report as creates
from bench.growth import cases, report as growth
from bench.peers import report as peers, sides
from bench.transfers import cluster as transfer_cluster, in_process, long_run, report as transfers, steps

MACHINE = {"cpu": "<x>", "cores": 2, "memory_bytes": 1, "kernel": "6", "time": "t"}
UNPAIRED = ("meta", "line", "circle", "rect", "polyline")


class Page(html.parser.HTMLParser):
    """Each tag must be closed, in order."""

    def __init__(self, text):
        super().__init__()
        self.open, self.seen = [], ""
        self.feed(text)
        self.close()

    def handle_starttag(self, tag, attrs):
        if tag not in UNPAIRED:
            self.open.append(tag)

    def handle_endtag(self, tag):
        if tag not in UNPAIRED and self.open.pop() != tag:
            raise AssertionError(f"</{tag}> closes another tag")

    def handle_data(self, data):
        self.seen += data


def told(*rates):
    return [{"per_second": rate, "p50_us": 1e6 / rate, "p99_us": 2e6 / rate} for rate in rates]


class PeersTest(unittest.TestCase):
    def setUp(self):
        tephra = next(side for side in sides.PEERS if side.name == "tephra")
        rounds = {("daybook", "command", 256): told(90_000, 60_000, 100_000),
                  ("tephra", "command", 256): told(10_000, 20_000, 20_000),
                  ("tephra", "append", 256): told(100_000, 60_000, 80_000)}
        self.result = {"machine": MACHINE, "rounds": 3, "seconds": 1, "in_flight": (256,),
                       "skipped": {"VarveDB": "it does not build: <why>"},
                       "sides": [{"label": "tephra", "durable": "the event", "syncs": 1.04},
                                 {"label": "Daybook", "durable": "all", "syncs": None}],
                       **peers.make([sides.DAYBOOK, tephra], (256,), rounds)}

    def test_ratios_are_taken_round_by_round(self):
        row = next(row for row in self.result["rows"] if (row["side"], row["work"]) == ("tephra", "command"))
        self.assertEqual((row["times"], row["times_min"], row["times_max"]), (5, 3, 9))  # the medians' would be 4.5
        self.assertEqual((row["per_second"], row["per_second_min"]), (20_000, 10_000))

    def test_targets_are_of_the_work_they_name(self):
        found = [(target["times"], target["met"]) for target in self.result["targets"]]
        self.assertEqual(found, [(1, True), (5, False)])

    def test_the_chart_is_an_svg_file_with_the_fastest_first(self):
        labels = [text.text for text in ElementTree.fromstring(peers.chart_of(self.result)).findall(".//{*}text")
                  if text.get("text-anchor") == "end"]
        self.assertEqual(labels, ["Daybook: commands", "tephra: append only", "tephra: load, decide, append"])

    def test_a_skipped_peer_and_each_promise_are_shown(self):
        for text in peers.text_of(self.result), Page(peers.page_of(self.result)).seen:
            for part in ("it does not build: <why>", "1.0 fsyncs", "without strace", "tephra: append only"):
                self.assertIn(part, text)
        json.dumps(self.result)


class GrowthTest(unittest.TestCase):
    def test_the_most_events_are_compared_with_the_fewest(self):
        axes = cases.axes(quick=False)
        stores = {case: types.SimpleNamespace(
            case=case, told=told(100_000, 50_000, 80_000) if case.events > 10_000 else told(100_000, 100_000, 100_000),
            opened=[{"open_ms": 100, "answer_ms": 150}], memory_bytes=3e8, disk_ratio=1.25)
            for axis in axes for case in axis.cases}
        result = {"machine": MACHINE, "rounds": 3, "seconds": 1, **growth.make(axes, stores)}
        self.assertEqual([(target["value"], target["met"]) for target in result["targets"]],
                         [(0.8, False), (150, True), (1.25, False)])
        self.assertEqual(result["axes"][0]["rows"][-1]["events"], 10_000_000)
        self.assertIn("MISSED: 1.25 bytes on disk", growth.text_of(result))
        self.assertIn("65,536", Page(growth.page_of(result)).seen)
        json.dumps(result)


class ClusterTest(unittest.TestCase):
    def test_targets_are_daybooks_and_all_figures_are_shown(self):
        def figures(*p50):
            return {"p50_us": p50, "p99_us": [30_000], "per_second": [60_000], "failover_us": [700_000],
                    "restart_us": [52_000_000]}

        rounds = {"daybook": figures(2_000, 9_000, 1_000), "streams": figures(140_000)}
        result = {"machine": MACHINE, "brokers": 1, "session_ms": 500,
                  **cluster.make({"daybook": "Daybook", "streams": "<Streams>"}, rounds, 1000, 5_000_000)}
        self.assertEqual([one["met"] for one in result["measures"]], [True, False, True, True, False])
        text = cluster.text_of(result)
        self.assertRegex(text, r"p50 at 1,000 commands per second +2 ms \(1 ms - 9 ms\) +140 ms +3 ms\n")
        self.assertRegex(text, r"with 5,000,000 keys +52,000 ms +52,000 ms +2,000 ms, MISSED")
        self.assertIn("<Streams>", Page(cluster.page_of(result)).seen)
        json.dumps(result)


class CreatesTest(unittest.TestCase):
    def test_the_ratio_is_taken_round_by_round(self):
        def rounds(*cpu_us):
            return [{**told(1_000)[0], "cpu_us": one, "count": 100, "stored": 1_100 + 100 * done}
                    for done, one in enumerate(cpu_us)]

        result = {"machine": MACHINE, "in_flight": 64, "seconds": 1,
                  "rounds": {creates.WITH: rounds(300, 200, 250), creates.WITHOUT: rounds(100, 125, 50)}}
        for text in creates.text_of(result), Page(creates.page_of(result)).seen:
            self.assertIn("MISSED: a create takes 3.00 times", text)
            self.assertIn("1,000 - 1,300", text)


class TransfersTest(unittest.TestCase):
    """Of a service that commits 3,000 a second."""

    def measure(self, rate):
        done = min(rate, 3_000)
        return {"profile": "A", "instances": 1, "rate": rate, "per_second": done, "p50_us": 4_000, "p95_us": 9_000,
                "p99_us": 20_000 if done == rate else 4e6, "slow": 0 if done == rate else 0.6, "told_p99_us": 30_000,
                "committed": 2 * done, "aborted": 0, "open": 2 * (rate - done), "cpu_us": 700, "load_cpu_us": 300,
                "relay_us": 200, "others": 0.1 if rate < 5_000 else 1.4}

    def test_the_highest_rate_is_found(self):
        rows = steps.steps_of(self.measure)
        self.assertEqual([row["rate"] for row in rows], [1_000, 2_200, 2_700, 3_300, 5_000])
        result = {"machine": MACHINE, "seconds": 2, **transfers.make(rows)}
        self.assertEqual((result["highest"]["A"], result["met"]), (2_700, True))
        text = transfers.text_of(result)
        self.assertIn("The highest sustained rate was 2,700 per second.", text)
        self.assertIn("Other programs used the CPU during the run", text)
        self.assertNotIn("Other programs", transfers.text_of({**result, "rows": result["rows"][:4]}))
        self.assertRegex(text, r"A +5,000 +3,000 +4 ms +9 ms +4,000 ms +60.0 % +30 ms +700 +200 +3.50 +300")
        self.assertIn("Profile A", Page(transfers.page_of(result)).seen)
        json.dumps(result)

    def test_the_broker_replaces_the_relay_for_kafka(self):
        rows = [{**self.measure(1_000), "relay_us": None, "broker_cpu_us": 55}]
        result = {"machine": MACHINE, "seconds": 2, "kafka": True, **transfers.make(rows)}
        self.assertRegex(transfers.text_of(result), r"0.0 % +700 +55 +300")
        self.assertNotIn("relay", Page(transfers.page_of(result)).seen)

    def test_a_rate_that_no_step_passes_is_searched_below(self):
        slow = {1_000: {**self.measure(1_000), "slow": 0.5}, 5_000: self.measure(5_000)}
        self.assertEqual(steps.next_rate(slow), 500)
        self.assertFalse(transfers.make(list(slow.values()))["met"])

    def test_the_load_on_a_cluster_rises_until_it_is_not_sustained(self):
        rows = transfer_cluster.rise(lambda rate: {**self.measure(rate), "instances": 3, "alone_us": 200})
        self.assertEqual([row["rate"] for row in rows], [250, 500, 1_000, 2_000, 4_000])
        text = transfers.text_of(transfers.make([self.measure(1_000), *rows]))
        self.assertIn("met: 3 instances sustained 2,000 per second", text)
        self.assertIn("met: at 1,000 per second, they took 3.50 times the CPU time of one instance", text)

    def test_transfers_that_have_to_fail_do_not_count_as_missing(self):
        self.assertTrue(steps.passes({**self.measure(1_000), "per_second": 900, "committed": 1_800, "aborted": 200}))


class LongRunTest(unittest.TestCase):
    """Of two minutes at 100 per second, in which nothing goes wrong unless a test changes it."""

    def result(self, last_cpu_us=220, positions=None, **changes):
        intervals = [{"at_second": second, "per_second": 100, "open": 0, "told_slow": 0, "cpu_us": cpu_us,
                      "load_cpu_us": 90, "broker_cpu_us": 45,
                      "others": 0, "threads_us": {"decider": cpu_us - 63, "sleeper": 0}}
                     for second, cpu_us in ((60, 200), (120, last_cpu_us))]
        whole = {"per_second": 100, "slow": 0, "told_slow": 0.001, "p50_us": 4_000, "p99_us": 9_000, "faults": 0,
                 "committed": 12_000, "called_back": 12_000, "aborted": 0, "open": 0, "cpu_us": 210,
                 "bank0.USD": 500.0, "bank1.USD": -500.0, **changes}
        return {"machine": MACHINE, "profile": "A", "rate": 100, "seconds": 120, "intervals": intervals,
                "whole": whole, "relay_us": [90, 110], "positions": positions or {"bank0.USD": 500, "bank1.USD": -500}}

    def missed(self, **changes):
        return [line for line in long_run.text_of(self.result(**changes)).splitlines() if line.startswith("MISSED")]

    def test_a_good_run_meets_every_target(self):
        self.assertEqual(self.missed(), [])
        seen = Page(long_run.page_of(self.result())).seen
        self.assertIn("2.10 times the relay", seen)
        self.assertIn("1.10 times the CPU time", seen)
        self.assertRegex(seen, r"decider\s*137\s*157")
        self.assertNotIn("sleeper", seen)

    def test_a_kafka_run_reports_the_service_the_broker_and_the_banks(self):
        result = {**self.result(broker_cpu_us=40, load_cpu_us=50), "kafka": True, "relay_us": [None, None]}
        for text in long_run.text_of(result), Page(long_run.page_of(result)).seen:
            self.assertIn("210 us of CPU time in the service, 40 in the broker and 50 in the banks", text)
            self.assertRegex(text, r"220\s*45\s*90")
        self.assertNotIn("broker", long_run.text_of(self.result()))

    def test_each_failure_misses_its_own_target(self):
        for changes, part in (({"last_cpu_us": 260}, "1.30 times"), ({"told_slow": 0.02}, "over 1 s"),
                              ({"per_second": 90}, "per second"), ({"called_back": 11_999}, "both banks"),
                              ({"faults": 1}, "both banks"),
                              ({"positions": {"bank0.USD": 501, "bank1.USD": -500}}, "money"),
                              ({"positions": {"bank0.USD": 400, "bank1.USD": -400}}, "money")):
            with self.subTest(changes):
                self.assertEqual([part in line for line in self.missed(**changes)], [True])


class InProcessTest(unittest.TestCase):
    def test_the_ratio_is_taken_round_by_round_and_syncs_over_all_transfers(self):
        def rounds(*figures):
            return [{"per_second": 1, "p50_us": 1, "events": 0, "cpu_us": cpu_us, "count": count, "syncs": syncs}
                    for cpu_us, count, syncs in figures]

        result = {"machine": MACHINE, "seconds": 1,
                  "rounds": {"hot": rounds((10, 1, 0), (20, 1, 0), (5, 1, 0)),
                             "loaded": rounds((200, 1, 0), (100, 1, 0), (55, 1, 0)),
                             "lone": rounds((500, 10, 20), (500, 10, 20), (500, 20, 60))}}
        for text in in_process.text_of(result), Page(in_process.page_of(result)).seen:
            self.assertIn("met: a transfer takes the CPU time of 11.0 hot commands, 5.0 to 20.0", text)
            self.assertIn("MISSED: a lone transfer takes 2.50 syncs", text)


class CountsTest(unittest.TestCase):
    def test_calls_and_nested_allocators_count_once(self):
        profile = ["ob=service", "fn=main", "1 10", "cfn=operator new(unsigned long)", "calls=3 0", "2 90",
                   "fn=operator new(unsigned long)", "0 30", "cfn=malloc", "calls=3 0", "0 60", "fn=malloc", "0 60"]
        self.assertEqual(callgrind.read_profile("\n".join(profile)), (100, 3))

    def test_only_measured_figures_get_a_verdict(self):
        text = counts.text_of({"command": {"allocations": {"decider": 3, "writer": 40}, "system calls": {}},
                               "atomic": {"CPU µs": {"decider": 200}}, "relay": {"CPU µs": {"http-server": 100}}})
        self.assertEqual(text.split("\n\n")[-1].splitlines(),
                         ["command: 43.0 allocations (MISSED: at most 42)",
                          "atomic: 2.00 times the CPU time of relay (met: at most 2.9)"])


if __name__ == "__main__":
    unittest.main()
