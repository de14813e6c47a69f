"""What `daybook sagas` and the console's routes show of sagas, and how they repair them."""

import json
import subprocess

from examples.accounts.demo.partner import Faults
from tests.system.console.case import TOOL, ConsoleCase


class SagasTest(ConsoleCase):
    def tool(self, command, *arguments, code=0):
        done = subprocess.run([TOOL, command, self.url[7:-1], *arguments], capture_output=True, text=True, check=False)
        self.assertEqual(done.returncode, code, done.stderr)
        return done.stdout + done.stderr

    def listed(self, *options):
        return [json.loads(line) for line in self.tool("sagas", "--json", *options).splitlines()]

    def paged(self, **query):
        page = self.get("/console/processes", name="provisioning", limit=2, **query)
        rest = self.paged(**query | {"cursor": page["next"]}) if page["next"] else []
        return [one["stream"] for one in page["instances"]] + rest

    def timeline(self, stream):
        events = self.get("/console/events", stream=stream)["events"]
        return [item["text"] for event in reversed(events) for item in event["summary"]]

    def await_phase(self, stream, phase):
        self.until(lambda: self.instance(stream)["state"]["phase"] == phase)

    def test_both_lists_have_each_unfinished_saga_once_and_all_are_retried(self):
        self.start_accounts()
        self.await_phase(self.enable_account(), "PHASE_COMPLETED")
        stuck = self.stick_saga()
        self.partner.faults = Faults(down=1, only="/cards/issue")
        streams = [stuck] + [self.enable_account() for _ in range(4)]
        self.until(lambda: self.paged(failing=1) == sorted(streams))
        self.until(lambda: self.paged() == sorted(streams))
        self.assertIn(b'process_calls_failing{process="provisioning"} 4',
                      self.service.request("GET", "/metrics", edge="admin")[2])
        rows = {one["stream"]: one for one in self.listed()}
        self.assertEqual([rows[stuck][name] for name in ("step", "is_undo", "is_stuck")], ["card", True, True])
        self.assertGreater(rows[stuck]["attempts"], 12)
        self.assertEqual([wait["deadline"] for wait in rows[stuck]["waits_for"]], ["daybook.saga.stuck"])
        self.assertEqual([one["stream"] for one in self.listed(f"--to={rows[stuck]['since']}")], [stuck])
        self.partner.faults = Faults()
        self.tool("sagas", "retry", "--all")
        self.await_phase(stuck, "PHASE_COMPENSATED")  # else after an hour
        self.until(lambda: self.tool("sagas", "--running") == "0 running\n")

    def test_a_step_is_marked_as_done_with_its_response(self):
        self.start_accounts()
        self.fail_calls("/cards/issue", 404, "no such ledger")
        stream = self.enable_account()
        self.until(lambda: "no such ledger" in self.tool("sagas"))
        self.assertRegex(self.tool("sagas"), rf"{stream}  failing  step card  for \w+  \d+ attempt")
        mark = ("sagas", "done", stream, "card", "--note=by phone \x1b[2J\x9b\u202e",
                "--response-type=accounts.v1.Card")
        self.assertIn("Add --yes", self.tool(*mark, code=2))
        self.assertIn("UNKNOWN_FIELD", self.tool(*mark, '--response={"number": 1}', "--yes", code=1))
        self.assertIn("not for the undo", self.tool(*mark, "--response={}", "--undo", "--yes", code=1))
        self.tool(*mark, '--response={"id": "c-9"}', "--yes")
        self.await_phase(stream, "PHASE_COMPLETED")
        self.assertEqual(self.timeline(stream), [
            "the saga starts", "ledger: started", "ledger: done", "card: started",
            "card: marked as done by an operator", "record: started", "record: done", "completed"])
        events = self.tool("events", f"--stream={stream}")
        self.assertIn('"card_id":"c-9"', events)
        self.assertIn(r"by phone \u001b[2J\u009b\u202e", events)

    def test_a_timeline_tells_a_refusal_from_a_success(self):
        self.start_accounts()
        self.partner.faults = Faults(refusing=1, only="/cards/issue")
        stream = self.enable_account()
        self.await_phase(stream, "PHASE_COMPENSATED")
        self.assertEqual([text for text in self.timeline(stream) if ":" in text], [
            "ledger: started", "ledger: done", "card: started", "card: refused", "undo ledger: started",
            "undo ledger: done"])
        events = self.get("/console/events", stream=stream)["events"]
        time = events[3]["recorded_at"]
        self.assertEqual(self.get("/console/events", stream=stream, to=time)["events"],
                         [event for event in events if event["recorded_at"] <= time])

    def test_a_refused_undo_is_marked_as_failed(self):
        self.start_accounts()
        stream = self.stick_saga()
        self.assertIn("The partner refuses this request.", self.tool("sagas"))
        self.tool("sagas", "failed", stream, "card", "--undo", "--note=It expires anyway", "--yes")
        self.await_phase(stream, "PHASE_COMPENSATED")
        self.assertEqual(self.timeline(stream)[-6:], [
            "undo card: retried by an operator", "undo card: refused", "undo card: marked as failed by an operator",
            "undo ledger: started", "undo ledger: done", "compensated"])
        self.assertEqual(self.listed(), [])
