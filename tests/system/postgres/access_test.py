"""A handler's SQL shows a restricted caller only its own clients. Usage: access_test.py WALLETS [TEST…]"""

import json
import sys
import unittest
import urllib.parse
import uuid

from stack import pgbouncer
from stack.base import scratch_folder
from tests.system.postgres.models_test import Case
from tests.system.postgres.wallets import running_postgres

SUM = "SELECT sum(cents) AS cents FROM "
CALLER = {"X-Caller-Identity": "tester", "Writes": "*"}
REFUSED = "client-not-allowed"
ODD = "NULL"  # it needs quotes in an array
CENTS = {"ann": 1, "bob": 20, ODD: 300}


class AccessTest(Case):
    def setUp(self):
        super().setUp()
        self.sql("DROP ROLE IF EXISTS app, analyst; CREATE USER app; CREATE USER analyst; "
                 "GRANT CREATE ON DATABASE test TO app")
        self.ordinary = self.server.url("test") + "?user=app"

    def serve(self, release=2, url=None):
        self.service = self.start("--release=0", f"--owned={release}", "--read_clients_header=Reads",
                                  "--write_clients_header=Writes", "--postgres_query_connections=1", url=url)
        self.service.wait_caught_up()

    def deposit(self):
        for number, (client, cents) in enumerate(CENTS.items()):
            for verb, body in (("describe", {"details": {"user": client}}), ("deposit", {"cents": cents})):
                headers = CALLER | {"Reads": "*", "Idempotency-Key": uuid.uuid4().hex, "Prefer": "wait=30"}
                status, _, text = self.service.request("POST", f"/wallets/{number}:{verb}", headers, json.dumps(body))
                self.assertIn(status, (200, 201), text)

    def ask(self, sql, clients="ann", path="/own"):
        """Returns the cents, or else the error's reason."""
        fields = {"sql": sql} | ({"user": clients.split(",")[0]} if path == "/own" and clients != "*" else {})
        target = f"{path}?{urllib.parse.urlencode(fields)}"
        status, _, text = self.service.request("GET", target, CALLER | {"Reads": clients, "Writes": clients})
        return json.loads(text)["cents"] if status == 200 else json.loads(text)["type"].split(":")[-1]

    def check_totals(self):
        for table in ("wallet", "paid", "wallets_owned_v1.wallet"):
            totals = [self.ask(SUM + table, clients) for clients in ("ann", "*", "ann,bob", ODD, "nobody", "*")]
            self.assertEqual(totals, [1, 321, 21, 300, 0, 321], table)
        self.assertEqual(self.ask(SUM + "wallet", path="/shared"), 321)
        self.assertEqual(self.ask(SUM + "fee"), 7)
        self.assertEqual([self.ask(SUM + "ownerless", clients) for clients in ("ann", "*")], [REFUSED, 1])
        self.assertIn("kSharedTables", self.service.wait_line("query was refused")["message"])

    def test_the_owner_of_the_tables_is_limited_also_through_a_view_and_a_function(self):
        self.serve(url=self.ordinary)
        self.deposit()
        self.check_totals()
        self.assertEqual(self.ask(SUM + "every_wallet"), 1)
        for table, expected in (("wallet", 1), ("ownerless", REFUSED)):
            self.sql(f"CREATE FUNCTION public.of_{table}() RETURNS bigint LANGUAGE plpgsql "
                     f"AS 'BEGIN RETURN ({SUM}{table}); END'")
            self.assertEqual(self.ask(f"SELECT of_{table}() AS cents"), expected)
        self.sql("SET ROLE app; CREATE MATERIALIZED VIEW wallets_owned_v1.copied AS TABLE wallets_owned_v1.wallet")
        self.assertEqual(self.ask(SUM + "copied"), REFUSED)

    def test_a_superuser_is_limited_and_its_view_is_refused(self):
        self.serve()
        self.deposit()
        self.check_totals()
        self.assertEqual(self.ask(SUM + "every_wallet"), REFUSED)
        self.sql("ALTER VIEW wallets_owned_v1.every_wallet SET (security_invoker)")
        self.assertEqual(self.ask(SUM + "every_wallet"), 1)

    def test_a_restricted_caller_is_refused_wherever_the_policy_does_not_apply(self):
        self.serve(url=self.ordinary)
        self.deposit()
        table = "TABLE wallets_owned_v1.wallet"
        for damage, repair in (("ROLE app BYPASSRLS", "ROLE app NOBYPASSRLS"),
                               (f"{table} NO FORCE ROW LEVEL SECURITY", f"{table} FORCE ROW LEVEL SECURITY"),
                               (f"{table} DISABLE ROW LEVEL SECURITY", f"{table} ENABLE ROW LEVEL SECURITY")):
            self.sql(f"ALTER {damage}")
            self.assertEqual([self.ask(SUM + "wallet", clients) for clients in ("ann", "*")], [REFUSED, 321], damage)
            self.sql(f"ALTER {repair}")
            self.assertEqual(self.ask(SUM + "wallet"), 1)
        self.sql("DROP POLICY daybook_by_user ON wallets_owned_v1.wallet")
        self.assertEqual(self.ask(SUM + "wallet"), REFUSED)
        self.service.stop()
        self.serve(url=self.ordinary)
        self.assertEqual(self.ask(SUM + "wallet"), 1)

    def test_existing_tables_get_the_policy_and_other_users_see_what_they_saw(self):
        self.serve(release=1, url=self.ordinary)
        self.deposit()
        self.service.stop()
        self.assertEqual(self.sql("SELECT count(*) FROM pg_policy"), "0")
        self.sql("SET search_path = wallets_owned_v1; GRANT USAGE ON SCHEMA wallets_owned_v1 TO analyst; "
                 "GRANT SELECT ON wallet, paid TO analyst; ALTER TABLE paid ENABLE ROW LEVEL SECURITY; "
                 "CREATE POLICY small ON paid TO analyst USING (cents < 100)")
        self.serve(url=self.ordinary)
        self.check_totals()
        self.assertEqual(self.service.rebuilds(), 0)
        self.deposit()
        self.assertEqual(self.ask(SUM + "paid"), 2)
        seen = [self.sql(f"SET ROLE analyst; {SUM}wallets_owned_v1.{table}") for table in ("wallet", "paid")]
        self.assertEqual(seen, ["642", "42"])
        self.service.stop()
        self.serve()  # the role that a superuser takes would see no row of `paid`
        self.assertEqual([self.ask(SUM + table) for table in ("wallet", "paid")], [2, REFUSED])

    @unittest.skipUnless(pgbouncer.PROGRAM, "PgBouncer is not installed")
    def test_a_pooler_passes_no_restriction_on(self):
        pooler = pgbouncer.PgBouncer(self.server)
        self.addCleanup(pooler.remove)
        self.serve(url=pooler.start().url("test"))
        self.deposit()
        self.check_totals()
        self.assertEqual(self.ask(SUM + "paid"), 1)
        self.deposit()
        self.assertEqual(self.ask(SUM + "paid", "*"), 642)

    def test_a_query_that_looks_like_a_shared_one_refuses_the_start(self):
        with self.assertRaisesRegex(RuntimeError, "/own has the read model and the request of a Shared query"):
            self.serve(release=3)


if __name__ == "__main__":
    Case.binary = sys.argv.pop(1)
    with scratch_folder("postgres-") as scratch, running_postgres(scratch) as Case.server:
        unittest.main(defaultTest="AccessTest")
