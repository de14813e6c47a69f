"""The console's JSON routes: searches, causes, retries, rebuilds, and who may call them."""

import json
import subprocess

from examples.accounts.demo.partner import Faults
from stack import web
from tests.system.console.case import TOOL, TRANSFERS, ConsoleCase
from tests.system.service import verify


def place(event):
    return f"{event['partition']}:{event['position']}"


class RoutesTest(ConsoleCase):
    def search(self, **query):
        page = self.get("/console/events", **query)
        return page["events"] + (self.search(**query | {"cursor": page["next"]}) if page["next"] else [])

    def status(self, line, **headers):
        return self.service.request(*line.split(), headers, edge="admin")[0]

    def test_pages_and_time_ranges_cover_the_logs_exactly(self):
        self.start_transfers("--partitions=3")
        for number in range(120):
            self.open_account(f"bank{number}")
        lines = subprocess.check_output([TOOL, "events", self.url[7:-1], "--json"], text=True).splitlines()
        stored = [json.loads(line) for line in reversed(lines)]
        self.assertEqual(list(map(place, self.search())), list(map(place, stored)))
        between = self.search(**{"from": stored[100]["recorded_at"], "to": stored[7]["recorded_at"]})
        self.assertEqual(list(map(place, between)), list(map(place, stored[7:101])))
        self.assertEqual(len(self.search(key=" BANK11", type="opened ")), 11)
        self.assertEqual(list(map(place, self.search(key=stored[9]["command_id"].upper()))), [place(stored[9])])
        newest = self.get("/console/events")["newest"]
        self.open_account("late")
        self.assertEqual([event["stream"] for event in self.search(after=newest)], ["account/late.USD"])
        for query, status in {"events?from=noon": 400, "events?cursor=9:1": 404, "causes?event=0:0": 404,
                              "processes?name=clearing&cursor=AA": 400, "state?stream=x/1": 400,
                              "events?from=2026-03-02T00:00:00Z&to=2026-03-01T00:00:00Z": 400}.items():
            self.assertEqual(self.status(f"GET /console/{query}"), status, query)

    def test_keys_and_types_are_found_as_they_are_displayed(self):
        self.start_accounts()
        key = self.client.wait_while(self.create_account(), status="STATUS_CREATED")["id"]
        stream = f"validation/{key}/1"
        self.until(lambda: self.model("todo.validation")["lag_events"] == 0)
        for form in (key, f" {key.upper()}/1 ", key[:8], f"{stream} #2", f"validation/{key[:8]}…/1 #2"):
            found = self.get("/console/processes", name="validation", key=form)["instances"]
            self.assertEqual([one["stream"] for one in found], [stream], form)
            self.assertIn(stream, [one["stream"] for one in self.search(key=form, type="Process step")], form)
        self.assertIn(stream, [one["stream"] for one in self.get("/console/events", key=key)["streams"]])
        self.assertEqual(self.get("/console/processes", name="validation", key="other")["instances"], [])
        self.assertEqual(self.service.request("GET", "/console/", edge="admin")[1]["Location"], "../console")

    def test_a_tree_has_the_events_of_one_transfer_and_no_others(self):
        self.start_transfers("--partitions=3")
        keys = [self.prepare() for _ in range(4)]
        for key in keys:
            self.fulfil(key)
        events = self.search()
        for key in keys:
            own = [event for event in events if key in json.dumps(event)]
            reserved = next(event for event in own if event["stream"] == "account/alpha.USD")
            tree = self.get("/console/causes", event=place(reserved))
            self.assertCountEqual(map(place, tree["events"]), map(place, own))
            self.assertEqual([event["type"] for event in tree["events"] if "parent" not in event],
                             ["transfers.v1.Prepared", "transfers.v1.Committed"])
            self.assertIsNone(tree["next"])

    def test_bounded_searches_reach_distant_events(self):
        self.start_transfers()
        key = self.prepare()
        for batch in range(101):
            self.send("POST /operations:batch", {"requests": [
                {"method": "PUT", "path": f"/accounts/b{batch}n{number}.USD",
                 "body": {"net_debit_cap": "1", "endpoint": "127.0.0.1:1"}} for number in range(1000)]})
        page = self.get("/console/events", key=key)
        self.assertEqual([one["stream"] for one in page["streams"]], [f"clearing/{key}", f"transfer/{key}"])
        self.assertEqual(self.get("/console/events", type="Prepared")["events"], [])
        [prepared] = self.search(type="Prepared")
        self.fulfil(key)
        tree = self.get("/console/causes", event=place(prepared))
        self.assertIn("transfers.v1.Committed", [event["type"] for event in tree["events"]])
        self.assertIsNotNone(tree["next"])
        while tree["next"]:
            known = ",".join(map(place, tree["events"]))
            tree = self.get("/console/causes", event=place(prepared), cursor=tree["next"], known=known)
        self.assertIn("account/beta.USD", [event["stream"] for event in tree["events"]])

    def test_a_failing_call_is_listed_and_retried_without_its_backoff(self):
        self.start_accounts()
        self.partner.faults = Faults(down=1)
        stream = f"validation/{self.create_account()['id']}/1"
        self.until(lambda: self.get("/console/processes", name="validation", failing=1)["instances"])
        self.assertIn("503", self.instance(stream)["failure"])
        retry = f"POST /console/processes:retry?stream={stream}"
        self.until(lambda: self.status(retry) == 200 and self.partner.counts["down"] > 25)  # else after minutes
        self.partner.faults = Faults()
        self.until(lambda: self.status(retry) != 200)
        self.assertEqual(self.instance(stream)["failure"], "")

    def test_a_rebuild_restores_a_dropped_event_unless_it_is_cancelled(self):
        self.start_transfers()
        self.park_event()
        self.assertEqual(self.status("POST /models/audit.v1/parked:drop?all"), 200)
        self.fault.unlink()
        self.assertEqual(self.status("PUT /console/rebuilds/..%2Fnothing"), 404)
        for methods, code in ((("PUT", "DELETE"), 1), (("PUT",), 0)):
            for method in methods:
                self.assertEqual(self.status(f"{method} /console/rebuilds/audit.v1"), 200)
            self.service.stop()
            self.start_transfers()
            self.assertEqual(self.get("/console/rebuilds"), {"models": []})
            self.assertEqual(self.service.stop(), 0)
            self.assertEqual(verify(TRANSFERS, self.data)[0], code)
            self.start_transfers()

    def test_an_online_rebuild_has_the_indexes_and_leaves_out_to_do_lists(self):
        self.start_accounts()
        self.client.wait_while(self.create_account(), status="STATUS_CREATED")
        self.assertEqual(self.status("PUT /models/accounts.v1/rebuild?wrong=false"), 400)
        self.assertEqual(self.status("PUT /models/accounts.v1/rebuild"), 200)
        self.until(lambda: self.model("accounts.v1")["generation"] != "0")
        self.assertEqual(len(self.client.call("GET", "/accounts?q=img&sort=holder")["items"]), 1)
        for model in self.get("/models")["models"]:
            self.assertEqual(model["rebuilds_online"], not model["name"].startswith("todo."))

    def test_other_sites_can_neither_act_nor_read(self):
        self.start_accounts("--erasure_sweep=24h")
        rebound = {"Host": "other.example", "Origin": "http://other.example"}
        for line in ("POST /models/accounts.v1:serve", "DELETE /models/x", "POST /models/accounts.v1/parked:drop?all",
                     "POST /dead-letters/1:discard", "POST /dead-letters:resend", "POST /erasures/sweep",
                     "POST /checkpoints", "PUT /log_level", "POST /console/processes:retry", "PUT /console/rebuilds/x",
                     "POST /console/processes:resolve", "PUT /models/x/rebuild", "DELETE /models/x/rebuild"):
            for headers in (rebound, {"Origin": "http://127.0.0.1:1"}, {"Origin": "null"}):
                self.assertEqual(self.status(line, **headers), 403, line)
            self.assertNotEqual(self.status(line, Origin=self.url[:-1]), 403, line)
            self.service.wait_line(f'"target":"{line.split()[1]}"')
        for path in ("state", "console/events", "console/causes", "console/processes", "console/state"):
            self.assertEqual(self.status(f"GET /{path}", Host="other.example"), 403, path)

    def test_a_stopped_service_is_shown_unchanged(self):
        self.start_transfers("--partitions=2")
        key = self.prepare()
        self.until(lambda: self.get("/console/processes", name="clearing")["instances"])
        for number in range(10):
            self.open_account(f"bank{number}")
        self.until(lambda: self.model("audit.v1")["lag_events"] == 0)
        running = self.model("audit.v1")
        self.service.stop()
        files = {path: path.read_bytes() for path in self.data.rglob("*") if path.is_file()}
        self.start_stored(self.data)
        for path in ("console/events", "console/processes?name=clearing"):
            self.assertIn(f"clearing/{key}".encode(), web.ask(self.url + path).body)
            self.assertEqual(web.ask(self.url + path, "GET", None, 60, {"Host": "other.example"}).status, 403)
        [stored] = [one for one in json.loads(web.ask(self.url + "models").body)["models"] if one["name"] == "audit.v1"]
        self.assertGreaterEqual(stored["position"], running["position"])
        self.assertEqual(stored["position"] + stored["lag_events"], stored["log_end"])
        self.assertEqual({path: path.read_bytes() for path in self.data.rglob("*") if path.is_file()}, files)
