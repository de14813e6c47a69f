"""Records read models in PostgreSQL: every column type, a served new version, parked events and an unapplied one."""

import pathlib
import tempfile

from tests.repo.promise.recorders import files
from tests.system.postgres.models_test import DETAILS
from tests.system.postgres.wallets import Wallets, running_postgres


def record(work, server, out, program):
    def start(release):
        database = [f"--postgres_url={server.url()}"] if release else []
        return Wallets(program, work / "data", "--partitions=2", f"--release={release}", *database)

    with start(1) as service:
        for wallet in "abcd":
            token = service.deposit(wallet, 10)
        service.send("a", "describe", {"details": DETAILS})
    with start(2) as service:
        assert service.wait_caught_up().admin("POST", "/models/totals.v2:serve") == {"served": True}
        server.sql("ALTER TABLE wallets_totals_v2.entry ADD CONSTRAINT positive CHECK (cents > 0)")
        service.send("p1", "pay", {"to": "p2", "cents": 5})
        files.write_answers(out, service.wait_caught_up(), [f"/wallet?id={name}" for name in ("a", "b", "p1", "p2")])
    with start(0) as service:
        service.deposit("c", 100, wait=0)
    files.write_facts(out, token=token)
    files.write_dump(out / "models.sql", server, "postgres")
    files.pack(out / "data.tar.xz", work / "data")


if __name__ == "__main__":
    given = files.arguments("WALLETS")
    with tempfile.TemporaryDirectory(prefix="daybook-kept-") as name, running_postgres(pathlib.Path(name)) as postgres:
        record(pathlib.Path(name), postgres, *given)
