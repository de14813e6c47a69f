"""Changes made in Daybook's API reach BOS's tables, and come back through Debezium and the gateway without an effect.

    write_back_live_test.py PROGRAM...      beneficiary, its gateway, command and query services, and daybook
"""

import http.client
import json
import pathlib
import sys
import unittest
import uuid
from collections.abc import Callable
from typing import Any, cast

from stack import web
from stack.base import scratch_folder, wait_until
from stack.bos import daybook_id
from stack.daybook import Service
from stack.deployments import Deployments
from stack.stack import Stack
from tests.system.stack import compare, two_sides
from tests.system.stack.restores import Restores

PROGRAMS: dict[str, pathlib.Path] = {}
CLIENT = "EBPCLI000001"
ACCOUNT = {"account_holder": "Acme SL", "currency": "EUR", "iban": "ES9121000418450200051332",
           "bank": {"name": "CaixaBank", "country_code": "ES"}}


class WriteBackLiveTest(unittest.TestCase):
    stack: Stack
    bos: Any
    service: Service
    gateway: Service
    query: Service
    restores: Restores

    @classmethod
    def setUpClass(cls) -> None:
        path = cls.enterClassContext(scratch_folder("write-back-live-"))
        cls.stack = Stack(path / "stack")
        cls.addClassCleanup(cls.stack.remove)
        cls.stack.up(clients=3, beneficiaries=12)
        cls.bos = cls.stack.bos[0]
        cls.service = Service(path / "beneficiary", "beneficiary", PROGRAMS["beneficiary"], lambda: {
            "bos": "uk:bos", "kafka_connect": "none",
            "kafka_brokers": cls.stack.kafka.bootstrap,
            "write_back_address": cls.bos.url.removeprefix("http://"), "write_back_instance": "uk"},
            ("http", "grpc", "admin"))
        cls.restores = Restores(PROGRAMS["daybook"], cls.service)
        # A second log follows BOS, and never writes to it.
        deployments = Deployments(cls.stack, PROGRAMS["beneficiary"].parent, attached=True)
        cls.gateway, command, cls.query = (cast(Service, one) for one, _ in deployments.command_service()[:3])
        for one in (cls.service, cls.gateway, command, cls.query):
            cls.addClassCleanup(one.remove)
            one.start()

    def setUp(self) -> None:
        self.until(lambda: not self.differences(), "BOS's beneficiaries never came")

    def until(self, holds: Callable[[], object], what: str) -> None:
        self.assertTrue(wait_until(holds, 90), what)

    def ask(self, method: str, path: str, body: object = None, key: str = "") -> Any:
        connection = http.client.HTTPConnection(self.service.address("http"), timeout=60)
        self.addCleanup(connection.close)
        headers = {"Content-Type": "application/json", "Prefer": "wait=30"}
        if method != "GET":
            headers["Idempotency-Key"] = key or str(uuid.uuid4())
        if method == "PATCH":
            headers["If-Match"] = "*"
        connection.request(method, path, None if body is None else json.dumps(body), headers)
        answer = connection.getresponse()
        text = answer.read()
        self.assertLess(answer.status, 300, text)
        return json.loads(text) if text else None

    def sql(self, text: str) -> str:
        return str(self.stack.postgres.sql(text, self.bos.database)).strip()

    def differences(self) -> list[Any]:
        """Of what both sides answer to client/beneficiaries."""
        found: list[Any] = compare.compat_differences(
            self.stack.postgres, self.bos, self.service.address("http"))[1]
        return found

    def metric(self, name: str) -> float:
        return max(web.metric_values(self.service.admin("/metrics")[1], name), default=-1)

    def until_equal(self) -> None:
        self.until(lambda: self.metric("write_back_waiting") == 0 and not self.differences(), "the sides differ")

    def until_all_follow(self) -> None:
        """Both logs show what BOS's tables hold."""
        def differing() -> list[Any]:
            return [found for one in (self.service, self.query)
                    for found in two_sides.differences(self.stack.postgres, self.bos.database, one.address("http"))]

        if not wait_until(lambda: self.metric("write_back_waiting") == 0 and not differing(), 90, 0.5):
            self.fail(f"{self.metric('write_back_waiting')} changes wait, and these differ: {differing()}")
        self.assertEqual(self.metric("write_back_refused"), 0)

    def create(self, name: str, key: str = "") -> str:
        made = self.ask("POST", f"/v1/clients/{CLIENT}/beneficiaries", {
            "name": name, "type": "business", "aliases": ["first"], "email_addresses": ["first@acme.es"]}, key)
        return f"/v1/beneficiaries/{made['id']}"

    def add_rows(self, path: str, tag: str) -> None:
        self.ask("PUT", f"{path}/aliases/{tag}")
        self.ask("PATCH", path, {"email_addresses": [f"{tag}@acme.es"]})
        self.ask("POST", f"{path}/bank-accounts", {**ACCOUNT, "account_holder": tag}, key=f"account-{tag}")
        self.ask("PATCH", path, {"reference_information": tag})
        self.until_all_follow()

    def rows_at_bos(self, tag: str) -> str:
        return self.sql(f"SELECT (SELECT count(*) FROM beneficiaries_alias WHERE alias = '{tag}'), "
                        f"(SELECT count(*) FROM beneficiaries_email WHERE email = '{tag}@acme.es'), "
                        f"(SELECT count(*) FROM core_bankaccount WHERE account_holder = '{tag}')")

    def start_without_topics(self) -> None:
        """It takes writes, and cannot catch up with BOS."""
        flags = self.service.flags
        self.service.flags = lambda: {**flags(), "bos": "", "kafka_brokers": ""}
        self.service.start()
        self.service.flags = flags

    def test_a_second_log_shows_the_rows_that_were_written_back(self) -> None:
        self.add_rows(self.create("Followed"), "followed")
        self.assertEqual(self.rows_at_bos("followed"), "1|1|1")
        for one in (self.gateway, self.service):
            before = json.loads(one.admin("/resync")[1])["commands"]
            self.assertIn("Every aggregate was sent again.", self.restores.daybook("resync", one.address("admin")))
            self.assertGreater(json.loads(one.admin("/resync")[1])["commands"], before + 12)
        self.until_all_follow()

    def test_writes_after_a_restore_remove_no_rows_and_repeat_none(self) -> None:
        path = self.create("Restored")
        self.until_all_follow()
        self.restores.back_up()
        self.add_rows(path, "restored")
        self.create("Made once", key="made-once")
        self.until_all_follow()
        self.restores.restore()
        self.start_without_topics()
        for number in range(12):  # past the revisions of the lost changes
            self.ask("PATCH", path, {"reason_for_trade": f"later {number}"})
        self.ask("POST", f"{path}/bank-accounts", {**ACCOUNT, "account_holder": "restored"}, key="account-restored")
        self.create("Made once", key="made-once")
        self.until(lambda: self.metric('write_back_answers_total{result="conflict"}') >= 2, "BOS was not asked")
        self.service.stop()
        self.service.start()
        self.until_all_follow()
        self.assertEqual(self.rows_at_bos("restored"), "1|1|1")
        self.assertEqual(self.sql("SELECT count(*) FROM beneficiaries_beneficiary WHERE name = 'Made once'"), "1")
        self.assertEqual(self.ask("GET", path)["reason_for_trade"], "later 11")

    def test_writes_continue_after_data_is_lost(self) -> None:
        path = self.create("Lost")
        for tag, lose in (("directory", self.restores.lose_directory), ("log", self.roll_back_log),
                          ("rows", lambda: self.restores.roll_back("gateway-uk"))):
            self.restores.back_up()
            self.add_rows(path, tag)
            lose()
            self.service.start()
            self.until_all_follow()
            self.ask("PATCH", path, {"reason_for_trade": tag})
            self.until_all_follow()
            self.assertEqual((self.rows_at_bos(tag), self.ask("GET", path)["reason_for_trade"]), ("1|1|1", tag))

    def roll_back_log(self) -> None:
        """BOS changes while the service refuses every command."""
        self.restores.roll_back("events")
        self.bos.change(5, only="edit", rolled_back=0)
        self.service.launch()
        self.until(lambda: b"daybook promote" in self.service.admin("/readyz?verbose")[1], "there is no conflict")
        self.service.stop()
        self.restores.daybook("promote", self.restores.data)

    def test_what_changes_here_is_the_same_at_bos(self) -> None:
        key = self.sql("SELECT min(id) FROM beneficiaries_beneficiary WHERE NOT is_deleted")
        old = f"/v1/beneficiaries/{daybook_id('uk', 'beneficiary', key)}"
        self.ask("PATCH", old, {"name": "Changed here", "address": {"city": "Sevilla"}})
        self.until(lambda: self.sql(f"SELECT name FROM beneficiaries_beneficiary WHERE id = {key}") == "Changed here",
                   "the change never came to BOS")
        self.until_equal()

        # Created here: one beneficiary on both sides, with BOS's keys.
        made = self.ask("POST", f"/v1/clients/{CLIENT}/beneficiaries", {
            "name": "Acme SL", "type": "business", "email_notification": False, "aliases": ["acme-es"],
            "email_addresses": ["b@acme.es", "a@acme.es"], "bank_accounts": [ACCOUNT]})
        new = f"/v1/beneficiaries/{made['id']}"
        self.ask("PUT", f"{new}/aliases/second")  # while the first change is on its way
        self.ask("DELETE", f"{new}/aliases/acme-es")
        self.until_equal()
        self.assertEqual(self.sql("SELECT count(*) FROM beneficiaries_beneficiary WHERE name = 'Acme SL'"), "1")
        shown = self.ask("GET", new)
        self.assertEqual((shown["aliases"], len(shown["bank_accounts"])), (["second"], 1))
        self.assertEqual(shown["bank_accounts"][0]["id"], made["bank_accounts"][0]["id"])

        for _ in range(5):  # removed while BOS takes it, or before it has come back from there
            self.ask("PUT", f"{new}/aliases/short-lived")
            self.ask("DELETE", f"{new}/aliases/short-lived")
            self.until_equal()
        self.until(lambda: self.sql("SELECT count(*) FROM beneficiaries_alias WHERE alias = 'short-lived'") == "0",
                   "BOS keeps what was removed here")

        self.change_while_bos_is_down(new)
        self.change_what_bos_refuses(made["id"])

        # Nothing here came from BOS, and a hard delete there wins.
        count = self.metric('write_back_answers_total{result="applied"}')
        self.bos.change(20, only="edit", rolled_back=0)
        self.until_equal()
        self.assertEqual(self.metric('write_back_answers_total{result="applied"}'), count)
        key = self.sql(f"SELECT id FROM beneficiaries_beneficiary WHERE daybook_id = '{made['id']}'")
        self.bos.manage("shell", "-c", "from beneficiaries import models, services; "
                        f"services.hard_delete(models.Beneficiary.objects.get(pk={key}))")
        url = f"http://{self.service.address('http')}{new}"
        self.until(lambda: web.ask(url).status == 404, "it is still here")

    def change_while_bos_is_down(self, path: str) -> None:
        self.bos.stop()
        for number in range(5):
            # A write that waited for BOS would return a pending operation instead of the beneficiary.
            self.assertEqual(self.ask("PATCH", path, {"name": f"Acme {number}"}).get("name"), f"Acme {number}")
        self.until(lambda: self.metric("write_back_waiting") == 1, "nobody sees that it waits")
        self.until(lambda: self.metric("write_back_oldest_seconds") > 0, "nobody sees since when")
        self.bos.start()
        self.until_equal()
        self.assertEqual(self.ask("GET", path)["name"], "Acme 4")

    def change_what_bos_refuses(self, beneficiary: str) -> None:
        """Only that waits, until a person decides."""
        self.sql("CREATE FUNCTION refuse() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN RAISE EXCEPTION 'no'; END $$; "
                 "CREATE TRIGGER refuse BEFORE UPDATE ON beneficiaries_beneficiary FOR EACH ROW "
                 "WHEN (NEW.purpose_code = 'NEVER') EXECUTE FUNCTION refuse()")
        path = f"/v1/beneficiaries/{beneficiary}"
        self.ask("PATCH", path, {"purpose_code": "NEVER"})
        self.until(lambda: self.metric("write_back_refused") == 1, "nobody is asked")
        refused = json.loads(self.service.admin("/write-back")[1])["refused"]
        self.assertEqual([(one["beneficiary"], one["reason"], one["parts"]) for one in refused],
                         [(beneficiary, "BREAKS_A_RULE", ["purpose_code"])])
        self.assertEqual(self.ask("GET", f"{path}/refusal")["refusal"],
                         {"reason": "BREAKS_A_RULE", "parts": ["purpose_code"], "changed_at": refused[0]["since"]})
        self.ask("PATCH", path, {"name": "Goes on"})
        self.until(lambda: self.sql("SELECT count(*) FROM beneficiaries_beneficiary WHERE name = 'Goes on'") == "1",
                   "the next change waits, too")
        self.assertEqual(self.ask("GET", path)["purpose_code"], "NEVER")

        # The question is in the log, so it is still there after a crash.
        self.service.stop(clean=False)
        self.service.start()
        self.until(lambda: self.metric("write_back_refused") == 1, "nobody is asked again")
        url = f"http://{self.service.address('admin')}/write-back/{beneficiary}"
        self.assertEqual(web.ask(f"{url}:undo", "POST", headers={"Origin": "http://example.org"}).status, 403)
        self.assertEqual(web.ask(f"{url}:undo", "POST").status, 200)
        self.assertEqual(web.ask(f"{url}:undo", "POST").status, 404)
        self.until_equal()
        shown = self.ask("GET", path)
        self.assertEqual((shown["name"], shown["purpose_code"]), ("Goes on", None))


if __name__ == "__main__":
    while sys.argv[1:] and pathlib.Path(sys.argv[1]).is_file():
        program = pathlib.Path(sys.argv.pop(1)).resolve()
        PROGRAMS[program.name] = program
    unittest.main(verbosity=2)
