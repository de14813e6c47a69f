"""kill -9 again and again while banks send each other money: every kind of transfer that can go wrong, among those that
go well. At rest, the API has to show that no money was lost or made, that nobody owes more than it may, and that each
transfer has one end, of which both sides were told.

    kill_test.py SERVICE WITNESS [--transfers 1000000] [--kills 50] [--seed N]
"""

import argparse
import itertools
import json
import random
import subprocess
import sys
import tempfile
import threading
import time

from stack.base import free_ports
from tests.data_fault import data_fault
from tests.system.service import Service, verify


def committed(service: Service) -> int:
    """How many transfers were committed so far."""
    status, _, body = service.request("GET", "/accounts?limit=200")
    assert status == 200, f"{status} {body!r}"
    return sum(int(account["transfers"]) for account in json.loads(body)["items"])


def wait_for(service: Service, more: int, witness: subprocess.Popen[str]) -> None:
    """Until so many more transfers were committed, or there are no more."""
    enough = committed(service) + more
    while committed(service) < enough and witness.poll() is None:
        threading.Event().wait(0.02)


def run(given: argparse.Namespace, directory: str) -> list[str]:
    rng = random.Random(given.seed)
    port = free_ports(1)[0]
    flags = (f"--http_address=127.0.0.1:{port}", f"--partitions={given.partitions}")
    shares = itertools.cycle(given.inline_shares.split(","))
    modes = itertools.cycle(given.modes)

    def start() -> Service:
        return Service(given.service, f"{directory}/data", *flags, f"--process_inline_share={next(shares)}",
                       f"--atomic_transfers={next(modes) == 'atomic'}".lower())

    service = start()
    argv = [given.witness, f"--port={port}", f"--seed={given.seed}", f"--transfers={given.transfers}"]
    witness = subprocess.Popen(argv, stdout=subprocess.PIPE, text=True)
    began = time.monotonic()
    try:
        kills = 0
        while kills < given.kills:
            wait_for(service, rng.randint(1, max(given.transfers // given.kills, 1)), witness)
            if witness.poll() is not None:
                break
            done = committed(service)
            service.kill()
            service = start()
            kills += 1
            if kills % max(given.kills // 10, 1) == 0:
                print(f"kill {kills}, with {done:,} transfers committed, after {time.monotonic() - began:.0f} s",
                      flush=True)
        told = witness.communicate()[0].splitlines()
        assert service.stop() == 0
    finally:
        witness.kill()
        service.__exit__()
    if witness.returncode != 0:
        return told or [f"the witness ended with {witness.returncode}"]
    print(f"{kills} kills: {told[-1]}")
    code, words = verify(given.service, f"{directory}/data")
    return [] if code == 0 else [words]


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("service")
    parser.add_argument("witness")
    parser.add_argument("--transfers", type=int, default=1_000_000)
    parser.add_argument("--kills", type=int, default=50)
    parser.add_argument("--partitions", type=int, default=1)
    parser.add_argument("--inline-shares", default="1,0.5,0", help="--process_inline_share of each start, in turn")
    parser.add_argument("--modes", nargs="+", choices=("atomic", "clearing"),
                        default=["atomic", "atomic", "clearing", "clearing"],
                        help="how each start books new transfers, in turn")
    parser.add_argument("--seed", type=int, default=random.SystemRandom().randrange(1 << 31))
    given = parser.parse_args()
    print(f"seed {given.seed}", flush=True)
    with tempfile.TemporaryDirectory(prefix="daybook-transfers-") as directory:
        wrong = run(given, directory)
    print("".join(map(data_fault, wrong)) or "all is well")
    return 1 if wrong else 0


if __name__ == "__main__":
    sys.exit(main())
