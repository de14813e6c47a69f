"""What ./dev demo --instances=3 does: BOS changes and clients write through every instance of the command side. One
instance is killed, and its partitions fail over. No request may fail, and no change may be lost."""

import collections
import concurrent.futures
import dataclasses
import functools
import json
import random
import threading
import time
import uuid
from collections.abc import Callable
from typing import Any

from stack import agreement, demo, web
from stack.base import Problem, say, wait_until
from stack.daybook import Service
from stack.stack import Stack

CLIENTS = 4  # that send at the same time
STEP_SECONDS = 3  # of requests, between the steps: long enough to see each on the page
PATIENCE_SECONDS = 120
PAUSE_SECONDS = 0.4  # between a client's requests: BOS must keep up with their write-backs
BOS_RATE = 10  # transactions per second
BOS_SECONDS = 15
BOS_OPERATIONS = "create,edit_address,add_account,edit_emails"  # these leave the new beneficiaries' names alone


class Traffic:
    """Clients behind a load balancer: each sends its requests to any instance. If one does not answer, they send the
    same request, with the same Idempotency-Key, to another one, and leave that instance alone until it is back."""

    def __init__(self, instances: list[Service], client: str, seed: int) -> None:
        self.client = client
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
        while not self._over.wait(chance.uniform(0, 2 * PAUSE_SECONDS)):
            begin = time.monotonic()
            name = f"Payee {uuid.uuid4()}"  # not seeded: the demo can run again on the same data
            answer = self._create(name, chance)
            with self._lock:
                self.longest_seconds = max(self.longest_seconds, time.monotonic() - begin)
                if answer.status in (201, 202):  # 202: stored, and not shown within the time of Prefer
                    self.created.append(name)
                else:
                    self.failures.append(str(answer))

    def _create(self, name: str, chance: random.Random) -> web.Answer:
        headers = {"Idempotency-Key": str(uuid.uuid4()), "Prefer": "wait=30"}
        while True:
            with self._lock:
                if not self._serving:
                    return web.Answer(0, silence="no instance responds")
                instance = chance.choice(self._serving)
            answer = web.ask(f"http://{instance.address('http')}/v1/clients/{self.client}/beneficiaries", "POST",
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
    """Waits until the partitions are spread over all of these instances, and each reports a healthy cluster."""
    def is_so() -> bool:
        pages = [page(instance) for instance in instances]
        shares = [sum(one["here"] for one in shown["partitions"]) for shown in pages]
        count = len(pages[0]["partitions"])
        is_spread = sum(map(bool, shares)) == min(count, len(instances))
        return all(shown["well"] for shown in pages) and is_spread and sum(shares) == count

    if not wait_until(is_so, PATIENCE_SECONDS, 0.1):
        said = "\n".join(f"  {one.name}: {page(one)['summary']}" for one in instances)
        raise Problem(f"the instances do not share the work:\n{said}",
                      f"See their logs: ./dev stack logs {instances[0].name}")


def names(instance: Service, client: str) -> collections.Counter[str]:
    """Of all beneficiaries that it shows."""
    found: collections.Counter[str] = collections.Counter()
    cursor: str | None = ""
    while cursor is not None:
        answer = web.ask(f"http://{instance.address('http')}/v1/clients/{client}/beneficiaries"
                         f"?limit=200&cursor={cursor}")
        if answer.status != 200:
            raise Problem(f"{instance.name} does not list its beneficiaries: {answer}")
        shown = json.loads(answer.body)
        found.update(item["name"] for item in shown["items"])
        cursor = shown["next_cursor"]
    return found


def compare(stack: Stack, traffic: Traffic) -> None:
    """Raises unless every side has each new beneficiary once, and Daybook has BOS's changes."""
    def check(side: str, read: Callable[[], collections.Counter[str]]) -> None:
        def wrong() -> dict[str, int]:
            found = read()
            return {name: found[name] for name in traffic.created if found[name] != 1}

        if not wait_until(lambda: not wrong(), PATIENCE_SECONDS, 0.2):
            raise Problem(f"{side} does not have these beneficiaries exactly once: {wrong()}",
                          f"See its log: ./dev stack logs {side}")

    bos = stack.bos[0]
    check(bos.name, lambda: collections.Counter(
        stack.postgres.sql("SELECT name FROM beneficiaries_beneficiary", bos.database).splitlines()))
    check("subscriber", lambda: collections.Counter(
        event["data"]["details"]["name"] for event in stack.find("subscriber").events()
        if event["type"].endswith(".BeneficiaryRegistered")))
    for service in (*stack.command_side, stack.find("beneficiary-query")):
        check(service.name, functools.partial(names, service, traffic.client))
        agreement.wait_for(bos.url, service.about()["http"], demo.some(demo.clients_of(stack)), stack.check)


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


def kill_and_restart(instances: list[Service], traffic: Traffic) -> TakeOver:
    time.sleep(STEP_SECONDS)
    killed = max(reversed(instances), key=owned)  # the first instance serves the page that the user watches
    happened = take_over(killed, [one for one in instances if one is not killed])
    time.sleep(STEP_SECONDS)
    say(f"{killed.name} is started again")
    killed.start()
    traffic.add(killed)
    wait_until_shared(instances)
    return happened


def run(stack: Stack, seed: int) -> None:
    """Prints what happened."""
    instances = stack.command_side
    wait_until_shared(instances)
    say(f"BOS changes, and callers write through all {len(instances)} instances. Watch it at "
        f"{instances[0].about()['admin']}/cluster")
    traffic = Traffic(instances, demo.clients_of(stack)[0], seed)
    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        changes = pool.submit(stack.bos[0].change, BOS_RATE * BOS_SECONDS, BOS_RATE, seed, only=BOS_OPERATIONS)
        try:
            happened = kill_and_restart(instances, traffic)
            committed = changes.result()["committed"]
        finally:
            traffic.stop()
    tell(traffic, happened, len(instances))
    compare(stack, traffic)
    print(f"BOS, all instances, the query service and the subscriber have each of the {len(traffic.created)} new "
          f"beneficiaries once.\nBOS committed {committed} transactions meanwhile, and Daybook shows the same as BOS.",
          flush=True)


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
