"""A broker as companies run it: ACLs, passwords, Kafka's own session limits, and an administrator for the topics."""

import itertools
import json
import pathlib
import re
import subprocess
from collections.abc import Iterable, Mapping, Sequence
from typing import NamedTuple

from stack import python, records
from stack.kafka import SASL_PASSWORD, SASL_USER, Broker, Options
from tests import ROOT

# The user of each program. That of the instance is the broker's SCRAM user.
USERS = {"cluster instance": SASL_USER, "command service": "command", "query service": "query", "gateway": "gateway"}
PROPERTIES = {
    "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
    "super.users": "User:ANONYMOUS",  # the administrator, on the listener without a password
    "group.min.session.timeout.ms": "6000",
    "listener.name.sasl_ssl.plain.sasl.jaas.config":
        "org.apache.kafka.common.security.plain.PlainLoginModule required "
        + " ".join(f'user_{user}="{SASL_PASSWORD}"' for user in USERS.values()) + ";",
}
ADMINISTRATOR = """
import json, sys, time
from confluent_kafka import Producer
from confluent_kafka.admin import *
settings, order = {"bootstrap.servers": sys.argv[1], "broker.address.family": "v4"}, json.load(sys.stdin)
client = AdminClient(settings)
def acl(form, user, resource, name, operation):
    return form(resource, name.rstrip("*"), "PREFIXED" if name.endswith("*") else "LITERAL", "User:" + user, "*",
                operation, "ALLOW")
def finish(futures):
    for future in futures.values():
        future.result()
for name, partitions, config in order.get("topics", []):
    finish(client.create_topics([NewTopic(name, partitions, 1, config=config)]))
if "rights" in order:
    everything = AclBindingFilter("ANY", None, "ANY", None, None, "ANY", "ANY")
    wanted = {acl(AclBinding, *right) for right in order["rights"]}
    present = set(client.describe_acls(everything).result())
    if wanted - present:
        finish(client.create_acls(list(wanted - present)))
    if present - wanted:
        finish(client.delete_acls([AclBindingFilter(*one._to_tuple()) for one in present - wanted]))
    while set(client.describe_acls(everything).result()) != wanted:
        time.sleep(0.02)
if "records" in order:
    producer = Producer(settings)
    for topic, key, value in order["records"]:
        producer.produce(topic, key=key, value=value)
    assert producer.flush(60) == 0
"""
RESOURCES = {"topic": "TOPIC", "group": "GROUP", "transactional id": "TRANSACTIONAL_ID"}


class Right(NamedTuple):
    user: str
    resource: str
    name: str  # with * at its end: a prefix
    operation: str


def rights_in_manual(meanings: Mapping[str, Sequence[str]]) -> set[Right]:
    """The table of rights. `meanings` has the values of each placeholder in its names."""
    manual = (ROOT / "docs" / "operate" / "kafka.md").read_text("utf-8")
    rows = manual.split("| Program | Resource | Names | Operations |\n")[1].split("\n\n")[0].splitlines()[1:]
    rights, user = set(), ""
    for row in rows:
        program, resource, names, operations = (cell.strip() for cell in row.split("|")[1:-1])
        user = USERS[program.split(",")[0]] if program else user
        for name, operation in itertools.product(re.findall("`(.+?)`", names), operations.split(", ")):
            placeholder = re.findall("[A-Z]+", name)[0]
            code = operation.replace("Configs", "_Configs").upper()
            rights |= {Right(user, RESOURCES[resource], name.replace(placeholder, value), code)
                       for value in meanings[placeholder]}
    return rights


class LockedBroker:
    def __init__(self, directory: pathlib.Path) -> None:
        self.broker = Broker(directory, Options(with_sasl=True, extra=PROPERTIES))

    def flags(self, user: str) -> list[str]:
        listener = self.broker.about()["sasl_ssl"]
        return [f"--kafka_brokers={listener['bootstrap']}", "--kafka_security=tls", f"--kafka_ca_file={listener['ca']}",
                f"--kafka_sasl_mechanism={'SCRAM-SHA-256' if user == SASL_USER else 'PLAIN'}",
                f"--kafka_sasl_username={user}", f"--kafka_sasl_password={SASL_PASSWORD}"]

    def grant_only(self, rights: Iterable[Right]) -> None:
        self._administer(rights=list(rights))

    def create(self, topics: Iterable[tuple[str, int, Mapping[str, str]]]) -> None:
        """Each is a name, a number of partitions, and settings."""
        self._administer(topics=list(topics))

    def create_as_advised(self, advice: str) -> list[str]:
        """Follows the commands in a message, but with one replica. Returns the names of the topics."""
        found = re.findall(r"--topic (\S+) --partitions (\d+) --replication-factor \d+((?: --config [\w.]+=-?\w+)*)",
                           advice)
        topics = {name: (name, int(count), dict(re.findall(r"(\S+)=(\S+)", config))) for name, count, config in found}
        self.create(topics.values())
        return list(topics)

    def send(self, topic: str, pairs: Iterable[tuple[str, str]]) -> None:
        self._administer(records=[(topic, key, value) for key, value in pairs])

    def keys(self, topic: str) -> list[str]:
        return [record["key"] for record in records.read(["--bootstrap", self.broker.bootstrap, topic])]

    def _administer(self, **order: object) -> None:
        interpreter = python.environment("records", records.REQUIREMENTS) / "bin" / "python"
        subprocess.run([interpreter, "-c", ADMINISTRATOR, self.broker.bootstrap], input=json.dumps(order), text=True,
                       timeout=120, check=True)
