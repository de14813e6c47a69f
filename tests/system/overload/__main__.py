"""Overloads the accounts example under limits of 1,024 files and 1 GiB of address space.

It measures the service's capacity, and then offers three times as many writes over REST and gRPC. Meanwhile, other
callers leave connections idle and responses unread, and both partners hang. A burst of large batches ends it.

usage: python3 -m tests.system.overload build/dev/examples/accounts/accounts [--seconds N] [--seed N]
"""

import argparse
import asyncio
import json
import os
import pathlib
import random
import resource
import shlex
import socket
import tempfile
import time
from collections.abc import Awaitable, Callable

from stack.process import memory_bytes
from tests.data_fault import data_fault
from tests.system.overload.callers import BATCH, LARGEST_BATCH, Hoarders, Writers
from tests.system.overload.grpc_client import Connection
from tests.system.service import Service, wait_for

FILES, MEMORY_BYTES = 1024, 1 << 30
HOARDERS = 3000
PATIENCE_SECONDS = 5  # for probes and refusals; generous, because the load comes from the same machine


async def measure_capacity(writers: Writers) -> float:
    """Returns the writes per second of callers that wait for their responses, half of them over each protocol."""
    began = time.monotonic()

    async def write() -> None:
        while time.monotonic() < began + 4:
            assert all(await asyncio.gather(writers.over_rest(), writers.over_grpc())), "refused without overload"

    await asyncio.gather(*(write() for _ in range(16)))
    return (len(writers.rest.acknowledged) + len(writers.grpc.acknowledged)) / (time.monotonic() - began)


async def offer(start: Callable[[], Awaitable[object]], per_second: float, seconds: float) -> None:
    """Starts tasks at a fixed rate, however slowly they end."""
    began = time.monotonic()
    tasks: list[Awaitable[object]] = []
    while len(tasks) < per_second * seconds:
        await asyncio.sleep(began + len(tasks) / per_second - time.monotonic())
        due = min(time.monotonic() - began, seconds) * per_second
        tasks += [asyncio.ensure_future(start()) for _ in range(max(int(due) - len(tasks), 1))]
    assert time.monotonic() - began < seconds * 1.25 + 5, "this machine cannot offer the load"
    await asyncio.wait_for(asyncio.gather(*tasks), 120)


class Probes:
    def __init__(self, service: Service) -> None:
        self.service = service
        self.slowest_seconds = 0.0
        self.files_max = 0

    def probe(self) -> None:
        self.files_max = max(self.files_max, len(os.listdir(f"/proc/{self.service.process.pid}/fd")))
        for path, statuses in (("/livez", (200,)), ("/readyz", (200, 503))):
            began = time.monotonic()
            status, _, body = self.service.request("GET", path, edge="admin")
            assert status in statuses, f"{path} responds with {status}: {body}"
            self.slowest_seconds = max(self.slowest_seconds, time.monotonic() - began)


async def recover(writers: Writers) -> None:
    began = time.monotonic()
    while True:
        follower = await Connection.open(writers.ports["grpc"])
        works = await asyncio.gather(writers.over_rest(), writers.over_grpc(),
                                     follower.call("/daybook.v1.Events/Follow", b""))
        follower.transport.abort()
        if all(works):
            print(f"recovered after {time.monotonic() - began:.1f} s")
            return
        assert time.monotonic() < began + 120, f"REST, gRPC and subscriptions have not all recovered: {works}"
        await asyncio.sleep(0.2)


async def overload(service: Service, seconds: float, seed: int) -> set[str]:
    """Returns the emails of the acknowledged accounts."""
    writers, hoarders, probes = Writers(service.ports), Hoarders(service.ports, seed), Probes(service)
    capacity = await measure_capacity(writers)
    print(f"capacity: {capacity:.0f} writes per second", flush=True)
    batches = 3 * capacity / BATCH / 2
    await asyncio.gather(offer(writers.over_rest, batches, seconds), offer(writers.over_grpc, batches, seconds),
                         offer(hoarders.add, HOARDERS / seconds, seconds),
                         offer(lambda: asyncio.to_thread(probes.probe), 4, seconds))
    await asyncio.gather(*(writers.over_rest(LARGEST_BATCH) for _ in range(100)))
    print(f"at most {probes.files_max} files, {memory_bytes(service.process.pid, 'VmHWM') >> 20} MiB of memory and "
          f"{memory_bytes(service.process.pid, 'VmPeak') >> 20} MiB of address space; "
          f"the slowest probe took {probes.slowest_seconds:.2f} s")
    for name, tally in (("REST", writers.rest), ("gRPC", writers.grpc)):
        waits = sorted(tally.refusal_seconds) or [0]
        usual = waits[len(waits) * 99 // 100]
        print(f"{name}: {len(tally.acknowledged)} acknowledged and {tally.refused} refused, 99% within {usual:.2f} s")
        assert usual < PATIENCE_SECONDS, f"{name} refuses slowly"
    assert writers.rest.refused + writers.grpc.refused, "nothing was refused"
    assert not writers.unexpected_statuses, f"writes got the statuses {writers.unexpected_statuses}"
    assert probes.slowest_seconds < PATIENCE_SECONDS, "a probe was slow"
    assert memory_bytes(service.process.pid, "VmHWM") < MEMORY_BYTES // 2, "the service has exceeded its budget"
    assert probes.files_max < FILES - 32, "too few files were left for the stores"
    hoarders.close()
    await recover(writers)
    return writers.rest.acknowledged | writers.grpc.acknowledged


def stored_emails(service: Service) -> list[str]:
    emails: list[str] = []
    after = ""
    while True:
        status, _, body = service.request("GET", f"/events?wait=0{after}")
        assert status == 200, body
        page = json.loads(body)
        emails += [event["data"]["email"] for event in page["events"] if event["type"].endswith("AccountCreated")]
        if page["caught_up"]:
            return emails
        after = f"&after={page['cursor']}"


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("accounts", type=pathlib.Path, help="the program, from any build")
    parser.add_argument("--seconds", type=float, default=60, help="of the overload")
    parser.add_argument("--seed", type=int, default=random.SystemRandom().randrange(1 << 31))
    arguments = parser.parse_args()
    print(f"seed {arguments.seed}", flush=True)
    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
    # The partner's connections wait in its backlog for ever.
    with tempfile.TemporaryDirectory() as folder, socket.create_server(("127.0.0.1", 0), backlog=4096) as partner:
        limited = pathlib.Path(folder, "accounts")
        limited.write_text(f"#!/bin/sh\nexec prlimit --nofile={FILES} --as={MEMORY_BYTES} "
                           f'{shlex.quote(str(arguments.accounts.resolve()))} "$@"\n')
        limited.chmod(0o755)
        url = f"http://127.0.0.1:{partner.getsockname()[1]}"
        command = (limited, f"{folder}/data", f"--validator_url={url}", f"--bank_url={url}", "--open_access")
        with Service(*command) as service:
            acknowledged = asyncio.run(overload(service, arguments.seconds, arguments.seed))
            wait_for(lambda: service.request("GET", "/readyz", edge="admin")[0] == 200, "the service is ready again")
        with Service(*command) as restarted:  # the first one was killed
            stored = stored_emails(restarted)
    assert not acknowledged - set(stored), data_fault("acknowledged accounts are missing")
    assert len(stored) == len(set(stored)), data_fault("an account was created twice")
    print(f"all {len(acknowledged)} acknowledged accounts are stored")


if __name__ == "__main__":
    main()
