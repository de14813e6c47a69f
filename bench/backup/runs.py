"""Runs a service with a continuous backup under load, and restores it."""

import contextlib
import json
import os
import pathlib
import resource
import subprocess
import time
from typing import Any
from unittest import mock

from bench.counts.service import Service
from bench.counts.workloads import WIDTH
from bench.harness.processor import Meter
from bench.harness.services import metric
from bench.harness.worker import Worker
from stack import s3
from stack.base import HOST, Problem, say, wait_until
from stack.process import memory_bytes

REPOSITORY = "rclone:vault:notes"
PARTS = 6  # of the run, each with its own maximum of lag and memory
STEPS_PER_SAMPLE = 4
PATIENCE_SECONDS = 120


def lag_of(service: Service) -> float:
    lag = metric(service.admin, "backup_lag_seconds")
    if lag is None:
        raise Problem("the service does not respond")
    return lag


def await_backup(service: Service, follower: Worker) -> None:
    if not wait_until(lambda: lag_of(service) == 0, PATIENCE_SECONDS, step=0.2):
        raise Problem("the backup does not catch up:", follower.log.read_text("utf-8")[-2000:])


def send_paced(service: Service, baseline: Service, follower: Worker, rate: int, seconds: int) -> dict[str, Any]:
    pids = {"service": service.pid, "baseline": baseline.pid, "follower": follower.pid}
    meters = {name: Meter({pid}) for name, pid in pids.items()}
    steps = rate * seconds // WIDTH
    parts: list[dict[str, float]] = [{} for _ in range(PARTS)]
    began = time.monotonic()
    for step in range(steps):
        time.sleep(max(0.0, began + step * WIDTH / rate - time.monotonic()))
        for one in (service, baseline):
            one.client.run(one.workload.step())
        if step % STEPS_PER_SAMPLE == 0:
            sample = {"second": time.monotonic() - began, "lag_seconds": lag_of(service),
                      **{name: memory_bytes(pid) for name, pid in pids.items()}}
            part = parts[step * PARTS // steps]
            part.update({name: max(value, part.get(name, 0)) for name, value in sample.items()})
    commands = steps * WIDTH
    return {"commands": commands, "per_second": commands / (time.monotonic() - began),
            "parts": [part for part in parts if part],
            "cpu_us": {name: 1e6 * meter.lap() / commands for name, meter in meters.items()}}


def restore(tool: pathlib.Path, into: pathlib.Path, commands: int) -> dict[str, float]:
    """The CPU time includes rclone's."""
    before = resource.getrusage(resource.RUSAGE_CHILDREN)
    done = subprocess.run([tool, "restore", REPOSITORY, into, "--json"], stdout=subprocess.PIPE, check=True)
    after = resource.getrusage(resource.RUSAGE_CHILDREN)
    events = sum(log["position"] for log in json.loads(done.stdout)["logs"])
    if events != commands:
        raise Problem(f"{events} events were restored after {commands} commands")
    return {"events": events, "cpu_seconds": after.ru_utime + after.ru_stime - before.ru_utime - before.ru_stime}


def measure(build: pathlib.Path, scratch: pathlib.Path, rate: int, seconds: int) -> dict[str, Any]:
    tool = (build / "framework/daybook/tool/daybook").resolve()
    with contextlib.ExitStack() as stack:
        server = s3.SeaweedFs(scratch / "s3")
        stack.callback(server.remove)
        server.start()
        (scratch / "rclone.conf").write_text(s3.rclone_settings(server.url, "benchmark"), "utf-8")
        stack.enter_context(mock.patch.dict(os.environ, s3.rclone_environment(scratch / "rclone.conf"), clear=True))
        service = Service("command --continuous_backup", build, scratch / "service")
        baseline = Service("command", build, scratch / "baseline")
        for one in (service, baseline):
            one.folder.mkdir()
            stack.enter_context(one.running())
            stack.callback(one.client.close)
        follower = stack.enter_context(Worker(
            [tool, "backup", f"{HOST}:{service.admin}", REPOSITORY, "--init", "--follow"], scratch / "follower.log"))
        await_backup(service, follower)
        say(f"sending {rate:,} commands per second for {seconds} s")
        result = send_paced(service, baseline, follower, rate, seconds)
        await_backup(service, follower)
        small = restore(tool, scratch / "small", result["commands"])
        say("sending nine times as many at full speed")
        for _ in range(9 * result["commands"] // WIDTH):
            service.client.run(service.workload.step())
        await_backup(service, follower)
        return result | {"restores": [small, restore(tool, scratch / "large", 10 * result["commands"])]}
