#!/usr/bin/env python3
"""Changes made in Daybook's API reach BOS's tables, and come back through Debezium and the gateway without an effect.

    write_back_live_test.py BINARY          the one-process service
"""

import http.client
import json
import pathlib
import re
import sys
import tempfile
import time
import unittest
import uuid
from collections.abc import Callable
from typing import Any

sys.path.insert(0, next(str(p) for p in pathlib.Path(__file__).resolve().parents if (p / "dev").is_file()))
import compare
from stack import web
from stack.base import wait_until
from stack.bos import daybook_id
from stack.daybook import Service
from stack.stack import Stack
from tests import ROOT

BINARY = ""
CLIENT = "EBPCLI000001"
ACCOUNT = {"account_holder": "Acme SL", "currency": "EUR", "iban": "ES9121000418450200051332",
           "bank": {"name": "CaixaBank", "country_code": "ES"}}


class WriteBackLiveTest(unittest.TestCase):
    def setUp(self) -> None:
        (ROOT / "build").mkdir(exist_ok=True)
        scratch = tempfile.TemporaryDirectory(prefix="write-back-live-", dir=ROOT / "build")
        self.addCleanup(scratch.cleanup)
        path = pathlib.Path(scratch.name)
        path.chmod(0o711)  # PostgreSQL may run as another user
        self.stack = Stack(path / "stack")
        self.addCleanup(self.stack.remove)
        self.stack.up(clients=3, beneficiaries=12)
        self.bos = self.stack.bos[0]
        self.service = Service(path / "beneficiary", "beneficiary", BINARY, lambda: {
            "bos": "uk:bos", "kafka_brokers": self.stack.kafka.bootstrap,
            "write_back_address": self.bos.url.removeprefix("http://"), "write_back_instance": "uk"},
            ("http", "grpc", "admin"))
        self.addCleanup(self.service.remove)
        self.service.start()
        self.until(lambda: not self.differences(), "BOS's beneficiaries never came")

    def until(self, holds: Callable[[], object], what: str) -> None:
        self.assertTrue(wait_until(holds, 90), what)

    def ask(self, method: str, path: str, body: object = None) -> Any:
        connection = http.client.HTTPConnection(self.service.address("http"), timeout=60)
        self.addCleanup(connection.close)
        headers = {"Content-Type": "application/json", "Prefer": "wait=30"}
        if method != "GET":
            headers["Idempotency-Key"] = str(uuid.uuid4())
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
        found = re.search(rf"^{re.escape(name)} (\S+)$", self.service.admin("/metrics")[1].decode(), re.MULTILINE)
        return float(found[1]) if found else -1

    def until_equal(self) -> None:
        self.until(lambda: self.metric("write_back_waiting") == 0 and not self.differences(), "the sides differ")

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
        begin = time.monotonic()
        for number in range(5):
            self.ask("PATCH", path, {"name": f"Acme {number}"})
        self.assertLess(time.monotonic() - begin, 30)  # each would wait so long for BOS, if any did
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
    BINARY = sys.argv.pop(1)
    unittest.main(verbosity=2)
