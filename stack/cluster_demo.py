"""What ./dev demo --instances=3 does: clients write through every instance of the service, one instance is killed, and
the others take over its work. No request may fail."""

from __future__ import annotations

import collections
import dataclasses
import json
import random
import threading
import time
import uuid
from typing import Any

from stack import web
from stack.base import Problem, say, wait_until
from stack.daybook import Service
from stack.stack import Stack

CLIENT = "EBPCLI000001"
CLIENTS = 4  # that send at the same time
STEP_SECONDS = 3  # of requests, between the steps: long enough to see each on the page
PATIENCE_SECONDS = 60


class Traffic:
    """Clients behind a load balancer: each sends its requests to any instance. If one does not answer, they send the
    same request, with the same Idempotency-Key, to another one, and leave that instance alone until it is back."""

    def __init__(self, instances: list[Service], seed: int) -> None:
        self.created: list[str] = []
        self.failures: list[str] = []
        self.sent_again = 0
        self.longest_seconds = 0.0
        self._serving = list(instances)
        self._lock = threading.Lock()
        self._over = threading.Event()
        self._threads = [threading.Thread(target=self._run, args=(random.Random(seed + number),), daemon=True)
                         for number in range(CLIENTS)]
        for thread in self._threads:
            thread.start()

    def add(self, instance: Service) -> None:
        with self._lock:
            self._serving.append(instance)

    def stop(self) -> None:
        self._over.set()
        for thread in self._threads:
            thread.join()

    def _run(self, chance: random.Random) -> None:
        while not self._over.wait(0.01):
            begin = time.monotonic()
            name = f"Payee {uuid.UUID(int=chance.getrandbits(128))}"
            answer = self._create(name, chance)
            with self._lock:
                self.longest_seconds = max(self.longest_seconds, time.monotonic() - begin)
                if answer.status in (201, 202):  # 202: stored, and not shown within the time of Prefer
                    self.created.append(name)
                else:
                    self.failures.append(str(answer))

    def _create(self, name: str, chance: random.Random) -> web.Answer:
        headers = {"Idempotency-Key": str(uuid.UUID(int=chance.getrandbits(128))), "Prefer": "wait=30"}
        while True:
            with self._lock:
                if not self._serving:
                    return web.Answer(0, silence="no instance responds")
                instance = chance.choice(self._serving)
            answer = web.ask(f"http://{instance.address('http')}/v1/clients/{CLIENT}/beneficiaries", "POST",
                             {"name": name, "type": "business", "email_notification": False}, PATIENCE_SECONDS,
                             headers)
            if answer.status:
                return answer
            with self._lock:
                self.sent_again += 1
                if instance in self._serving:
                    self._serving.remove(instance)


def page(instance: Service) -> dict[str, Any]:
    """What its page /cluster says."""
    status, body = instance.admin("/cluster")
    if status != 200:
        return {"well": False, "summary": f"it does not respond ({status or 'silence'})", "partitions": []}
    shown: dict[str, Any] = json.loads(body)
    return shown


def owned(instance: Service) -> int:
    """How many partitions it decides."""
    return sum(one["here"] for one in page(instance)["partitions"])


def wait_until_shared(instances: list[Service]) -> None:
    """Until each of them decides partitions, together they decide all, and all say that all is well."""
    def is_so() -> bool:
        pages = [page(instance) for instance in instances]
        shares = [sum(one["here"] for one in shown["partitions"]) for shown in pages]
        return all(shown["well"] for shown in pages) and all(shares) and sum(shares) == len(pages[0]["partitions"])

    if not wait_until(is_so, PATIENCE_SECONDS, 0.02):
        said = "\n".join(f"  {one.name}: {page(one)['summary']}" for one in instances)
        raise Problem(f"the instances do not share the work:\n{said}",
                      f"See their logs: ./dev stack logs {instances[0].name}")


def names(instance: Service) -> collections.Counter[str]:
    """Of all beneficiaries that it shows."""
    found: collections.Counter[str] = collections.Counter()
    cursor: str | None = ""
    while cursor is not None:
        answer = web.ask(f"http://{instance.address('http')}/v1/clients/{CLIENT}/beneficiaries"
                         f"?limit=200&cursor={cursor}")
        if answer.status != 200:
            raise Problem(f"{instance.name} does not list its beneficiaries: {answer}")
        shown = json.loads(answer.body)
        found.update(item["name"] for item in shown["items"])
        cursor = shown["next_cursor"]
    return found


def compare(instances: list[Service], traffic: Traffic, before: collections.Counter[str]) -> None:
    """Raises unless each instance shows everything that was created, once."""
    expected = before + collections.Counter(traffic.created)
    for instance in instances:
        if not wait_until(lambda: names(instance) == expected, PATIENCE_SECONDS, 0.1):  # noqa: B023  called at once
            found = names(instance)
            raise Problem(f"{instance.name} lacks {(expected - found).total()} beneficiaries, and shows "
                          f"{(found - expected).total()} that nobody has created",
                          f"See its log: ./dev stack logs {instance.name}")


@dataclasses.dataclass(frozen=True)
class TakeOver:
    """What happened when an instance was killed."""

    killed: Service
    partitions: int
    seconds: float  # until the others decided all of its partitions


def take_over(killed: Service, others: list[Service]) -> TakeOver:
    partitions = owned(killed)
    say(f"kill -9 {killed.pid}: {killed.name} dies, which decides {partitions} partitions")
    begin = time.monotonic()
    killed.stop(clean=False)
    wait_until_shared(others)
    seconds = time.monotonic() - begin
    say(f"{' and '.join(one.name for one in others)} now lead them")
    return TakeOver(killed, partitions, seconds)


def run(stack: Stack, seed: int) -> None:
    """Prints what happened."""
    instances = [stack.find(f"beneficiary-{number}") for number in range(1, stack.cluster + 1)]
    wait_until_shared(instances)
    before = names(instances[0])
    say(f"callers write through all {len(instances)} instances. Watch it at {instances[0].about()['admin']}/cluster")
    traffic = Traffic(instances, seed)
    try:
        time.sleep(STEP_SECONDS)
        killed = instances[1]
        happened = take_over(killed, [one for one in instances if one is not killed])
        time.sleep(STEP_SECONDS)
        say(f"{killed.name} is started again")
        killed.start()
        traffic.add(killed)
        wait_until_shared(instances)
        time.sleep(STEP_SECONDS)
    finally:
        traffic.stop()
    tell(traffic, happened, len(instances))
    compare(instances, traffic, before)
    print(f"All instances show the same {len(traffic.created)} new beneficiaries, each of them once.", flush=True)


def tell(traffic: Traffic, happened: TakeOver, count: int) -> None:
    if traffic.failures:
        raise Problem(f"{len(traffic.failures)} of {len(traffic.created) + len(traffic.failures)} requests failed. The "
                      f"first one:\n  {traffic.failures[0]}", "See the instances' logs: ./dev stack logs NAME")
    name = happened.killed.name
    print(f"""
{count} instances on one log served {len(traffic.created)} requests. None failed.

{name} was killed, and {happened.seconds:.1f} s later the others were leading its {happened.partitions} partitions.
Requests that {name} left without a response, and that were retried on another instance: {traffic.sent_again}.
The longest request took {traffic.longest_seconds:.1f} s.
{name} was started again, and has a share of the partitions again.""")
