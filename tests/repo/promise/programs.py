"""Starts each program with the settings that turn on all of its routes and topics."""

import contextlib
import pathlib
import tempfile
from collections.abc import Iterator, Sequence

from stack.daybook import Service
from stack.kafka import Broker
from tests.system.upstream import Upstream

PLAN = pathlib.Path(__file__).resolve().parent / "kept/0.3.0/consolidation/tables.json"
ALL_EDGES = ("http", "grpc", "admin")
KAFKA = {"kafka_brokers": "{kafka}"}
CLUSTER = {**KAFKA, "cluster_replication": "1", "cluster_address": "127.0.0.1:0"}
SWEEP = {"erasure_sweep": "24h", "erasure_register": "{folder}/register"}
PARTNERS = {"validator_url": "http://{upstream}", "bank_url": "http://{upstream}", "open_access": "true"}
# PROGRAM or PROGRAM+VARIANT, with its edges and settings. A stand-in listens at {upstream}.
CONFIGURATIONS: dict[str, tuple[Sequence[str], dict[str, str]]] = {
    "beneficiary": (ALL_EDGES, {**KAFKA, "bos": "uk:bos", "kafka_connect": "none", "write_back_address": "{upstream}",
                                "write_back_instance": "uk", "subscriptions": "true", **SWEEP}),
    "beneficiary+defaults": (ALL_EDGES, {}),
    "beneficiary+cluster": (ALL_EDGES, {**CLUSTER, "cluster": "journal"}),
    "beneficiary+commands": (("admin",), {**KAFKA, "consume_commands": "true", "publish_events": "true",
                                          "http_address": "", "grpc_address": ""}),
    "beneficiary+gateway": (("admin",), {**KAFKA, "gateway_only": "true", "bos": "uk:bos", "kafka_connect": "none"}),
    "beneficiary+topics": (ALL_EDGES, {**KAFKA, "queries_only": "true"}),
    "beneficiary+queries": (ALL_EDGES, {"queries_only": "true", "events_from": "command_side", "partitions": "2",
                                        "writes_address": "{upstream}"}),
    "beneficiary-switch": (("http", "admin"), {"bos_address": "{upstream}", "daybook_address": "{upstream}"}),
    "payee": (ALL_EDGES, {}),
    "transfers": (ALL_EDGES, {}),
    "accounts": (ALL_EDGES, PARTNERS | SWEEP),
    "accounts+cluster": (ALL_EDGES, {**PARTNERS, **CLUSTER, "cluster": "accounts.journal", "partitions": "2",
                                     "publish_events": "true"}),
    "accounts+postgres": (ALL_EDGES, {**PARTNERS, "postgres_url": "postgresql://reports@{upstream}/reports"}),
    "beneficiary+sign-in": (ALL_EDGES, {"oidc_issuer": "http://{upstream}", "oidc_audience": "beneficiary",
                                        "oidc_console_client": "console", "admin_view_role": "operator",
                                        "admin_data_role": "operator", "admin_action_role": "operator"}),
    "daybook-archive": (ALL_EDGES, {"offline": "true", **SWEEP}),
    "daybook-archive+kafka": (ALL_EDGES, {**KAFKA, "topics": "orders"}),
    "daybook-mongo": (("admin",), {**KAFKA, "uri": "mongodb://{upstream}/", "collection": "insurance.quotes",
                                   "entity": "quote", "topic": "quotes.events"}),
    "daybook-tables": (ALL_EDGES, {**KAFKA, "plan": str(PLAN), "sources": "eu", "kafka_connect": "none", **SWEEP}),
}
OPTIONAL = ("daybook-mongo", "daybook-tables")  # CMake leaves them out if their client libraries are missing


class Program(Service):
    start_seconds = 60

    def command(self) -> list[object]:
        has_no_disk = self.binary.name == "daybook-mongo"
        return [word for word in super().command() if not (has_no_disk and str(word).startswith("--data_dir="))]

    def is_ready(self) -> bool:
        """Its routes are complete long before /readyz says so."""
        return '"message":"serving"' in self.said()


@contextlib.contextmanager
def running(name: str, binary: str, kafka: str = "") -> Iterator[Program]:
    edges, flags = CONFIGURATIONS[name]
    with tempfile.TemporaryDirectory(prefix="daybook-promise-") as folder, Upstream() as upstream:
        pathlib.Path(folder, "register").touch()
        given = {flag: text.format(kafka=kafka, upstream=upstream.address, folder=folder)
                 for flag, text in flags.items()}
        program = Program(folder, name, binary, lambda: given, edges)
        try:
            yield program.start()
        finally:
            program.stop(clean=False)


@contextlib.contextmanager
def broker() -> Iterator[str]:
    """Gives the address of a new broker, which has the archive's input topic."""
    with tempfile.TemporaryDirectory(prefix="daybook-promise-") as folder:
        kafka = Broker(folder)
        try:
            kafka.start().ensure_topics({"orders": 1})
            yield kafka.bootstrap
        finally:
            kafka.stop(clean=False)


def configurations(binaries: list[str]) -> list[tuple[str, str]]:
    """The name of each configuration of these programs, with its program."""
    by_name = {pathlib.Path(binary).name: binary for binary in binaries}
    return [(name, by_name[program]) for name in CONFIGURATIONS if (program := name.partition("+")[0]) in by_name]


def unbuilt(binaries: list[str]) -> list[str]:
    return [name for name in OPTIONAL if name not in dict(configurations(binaries))]


def not_compared(names: list[str]) -> str:
    return f"The other programs are compatible, but this build lacks {' and '.join(names)}." if names else ""
