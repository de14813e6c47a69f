"""Runs a service and the lake that follows it, for the kept tables' tests and their recorders."""

import contextlib
import pathlib
import subprocess

from examples.accounts.demo.client import Client
from examples.accounts.demo.partner import Partner
from stack import lake, recording
from tests.system.service import Service

PLAN = pathlib.Path(__file__).resolve().parent / "kept/0.3.0/consolidation/tables.json"


class Source(contextlib.ExitStack):
    """Keeps the service's data in FOLDER/data, and the table in FOLDER/table."""

    service: Service
    table: pathlib.Path

    def copy(self, *flags: str) -> None:
        subprocess.run([*lake.COMMAND, f"--follow=127.0.0.1:{self.service.ports['grpc']}", f"--table={self.table}",
                        "--until_caught_up", *flags], timeout=240, check=True)

    def rows(self) -> list[dict[str, object]]:
        import deltalake  # needs the virtual environment

        rows = deltalake.DeltaTable(str(self.table)).to_pyarrow_dataset().to_table().to_pylist()
        return sorted(rows, key=lambda row: row["sequence"])


class CapturedSource(Source):
    """Runs `daybook-tables` on changes to the clients' names. None deletes a client. `lsn` numbers the first change."""

    def __init__(self, program: object, folder: pathlib.Path, lsn: int, names: dict[int, str | None]) -> None:
        super().__init__()
        self.table = folder / "table"
        with (folder / "records").open("w", encoding="utf-8") as records:
            for number, (key, name) in enumerate(names.items(), lsn):
                row = {"id": key, "ref": f"ref-{key}", "name": name} if name else None
                records.write(recording.record(number, "client", {"id": key}, row))
        self.service = self.enter_context(
            Service(program, folder / "data", f"--plan={PLAN}", "--instance=eu", f"--records={folder}/records"))


class LakeSource(Source):
    """Runs `accounts`."""

    def __init__(self, program: object, folder: pathlib.Path) -> None:
        super().__init__()
        self.table = folder / "table"
        url = self.enter_context(contextlib.closing(Partner())).url
        self.service = self.enter_context(
            Service(program, folder / "data", f"--validator_url={url}", f"--bank_url={url}", "--open_access"))
        self.client = Client([f"127.0.0.1:{self.service.ports['rest']}"], "staff", "*")

    def create(self, holder: str) -> str:
        """Returns the account's id once it is validated, so that no step with a deadline is left."""
        account = self.client.call("POST", "/accounts",
                                   {"client_id": "acme", "holder": holder, "email": f"{holder}@example.com"})
        return str(self.client.wait_while(account, status="STATUS_CREATED")["id"])

    def forget(self, account: str) -> None:
        for verb in ("deactivate", "forget"):
            self.client.call("POST", f"/accounts/{account}:{verb}")
