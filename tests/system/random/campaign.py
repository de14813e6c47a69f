"""Runs many plans in worker processes, shrinks those that fail, and sums up what they have covered."""

import collections
import concurrent.futures
import dataclasses
import functools
import multiprocessing.util
import pathlib
import shlex
import shutil
import tempfile
import time
from collections.abc import Iterator

from tests.data_fault import data_fault
from tests.system.random.plan import Plan, pairs_of, possible_pairs
from tests.system.random.report import KNOWN_FAILURES
from tests.system.random.run import Result, run
from tests.system.random.servers import Servers
from tests.system.random.shrink import shrink

INCONCLUSIVE = 77  # CTest reports it as skipped


@dataclasses.dataclass(frozen=True)
class Options:
    results: pathlib.Path
    jobs: int
    brokers: int
    shrink_s: float


@functools.cache
def servers_of_worker(brokers: int) -> Servers:
    folder = pathlib.Path(tempfile.mkdtemp(prefix="daybook-random-servers-"))
    servers = Servers(folder, brokers)
    servers.callback(shutil.rmtree, folder)
    multiprocessing.util.Finalize(None, servers.close, exitpriority=0)  # workers do not run atexit handlers
    return servers


def next_step(folder: pathlib.Path, options: Options) -> str:
    arguments = [str(folder / "plan.json"), *[f"--brokers={options.brokers}"] * (options.brokers > 1)]
    return f"    See {folder}/timeline.txt. To repeat it: ./dev test --random {shlex.join(arguments)}"


def run_one(name: str, plan: Plan, options: Options) -> Result:
    folder = options.results / name
    print(f"{name}: {plan}", flush=True)
    result = run(plan, servers_of_worker(options.brokers), folder)
    known = f"; known failures: {', '.join(result.known)}" if result.known else ""
    lines = [f"{name}: {result.verdict} after {result.seconds:.0f} s and {result.requests} requests{known}"]
    if others := [one for one in result.violations if not one.known_as]:
        lines += [f"    {one}" + " (the machine was starved)" * one.is_starved for one in others]
        lines.append(next_step(folder, options))
    print("\n".join(lines), flush=True)
    if result.unexpected and options.shrink_s:
        shrink_failure(result, folder, options)
    return result


def shrink_failure(failure: Result, folder: pathlib.Path, options: Options) -> None:
    deadline, symptom = time.monotonic() + options.shrink_s, failure.unexpected[0].symptom

    def still_fails(plan: Plan) -> bool:
        if time.monotonic() > deadline:
            return False
        result = run(plan, servers_of_worker(options.brokers), folder / "attempt")
        fails = any(one.symptom == symptom for one in result.unexpected)
        print(f"{folder.name}: shrinking, {'fails again' if fails else 'does not fail'}: {plan}", flush=True)
        shutil.rmtree(folder / ("shrunk" if fails else "attempt"), ignore_errors=True)
        if fails:
            (folder / "attempt").rename(folder / "shrunk")
        return fails

    smallest = shrink(failure.plan, still_fails)
    if time.monotonic() > deadline:
        print(f"{folder.name}: shrinking ran out of time. A longer --shrink may remove more", flush=True)
    if smallest == failure.plan:
        print(f"{folder.name}: no smaller plan has failed", flush=True)
    else:
        print(f"{folder.name}: smallest failing plan: {smallest}\n{next_step(folder / 'shrunk', options)}", flush=True)


def run_all(plans: Iterator[tuple[str, Plan]], options: Options) -> list[Result]:
    futures = []
    # Forked workers inherit the signal handlers and the folder for temporary files.
    with concurrent.futures.ProcessPoolExecutor(options.jobs, multiprocessing.get_context("fork")) as pool:
        for name, plan in plans:
            futures.append(pool.submit(run_one, name, plan, options))
            if len(running := [one for one in futures if not one.done()]) == options.jobs:
                concurrent.futures.wait(running, return_when=concurrent.futures.FIRST_COMPLETED)
    return [future.result() for future in futures]


def write_coverage(results: list[Result], file: pathlib.Path) -> str:
    drawn = {pair for one in results
             for pair in pairs_of(dataclasses.replace(one.plan, rounds=one.plan.rounds[:one.rounds_begun]))}
    missing = collections.defaultdict(list)
    for feature, name in sorted(possible_pairs() - drawn):
        missing[name].append(feature)
    summary = f"{len(drawn)} of {len(possible_pairs())} pairs of a feature and a fault or action were drawn."
    lines = [f"{name:18} never with {', '.join(features)}\n" for name, features in sorted(missing.items())]
    file.write_text(f"{summary}\n\n{''.join(lines)}", "utf-8")
    return f"{summary} {file} lists the others."


def summarize(results: list[Result], options: Options) -> int:
    verdicts = collections.Counter(result.verdict for result in results)
    print("\n" + ", ".join(f"{count} {verdict}" for verdict, count in verdicts.items()) + ".")
    about = {entry["name"]: entry["about"] for entry in reversed(KNOWN_FAILURES.get("failure", []))}
    for name, count in sorted(collections.Counter(name for result in results for name in result.known).items()):
        print(f"Known failure {name}, in {count} of them: {about[name]}")
    print(write_coverage(results, options.results / "coverage.txt"))
    if any(one.rule == 1 for result in results for one in result.unexpected):
        print(data_fault("a run has broken rule 1"))
    return 1 if verdicts["FAILED"] else INCONCLUSIVE if verdicts["inconclusive"] else 0
