"""The rules that every kind of reader of the log shares. Usage: readers_test.py WALLETS [TEST…]"""

import concurrent.futures
import pathlib
import re
import sys
import tempfile
import unittest
from typing import Any

from stack.base import scratch_folder
from tests.data_fault import data_fault
from tests.system.postgres.wallets import Wallets, running_postgres
from tests.system.service import wait_for

UNLUCKY = 13  # with --faulty, the reader throws on this deposit
PERSONAL = {"details": {"user": "Marker"}}


class Contract(unittest.TestCase):
    binary: str
    server: Any
    reader: str
    report_page: str

    def trail(self, wallet: str) -> list[int]:
        """Returns the revisions that the reader has applied."""
        raise NotImplementedError

    def setUp(self) -> None:
        self.folder = self.enterContext(tempfile.TemporaryDirectory())
        self.runs: list[Any] = []
        self.restart("--faulty")

    def restart(self, *flags: str) -> None:
        if self.runs:
            self.runs[-1].kill()
        self.service: Any = self.enterContext(
            Wallets(self.binary, self.folder, "--release=0", f"--reader={self.reader}", "--partitions=2",
                    "--erasure_sweep=24h", f"--postgres_url={self.server.url('postgres')}", *flags))
        self.runs.append(self.service)

    def send(self, wallet: str, verb: str, **body: object) -> None:
        self.assertLess(self.service.send(wallet, verb, body, wait=0)[0], 300)

    def forget_with_the_old_type(self, wallet: str) -> None:
        self.restart("--old_erasure", "--accept_schema_changes=trail")
        self.send(wallet, "forget")
        self.restart("--faulty")

    def expect(self, wallet: str, revisions: list[int]) -> None:
        wait_for(lambda: len(self.trail(wallet)) >= len(revisions), f"{wallet} has {revisions}")
        self.assertEqual(self.trail(wallet), revisions, data_fault("an event is lost, repeated or out of order"))

    def report(self) -> str:
        return str(self.service.admin("GET", self.report_page))

    def sweep(self, **wanted: str) -> str:
        """Sweeps until the wallets' erasures are in these states, and returns the reasons."""
        def erasures() -> Any:
            return self.service.admin("GET", "/erasures")["erasures"]

        self.service.admin("POST", "/erasures/sweep")
        wait_for(lambda: {one["stream"].removeprefix("wallet/"): one["state"] for one in erasures()} == wanted,
                 f"the erasures are {wanted}")
        return " ".join(one.get("reason") or "" for one in erasures())

    def test_a_bad_event_holds_back_only_its_own_key_until_the_correction(self) -> None:
        self.send("a1", "pay", to="a0", cents=UNLUCKY)
        self.send("a0", "pay", to="a2", cents=1)
        self.send("a2", "pay", to="a1", cents=2)
        self.expect("a1", [1, 2])
        self.restart("--faulty")
        self.send("a2", "pay", to="a0", cents=3)
        self.expect("a2", [1, 2, 3])
        self.expect("a0", [])
        wait_for(lambda: "an unlucky event" in self.report(), "it is reported")
        self.assertEqual(set(re.findall(r"\ba[012]\b", self.report())), {"a0"})
        self.restart()
        self.send("a0", "deposit", cents=4)
        self.expect("a0", [1, 2, 3, 4])
        self.expect("a1", [1, 2])
        wait_for(lambda: "an unlucky event" not in self.report(), "the report ends")

    def test_an_erasure_waits_only_for_its_own_key(self) -> None:
        for wallet, cents in (("a0", UNLUCKY), ("a1", 1), ("unforgettable", 1)):
            self.send(wallet, "describe", **PERSONAL)
            self.send(wallet, "deposit", cents=cents)
            self.send(wallet, "forget")
        self.assertIn("trail", self.sweep(a0="waiting", a1="swept", unforgettable="waiting"))
        self.restart()
        self.expect("a0", [1, 2, 3])
        self.sweep(a0="swept", a1="swept", unforgettable="swept")


class ModelContract(Contract):
    """An outbox has no drop."""

    report_page = "/models/trail.v1/parked"

    def release(self, how: str) -> list[int]:
        done = self.service.wait_caught_up().admin("POST", f"{self.report_page}:{how}?all")
        return [done["applied"], done["dropped"], done["parked"]]

    def test_an_erasure_is_never_dropped(self) -> None:
        for wallet in ("a0", "a1"):
            self.send(wallet, "deposit", cents=UNLUCKY)
            self.send(wallet, "describe", **PERSONAL)
        self.forget_with_the_old_type("a1")
        self.send("a0", "forget")
        self.send("unforgettable", "forget")
        self.assertEqual(self.release("drop"), [2, 4, 1])
        self.assertEqual(self.release("skip"), [0, 0, 1])
        self.expect("a0", [3])
        self.expect("a1", [3])


class EmbeddedTest(ModelContract):
    reader = "embedded"

    def trail(self, wallet: str) -> list[int]:
        row = self.service.get(f"/trails/{wallet}")
        return list(map(int, row["labels"])) if isinstance(row, dict) else []


class PostgresTest(ModelContract):
    reader = "postgres"

    def setUp(self) -> None:
        self.sql("DROP SCHEMA IF EXISTS wallets_trail_v1 CASCADE")
        super().setUp()
        self.service.wait_caught_up()

    def sql(self, text: str) -> str:
        return str(self.server.sql(f"SET search_path = wallets_trail_v1; {text}", "postgres"))

    def trail(self, wallet: str) -> list[int]:
        return list(map(int, self.sql(f"SELECT step FROM trail WHERE id = '{wallet}' ORDER BY number").split()))

    def test_a_corrected_row_releases_the_statements_that_do_not_need_it(self) -> None:
        self.send("a", "describe", details={"user": "␀"})
        self.send("a", "deposit", cents=1)
        wait_for(lambda: "NUL" in self.report(), "it is parked")
        self.send("a", "describe", **PERSONAL)
        self.sql("CREATE FUNCTION total() RETURNS numeric RETURN (SELECT sum(cents) FROM wallet); "
                 "ALTER TABLE trail ADD total numeric DEFAULT total()")
        self.assertEqual(self.release("retry"), [0, 0, 3], data_fault("a statement has read an outdated row"))
        self.sql("ALTER TABLE trail DROP total")
        self.assertEqual(self.release("retry"), [3, 0, 0])
        self.expect("a", [1, 2, 3])
        self.assertEqual(self.sql('SELECT cents, "user" FROM wallet').strip(), "1|Marker")


class OutboxTest(Contract):
    reader = "outbox"
    report_page = "/console/processes?name=trail&failing"

    def trail(self, wallet: str) -> list[int]:
        """Calls may be repeated, and may overtake each other."""
        log = "".join(line for run in self.runs for line in list(run.lines))
        return sorted({int(step) for step in re.findall(rf"trail {wallet} (\d+)", log)})

    def test_an_erasure_of_an_old_type_removes_the_values_of_a_stored_call(self) -> None:
        self.send("a", "describe", **PERSONAL)
        wait_for(lambda: "trail/a" in str(self.service.admin("GET", "/console/processes?name=trail")), "it is stored")
        self.forget_with_the_old_type("a")
        self.sweep(a="swept")
        self.service.stop()
        files = [file for file in pathlib.Path(self.folder).rglob("*") if file.is_file()]
        self.assertEqual([file for file in files if b"Marker" in file.read_bytes()], [])


def passes(name: str) -> bool:
    return unittest.main(argv=[sys.argv[0], name], exit=False).result.wasSuccessful()


if __name__ == "__main__":
    Contract.binary = sys.argv.pop(1)
    with scratch_folder("readers-") as scratch, running_postgres(scratch) as Contract.server:
        with concurrent.futures.ThreadPoolExecutor() as pool:  # they mostly wait
            results = list(pool.map(passes, sys.argv[1:] or ["EmbeddedTest", "PostgresTest", "OutboxTest"]))
        sys.exit(0 if all(results) else 1)
