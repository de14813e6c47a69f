"""The long runs, which are too long for CI: kills and faults until rare bugs show.

usage: ./dev test --long [NAME…] [--seed N] [--minutes N] [--transfers N] [--partitions N] [--instances N]
                         [--steps STEP,…] [--old_build DIRECTORY]
"""

import argparse
import os
import random
import subprocess
import sys
import time
from collections.abc import Sequence

from stack.base import RELEASE
from tests import ROOT

BINARIES = RELEASE / "examples" / "beneficiary"
BENEFICIARY = BINARIES / "beneficiary"
CLUSTER = RELEASE / "tests" / "system" / "cluster"
TRANSFERS = RELEASE / "examples" / "transfers" / "transfers"
ACCOUNTS = RELEASE / "examples" / "accounts" / "accounts"
MERGER = RELEASE / "examples" / "consolidation" / "daybook-tables"
WITNESS = RELEASE / "tests" / "system" / "transfers" / "transfers_witness"
TOOL = RELEASE / "framework" / "daybook" / "tool" / "daybook"
SUBSCRIBED_PARCELS = RELEASE / "tests" / "system" / "subscriptions" / "subscribed_parcels"
DUMP_TABLES = RELEASE / "tests" / "system" / "beneficiary-query" / "dump_tables"

# name: (what it does, module, arguments). Each module takes --seed; CI runs most of them with fewer kills.
RUNS: dict[str, tuple[str, str, list[object]]] = {
    "store": (
        "crashes, full disks and damaged files of the event store, and a store of 10 million events: 20 minutes",
        "framework.daybook.store.tests.long_crashes",
        [RELEASE],
    ),
    "api": (
        "generated requests against the OpenAPI document: 2 minutes",
        "tests.system.beneficiary.schemathesis_test",
        [BENEFICIARY, RELEASE / "schemathesis-venv"],
    ),
    "ingestion": (
        "25 kills of the service while it ingests the changes of BOS: 3 minutes",
        "tests.system.beneficiary.ingest_kill_test",
        [BENEFICIARY, "--kills", 25],
    ),
    "commands": (
        "30 kills of the command service and 5 of its broker, under load: 2 minutes",
        "tests.system.beneficiary-command.kill_test",
        [BENEFICIARY, "--kills", 30, "--broker-kills", 5, "--commands", 20000],
    ),
    "cluster": (
        "100 take-overs between instances that share a journal, while brokers fail: 10 minutes",
        "tests.system.cluster.take_over_test",
        [CLUSTER / "journal_instance", CLUSTER / "journal_witness", "--rounds", 100],
    ),
    "failover": (
        "20 killed and frozen leaders of a cluster that follows BOS, writes back and publishes: 7 minutes",
        "tests.system.stack.failover_test",
        [BINARIES, "--faults", 20],
    ),
    "migration": (
        "the moves from a read-only copy and from beneficiary --bos to the recommended deployment: 2 minutes",
        "tests.system.stack.migration_test",
        [BINARIES],
    ),
    "erasure": (
        "BOS masks and deletes beneficiaries, until no file and no topic has their values: 4 minutes",
        "tests.system.stack.erasure_test",
        [BINARIES, TOOL],
    ),
    "network": (
        "30 cut networks, frozen instances and dead brokers while a cluster takes writes: 15 minutes",
        "tests.system.cluster.faults_test",
        [BENEFICIARY, CLUSTER / "journal_witness", "--rounds", 6],
    ),
    "links": (
        "20 seeds that cut single links of a cluster in one direction, and time the failover: 20 minutes",
        "tests.system.cluster.faults_test",
        [BENEFICIARY, CLUSTER / "journal_witness", "--link-seeds", 20],
    ),
    "upgrade": (
        "a rolling upgrade of a cluster from the release in --old_build, without a failed request: 2 minutes",
        "tests.system.cluster.upgrade_test",
        [RELEASE],
    ),
    "alerts": (
        "the Helm chart's alerts in a real Prometheus, under each fault of an accounts cluster: 10 minutes",
        "tests.repo.packaging.alerts_under_faults",
        [ACCOUNTS, TOOL],
    ),
    "queries": (
        "40 kills of a query service while changes come: 2 minutes",
        "tests.system.beneficiary-query.kill_test",
        [BENEFICIARY, DUMP_TABLES, "--kills", 40, "--commands", 10000],
    ),
    "subscriptions": (
        "20 kills of subscribers and of their service or cluster, and a million unread events: 4 minutes",
        "tests.system.subscriptions",
        ["kill_test", "cluster_test", "resources_test", "--service", SUBSCRIBED_PARCELS, "--tool", TOOL,
         "--kills", 20, "--events", 1_000_000],
    ),
    "transfers": (
        "100 kills of the example transfers while a million transfers move money: up to two hours",
        "tests.system.transfers.kill_test",
        [TRANSFERS, WITNESS, "--kills", 100],
    ),
    "resizing": (
        "money is conserved while a cluster grows from three to six instances and shrinks again, ten times with kills",
        "tests.system.transfers.resizing_test",
        [TRANSFERS, WITNESS, "instances", "--rounds", 10],
    ),
    "accounts": (
        "50 kills of the example accounts while 1,000 accounts go through sagas with a failing partner: 1 minute",
        "tests.system.accounts.kill_test",
        [ACCOUNTS, "--accounts", 1000, "--kills", 50],
    ),
    "overload": (
        "three times the capacity of the example accounts, under limits of 1,024 files and 1 GiB: 2 minutes",
        "tests.system.overload",
        [ACCOUNTS],
    ),
    "archive": (
        "20 kills of the archive while 100,000 events arrive, and the rate of a replay: 2 minutes",
        "tests.system.archive",
        [BINARIES.parent / "archive" / "daybook-archive", TOOL, "--long"],
    ),
    "mongo": (
        "40 killed and frozen sidecars and servers while documents change in MongoDB, and random versions: 9 minutes",
        "tests.system.mongo_outbox",
        ["--long"],
    ),
    "consolidation": (
        "20 kills while two live BOS databases are merged, and the repair of a TRUNCATE: 5 minutes",
        "tests.system.consolidation",
        [MERGER, TOOL, "--long"],
    ),
    "applications": (
        "two live copies of a Django shop and of a forum are merged, and compared through their ORM: 6 minutes",
        "tests.system.consolidation",
        [MERGER, TOOL, "--applications"],
    ),
    "destination": (
        "changes in 20 random orders, with kills, into the destination of a consolidation: 4 minutes",
        "tests.system.consolidation.apply",
        [MERGER, "--long"],
    ),
    "lake": (
        "killed and frozen writers of a data lake, in a folder and on S3: 8 minutes",
        "tests.system.lake",
        ["--long"],
    ),
    "backups": (
        "lost machines, a hanging bucket, 20 restore times and 20 killed followers, with SeaweedFS: 6 minutes",
        "tests.system.backups",
        ["--long"],
    ),
    "health": (
        "every fault of every part, and what alerts, /readyz and the switch say of it: 15 minutes",
        "tests.system.stack.health_test",
        [BINARIES, "--all"],
    ),
    "debian13": (
        "the README's commands in a fresh Debian 13, and data moved between RocksDB versions; needs root: 1 hour",
        "tests.repo.house.fresh_clone",
        ["debian13", BENEFICIARY],
    ),
    "conda": (
        "the same as an ordinary user who has only micromamba, in a system without a compiler; needs root: 1 hour",
        "tests.repo.house.fresh_clone",
        ["conda", BENEFICIARY],
    ),
    "images": (
        "a new project from the release's packages, in its dev container and as an image; needs root: 30 minutes",
        "tests.repo.packaging.images_test",
        [],
    ),
    "arm64": (
        "the store's tests and the payee example, cross-compiled and run under qemu, on data from x86: 30 minutes",
        "tests.repo.house.arm64",
        [RELEASE / "examples" / "payee" / "payee"],
    ),
    "connector": (
        "150 restarts and 20 kills of the connector inside a backlog, without a lost change: 10 minutes",
        "tests.system.stack.connector_restarts",
        [BINARIES],
    ),
    "two-writers": (
        "changes in BOS and in Daybook at the same time, with kills, and clients that move between them: 1 hour",
        "tests.system.stack.two_writers",
        [BINARIES],
    ),
    "soak": (
        "changes in two BOS, with every fault that a deployment can have: 1 hour",
        "tests.system.stack.soak",
        [],
    ),
}


# The options that only some of them take.
OPTIONS = {"transfers": ("transfers",), "minutes": ("two-writers", "soak"), "partitions": ("failover",),
           "instances": ("accounts", "erasure"), "steps": ("debian13", "conda", "images"),
           "old_build": ("upgrade",)}
NEED_ROOT = ("debian13", "conda", "images")


def run(name: str, seed: int, options: dict[str, object]) -> bool:
    _, module, arguments = RUNS[name]
    again = ["--seed", str(seed)]
    for option, value in options.items():
        if value is not None and name in OPTIONS[option]:
            again += [f"--{option}", str(value)]
    command = [sys.executable, "-m", module, *map(str, arguments), *again]
    print(f"\n=== {name}, seed {seed}. Again by hand: ./dev test --long {name} {' '.join(again)}", flush=True)
    begin = time.monotonic()
    code = subprocess.run(command, cwd=ROOT, check=False).returncode
    print(f"=== {name}: {'passed' if code == 0 else 'FAILED'} after {time.monotonic() - begin:.0f} s", flush=True)
    return code == 0


def main(given: Sequence[str]) -> int:
    described = "\n".join(f"  {name:13} {about}" for name, (about, _, _) in RUNS.items())
    parser = argparse.ArgumentParser(
        prog="./dev test --long",
        description=f"Runs the long tests, one after the other:\n\n{described}",
        formatter_class=argparse.RawDescriptionHelpFormatter,
    )
    parser.add_argument("name", nargs="*", help="only these (default: all)")
    parser.add_argument("--seed", type=int, help="the seed that an earlier run printed (default: a random one)")
    parser.add_argument("--transfers", type=int, default=1_000_000, help="of that run (default: a million)")
    parser.add_argument("--minutes", type=float, help="of two-writers and soak (default: 60)")
    parser.add_argument("--partitions", type=int, help="of the log in failover (default: 6)")
    parser.add_argument("--instances", type=int, choices=(1, 3), help="of accounts and erasure; 3 runs a cluster")
    parser.add_argument("--steps", help="of debian13 and conda (default: clone,run,data,test,git,installed), or of "
                                        "images (default: release,devcontainer,project,beneficiary)")
    parser.add_argument("--old_build", help="of upgrade: the build directory of an earlier release")
    parser.add_argument("--list", action="store_true", help="print the names of the chosen runs, and run none")
    arguments = parser.parse_args(given)
    unknown = [name for name in arguments.name if name not in RUNS]
    if unknown:
        parser.error(f"there is no long run {unknown[0]!r}: choose from {', '.join(RUNS)}")
    names = arguments.name or list(RUNS)
    for name in NEED_ROOT:
        if name in names and os.geteuid() != 0:
            if arguments.name:
                parser.error(f"{name} needs root, for debootstrap and chroot: run it with sudo")
            print(f"{name} is skipped, because it needs root", file=sys.stderr)
            names.remove(name)
    if "upgrade" in names and not arguments.old_build:
        if arguments.name:
            parser.error("upgrade needs --old_build, a directory in which an earlier release has built accounts")
        print("upgrade is skipped, because it needs --old_build", file=sys.stderr)
        names.remove("upgrade")
    if arguments.list:
        print(*names)
        return 0
    seed = random.SystemRandom().randrange(1 << 31) if arguments.seed is None else arguments.seed
    options = {name: getattr(arguments, name) for name in OPTIONS}
    failed = [name for name in names if not run(name, seed, options)]
    print(f"\nfailed: {', '.join(failed)}" if failed else "\nall passed")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
