"""What callers do and expect, in every deployment. Requests go to all processes in turn."""

import collections
import itertools
import json
import time
import unittest
import uuid
from collections.abc import Callable, Iterable, Iterator
from typing import Any

import daybook
import grpc

from stack import web
from tests.data_fault import data_fault
from tests.system.deployments.deployment import Deployment, Process
from tests.system.deployments.topics import TICKS
from tests.system.traces import files_with

CLIENTS = [f"c{number}" for number in range(12)]
OLD_MEMBERS = [f"{client}-ann" for client in CLIENTS]  # sign up before the upgrade
NEW_MEMBERS = [f"{client}-bob" for client in CLIENTS]
MEMBERS = sorted(OLD_MEMBERS + NEW_MEMBERS)
LAST_MONTH = 20
# They sign up before the upgrade. The second one is forgotten after a backup that is then restored.
FORGOTTEN = {"c3-ann": "Qx7vZk2WpL9e", "c4-ann": "Hj5tRb8NcY3m"}
check = unittest.TestCase()


def wait_until(condition: Callable[..., object], what: str, *arguments: object) -> None:
    deadline = time.monotonic() + 90
    while not condition(*arguments):
        assert time.monotonic() < deadline, f"timed out waiting until {what}"
        time.sleep(0.05)


def rights(clients: str = "*") -> dict[str, str]:
    return {"x-caller-identity": "test", "x-read-clients": clients, "x-write-clients": clients}


def token_of(response: web.Answer) -> dict[str, str]:
    return {"Consistency-Token": response.headers["Consistency-Token"]}


def application(member: str) -> dict[str, str]:
    client, name = member.split("-")
    return {"client_id": client, "email": f"{FORGOTTEN.get(member, name)}@example.org"}


def pay_fee(member: str, month: int) -> bytes:
    """Returns a serialized club.v1.PayFee."""
    return bytes([1 << 3 | 2, len(member), *member.encode(), 2 << 3, month])


def grouped(pairs: Iterable[tuple[str, Any]]) -> dict[str, list[Any]]:
    groups = collections.defaultdict(list)
    for key, value in pairs:
        groups[key].append(value)
    return dict(groups)


class Scenario:
    def __init__(self, deployment: Deployment) -> None:
        self.deployment = deployment
        self._turns = itertools.cycle(deployment.processes)

    def run(self) -> None:
        self.deployment.start()
        self.sign_up(OLD_MEMBERS)
        operations = [self.pay(member, 1) for member in OLD_MEMBERS]
        self.deployment.upgrade()
        check.assertEqual([self.pay(member, 1) for member in OLD_MEMBERS], operations)
        self.sign_up(NEW_MEMBERS)
        self.pay_over_grpc(NEW_MEMBERS, 1)
        for process in self.deployment.processes:
            self.check_refusals(process)
            self.check_restricted_caller(process)
            self.switch_read_model(process)
        self.pay_conditionally(2)
        self.pay_in_pairs(3)
        self.pay_in_batch(range(4, 5))
        self.order_cards()
        self.restore(5)
        self.import_payments(range(7, 12))
        self.crash()
        self.import_payments(range(10, LAST_MONTH + 1))  # the first two months are duplicates
        self.deployment.partner.is_up = True
        for process in self.deployment.processes:
            self.check_rows(process)
        self.check_gifts()
        self.sign_up(OLD_MEMBERS)  # changes nothing, and the logs now end in events of the process manager
        self.check_events()
        for process in self.deployment.instances:
            self.check_console(process)
        self.erase(*FORGOTTEN)
        self.deployment.stop()

    def request(self, expected: int, line: str, body: Any = None, headers: dict[str, str] | None = None,
                at: Process | None = None) -> web.Answer:
        """Sends a request, and retries it after 503 and 504, as the manual tells callers to."""
        process = at or next(self._turns)
        method, path = line.split()
        deadline = time.monotonic() + 60
        while True:
            response = web.ask(f"http://{process.http}{path}", method, body, 60, rights() | (headers or {}))
            if response.status not in (503, 504) or time.monotonic() > deadline:
                check.assertEqual(response.status, expected, f"{line} at {process.data_dir.name}: {response}")
                return response
            time.sleep(0.05)

    def read_everywhere(self, path: str, after: web.Answer) -> Any:
        """Returns the JSON with which every process responds to the token of a write."""
        bodies = [json.loads(self.request(200, f"GET {path}", None, token_of(after), process).body)
                  for process in self.deployment.processes]
        for body in bodies:
            body.pop("pending", None)  # an operation lists the local read models that lag behind it
            body.pop("consistency_token", None)  # a query service on topics issues tokens without the log's id
            check.assertEqual(body, bodies[0], data_fault(f"the processes disagree on {path}"))
        return bodies[0]

    def rows(self, process: Process, clients: str = "*") -> list[dict[str, Any]]:
        rows, cursor = [], ""
        while True:
            page = json.loads(self.request(200, f"GET /members?limit=7{cursor}", None, rights(clients), process).body)
            rows += page["items"]
            if not page["next_cursor"]:
                return rows
            cursor = f"&cursor={page['next_cursor']}"

    def sign_up(self, members: list[str]) -> None:
        for member in members:
            written = self.request(202, f"PUT /members/{member}", application(member))
            row = self.read_everywhere(f"/members/{member}", written)
            check.assertEqual(row["email"], application(member)["email"])

    def pay(self, member: str, month: int) -> Any:
        """Returns the operation."""
        written = self.request(202, f"POST /members/{member}:pay", {"month": month}, {"Idempotency-Key": str(month)})
        return self.read_everywhere(written.headers["Operation-Location"], written)

    def pay_over_grpc(self, members: list[str], month: int) -> None:
        metadata = tuple((rights() | {"idempotency-key": str(month), "prefer": "wait=60"}).items())

        def is_paid(process: Process, member: str) -> bool:
            with grpc.insecure_channel(process.grpc) as channel:
                call = channel.unary_unary("/club.v1.Members/Pay").future(pay_fee(member, month), metadata=metadata)
                if call.code() in (grpc.StatusCode.UNAVAILABLE, grpc.StatusCode.DEADLINE_EXCEEDED):
                    return False
                check.assertIn(application(member)["email"].encode(), call.result())
                return True

        for process, member in zip(itertools.cycle(self.deployment.processes), members):
            wait_until(is_paid, "the call succeeds", process, member)
            self.pay(member, month)  # a retry over the other protocol

    def check_refusals(self, process: Process) -> None:
        for member in MEMBERS:
            check.assertIn(b"email-taken", self.request(409, f"PUT /members/{member}2", application(member), {},
                                                        process).body)
        self.request(404, "GET /members/c0-nobody", at=process)
        self.request(404, "POST /members/c0-nobody:pay", {"month": 1}, {"Idempotency-Key": "1"}, process)
        self.request(422, "POST /members/c0-ann:pay", {"month": 99}, {"Idempotency-Key": "1"}, process)

    def check_restricted_caller(self, process: Process) -> None:
        check.assertEqual([row["id"] for row in self.rows(process, "c1")], ["c1-ann", "c1-bob"])
        self.request(202, "PUT /members/c1-ann", application("c1-ann"), rights("c1"), process)
        self.request(403, "GET /members/c2-ann", None, rights("c1"), process)
        self.request(403, "POST /members/c2-ann:pay", {"month": 99}, rights("c1") | {"Idempotency-Key": "99"}, process)
        self.request(403, "GET /events", None, rights("c1"), process)

    def check_console(self, process: Process) -> None:
        """The console limits the time of each search, so a page may end early."""
        def get(query: str) -> Any:
            return json.loads(web.ask(f"http://{process.admin}/console/{query}").body)

        def search(query: str) -> Iterator[Any]:
            cursor = ""
            while cursor is not None:
                page = get(f"events?{query}&cursor={cursor}")
                yield from page["events"]
                cursor = page["next"]

        def has_causes(order: Any) -> bool:
            tree = get(f"causes?event={order['partition']}:{order['position']}")["events"]
            check.assertEqual({event["stream"].split("/")[1] for event in tree}, {order["stream"].split("/")[1]})
            return ["parent" in event for event in tree[:2]] == [False, True]

        [old] = search("key=c1-ann&type=SignedUp")
        check.assertEqual(old["read_as"][0]["event"]["email"], "ann@example.org")
        for order in itertools.islice(search("type=CardOrdered"), 3):
            wait_until(has_causes, "the console finds the causes of an order", order)

    def switch_read_model(self, process: Process) -> None:
        check.assertEqual({row["model_version"] for row in self.rows(process)}, {1})
        wait_until(process.serve_model, "the new read model is built", "members.v2")
        check.assertEqual([(row["model_version"], row["email"]) for row in self.rows(process)],
                          [(2, application(member)["email"]) for member in MEMBERS])

    def pay_conditionally(self, month: int) -> None:
        for member in MEMBERS:
            previous = token_of(self.request(202, f"PUT /members/{member}", application(member)))
            etag = self.request(200, f"GET /members/{member}", None, previous).headers["ETag"]
            headers = {"If-Match": etag, "Prefer": "wait=60", "Idempotency-Key": str(month)}
            written = self.request(200, f"POST /members/{member}:pay", {"month": month}, headers)
            check.assertEqual(json.loads(written.body)["months"][-1], month)
            self.request(412, f"POST /members/{member}:pay", {"month": 99}, headers | {"Idempotency-Key": "stale"})

    def pay_in_pairs(self, month: int) -> None:
        """Pays for two members with each command."""
        def pay(expected: int, payer: str, other: str, clients: str, at: Process | None = None) -> web.Answer:
            return self.request(expected, f"POST /members/{payer}:pay", {"month": month, "also_for": other},
                                rights(clients) | {"Idempotency-Key": other + clients}, at)

        for process in self.deployment.processes:
            pay(403, "c1-ann", "c1-nobody", "c1", process)  # the caller's rights reach the leader
            pay(404, "c1-ann", "c1-nobody", "*", process)
            pay(403 if self.deployment.partitions == 1 else 409, "c1-ann", "c2-bob", "c1", process)
        for client, payer, other in zip(CLIENTS, OLD_MEMBERS, NEW_MEMBERS, strict=True):
            row = self.read_everywhere(f"/members/{other}", pay(202, payer, other, client))
            check.assertIn(month, row["months"], data_fault("the token does not cover a part of its command"))

    def check_gifts(self) -> None:
        partner = self.deployment.partner
        for payer in OLD_MEMBERS:
            attempts = partner.keys[f"gift/{payer}"]
            wait_until(partner.served.intersection, "the outbox has ordered each gift", attempts)
            check.assertEqual(len(set(attempts)), 1, data_fault("a call of the outbox has changed its key"))

    def pay_in_batch(self, months: range) -> None:
        def is_paid(month: int) -> bool:
            written = self.request(200, "POST /operations:batch", {"requests": [
                {"method": "POST", "path": f"/members/{member}:pay", "headers": {"Idempotency-Key": str(month)},
                 "body": {"month": month}} for member in MEMBERS]})
            statuses = {response["status"] for response in json.loads(written.body)["responses"]}
            check.assertLessEqual(statuses, {202, 503, 504})
            if statuses != {202}:
                return False
            for row in self.read_everywhere("/members?limit=100", written)["items"]:
                check.assertIn(month, row["months"], data_fault("the batch's token does not cover all of its writes"))
            return True

        for month in months:
            wait_until(is_paid, "the batch succeeds", month)

    def import_payments(self, months: range) -> None:
        """Sends commands in bulk: on the command topic if there is one, and otherwise in batches."""
        if self.deployment.topics is None:
            self.pay_in_batch(months)
            return
        self.deployment.topics.send([
            (str(uuid.uuid5(uuid.NAMESPACE_URL, f"{member}/{month}")), member, "club.v1.PayFee", pay_fee(member, month))
            for month in months for member in MEMBERS])

    def restore(self, month: int) -> None:
        """Restores a backup that lacks the payments of this month and the next."""
        self.deployment.back_up()
        self.import_payments(range(month, month + 1))
        self.wait_for_month(month)
        self.pay_in_batch(range(month + 1, month + 2))
        self.deployment.restore()
        if self.deployment.topics is None:  # commands on a topic are executed again by themselves
            self.pay_in_batch(range(month, month + 1))
        self.wait_for_month(month)
        if len(self.deployment.instances) > 1:
            self.wait_for_month(month + 1)  # a cluster loses nothing
        else:
            check.assertEqual({row["months"][-1] for row in self.rows(self.deployment.instances[0])}, {month})
        self.pay_in_batch(range(month + 1, month + 2))  # callers resend their writes with the original keys

    def crash(self) -> None:
        """Kills each process in turn, while a subscriber follows the ticks."""
        if not self.deployment.has_ticks:
            self.deployment.crash(lambda: None)
            return
        if topics := self.deployment.topics:  # if this forged tick were accepted, no other would follow
            far_future = bytes([2 << 3, *[0x80] * 7, 8])
            topics.send([(str(uuid.uuid4()), "second", "daybook.v1.Tick", far_future)], "clock")
        addresses = [instance.grpc for instance in self.deployment.instances]
        ticks: list[daybook.Event] = []
        with daybook.follow(addresses, types="daybook.v1.TimePassed", metadata=rights(), retry_for=90) as subscription:
            pages = subscription.pages()

            def has_tick_after(seconds: float) -> bool:
                ticks.extend(next(pages).events)
                return bool(ticks) and ticks[-1].data.due_us > seconds * 1e6

            def await_tick() -> None:
                wait_until(has_tick_after, "a new tick arrives", time.time())

            await_tick()
            self.deployment.crash(await_tick if len(addresses) > 1 else lambda: None)
            await_tick()
        self.check_ticks(ticks)

    def check_ticks(self, ticks: list[daybook.Event]) -> None:
        due = [tick.data.due_us for tick in ticks]
        first = (ticks[0].data.previous_us // 10**6 + 1) * 10**6
        check.assertEqual(due, list(range(first, due[-1] + 1, 10**6)), data_fault("a tick was lost or repeated"))

        def shows_last(process: Process) -> bool:
            response = web.ask(f"http://{process.http}/ticks/second", "GET", None, 60, rights())
            return response.status == 200 and int(json.loads(response.body)["due_us"]) >= due[-1]

        for process in self.deployment.processes:
            wait_until(shows_last, "the read model has the last tick", process)
        if topics := self.deployment.topics:
            wait_until(lambda: len(topics.read_events(TICKS)) > len(ticks), "the ticks are published")
            check.assertEqual(topics.read_events(TICKS)[1:len(ticks) + 1], [(tick.subject, tick.id) for tick in ticks],
                              data_fault("the ticks on the topic differ from the log"))
            check.assertNotIn("club.clock.commands.v1", topics.names())

    def wait_for_month(self, month: int) -> None:
        instance = self.deployment.instances[0]
        wait_until(lambda: all(month in row["months"] for row in self.rows(instance)), f"month {month} is paid")

    def order_cards(self) -> None:
        for member in MEMBERS:
            written = self.request(202, f"POST /members/{member}:orderCard", {}, {"Idempotency-Key": "card"})
            self.read_everywhere(f"/members/{member}", written)
        attempts = self.deployment.partner.keys
        wait_until(lambda: all(len(attempts[member]) > 1 for member in MEMBERS), "each deadline has caused a retry")

    def check_rows(self, process: Process) -> None:
        wait_until(lambda: all(row["cards"] and LAST_MONTH in row["months"] for row in self.rows(process)),
                   f"{process.data_dir.name} has all cards and payments")
        attempts = self.deployment.partner.keys
        check.assertEqual([(row["id"], row["months"], row["cards"]) for row in self.rows(process)],
                          [(member, list(range(1, LAST_MONTH + 1)), list(set(attempts[member]))) for member in MEMBERS],
                          data_fault("a command or a call was lost, repeated or reordered"))

    def subscribe(self, instance: Process) -> dict[str, list[str]]:
        """Checks an instance's events, and returns their ids by subject."""
        events = []
        with daybook.follow(instance.grpc, types="club.*" if self.deployment.has_ticks else None,
                            metadata=rights()) as subscription:
            for page in subscription.pages():
                events += page.events
                if page.caught_up:
                    break
        check.assertEqual({event.partition for event in events}, set(range(self.deployment.partitions)))
        check.assertEqual({event.type for event in events if event.revision == 1}, {"club.v1.SignedUp"})
        check.assertEqual(grouped((event.subject, event.revision) for event in events),
                          {f"member/{member}": list(range(1, LAST_MONTH + 4)) for member in MEMBERS},
                          data_fault("the subscriber did not get each event once and in order"))
        return grouped((event.subject, event.id) for event in events)

    def check_events(self) -> None:
        expected, *others = map(self.subscribe, self.deployment.instances)
        if topics := self.deployment.topics:
            wait_until(lambda: len(topics.read_events()) >= sum(map(len, expected.values())), "all are published")
            others.append(grouped(topics.read_events()))
        for events in others:
            check.assertEqual(events, expected, data_fault("a replica or the topic differs from the log"))

    def forget(self, member: str, at: Process | None = None) -> web.Answer:
        return self.request(202, f"POST /members/{member}:forget", {}, {"Idempotency-Key": "forget"}, at)

    def erase(self, first: str, second: str) -> None:
        def repeat_erasure() -> None:
            instance = self.deployment.instances[0]
            instance.service.wait_unready("Send their erasing commands again")
            for process in self.deployment.processes:
                if "--events_from=topics" in process.flags:
                    continue  # recreated topics have the restored events
                if process is not instance:
                    process.service.wait_unready("repeated the erasures")
                refusal = web.ask(f"http://{process.http}/members/{second}", "GET", None, 60, rights())
                check.assertEqual(refusal.status, 503, data_fault("a restore has brought an erased member back"))
            self.forget(second, instance)

        for process in self.deployment.processes:
            check.assertTrue(files_with(FORGOTTEN[first], process.data_dir))
        self.read_everywhere(f"/members/{first}", self.forget(first))
        self.deployment.back_up()
        self.read_everywhere(f"/members/{second}", self.forget(second))
        self.deployment.restore(repeat_erasure)
        for process in self.deployment.processes:
            wait_until(lambda at: {row["id"] for row in self.rows(at) if not row["email"]} == {first, second},
                       "the addresses are no longer served", process)
            wait_until(process.sweep, "the sweep skips nothing")
            for name in FORGOTTEN.values():
                check.assertEqual(files_with(name, process.data_dir), [], data_fault("erased data is left in files"))
        self.request(202, f"PUT /members/{first}2", application(first))  # the address is free again
        self.request(409, "PUT /members/c5-ann2", application("c5-ann"))
