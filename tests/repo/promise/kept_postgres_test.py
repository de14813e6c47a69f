"""Today's framework continues the read models that release 0.4.0 kept in PostgreSQL, without rebuilding them.

Run by ctest; by hand: kept_postgres_test.py WALLETS   exits with 77 if there is no PostgreSQL
"""

import sys
import unittest

from stack.postgres import why_missing
from tests.data_fault import data_fault
from tests.repo.promise import kept, skipping
from tests.system.postgres.wallets import Wallets, running_postgres

WALLETS = ""
KEPT = "0.4.0/postgres"
ENTRIES = ["a|10", "a|1", "b|10", "c|10", "c|100", "d|10", "p1|-5", "p2|5"]


class PostgresTest(kept.KeptTest):
    def test_rows_checkpoints_parked_events_and_the_served_version_are_kept(self):
        folder = self.unpack(f"{KEPT}/data.tar.xz")
        server = self.enterContext(running_postgres(folder))
        server.sql((kept.HERE / "kept" / KEPT / "models.sql").read_text("utf-8"))
        server.sql("CREATE VIEW report AS SELECT id, cents FROM wallets_balances_v1.wallet")  # a rebuild drops it
        service = self.enterContext(Wallets(WALLETS, folder / "data", "--partitions=2", "--release=2",
                                            f"--postgres_url={server.url()}")).wait_caught_up()
        self.assert_answers(service, kept.lines_of(f"{KEPT}/answers.ndjson.gz"), at_least=4)
        self.assertEqual(service.get("/total", kept.facts_of(KEPT)["token"]),
                         {"cents": 140, "deposits": 5, "schema": "wallets_totals_v2"})

        server.sql("ALTER TABLE wallets_totals_v2.entry DROP CONSTRAINT positive")
        self.assertEqual(service.admin("POST", "/models/totals.v2/parked:retry?all").get("applied"), 2)
        before = service.get("/wallet?id=a")
        self.assertEqual(service.get("/wallet?id=a", service.deposit("a", 1)), before | {"cents": 11, "version": 3})
        self.assertEqual(service.wait_caught_up().stop(), 0)
        for schema in ("wallets_totals_v1", "wallets_totals_v2"):
            self.assertEqual(server.sql(f"SELECT id, cents FROM {schema}.entry ORDER BY id, revision").split(), ENTRIES,
                             data_fault("events are lost or repeated"))
        self.assertEqual(server.sql("SELECT sum(cents) FROM report").strip(), "141", data_fault("the balances differ"))
        self.run_tool(WALLETS, "--verify", f"--data_dir={folder}/data")


if __name__ == "__main__":
    skipping.skip_if(why_missing())
    WALLETS = sys.argv.pop(1)
    unittest.main(verbosity=2)
