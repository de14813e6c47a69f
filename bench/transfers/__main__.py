"""The command line behind ./dev bench transfers."""

import argparse
import contextlib
import functools
import pathlib
import sys

from bench.harness import command_line, page
from bench.harness.command_line import positive
from bench.transfers import cluster, in_process, long_run, report, steps
from stack.base import RELEASE, Problem, say

DESCRIPTION = """Sends transfers over HTTP to the `transfers` example, whose participants respond immediately.
Each transfer has a random UUID and an incompressible packet, and the read models are on.
Runs at 1,000 and 5,000 per second, and searches for the highest sustained rate. Reports commit
latency, and the service's CPU time per transfer next to that of a relay that stores nothing.
With --kafka, it reports the CPU time of the service, the broker and the banks instead.
Keep the machine otherwise idle."""

MINUTES = 2.0
OVERHEAD_SECONDS = 6.0  # of a measurement: to start the service, to wait for the last transfers, and for the relay
SHORTEST_SECONDS = 2
KAFKA_SHORTEST_SECONDS = 5  # the transfers that are in flight at the end do not count towards the rate
KAFKA_WARM_UP_RATE = 2_000
SHARES_WARM_UPS = 4  # rounds, in which each account lends its headroom to its shares


def parser() -> argparse.ArgumentParser:
    made = argparse.ArgumentParser(prog="./dev bench transfers", description=DESCRIPTION,
                                   formatter_class=argparse.RawDescriptionHelpFormatter,
                                   epilog="\n".join(f"profile {one.name}: {one.about}" for one in steps.PROFILES))
    made.add_argument("--minutes", type=positive(float),
                      help=f"approximate total duration (default: {MINUTES:g}, or {long_run.MINUTES} with --long)")
    made.add_argument("--only", choices=[profile.name for profile in steps.PROFILES], help="run only this profile")
    made.add_argument("--rate", type=positive(int), help="measure only this number of transfers per second")
    made.add_argument("--packet-characters", type=positive(int), metavar="N",
                      help="length of each transfer's ILP packet (default: 512)")
    made.add_argument("--atomic", action="store_true", help="run the service with --atomic_transfers")
    made.add_argument("--partitions", type=positive(int), default=1,
                      help="partitions of the log of a single instance (default: 1)")
    made.add_argument("--kafka", action="store_true",
                      help="send commands and read results through a broker, instead of HTTP; starting and warming up "
                           "the broker adds a minute")
    mode = made.add_mutually_exclusive_group()
    mode.add_argument("--long", action="store_true",
                      help=f"keep one rate (default: {long_run.RATE:,}) with one profile (default: A), report each "
                           "minute and thread, and check the callbacks and the money")
    mode.add_argument("--in-process", action="store_true",
                      help="measure without HTTP: CPU time per transfer relative to one command on a cached "
                           "aggregate, and the syncs of a lone transfer; takes half a minute")
    mode.add_argument("--instances", type=positive(int), default=1,
                      help="also measure profile A on this many instances with Kafka and one partition each, doubling "
                           f"the rate from {cluster.FIRST_RATE} per second until it is not sustained")
    made.add_argument("--build", type=pathlib.Path, default=RELEASE, help=argparse.SUPPRESS)
    return made


def has_shares(given: argparse.Namespace) -> bool:
    return bool(given.atomic and max(given.partitions, given.instances) > 1)


def bench_of(given: argparse.Namespace, seconds: float,
             flags: tuple[str, ...]) -> contextlib.AbstractContextManager[steps.Bench]:
    load = (*flags, f"--warm_ups={SHARES_WARM_UPS if has_shares(given) else 1}")
    settings = (f"--atomic_transfers={str(given.atomic).lower()}", f"--partitions={given.partitions}")
    bench = steps.Bench(given.build, seconds, load, settings, given.kafka)
    return bench.with_broker(KAFKA_WARM_UP_RATE) if given.kafka else contextlib.nullcontext(bench)


def conditions_of(given: argparse.Namespace) -> dict[str, object]:
    return {"machine": page.machine(), "kafka": given.kafka, "atomic": given.atomic, "partitions": given.partitions}


def run_steps(given: argparse.Namespace, chosen: list[steps.Profile], flags: tuple[str, ...]) -> None:
    count = len(chosen) * (1 if given.rate else steps.MEASUREMENTS)
    each = round(60 * (given.minutes or MINUTES) / count - OVERHEAD_SECONDS)  # whole seconds suit the bursts
    with bench_of(given, max(each, KAFKA_SHORTEST_SECONDS if given.kafka else SHORTEST_SECONDS), flags) as bench:
        say(f"up to {count} measurements of {bench.seconds:.0f} s")
        if given.rate:
            rows = [bench.measure(profile, given.rate) for profile in chosen]
        else:
            rows = [told for profile in chosen for told in steps.steps_of(functools.partial(bench.measure, profile))]
    if given.instances > 1:
        rows += cluster.measure(bench, given.instances, given.rate)
    result = {**conditions_of(given), "seconds": bench.seconds, **report.make(rows)}
    command_line.write(given.build, "bench-transfers", result, report.text_of(result), report.page_of(result))


def run_long(given: argparse.Namespace, profile: steps.Profile, flags: tuple[str, ...]) -> None:
    with bench_of(given, 60 * (given.minutes or long_run.MINUTES), flags) as bench:
        figures = long_run.measure(bench, profile, given.rate or long_run.RATE)
    result = {**conditions_of(given), **figures}
    command_line.write(given.build, "bench-transfers-long", result, long_run.text_of(result), long_run.page_of(result))


def run_in_process(given: argparse.Namespace, flags: tuple[str, ...]) -> None:
    if given.only or given.rate:
        raise Problem("--in-process takes neither --only nor --rate: it sends as fast as the transfers finish")
    flags += (f"--atomic={str(given.atomic).lower()}", f"--log_partitions={given.partitions}")
    figures = in_process.measure(given.build, given.minutes or in_process.MINUTES, flags,
                                 SHARES_WARM_UPS if has_shares(given) else 0)
    result = {**conditions_of(given), **figures}
    command_line.write(given.build, "bench-transfers-in-process", result, in_process.text_of(result),
                       in_process.page_of(result))


def run(given: argparse.Namespace) -> None:
    chosen = [profile for profile in steps.PROFILES if given.only in (None, profile.name)]
    flags = (f"--packet_characters={given.packet_characters}",) if given.packet_characters else ()
    if given.kafka and (given.in_process or given.instances > 1):
        raise Problem("--kafka measures one instance with a broker: leave out --in-process and --instances")
    if given.partitions > 1 and given.instances > 1:
        raise Problem("--instances gives each instance one partition: leave out --partitions")
    if given.long:
        run_long(given, chosen[0], flags)
    elif given.in_process:
        run_in_process(given, flags)
    else:
        run_steps(given, chosen, flags)


if __name__ == "__main__":
    arguments = parser().parse_args()
    sys.exit(command_line.call(lambda: run(arguments)))
