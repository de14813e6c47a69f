"""Fills a topic with CloudEvents, and measures how fast the archive stores and indexes them, and its memory.

The baseline is a bare Kafka consumer that appends the same bytes to a file, and syncs each batch. The run needs about
1.5 kB of free disk per event. Keep the machine otherwise idle.
"""

import argparse
import contextlib
import os
import pathlib
import statistics
import subprocess
import sys
import tempfile
import time
from typing import Any

from bench.harness import command_line, page
from bench.harness.command_line import positive
from bench.harness.processor import Meter
from bench.harness.services import metric
from stack.archive import Archive
from stack.base import RELEASE, ROOT, Problem, say
from stack.kafka import Broker
from stack.process import memory_bytes

TOPIC = "quotes.events"
STEPS = 10
STALL_SECONDS = 120


def run_topic_program(broker: Broker, given: argparse.Namespace, *flags: str) -> None:
    argv = [str(RELEASE / "bench/archive_topic"), f"--brokers={broker.bootstrap}", f"--topic={TOPIC}",
            f"--events={given.events}", f"--subjects={given.subjects}", *flags]
    if subprocess.run(argv, check=False).returncode != 0:
        raise Problem("archive_topic failed.", "Its message is above.")


def measure_baseline(broker: Broker, given: argparse.Namespace, file: pathlib.Path) -> dict[str, float]:
    began = time.monotonic()
    run_topic_program(broker, given, f"--drain_to={file}")
    result = {"per_second": given.events / (time.monotonic() - began), "bytes": file.stat().st_size / given.events}
    file.unlink()
    return result


def resident_mib(archive: Archive) -> float:
    return memory_bytes(archive.pid) / 2**20


def measure_archive(archive: Archive, events: int) -> list[dict[str, float]]:
    """Returns the figures of each tenth of the events. An event counts once it is indexed."""
    archive.launch()
    meter, port = Meter({archive.pid or 0}), int(archive.admin.rpartition(":")[2])
    steps, done = [], 0
    while done < events:
        before, goal, memory = done, (done * STEPS // events + 1) * events / STEPS, []
        began = progressed = time.monotonic()
        while done < goal:
            time.sleep(0.2)
            if not archive.is_running() or time.monotonic() - progressed > STALL_SECONDS:
                raise Problem("The archive has stopped:", archive.last_words())
            if (indexed := archive.records() - int(metric(port, "projection_lag_events") or 0)) > done:
                done, progressed = indexed, time.monotonic()
            memory.append(resident_mib(archive))
        seconds = time.monotonic() - began
        steps.append({"events": done, "seconds": seconds, "per_second": (done - before) / seconds,
                      "cpu_us": 1e6 * meter.lap() / (done - before), "mib": statistics.median(memory),
                      "mib_min": min(memory), "mib_max": max(memory)})
        say(f"{done:,} archived, {steps[-1]['per_second']:,.0f} per second, {steps[-1]['mib']:,.0f} MiB")
    return steps


def measure_searches(archive: Archive) -> float:
    """Returns the median seconds of a search for a subject that was not searched before."""
    seconds = []
    for subject in {event["subject"] for event in archive.call("/archive")["events"]}:
        began = time.monotonic()
        archive.call(f"/archive?subject={subject}")
        seconds.append(time.monotonic() - began)
    return statistics.median(seconds)


def report(result: dict[str, Any]) -> None:
    steps, bare = result["steps"], result["baseline"]
    rate = steps[-1]["events"] / sum(step["seconds"] for step in steps)
    columns = {"events": "events", "per_second": "per second", "cpu_us": "CPU us", "mib": "median MiB",
               "mib_max": "peak MiB"}
    head, rows = list(columns.values()), [[page.number(step[name]) for name in columns] for step in steps]
    notes = [f"The archive stores {rate:,.0f} events per second, including its startup. That is "
             f"{rate / bare['per_second']:.2f} of the bare consumer's {bare['per_second']:,.0f}.",
             f"A record has {bare['bytes']:.0f} bytes, and takes {result['disk_bytes']:.0f} in the data directory.",
             f"A search for one of {result['subjects']:,} subjects takes {1000 * result['search_s']:.1f} ms at p50."]
    parts = [page.table(head, rows), page.items(notes)]
    if len(steps) > 1:
        chart = page.plot(steps, "events", "mib", "mib_min", "mib_max", lambda n: f"{n / 1e6:.2g}", page.number)
        parts.append(page.figure("Resident memory in MiB, by millions of events", chart))
    command_line.write(RELEASE, "bench-archive", result, page.text_table(head, rows, notes),
                       page.document("The event archive", result["machine"], "The broker shares the cores.", parts))


def run(given: argparse.Namespace) -> None:
    with contextlib.ExitStack() as stack:
        folder = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="bench-", dir=ROOT / "build")))
        broker = Broker(folder / "kafka")
        stack.callback(broker.remove)
        broker.start().ensure_topics({TOPIC: 3})
        say(f"filling the topic with {given.events:,} events")
        run_topic_program(broker, given)
        os.sync()
        say("running the bare consumer")
        baseline = measure_baseline(broker, given, folder / "baseline")
        archive = Archive(folder / "archive", kafka_brokers=broker.bootstrap, topics=TOPIC)
        stack.callback(archive.remove)
        steps, search_s = measure_archive(archive, given.events), measure_searches(archive)
        archive.stop()
        disk_bytes = sum(file.stat().st_size for file in archive.data.rglob("*")) / given.events
    report({"machine": page.machine(), "subjects": given.subjects, "baseline": baseline, "steps": steps,
            "search_s": search_s, "disk_bytes": disk_bytes})


if __name__ == "__main__":
    parser = argparse.ArgumentParser(prog="./dev bench archive", description=__doc__)
    parser.add_argument("--events", type=positive(int), default=10_000_000, help="default: 10 million")
    parser.add_argument("--subjects", type=positive(int), default=1_000_000, help="default: a million")
    arguments = parser.parse_args()
    sys.exit(command_line.call(lambda: run(arguments)))
