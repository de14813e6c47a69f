"""What `daybook sagas` and the console's routes show of sagas, and how they repair them."""

import json

from examples.accounts.demo.partner import Faults
from tests.system.console.case import TOOL, Bank, ConsoleCase
from tests.system.service import run_program


class BusyBank(Bank):
    def send_response(self, *_):
        super().send_response(429)
        self.send_header("Retry-After", "3600")


class Follower(Bank):
    """The admin address of an instance that leads only one of its cluster's partitions."""

    def do_GET(self):
        partitions = [{"here": True, "owner": "first:7000"}, {"here": False, "owner": "second:7000"}]
        body = json.dumps({"partitions": partitions} if self.path == "/cluster" else {"processes": []}).encode()
        self.respond(200, body, {"Content-Type": "application/json"})


class SagasTest(ConsoleCase):
    def tool(self, command, *arguments, code=0):
        done = run_program(TOOL, command, self.url[7:-1], *arguments, code=code)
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

    def fail_card(self, *flags):
        self.start_accounts(*flags)
        self.fail_calls("/cards/issue", 404, "no such ledger")
        stream = self.enable_account()
        self.until(self.listed)
        return stream

    def test_an_operators_response_is_checked_like_the_partners(self):
        stream = self.fail_card()
        mark = ("sagas", "done", stream, "card", "--note=by phone", "--yes")
        self.assertIn("accounts.v1.Card", self.tool(*mark, code=1))
        self.assertIn("accounts.v1.Card",
                      self.tool(*mark, "--response-type=accounts.v1.Order", "--response={}", code=1))
        self.assertIn("REQUIRED at '/id'", self.tool(*mark, "--response={}", code=1))
        self.tool(*mark, '--response={"id": "c-9"}')
        self.await_phase(stream, "PHASE_COMPLETED")
        self.assertIn('"card_id":"c-9"', self.tool("events", "--type=AccountProvisioned"))

    def test_a_step_is_not_done_with_a_response_that_would_fail_it(self):
        self.start_accounts()
        self.fail_calls("/validations", 503, "down")
        stream = f"validation/{self.create_account()['id']}/1"
        self.until(self.listed)
        self.assertIn("NOT_VALID", self.tool("sagas", "done", stream, "check", "--note=by phone", "--yes",
                                             "--response-type=accounts.v1.Verdict", '--response={"valid": false}',
                                             code=1))
        self.assertEqual(self.instance(stream)["step"], "check")

    def test_an_operators_note_does_not_reach_the_client(self):
        stream = self.fail_card()
        self.tool("sagas", "failed", stream, "card", "--note=suspected fraud", "--yes")
        self.await_phase(stream, "PHASE_COMPENSATED")
        self.assertIn("fraud", self.tool("events", f"--stream={stream}"))
        self.assertNotIn("fraud", self.tool("events", "--stream=account"))

    def test_undo_false_names_the_step_itself(self):
        target = f"/console/processes:resolve?stream={self.fail_card()}&step=card&outcome=failed&undo="
        for undo, status in (("false", 200), ("perhaps", 400)):
            self.assertEqual(self.service.request("POST", target + undo, {}, '{"note": "n"}', edge="admin")[0], status)

    def test_a_long_retry_after_is_shown_and_can_be_skipped(self):
        self.bank.RequestHandlerClass = BusyBank
        self.start_accounts(f"--bank_url=http://127.0.0.1:{self.bank.server_port}")
        stream = self.enable_account()
        self.until(self.listed)
        self.assertIn("status 429, and asked for a pause of 1h", self.tool("sagas"))
        self.tool("sagas", "retry", stream)
        self.until(lambda: self.instance(stream)["attempts"] == 2)

    def test_an_erased_saga_shows_no_response_after_the_sweep(self):
        stream = self.fail_card()
        for verb in ("deactivate", "forget"):
            self.client.call("POST", f"/accounts/{stream.split('/')[1]}:{verb}")
        self.until(lambda: (self.instance(stream)["state"]["run"] or {}).get("is_erased"))
        wanted = json.loads(self.service.request("POST", "/erasures/sweep", edge="admin")[2])["sweeps"]
        self.until(lambda: self.get("/erasures/sweep")["sweeps"] >= wanted)
        self.service.stop()
        self.start_accounts(f"--bank_url={self.partner.url}")
        self.until(self.listed)
        self.assertNotIn("no such ledger", self.tool("sagas"))

    def test_a_note_on_an_erased_saga_is_not_stored(self):
        self.start_accounts()
        stream = self.stick_saga()
        for verb in ("deactivate", "forget"):
            self.client.call("POST", f"/accounts/{stream.split('/')[1]}:{verb}")
        self.until(lambda: (self.instance(stream)["state"]["run"] or {}).get("is_erased"))
        self.tool("sagas", "failed", stream, "card", "--undo", "--note=Zelda has called", "--yes")
        self.await_phase(stream, "PHASE_COMPENSATED")
        self.assertIn("undo card: marked as failed by an operator", self.timeline(stream))
        self.assertNotIn("Zelda", json.dumps(self.get("/console/events", stream=stream)))
        self.assertNotIn("Zelda", self.tool("events", f"--stream={stream}"))

    def test_the_command_names_the_leaders_that_it_has_not_asked(self):
        self.bank.RequestHandlerClass = Follower
        self.url = f"http://127.0.0.1:{self.bank.server_port}/"
        for arguments in ((), ("--json",), ("retry", "--all")):
            self.assertRegex(self.tool("sagas", *arguments), "1 of 2 partitions.*second:7000")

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
