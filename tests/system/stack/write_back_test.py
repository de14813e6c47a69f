"""BOS takes changes that were made in Daybook: once, as a whole, and only where it holds what they replace."""

import concurrent.futures
import contextlib
import copy
import http.client
import json
import threading
import unittest
import uuid
from typing import Any, ClassVar

from stack.base import HOST, scratch_folder
from stack.bos import Bos
from stack.postgres import Postgres
from tests.needs import need_postgres

CLIENT = "EBPCLI000001"
ADDRESS = {"address_line_1": "", "street_name": "C. de Sevilla", "building_number": "101", "floor": "",
           "apartment_office_number": "", "city": "Madrid", "state_region": "", "post_code": "28014",
           "country_code": "ES"}
ACCOUNT = {"account_holder": "Acme SL", "currency": "EUR", "iban": "ES9121000418450200051332", "account_number": "",
           "bank_identifier": "", "bank_identifier_type": "", "swift_code": "CAIXESBBXXX",
           "bank": {"name": "CaixaBank", "country_code": "ES", "address_line_1": ""}, "correspondent_swift_code": "",
           "correspondent_account": "", "daily_limit": "", "is_default": True, "active": True}

Image = dict[str, Any]


def image(**changes: object) -> Image:
    """A beneficiary as Daybook sends it."""
    return {"client_id": CLIENT,
            "details": {"name": "Acme", "type": "ENTITY_TYPE_BUSINESS", "email_notification": False,
                        "reference_information": "", "reason_for_trade": "", "purpose_code": ""},
            "active": True, "deleted": False, "screening_status": "SCREENING_STATUS_PENDING", "address": None,
            "aliases": [], "emails": [], "bank_accounts": [], "regulatory": None, **copy.deepcopy(changes)}


def named(name: str, of: Image) -> Image:
    return {**of, "details": {**of["details"], "name": name}}


class WriteBackTest(unittest.TestCase):
    postgres: ClassVar[Postgres]
    bos: ClassVar[Bos]

    @classmethod
    def setUpClass(cls) -> None:
        scratch = cls.enterClassContext(scratch_folder("write-back-test-"))
        cls.postgres = Postgres(scratch / "postgres")
        cls.addClassCleanup(cls.postgres.remove)
        cls.postgres.start()
        cls.bos = Bos(scratch / "bos", cls.postgres)
        cls.addClassCleanup(cls.bos.stop)
        cls.bos.start()
        cls.bos.seed(2, 4)

    def ask(self, path: str, method: str = "GET", body: object = None) -> tuple[int, Any]:
        """If BOS does not read a body, the connection can hold one of gunicorn's few threads until it is closed."""
        with contextlib.closing(http.client.HTTPConnection(HOST, self.bos.port, timeout=60)) as connection:
            sent = None if body is None else json.dumps(body)
            connection.request(method, path, sent, {"Content-Type": "application/json"})
            answer = connection.getresponse()
            text = answer.read()
        return answer.status, json.loads(text) if text else None

    def change(self, daybook_id: str, revision: int, replaces: Image | None, wanted: Image, key: str = "",
               aside: str = "", known: int | None = None, **more: object) -> Any:
        status, answer = self.ask("/internal/daybook/changes", "POST", {
            "daybook_id": daybook_id, "revision": revision, "legacy_id": key, "replaces": replaces, "with": wanted,
            "set_aside": aside, **({} if known is None else {"known_revision": known}), **more})
        self.assertEqual(status, 200, answer)
        return answer

    def create(self, wanted: Image, revision: int = 1) -> tuple[str, str]:
        daybook_id = str(uuid.uuid4())
        answer = self.change(daybook_id, revision, None, wanted)
        self.assertEqual(answer["result"], "applied")
        return daybook_id, answer["legacy_id"]

    def shown(self, key: str) -> Any:
        return self.ask(f"/beneficiaries/{key}")[1]

    def sql(self, text: str) -> str:
        return str(self.postgres.sql(text, self.bos.database)).strip()

    def test_a_beneficiary_is_created_once_with_all_that_belongs_to_it(self) -> None:
        account = str(uuid.uuid4())
        wanted = image(address=ADDRESS, aliases=[{"alias": "acme-es", "legacy_id": ""}],
                       emails=[{"email": "b@acme.es", "legacy_id": ""}, {"email": "a@acme.es", "legacy_id": ""}],
                       bank_accounts=[{**ACCOUNT, "id": account, "legacy_id": ""}],
                       regulatory={"inn": "7700000000", "kpp": "", "kio": "", "kbk": "", "vo": "",
                                   "russian_central_bank_account": ""})
        daybook_id, key = self.create(wanted, revision=3)
        shown = self.shown(key)
        self.assertEqual((shown["name"], shown["city"], shown["country_code"]), ("Acme", "Madrid", "ES"))
        self.assertEqual((shown["aliases"], shown["email_addresses"]), (["acme-es"], ["b@acme.es", "a@acme.es"]))
        self.assertEqual([(a["iban"], a["bank_name"], a["inn"]) for a in shown["bank_accounts"]],
                         [(ACCOUNT["iban"], "CaixaBank", "7700000000")])
        self.assertEqual(self.sql(f"SELECT daybook_id FROM core_bankaccount WHERE beneficiary_id = {key}"), account)
        self.assertEqual(self.change(daybook_id, 3, None, wanted),
                         {"result": "repeat", "revision": 3, "legacy_id": key})
        self.assertEqual(self.sql(f"SELECT count(*) FROM beneficiaries_beneficiary WHERE daybook_id = '{daybook_id}'"),
                         "1")

    def test_requests_at_the_same_time_create_one(self) -> None:
        daybook_id, answers = str(uuid.uuid4()), []
        threads = [threading.Thread(target=lambda: answers.append(self.change(daybook_id, 1, None, image())))
                   for _ in range(6)]
        for thread in threads:
            thread.start()
        for thread in threads:
            thread.join()
        self.assertEqual(sorted(answer["result"] for answer in answers), ["applied"] + 5 * ["repeat"])
        self.assertEqual(len({answer["legacy_id"] for answer in answers}), 1)

    def test_an_old_revision_changes_nothing(self) -> None:
        daybook_id, key = self.create(image(), revision=5)
        for revision in (4, 5):
            answer = self.change(daybook_id, revision, image(), named("Old", image()), key)
            self.assertEqual((answer["result"], answer["revision"]), ("repeat", 5))
        self.assertEqual(self.shown(key)["name"], "Acme")

    def test_a_change_whose_answer_was_lost_has_to_come_back_first(self) -> None:
        before = image(updated_at_us="1")
        daybook_id, key = self.create(before)
        added = image(updated_at_us="1", bank_accounts=[{**ACCOUNT, "id": str(uuid.uuid4()), "legacy_id": ""}])
        lost = named("Changed", {**added, "updated_at_us": "2"})
        self.assertEqual(self.change(daybook_id, 3, before, lost, key, known=1)["result"], "applied")
        for later in (named("Again", lost),                # the account is already there
                      {**before, "updated_at_us": "3"},    # changed back: BOS has the other name
                      before):                             # removed again: BOS still has the account
            self.assertEqual(self.change(daybook_id, 4, before, later, key, known=1),
                             {"result": "conflict", "revision": 3, "legacy_id": key})
        # An account is not added twice, even if nobody knows what came back.
        self.assertEqual(self.change(daybook_id, 4, before, added, key)["result"], "conflict")
        self.assertEqual(self.sql(f"SELECT count(*) FROM core_bankaccount WHERE beneficiary_id = {key}"), "1")
        self.assertEqual(self.shown(key)["name"], "Changed")
        self.assertEqual(self.change(daybook_id, 4, lost, lost, key, known=3), {"result": "nothing"})

    def test_a_change_that_comes_late_does_not_bring_back_what_was_taken_back(self) -> None:
        daybook_id, key = self.create(image())
        modified = f"SELECT modified FROM beneficiaries_beneficiary WHERE id = {key}"
        before = self.sql(modified)
        self.change(daybook_id, 4, image(), image(), key, known=1, follows_unanswered=True)
        late = self.change(daybook_id, 3, image(), image(aliases=[{"alias": "late", "legacy_id": ""}]), key, known=1)
        self.assertEqual((late["result"], late["revision"]), ("repeat", 4))
        self.assertEqual(self.sql(f"SELECT count(*) FROM beneficiaries_alias WHERE beneficiary_id = {key}"), "0")
        self.assertEqual(self.sql(modified), before)

    def test_where_bos_holds_other_values_nothing_changes(self) -> None:
        daybook_id, key = self.create(image(address=ADDRESS))
        self.ask(f"/beneficiaries/{key}", "PATCH", {"name": "Changed at BOS"})
        before = image(address=ADDRESS)
        wanted = named("Changed here", image(address={**ADDRESS, "city": "Sevilla"}))
        self.assertEqual(self.change(daybook_id, 2, before, wanted, key)["result"], "conflict")
        self.assertEqual((self.shown(key)["name"], self.shown(key)["city"]), ("Changed at BOS", "Madrid"))
        # What the change leaves alone may differ.
        self.assertEqual(self.sql(f"SELECT daybook_revision FROM beneficiaries_beneficiary WHERE id = {key}"), "1")
        moved = image(address={**ADDRESS, "city": "Sevilla"})
        self.assertEqual(self.change(daybook_id, 3, before, moved, key)["result"], "applied")
        self.assertEqual((self.shown(key)["name"], self.shown(key)["city"]), ("Changed at BOS", "Sevilla"))
        self.assertEqual(self.sql(f"SELECT daybook_parts FROM beneficiaries_beneficiary WHERE id = {key}"), "address")

    def test_a_value_that_changed_there_and_back_changes_the_time(self) -> None:
        daybook_id, key = self.create(image())
        modified = f"SELECT modified FROM beneficiaries_beneficiary WHERE id = {key}"
        before = self.sql(modified)
        aliases = image(aliases=[{"alias": "a", "legacy_id": ""}], updated_at_us="5")
        self.assertEqual(self.change(daybook_id, 2, image(updated_at_us="5"), aliases, key)["result"], "applied")
        self.assertEqual(self.sql(modified), before)
        later = {**aliases, "updated_at_us": "8"}
        self.assertEqual(self.change(daybook_id, 3, aliases, later, key)["result"], "applied")
        self.assertGreater(self.sql(modified), before)
        # A value that was refused, and is as BOS has it again.
        before = self.sql(modified)
        again = {**aliases, "updated_at_us": "9"}
        self.assertEqual(self.change(daybook_id, 4, later, again, key, "name=5c3d")["result"], "applied")
        self.assertGreater(self.sql(modified), before)

    def test_a_hard_delete_wins(self) -> None:
        daybook_id, key = self.create(image())
        self.sql(f"DELETE FROM beneficiaries_beneficiary WHERE id = {key}")
        self.assertEqual(self.change(daybook_id, 2, image(), named("Late", image()), key), {"result": "gone"})

    def test_an_address_that_is_removed_is_not_kept(self) -> None:
        before = image(address={**ADDRESS, "city": "Nowhere"})
        daybook_id, key = self.create(before)
        self.assertEqual(self.change(daybook_id, 2, before, image(), key)["result"], "applied")
        self.assertEqual(self.sql("SELECT count(*) FROM core_address WHERE city = 'Nowhere'"), "0")

    def test_what_bos_cannot_take_is_refused_as_a_whole(self) -> None:
        daybook_id, key = self.create(image())
        account = {**ACCOUNT, "id": str(uuid.uuid4()), "legacy_id": "", "daily_limit": "a lot"}
        self.sql("CREATE OR REPLACE FUNCTION refuse() RETURNS trigger LANGUAGE plpgsql AS "
                 "$$ BEGIN RAISE EXCEPTION 'not this code'; END $$; CREATE OR REPLACE TRIGGER refuse BEFORE UPDATE ON "
                 "beneficiaries_beneficiary FOR EACH ROW WHEN (NEW.purpose_code = 'NEVER') EXECUTE FUNCTION refuse()")
        forbidden = image()
        forbidden["details"]["purpose_code"] = "NEVER"
        for reason, wanted in {
            "CLIENT_NOT_FOUND": image(client_id="EBPCLI999999"),
            "VALUE_DOES_NOT_FIT": image(aliases=[{"alias": 71 * "x", "legacy_id": ""}]),
            "VALUE_DOES_NOT_FIT ": image(aliases=[{"alias": "a\0b", "legacy_id": ""}]),  # the driver refuses it
            "BREAKS_A_CONSTRAINT": image(aliases=2 * [{"alias": "twice", "legacy_id": ""}]),  # IntegrityError
            "BREAKS_A_RULE": image(bank_accounts=[account]),  # ValidationError
            "BREAKS_A_RULE ": forbidden,
        }.items():
            with self.subTest(reason):
                answer = self.change(daybook_id, 2, image(), named("New", wanted), key)
                self.assertEqual((answer["result"], answer["reason"]), ("refused", reason.strip()))
                self.assertNotIn("name=", answer["set_aside"])  # it can go on without the other part
                self.assertEqual(self.shown(key)["name"], "Acme")
        self.assertEqual(self.ask("/internal/daybook/changes", "POST", {})[0], 400)

    def test_later_changes_go_on_without_what_was_refused(self) -> None:
        daybook_id, key = self.create(image())
        refused = named(141 * "x", image(address=ADDRESS))
        aside = self.change(daybook_id, 2, image(), refused, key)["set_aside"]
        self.assertRegex(aside, "^name=[0-9a-f]+$")
        self.assertEqual(self.shown(key)["city"], "")  # it was only tried
        answer = self.change(daybook_id, 2, image(), refused, key, aside)
        self.assertEqual((answer["result"], answer["set_aside"]), ("applied", aside))
        self.assertEqual((self.shown(key)["name"], self.shown(key)["city"]), ("Acme", "Madrid"))
        held = image(address=ADDRESS)
        self.assertEqual(self.change(daybook_id, 3, held, refused, key, aside),
                         {"result": "nothing", "set_aside": aside})
        answer = self.change(daybook_id, 4, held, named("Short", held), key, aside)  # what changes is sent again
        self.assertEqual((answer["result"], answer.get("set_aside")), ("applied", None))
        self.assertEqual(self.shown(key)["name"], "Short")

    def test_what_bos_never_had_comes_as_a_whole(self) -> None:
        daybook_id, refused = str(uuid.uuid4()), named(141 * "x", image())
        aside = self.change(daybook_id, 1, None, refused)["set_aside"]
        self.assertEqual(self.change(daybook_id, 2, None, refused, aside=aside)["result"], "nothing")
        self.assertEqual(self.change(daybook_id, 3, None, {**refused, "address": ADDRESS}, aside=aside)["result"],
                         "refused")
        answer = self.change(daybook_id, 4, None, image(), aside=aside)
        self.assertEqual((answer["result"], self.shown(answer["legacy_id"])["name"]), ("applied", "Acme"))

    def test_a_user_of_bos_undoes_nothing_that_came_meanwhile(self) -> None:
        daybook_id, key = self.create(image())
        over = threading.Event()

        def use_bos() -> None:
            while not over.is_set():
                answer = self.ask(f"/beneficiaries/{key}", "PATCH", {"reference_information": "from BOS"})
                self.assertEqual(answer[0], 200, answer[1])

        held = image()
        with concurrent.futures.ThreadPoolExecutor() as pool:
            users = [pool.submit(use_bos) for _ in range(3)]
            try:
                for revision in range(2, 60):
                    wanted = named(f"Name {revision}", held)
                    self.assertEqual(self.change(daybook_id, revision, held, wanted, key)["result"], "applied")
                    held = wanted
            finally:
                over.set()
            for user in users:
                user.result()
        self.assertEqual(self.shown(key)["name"], "Name 59")

    def test_a_beneficiary_of_bos_is_changed_where_it_stands(self) -> None:
        bank = int(self.sql("SELECT min(id) FROM core_bank"))
        made = self.ask("/beneficiaries", "POST", {
            "client_id": CLIENT, "name": "Acme", "aliases": ["a", "b", "c"],
            "accounts": [{"bank_id": bank, "currency": "EUR", "iban": ACCOUNT["iban"]}]})[1]
        key, account = made["beneficiary_id"], made["bank_accounts"][0]
        rows = self.sql(f"SELECT id FROM beneficiaries_alias WHERE beneficiary_id = {key} ORDER BY id").split()
        held = image(aliases=[{"alias": a, "legacy_id": r} for a, r in zip("abc", rows, strict=True)], bank_accounts=[{
            **ACCOUNT, "id": str(uuid.uuid4()), "legacy_id": account["account_id"], "account_holder": "Acme",
            "swift_code": account["swift_code"], "bank": {
                "name": account["bank_name"], "country_code": account["bank_country_code"],
                "address_line_1": account["bank_address_line_1"]}}])
        wanted = copy.deepcopy(held)
        del wanted["aliases"][0]
        wanted["bank_accounts"][0]["bank"] = {"name": "Another Bank", "country_code": "ES", "address_line_1": "Unit 5"}
        daybook_id = str(uuid.uuid4())
        self.assertEqual(self.change(daybook_id, 9, held, wanted, key)["result"], "applied")
        self.assertEqual(self.shown(key)["bank_accounts"][0]["bank_name"], "Another Bank")
        self.assertEqual(self.sql(f"SELECT name FROM core_bank WHERE id = {bank}"), account["bank_name"])
        left = self.sql(f"SELECT id FROM beneficiaries_alias WHERE beneficiary_id = {key} ORDER BY id").split()
        self.assertEqual(left, rows[1:])
        without = {**wanted, "bank_accounts": []}
        self.assertEqual(self.change(daybook_id, 10, wanted, without, key)["result"], "applied")
        self.assertEqual(self.shown(key)["bank_accounts"], [])


if __name__ == "__main__":
    need_postgres()
    unittest.main(verbosity=2)
