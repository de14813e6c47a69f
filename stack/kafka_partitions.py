"""Shows which brokers lead the partitions of a topic, and makes another broker the leader.

Kafka's protocol by hand (https://kafka.apache.org/protocol): its own tools start a Java machine for each call, and the
Python client cannot change the order of replicas, of which the first is the preferred leader.
"""

import socket
import struct
import time
from typing import Any

from stack.base import HOST, Problem

METADATA, ELECT_LEADERS, ALTER_REASSIGNMENTS = 3, 43, 45
PREFERRED = 0
UNKNOWN_TOPIC, NO_LEADER, ELECTION_NOT_NEEDED = 3, 5, 84
TIMED_OUT, NOT_CONTROLLER, NOT_IN_SYNC = 7, 41, 80
ANSWER_SECONDS = 30
ELECTION_SECONDS = 60


class TransientError(Problem):
    """The request may succeed later. A busy machine makes brokers fall out of sync, and changes their controller."""


class Answer:
    """Reads the fields of a response, one after the other. Those of newer versions are called compact."""

    def __init__(self, content: bytes) -> None:
        self.content = content
        self.at = 0

    def number(self, code: str) -> int:
        value = struct.unpack_from(f">{code}", self.content, self.at)[0]
        self.at += struct.calcsize(f">{code}")
        return int(value)

    def text(self) -> str | None:
        return self._take(self.number("h"))

    def numbers(self) -> list[int]:
        return [self.number("i") for _ in range(self.number("i"))]

    def compact_size(self) -> int:
        """-1 stands for null."""
        value = shift = 0
        while True:
            byte = self.number("B")
            value |= (byte & 127) << shift
            if byte < 128:
                return value - 1
            shift += 7

    def compact_text(self) -> str | None:
        return self._take(self.compact_size())

    def skip_tags(self) -> None:
        for _ in range(self.compact_size() + 1):
            self.compact_size()
            self.at += self.compact_size() + 1

    def _take(self, size: int) -> str | None:
        if size < 0:
            return None
        self.at += size
        return self.content[self.at - size : self.at].decode()


def compact_size(size: int) -> bytes:
    value = size + 1
    written = b""
    while value > 127:
        written += bytes([value & 127 | 128])
        value >>= 7
    return written + bytes([value])


def ask(port: int, kind: int, version: int, body: bytes, tags: bytes = b"") -> Answer:
    """One request and its response, without the header. `tags`: a zero byte for versions that are compact."""
    request = struct.pack(">hhih", kind, version, 1, -1) + tags + body
    with socket.create_connection((HOST, port), timeout=ANSWER_SECONDS) as connection:
        connection.sendall(struct.pack(">i", len(request)) + request)
        size = struct.unpack(">i", receive(connection, 4))[0]
        answer = Answer(receive(connection, size))
    answer.number("i")  # the request's number
    if tags:
        answer.skip_tags()
    return answer


def receive(connection: socket.socket, size: int) -> bytes:
    content = b""
    while len(content) < size:
        piece = connection.recv(size - len(content))
        if not piece:
            raise Problem("the broker closed the connection", "Its log says why.")
        content += piece
    return content


def show(port: int, topic: str) -> list[dict[str, Any]]:
    """For each partition its leader (-1: it has none), its replicas, and those that are in sync."""
    deadline = time.monotonic() + ANSWER_SECONDS
    while (found := find(port, topic)) is None:  # a broker learns of a new topic a moment later
        if time.monotonic() > deadline:
            raise Problem(f"there is no topic {topic}", "Create it first.")
        time.sleep(0.02)
    return found


def find(port: int, topic: str) -> list[dict[str, Any]] | None:
    name = topic.encode()
    answer = ask(port, METADATA, 1, struct.pack(">ih", 1, len(name)) + name)
    for _ in range(answer.number("i")):  # brokers
        answer.number("i")
        answer.text()
        answer.number("i")
        answer.text()
    answer.number("i")  # the controller
    answer.number("i")  # one topic
    error = answer.number("h")
    if error == UNKNOWN_TOPIC:
        return None
    if error not in (0, NO_LEADER):
        raise Problem(f"topic {topic}: Kafka's error {error}", "The broker's log says more.")
    answer.text()
    answer.number("b")
    found = {}
    for _ in range(answer.number("i")):
        answer.number("h")
        number = answer.number("i")
        found[number] = {"leader": answer.number("i"), "replicas": answer.numbers(), "in_sync": answer.numbers()}
    return [found[number] for number in sorted(found)]


def lead(ports: list[int], topic: str, partition: int, broker: int) -> None:
    """Makes `broker` the leader once it is in sync, and returns when the brokers at all `ports` know it.

    The controller confirms an election before the brokers apply it. Until then, they name the former leader.
    """
    deadline = time.monotonic() + ELECTION_SECONDS
    while True:
        try:
            elect(ports[0], topic, partition, broker)
            leaders = [show(port, topic)[partition]["leader"] for port in ports]
            if set(leaders) == {broker}:
                return
            failure = Problem(f"the brokers name {leaders} as the leader of {topic}/{partition}", "See their logs.")
        except TransientError as error:
            failure = error
        if time.monotonic() > deadline:
            raise failure
        time.sleep(0.05)


def elect(port: int, topic: str, partition: int, broker: int) -> None:
    """Puts `broker` first among the partition's replicas, and has it elected."""
    partitions = show(port, topic)
    if not 0 <= partition < len(partitions) or broker not in partitions[partition]["replicas"]:
        raise Problem(f"broker {broker} has no replica of {topic}/{partition}", f"There is: {partitions}")
    replicas = sorted(partitions[partition]["replicas"], key=lambda one: one != broker)
    name = compact_size(len(topic)) + topic.encode()
    timeout = struct.pack(">i", 1000 * ANSWER_SECONDS)
    order = struct.pack(f">iB{len(replicas)}i", partition, len(replicas) + 1, *replicas) + b"\0"
    changed = ask(port, ALTER_REASSIGNMENTS, 0, timeout + b"\2" + name + b"\2" + order + b"\0\0", b"\0")
    check(changed, f"the replicas of {topic}/{partition}", has_message=True)
    chosen = struct.pack(">b", PREFERRED) + b"\2" + name + b"\2" + struct.pack(">i", partition) + b"\0"
    elected = ask(port, ELECT_LEADERS, 2, chosen + timeout + b"\0", b"\0")
    check(elected, f"broker {broker} as the leader of {topic}/{partition}", has_message=False)


def check(answer: Answer, what: str, has_message: bool) -> None:
    """Raises the first error in the response to one of the two requests above, which are built alike."""
    answer.number("i")  # throttling
    errors = [(answer.number("h"), answer.compact_text() if has_message else None)]
    for _ in range(answer.compact_size()):
        answer.compact_text()
        for _ in range(answer.compact_size()):
            answer.number("i")
            errors.append((answer.number("h"), answer.compact_text()))
            answer.skip_tags()
        answer.skip_tags()
    for code, message in errors:
        if code not in (0, ELECTION_NOT_NEEDED):
            kind = TransientError if code in (TIMED_OUT, NOT_CONTROLLER, NOT_IN_SYNC) else Problem
            raise kind(f"{what}: Kafka's error {code}: {message}", "Is the broker in sync?")
