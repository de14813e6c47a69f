"""The random test's own logic: each check finds its fault in a small history, and plans shrink."""

import dataclasses
import unittest
from unittest import mock

from tests.system.random import labels, plan, plan_file, report, restores, safety
from tests.system.random.history import Call, History, Read, Write
from tests.system.random.shrink import shrink


class SafetyTest(unittest.TestCase):
    def setUp(self):
        effects = {"call": True, "timer_ms": 1}
        self.first = Write("1", "ann", "post", "a.ann", {"effects": effects}, 0, 1, "acknowledged")
        self.second = Write("2", "ann", "post", "a.ann", {"also": "a.bob"}, 2, 3, "acknowledged")
        self.history = History(writes=[self.first, self.second], calls=[Call("mail", "1", "key", 200, 1)],
                               markers={"a.ann": "mk0123456789ab", "a.bob": "mk0123456789ab"})
        self.log = {"a.ann": ["1", "2", "1/timer"], "a.bob": ["2/part"]}

    def symptoms(self):
        findings = (*safety.check(self.history, self.log), *safety.unfinished(self.history, self.log, has_saga=False))
        return [symptom for _, symptom, _ in findings]

    def read(self, rows, caller="ann", route="view", after="", fold=1):
        rows = [{"id": wallet, "entries": entries, "version": len(entries), "total": len(entries),
                 "email": "mk0123456789ab"} for wallet, entries in rows.items()]
        self.history.reads = [Read(caller, route, "a.ann", "instance", 4, 200 if rows else 404, rows, after, fold)]
        return self.symptoms()

    def test_logs(self):
        for entries, expected in (("1 2 1/timer", []), ("2", ["lost_write", "phantom_call"]), ("1 2", ["timer_lost"]),
                                  ("2 1 1/timer", ["reordered"]), ("1 2 2 1/timer", ["duplicate"]),
                                  ("1 1/timer", ["partial_write"]), ("1 2 1/timer 9", ["phantom"])):
            self.log["a.ann"] = entries.split()
            self.assertEqual(self.symptoms(), expected, entries)

    def test_overlapping_writes_may_have_either_order(self):
        self.second.start, self.log["a.ann"] = 0.5, ["2", "1", "1/timer"]
        self.assertEqual(self.symptoms(), [])

    def test_responses(self):
        changes: dict[str, dict] = {"refused_write_stored": {"result": "refused"}, "forbidden_write": {"caller": "cy"},
                                    "condition_ignored": {"etag": '"5"', "after_version": 5},
                                    "wrong_outcome": {"versions": {1, 2}}}
        for symptom, change in changes.items():
            self.history.writes[0] = dataclasses.replace(self.first, **change)
            self.assertEqual(self.symptoms(), [symptom])

    def test_reads(self):
        self.assertEqual(self.read({"a.ann": ["1"]}, after="1"), [])
        self.assertEqual(self.read({"a.ann": ["1"]}, after="2"), ["token_ignored"])
        self.assertEqual(self.read({}, after="2"), ["token_ignored"])
        self.assertEqual(self.read({"a.ann": ["2"]}), ["wrong_row"])
        self.assertEqual(self.read({"a.ann": ["1"]}, caller="cy"), ["forbidden_read"])
        self.assertEqual(self.read({"a.ann": ["1"]}, fold=2), ["stale_fold"])
        self.assertEqual(self.read({"a.ann": ["1"], "a.bob": ["2/part"]}, route="list"), ["partial_read"])

    def test_calls(self):
        for calls, symptom in (([("1", "key", 503)], "call_lost"), ([("1", "a", 503), ("1", "b", 200)], "key_changed"),
                               ([("1", "key", 200), ("2", "key", 200)], "key_reused")):
            self.history.calls = [Call("mail", *call, 1) for call in calls]
            self.assertEqual(self.symptoms(), [symptom])

    def test_a_saga_completes_or_compensates(self):
        self.history.writes = [Write("1", "ann", "open", "a.ann", {}, 0, 1, "acknowledged")]
        for calls, entries, is_open in (("reserve charge", "1 1/done", False), ("reserve", "1 1/failed", True),
                                        ("reserve charge refund release", "1 1/failed", True),
                                        ("reserve charge refund release", "1 2/erased 1/failed", False),
                                        ("reserve charge release", "1 2/erased 1/failed", True)):
            self.history.calls = [Call(name, "1", name, 200, 1) for name in calls.split()]
            self.assertEqual(any(safety.unfinished(self.history, {"a.ann": entries.split()}, has_saga=True)), is_open)

    def test_a_saga_need_not_compensate_for_a_call_that_a_restore_has_lost(self):
        self.history.writes = [Write("1", "ann", "open", "a.ann", {}, 0, 1, "acknowledged")]
        self.history.calls = [Call("reserve", "1", "a", 200, 1), Call("charge", "1", "b", 200, 3)]
        self.history.lose_calls_after(2)
        log = {"a.ann": ["1", "1/failed"]}
        self.assertTrue(any(safety.unfinished(self.history, log, has_saga=True)))
        self.history.calls.append(Call("release", "1", "c", 200, 4))
        self.assertFalse(any(safety.unfinished(self.history, log, has_saga=True)))

    def test_a_marker_counts_only_after_its_erasure(self):
        self.history.hidden_since["mk0123456789ab"] = 5
        self.assertFalse(self.history.erased_in(b'"mk0123456789ab"', 4))
        self.assertTrue(self.history.erased_in(b'"mk0123456789ab"', 6))


class LabelsTest(unittest.TestCase):
    def setUp(self):
        self.history = History()
        for number, (folder, name, weight) in enumerate((("a", "b/c", 3), ("a", "b/c", 2), ("a/b", "c", 3),
                                                         ("a", "b", 0)), 1):
            body = {"effects": {"label": {"folder": folder, "name": name, "weight": weight}}}
            self.history.writes.append(Write(str(number), "ann", "post", "a.ann", body, number, number, "acknowledged"))

    def test_rows(self):
        for folder, kind, entries, expected in (
                ("a", "odd", "1", []), ("a/b", "odd", "1", ["foreign_row"]), ("a", "even", "1", ["wrong_row_type"]),
                ("a", "even", "1 3", ["shared_row"]), ("a", "even", "1 1", ["wrong_row"]),
                ("a", "even", "1 2", ["stale_row"])):
            row = {"folder": "a", "name": "b/c", "entries": entries.split()}
            findings = labels.check_rows(self.history, folder, kind, [row], range(3, 5))
            self.assertEqual([symptom for _, symptom, _ in findings], expected)

    def test_a_tag_finds_the_last_event_that_the_running_release_counts(self):
        def is_right(*found):
            events = [{"source": "/bank/0", "data": write.body | {"entry": write.entry, "previous": previous}}
                      for write, previous in zip(self.history.writes, ("", "1", "", *found), strict=True)]
            return not any(labels.check_tags(self.history, events))

        self.assertEqual([is_right(found) for found in ("", "1", "2")], [False, False, True])
        self.history.weights.append((3.2, None))
        self.assertEqual([is_right(found) for found in ("1", "2")], [True, True])
        self.history.weights.append((3.5, range(3, 5)))
        self.assertEqual([is_right(found) for found in ("", "1", "2")], [False, True, False])


class RestoresTest(unittest.TestCase):
    def setUp(self):
        self.post = Write("1", "ann", "post", "a.ann", {"also": "a.bob"}, 1, 2, "acknowledged", outcome={"version": 1})
        self.forget = Write("2", "ann", "forget", "a.ann", {}, 3, 4, "acknowledged", outcome={"version": 3})
        self.history = History(writes=[self.post, self.forget])
        self.log = {"a.ann": ["1"], "a.bob": ["1/part"]}

    def symptoms(self, restored_until, backed_up_until=0):
        findings = restores.check_log(self.history, self.log, restored_until, backed_up_until)
        return [symptom for _, symptom, _ in findings]

    def test_only_a_write_in_flight_may_be_on_either_side_of_the_restored_time(self):
        self.assertEqual([self.symptoms(moment) for moment in (0.5, 1.5, 3.5, 4.5)],
                         [["restored_too_much"], [], [], ["restored_too_little"]])

    def test_a_write_that_was_reported_as_backed_up_is_restored(self):
        self.assertEqual(self.symptoms(2.5, backed_up_until=3.5), [])
        self.assertEqual(self.symptoms(2.5, backed_up_until=4.5), ["backed_up_write_lost"])

    def test_a_write_is_restored_whole(self):
        del self.log["a.bob"]
        self.assertEqual(self.symptoms(2.5), ["partial_write"])

    def test_a_time_is_protected_between_a_base_and_a_write_that_is_backed_up(self):
        protected = [restores.was_protected(self.history, [restores.Protection(0.5, until)], moment)
                     for until, moment in ((5, 0.2), (5, 2.5), (5, 3.5), (3.5, 2.5))]
        self.assertEqual(protected, [False, True, False, False])

    def test_only_an_erasure_that_was_not_backed_up_may_be_undone(self):
        self.assertEqual(restores.unprotected_erasures(self.history, self.log, 3.5), {"a.ann"})
        self.assertEqual(restores.unprotected_erasures(self.history, self.log, 4.5), set())


class PlanTest(unittest.TestCase):
    def test_seeds_reach_every_pair_and_survive_a_file(self):
        plans = [plan.draw(seed) for seed in range(20000)]
        self.assertEqual({pair for one in plans for pair in plan.pairs_of(one)}, plan.possible_pairs())
        for one in plans[:50]:
            self.assertEqual(plan_file.from_json(plan_file.to_json(one).encode("utf-16")), one)

    def test_a_mistake_in_a_file_is_named(self):
        for step, message in (('{"actoin": ""}', 'no key "actoin"'), ('{"faults": ["kill"]}', "a name and the number"),
                              ('{"target": "a"}', "must be an integer"), ('{"action": "Sweep "}', "needs erasure")):
            with self.assertRaisesRegex(ValueError, message):
                plan_file.from_json(f'{{"rounds": [{step}]}}'.encode())

    def test_shrinking_keeps_only_what_the_failure_needs(self):
        def fails(one):
            return one.has("atomic") and {"kill", "sweep"} <= one.names()

        smallest = shrink(next(filter(fails, map(plan.draw, range(1000)))), fails)
        self.assertEqual((smallest.features, smallest.names()), (("erasure", "atomic"), {"kill", "sweep"}))


class KnownFailuresTest(unittest.TestCase):
    def test_an_entry_needs_its_symptom_its_text_and_all_its_conditions(self):
        def known_as(symptom, detail, tags):
            return report.Violation(6, symptom, detail, frozenset(tags)).known_as

        entry = {"name": "Z", "symptoms": ["stops"], "detail": "503", "when": ["a", "b|c"]}
        with mock.patch.dict(report.KNOWN_FAILURES, failure=[entry]):
            self.assertEqual([known_as("stops", "503", "ac"), known_as("stops", "503", "bc"),
                              known_as("stops", "500", "ac"), known_as("crash", "503", "ac")], ["Z", "", "", ""])
