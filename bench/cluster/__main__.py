"""The command line behind ./dev bench cluster."""

import argparse
import contextlib
import pathlib
import sys
import tempfile

from bench.cluster import report
from bench.cluster.sides import Daybook, Side, Streams
from bench.harness import command_line, page
from bench.harness.idle import await_idle
from stack.base import RELEASE, ROOT, say
from stack.kafka_cluster import Cluster

DESCRIPTION = """Compares two instances of a service that share one log with two exactly-once Kafka Streams instances on
the same brokers. Measures command latency, throughput at full load, failover time when an instance is killed, and the
time to the first response after a restart with many keys. A run needs 20 GB of disk and about ten minutes, mostly to
store five million keys on each side. Keep the machine otherwise idle."""

SIDES: dict[str, type[Side]] = {side.name: side for side in (Daybook, Streams)}


def parser() -> argparse.ArgumentParser:
    made = argparse.ArgumentParser(prog="./dev bench cluster", description=DESCRIPTION)
    made.add_argument("--brokers", type=int, default=1, help="number of replicating brokers (default: 1)")
    made.add_argument("--rounds", type=int, default=3, help="latency and throughput rounds (default: 3)")
    made.add_argument("--seconds", type=float, default=3, help="seconds per measurement (default: 3)")
    made.add_argument("--warm-up", type=command_line.positive(float), default=90,
                      help="seconds of commands before measuring, for the broker's JIT compiler (default: 90)")
    made.add_argument("--rate", type=int, default=1000, help="commands per second for latency (default: 1000)")
    made.add_argument("--in-flight", type=int, default=16384, help="commands in flight at full load (default: 16384)")
    made.add_argument("--keys", type=int, default=5_000_000, help="keys stored before restart (default: 5 million)")
    made.add_argument("--session-ms", type=int, default=500,
                      help="session timeout in milliseconds, for both sides (default: 500)")
    made.add_argument("--only", choices=SIDES, help="measure only this side")
    made.add_argument("--build", type=pathlib.Path, default=RELEASE, help=argparse.SUPPRESS)
    return made


def measure(side: Side, given: argparse.Namespace) -> dict[str, list[float]]:
    say(f"{side.label}: starting two instances")
    side.start()
    # Caches and compilers are warm then. A broker that has just started needs longest for single commands.
    side.load(given.in_flight, given.seconds)
    side.rate(given.rate, given.warm_up)
    say(f"{side.label}: measuring")
    found: dict[str, list[float]] = {name: [] for name in report.MEASURES}
    for _ in range(given.rounds):
        await_idle()
        told = side.rate(given.rate, given.seconds)
        found["p50_us"].append(told["p50_us"])
        found["p99_us"].append(told["p99_us"])
        await_idle()
        found["per_second"].append(side.load(given.in_flight, given.seconds))
    await_idle()
    found["failover_us"].append(side.fail_over(given.rate) * 1e3)
    say(f"{side.label}: storing {given.keys:,} keys")
    side.fill(given.keys)
    found["restart_us"].append(side.restart() * 1e6)
    return found


def run(given: argparse.Namespace) -> None:
    Daybook.program = given.build / "bench" / "cluster_instance"
    chosen = [SIDES[given.only]] if given.only else list(SIDES.values())
    rounds = {}
    (ROOT / "build").mkdir(exist_ok=True)
    with contextlib.ExitStack() as stack:
        scratch = pathlib.Path(
            stack.enter_context(tempfile.TemporaryDirectory(prefix="bench-cluster-", dir=ROOT / "build")))
        brokers = Cluster(scratch / "kafka", given.brokers, session_ms=30000, heap_mb=1024)
        stack.callback(brokers.end)
        brokers.start()
        for side in chosen:
            with contextlib.ExitStack() as processes:
                rounds[side.name] = measure(side(brokers, scratch, given.session_ms, processes), given)
    result = {"machine": page.machine(), "brokers": given.brokers, "session_ms": given.session_ms,
              **report.make({side.name: side.label for side in chosen}, rounds, given.rate, given.keys)}
    command_line.write(given.build, "bench-cluster", result, report.text_of(result), report.page_of(result))


if __name__ == "__main__":
    arguments = parser().parse_args()
    sys.exit(command_line.call(lambda: run(arguments)))
