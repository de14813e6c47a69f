"""Three instances of the real program screen beneficiaries together. Again and again, kill -9 ends the one that has
just asked the provider, while clients register more.

In the end each beneficiary is screened, once: it has the version of one that nobody disturbed. Each deadline fired
once. All questions about one beneficiary had the same idempotency key.

    cluster_screening_test.py BINARY [--kills 3] [--seed N]
"""

import argparse
import base64
import contextlib
import http.client
import json
import random
import tempfile
import threading
import time
import unittest
from collections.abc import Callable
from typing import Any

from stack.kafka_cluster import Cluster
from tests.data_fault import data_fault
from tests.system.beneficiary.grpc_calls import field, grpc_status
from tests.system.beneficiary.screening_provider import Provider
from tests.system.service import Service, wait_for

TARGET = "/v1/clients/EBPCLI000042/beneficiaries"
QUESTIONS = {"Acme": 1, "Later": 2}  # the provider fails at the first question about "Later"
INSTANCES = 3
REGISTERED_PER_KILL = 24


def screened(instance: Callable[[], Service], beneficiary: str, seconds: float = 120) -> dict[str, Any]:
    """The beneficiary, once it is screened. `instance` chooses the service for each request."""
    end = time.monotonic() + seconds
    while True:
        status, _, body = instance().request("GET", f"/v1/beneficiaries/{beneficiary}")
        shown: dict[str, Any] = json.loads(body)
        if status == 200 and shown["screening"]["status"] == "clear":
            return shown
        assert time.monotonic() < end, data_fault(f"{beneficiary} is not screened after {seconds} s: {body!r}")
        threading.Event().wait(0.02)


class Instances:
    """The services, of which one may be dead."""

    def __init__(self, binary: str, directory: str, flags: list[str], rng: random.Random) -> None:
        self.binary, self.directory, self.flags, self.rng = binary, directory, flags, rng
        self.lock = threading.Lock()
        self.services: dict[int, Service] = {}
        for number in range(INSTANCES):
            self.start(number)

    def start(self, number: int) -> None:
        service = Service(self.binary, f"{self.directory}/instance-{number}", *self.flags)
        with self.lock:
            self.services[number] = service

    def kill(self, number: int) -> None:
        with self.lock:
            victim = self.services.pop(number)
        victim.kill()

    def any(self) -> Service:
        with self.lock:
            return self.rng.choice(list(self.services.values()))

    def owner_of(self, partition: int) -> int | None:
        with self.lock:
            services = dict(self.services)
        for number, service in services.items():
            shown = json.loads(service.request("GET", "/cluster", edge="admin")[2])
            if shown["partitions"][partition]["here"]:
                return number
        return None

    def end(self) -> None:
        for service in self.services.values():
            service.__exit__()


class Beneficiaries:
    def __init__(self, instances: Instances) -> None:
        self.instances = instances
        self.names: dict[str, str] = {}  # by id
        self.partitions: dict[str, int] = {}

    def register(self, name: str, key: str) -> str:
        """Sends one registration until it is answered, to any instance."""
        body = json.dumps({"name": name, "type": "business"})
        headers = {"Idempotency-Key": key, "Content-Type": "application/json"}
        end = time.monotonic() + 120
        while True:
            with contextlib.suppress(OSError, http.client.HTTPException):  # killed: another one has its partitions soon
                status, answered, text = self.instances.any().request("POST", TARGET, headers, body, timeout=90)
                assert status == 202, f"{status} {text!r}"
                break
            assert time.monotonic() < end, "no instance answers"
            threading.Event().wait(0.02)
        beneficiary = str(json.loads(text)["resource"]).rsplit("/", 1)[1]
        token = base64.urlsafe_b64decode(answered["Consistency-Token"] + "==").split(b":")
        self.partitions[beneficiary] = int(token[2])  # that of the process, too: it has the same key
        self.names[beneficiary] = name
        return beneficiary

    def register_some(self, kill: int) -> None:
        for count in range(REGISTERED_PER_KILL):
            self.register(list(QUESTIONS)[count % len(QUESTIONS)], f"r{kill}-{count}")


def check_operations(instances: Instances) -> None:
    """With the write's token, no replica denies an acknowledged operation."""
    body = json.dumps({"name": "Acme", "type": "business"})
    for count in range(60):
        headers = {"Idempotency-Key": f"operation-{count}", "Content-Type": "application/json"}
        _, answered, _ = instances.any().request("POST", TARGET, headers, body, timeout=90)
        token = {"Consistency-Token": answered["Consistency-Token"]}
        status, _, text = instances.any().request("GET", answered["Operation-Location"], token)
        assert status in (200, 503), data_fault(f"an acknowledged operation gives {status} {text!r}")
        _, answered, text = instances.any().request("POST", TARGET, {"Idempotency-Key": f"rpc-{count}"}, body)
        request = field(1, json.loads(text)["id"]) + field(2, answered["Consistency-Token"])
        status = grpc_status(instances.any(), "BeneficiaryQueries/GetOperation", request)
        assert status in (0, 14), data_fault(f"an acknowledged operation gives the gRPC status {status}")


def check_instance_without_provider(instances: Instances) -> None:
    """It would leave changed names unscreened in the partitions that it leads, so it needs --cluster_retired."""
    flags = [flag for flag in instances.flags if not flag.startswith("--screening_url")]
    unaccepted = list(flags)
    flags.append("--accept_schema_changes=screening")  # it copies the to-do list of a peer
    with Service(instances.binary, f"{instances.directory}/without-provider", *flags, until=Service.SERVING) as service:
        service.wait_unready("--cluster_retired=screening")
        service.wait_line("a process manager that has run on this log is disabled")
        service.wait_line("lacks the process manager screening")
        for number in range(INSTANCES):
            assert instances.services.pop(number).stop(60) == 0
        shown = json.loads(service.request("GET", "/cluster", edge="admin")[2])
        assert not any(one["here"] for one in shown["partitions"]) and "--cluster_retired" in shown["summary"], shown
    with unittest.TestCase().assertRaisesRegex(RuntimeError, "the settings disable the process manager screening"):
        Service(instances.binary, f"{instances.directory}/from-journal", *unaccepted, until=Service.SERVING)
    instances.flags = [*flags, "--cluster_retired=screening"]
    instances.start(0)
    wait_for(lambda: instances.owner_of(0) == 0, "an instance that has retired the manager leads")
    wait_for(lambda: all(instances.owner_of(number) == 0 for number in range(4)), "it leads all partitions")
    assert instances.services.pop(0).stop(60) == 0
    with Service(instances.binary, f"{instances.directory}/from-journal", *unaccepted):
        pass  # the log no longer requires the manager


def kill_who_screens(instances: Instances, beneficiaries: Beneficiaries, provider: Provider, after: int) -> int:
    """Kills the instance that has asked the provider last, once there are so many more questions."""
    with provider.lock:
        enough = len(provider.questions) + after
        assert provider.lock.wait_for(lambda: len(provider.questions) >= enough, 120), "the provider is not asked"
    while True:
        with provider.lock:
            last = str(provider.questions[-1][2]["id"])
        owner = instances.owner_of(beneficiaries.partitions[last]) if last in beneficiaries.partitions else None
        if owner is not None:
            instances.kill(owner)
            return owner


def run(binary: str, kills: int, seed: int) -> None:
    rng = random.Random(seed)
    with contextlib.ExitStack() as stack:
        directory = stack.enter_context(tempfile.TemporaryDirectory(prefix="daybook-cluster-screening-"))
        provider = stack.enter_context(Provider())
        brokers = Cluster(f"{directory}/kafka", brokers=1)
        stack.callback(brokers.end)
        brokers.start()
        flags = ["--cluster=beneficiary.journal", "--cluster_replication=1", "--partitions=4",
                 f"--kafka_brokers={brokers.bootstrap}", f"--screening_url={provider.url}", "--screening_pause=20ms",
                 "--screening_timeout=5m"]
        instances = Instances(binary, directory, flags, rng)
        stack.callback(instances.end)
        beneficiaries = Beneficiaries(instances)
        for kill in range(kills):
            writer = threading.Thread(target=beneficiaries.register_some, args=(kill,))
            writer.start()
            victim = kill_who_screens(instances, beneficiaries, provider, rng.randint(1, REGISTERED_PER_KILL // 2))
            writer.join()
            instances.start(victim)
        disturbed = dict(beneficiaries.names)
        assert len(disturbed) == kills * REGISTERED_PER_KILL, data_fault("a repeated registration made a second one")
        versions = {name: screened(instances.any, beneficiaries.register(name, f"undisturbed-{name}"))["version"]
                    for name in QUESTIONS}
        for beneficiary, name in disturbed.items():
            version = screened(instances.any, beneficiary)["version"]
            assert version == versions[name], data_fault(f"{beneficiary} has version {version}, not {versions[name]}")
            keys = [question[0] for question in provider.about(beneficiary)]
            assert len(keys) >= QUESTIONS[name] and len(set(keys)) == 1, data_fault(f"{beneficiary}: keys {keys}")
        print(f"{kills} kills: {len(disturbed)} beneficiaries screened, {len(provider.questions)} questions")
        check_operations(instances)
        check_instance_without_provider(instances)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("binary")
    parser.add_argument("--kills", type=int, default=3)
    parser.add_argument("--seed", type=int, default=random.SystemRandom().randrange(1 << 31))
    arguments = parser.parse_args()
    print(f"seed {arguments.seed}", flush=True)
    run(arguments.binary, arguments.kills, arguments.seed)


if __name__ == "__main__":
    main()
