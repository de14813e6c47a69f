"""Copies the Beneficiary service's events into a Delta table, and runs the README's queries with DuckDB.

The service reads recorded changes of BOS, and listens on free loopback ports. The data is temporary.
"""

import argparse
import contextlib
import pathlib
import re
import signal
import subprocess
import sys
import tempfile
import time
import uuid

from stack import lake, python, web
from stack.base import ROOT, Problem, say, wait_until


def show(table: pathlib.Path, query: str) -> None:
    print(f"{query}\n{lake.connect(table).sql(query)}", flush=True)


def register_beneficiary(service: lake.Beneficiary, writer: lake.Lake, table: pathlib.Path) -> None:
    [(client,)] = lake.connect(table).sql("SELECT min(client_listed.client_id) FROM events").fetchall()
    account = {"account_holder": "Lakeside GmbH", "currency": "EUR", "iban": "DE89370400440532013000",
               "bank": {"name": "Commerzbank", "country_code": "DE"}}
    address = {"address_line_1": "Seeweg 1", "city": "Konstanz", "post_code": "78462", "country_code": "DE"}
    body = {"name": "Lakeside GmbH", "type": "business", "address": address, "bank_accounts": [account]}
    rows, began = writer.metric("rows"), time.monotonic()
    response = web.ask(f"http://{service.http}/v1/clients/{client}/beneficiaries", "POST", body,
                       headers={"Idempotency-Key": str(uuid.uuid4())})
    if response.status not in (201, 202) or not wait_until(lambda: writer.metric("rows") > rows, 120):
        raise Problem(f"The new beneficiary did not arrive. The service responded: {response}", writer.last_words())
    say(f"a beneficiary that was registered over REST is in the table after {time.monotonic() - began:.1f} s")
    show(table, "SELECT type, beneficiary_registered.details.name FROM events ORDER BY recorded_time DESC LIMIT 1;")


def run(arguments: argparse.Namespace, running: contextlib.ExitStack) -> None:
    folder = pathlib.Path(running.enter_context(tempfile.TemporaryDirectory(prefix="daybook-lake-")))
    say("starting the Beneficiary service on recorded changes of BOS")
    service, table = lake.Beneficiary(folder / "service", arguments.beneficiary), folder / "table"
    running.callback(service.remove)
    flags = [f"--follow={service.start_with_history().grpc}", f"--table={table}", "--every=1s"]
    say(f"copying the history: daybook-lake {' '.join(flags)} --until_caught_up")
    if subprocess.run([*lake.COMMAND, *flags, "--until_caught_up", "--retain=0s"], check=False).returncode != 0:
        raise Problem("daybook-lake failed.", "Its message is above.")
    for query in re.findall(r"```sql\n(.*?;)", (ROOT / "examples/lake/README.md").read_text("utf-8"), re.DOTALL):
        show(table, query)
    say("following new events")
    writer = lake.Lake(folder / "lake", *flags)
    running.callback(writer.remove)
    writer.start()
    wait_until(lambda: writer.metric("rows"), 120)
    register_beneficiary(service, writer, table)
    if arguments.serve:
        say(f"the API is at http://{service.http}, and {sys.executable} can query {table}; Ctrl-C stops the demo")
        signal.pause()


def main() -> int:
    parser = argparse.ArgumentParser(prog="./dev demo lake", description=__doc__, allow_abbrev=False)
    parser.add_argument("--serve", action="store_true", help="keep running afterwards")
    parser.add_argument("--beneficiary", type=pathlib.Path, default=lake.BENEFICIARY, help="the program beneficiary")
    arguments = parser.parse_args()
    try:
        python.enter("lake", lake.REQUIREMENTS)
        with contextlib.suppress(KeyboardInterrupt), contextlib.ExitStack() as running:
            run(arguments, running)
    except Problem as problem:
        print(problem, file=sys.stderr)
        return 1
    return 0


if __name__ == "__main__":
    sys.exit(main())
