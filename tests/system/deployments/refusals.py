"""What happens when a command is too large, and when the brokers refuse a record or a batch."""

import json
import uuid
from typing import Any

from stack import web
from tests.data_fault import data_fault
from tests.system.deployments.deployment import FIRST_RELEASE, Deployment
from tests.system.deployments.scenario import check, rights, wait_until
from tests.system.deployments.topics import EVENTS

LIMIT = "max.message.bytes"


def write(member: str, size: int) -> dict[str, Any]:
    """Signs a member up, or with a size, gives a card with a number of that length."""
    headers = {"Idempotency-Key": uuid.uuid4().hex}
    if size:
        return {"method": "POST", "path": f"/members/{member}:recordCard", "headers": headers,
                "body": {"number": "1" * size}}
    return {"method": "PUT", "path": f"/members/{member}", "headers": headers,
            "body": {"client_id": "c0", "email": f"{member}@example.org"}}


class Refusals:
    def __init__(self, deployment: Deployment) -> None:
        assert deployment.topics
        self.deployment, self.topics = deployment, deployment.topics
        self.stored: list[str] = []

    def run(self) -> None:
        self.deployment.start()
        self.largest_command_is_published()
        self.refused_record_holds_later_ones(LIMIT, 20_000, "--add-config max.message.bytes=1048588", 1_048_588)
        if len(self.deployment.instances) == 1:  # this setting would also refuse the brokers' own transaction markers
            self.refused_record_holds_later_ones("message.timestamp.before.max.ms", 0, "Correct the clock", None)
        self.refused_batch_is_split()
        self.deployment.stop()

    def largest_command_is_published(self) -> None:
        self.store([0])
        refused = self.send([write("m0", 900_000)])[0]
        check.assertEqual(refused["status"], 400)
        check.assertIn("the limit is 900000", json.dumps(refused))
        self.store([899_990, 0])
        self.await_all()

    def refused_record_holds_later_ones(self, setting: str, wrong: int, advice: str, right: int | None) -> None:
        self.topics.configure(EVENTS, setting, wrong)

        def is_refused() -> bool:  # the leader applies a setting a moment after it reports it
            self.store([0, 30_000, 0, 0, 0])
            return advice in self.complaints()

        wait_until(is_refused, f"/readyz says {advice}")
        for instance in self.deployment.instances:
            instance.service.kill()
        for instance in self.deployment.instances:
            instance.start(FIRST_RELEASE)
        wait_until(lambda: self.published() == self.stored or advice in self.complaints(), "it is refused again")
        self.published()
        self.topics.configure(EVENTS, setting, right)
        self.await_all()

    def refused_batch_is_split(self) -> None:
        self.topics.configure(EVENTS, LIMIT, 20_000)
        for _ in range(3):
            self.store([0] * 500)
        self.await_all()

    def send(self, requests: list[dict[str, Any]]) -> Any:
        url = f"http://{self.deployment.instances[0].http}/operations:batch"
        responses: list[Any] = []

        def has_results() -> bool:
            written = web.ask(url, "POST", {"requests": requests}, 60, rights())
            responses[:] = json.loads(written.body)["responses"] if written.status == 200 else []
            return bool(responses) and all(response["status"] < 500 for response in responses)

        wait_until(has_results, "a batch has results")
        return responses

    def store(self, sizes: list[int]) -> None:
        members = ["m0" if size else f"m{len(self.stored) + number}" for number, size in enumerate(sizes)]
        responses = self.send([write(member, size) for member, size in zip(members, sizes, strict=True)])
        check.assertEqual({response["status"] for response in responses}, {202})
        self.stored += [f"member/{member}" for member in members]

    def complaints(self) -> str:
        return "".join(str(web.ask(f"http://{instance.admin}/readyz?verbose").body)
                       for instance in self.deployment.instances)

    def published(self) -> list[str]:
        subjects = [subject for subject, _ in self.topics.read_events()]
        check.assertEqual(subjects, self.stored[:len(subjects)], data_fault("the topic has a gap or a repeat"))
        return subjects

    def await_all(self) -> None:
        wait_until(lambda: self.published() == self.stored, "every event is on its topic")
        self.deployment.wait_until_ready()
