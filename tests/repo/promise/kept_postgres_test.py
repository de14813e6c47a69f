"""Today's framework continues the read models that earlier releases kept in PostgreSQL.

It keeps the tables of states, and rebuilds those whose statements have no hashes.

Run by ctest; by hand: kept_postgres_test.py WALLETS   exits with 77 if there is no PostgreSQL
"""

import sys
import unittest

from stack.postgres import why_missing
from tests.data_fault import data_fault
from tests.repo.promise import kept, skipping
from tests.system.postgres.wallets import Wallets, running_postgres

WALLETS = ""
ENTRIES = ["a|10", "a|1", "b|10", "c|10", "c|100", "d|10", "p1|-5", "p2|5"]


class PostgresTest(kept.KeptTest):
    def test_release_4(self):
        self.assert_continues_with("0.4.0/postgres")

    def test_release_5(self):
        self.assert_continues_with("0.5.0/postgres")

    def assert_continues_with(self, name):
        """Rows, tokens and the served version are kept. The rebuild applies the parked events, as kSchema allows."""
        folder = self.unpack(f"{name}/data.tar.xz")
        server = self.enterContext(running_postgres(folder))
        server.sql((kept.HERE / "kept" / name / "models.sql").read_text("utf-8"))
        server.sql("CREATE VIEW report AS SELECT id, cents FROM wallets_balances_v1.wallet")  # a rebuild drops it
        service = self.enterContext(Wallets(WALLETS, folder / "data", "--partitions=2", "--release=2",
                                            f"--postgres_url={server.url()}")).wait_caught_up()
        self.assert_answers(service, kept.lines_of(f"{name}/answers.ndjson.gz"), at_least=4)
        self.assertEqual(service.get("/total", kept.facts_of(name)["token"]),
                         {"cents": 140, "deposits": 7, "schema": "wallets_totals_v2"})
        before = service.get("/wallet?id=a")
        self.assertEqual(service.get("/wallet?id=a", service.deposit("a", 1)), before | {"cents": 11, "version": 3})
        self.assertEqual(service.wait_caught_up().stop(), 0)
        self.assertEqual(service.rebuilds(), 2)
        for schema in ("wallets_totals_v1", "wallets_totals_v2"):
            self.assertEqual(server.sql(f"SELECT id, cents FROM {schema}.entry ORDER BY id, revision").split(), ENTRIES,
                             data_fault("events are lost or repeated"))
        self.assertEqual(server.sql("SELECT sum(cents) FROM report").strip(), "141", data_fault("the balances differ"))
        self.run_tool(WALLETS, "--verify", f"--data_dir={folder}/data")


if __name__ == "__main__":
    skipping.skip_if(why_missing())
    WALLETS = sys.argv.pop(1)
    unittest.main(verbosity=2)
