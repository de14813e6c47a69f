"""The processes of a plan, their settings, and the load balancer in front of them."""

import contextlib
import pathlib
import random
import secrets
import shutil
import subprocess
import uuid
from collections.abc import Iterator

from stack import web
from stack.base import HOST
from tests.system.random.follower import Follower
from tests.system.random.history import FIRST_WEIGHTS, History
from tests.system.random.labels import WEIGHTS
from tests.system.random.node import TOOL, Node
from tests.system.random.partner import Partner
from tests.system.random.plan import Plan
from tests.system.random.report import RECOVERY_S, SESSION_S, Report
from tests.system.random.servers import DATABASE, ISSUER, Servers

COMMANDS, EVENTS = "bank.wallet.commands.v1", "bank.wallet.events.v1"
KAFKA_PROPERTIES = {
    "short_fetch_queue": "consumer.queued.min.messages=50",  # a reader that catches up pauses, and checks its topic
    "small_batches": "producer.batch.size=2000",  # several batches are in flight
}
TIGHT_LIMITS = {"state_cache_mib": 1, "read_model_cache_mib": 1, "stream_directory_mib": 1, "spill_file_mib": 0,
                "process_inline_share": 0.5, "in_flight_max": 2, "drain_timeout": "100ms", "writes_timeout": "1s"}


def run_tool(*arguments: object) -> tuple[str, str]:
    """Runs the daybook command. Returns its standard output, and a description if it fails."""
    try:
        done = subprocess.run([TOOL, *map(str, arguments)], capture_output=True, text=True, timeout=RECOVERY_S,
                              check=False)
    except subprocess.TimeoutExpired:
        return "", f"daybook {arguments[0]} does not finish"
    return done.stdout, f"daybook {arguments[0]} fails: {done.stderr}{done.stdout}" if done.returncode else ""


def tool_problem(*arguments: object) -> str:
    return run_tool(*arguments)[1]


def new_journal() -> str:
    return f"bank.journal.{uuid.uuid4().hex[:8]}"  # also a consumer group, whose members outlive a run


class Deployment(contextlib.ExitStack):
    def __init__(self, plan: Plan, folder: pathlib.Path, servers: Servers, report: Report) -> None:
        super().__init__()
        self.plan, self.folder, self.servers, self.report = plan, folder, servers, report
        self.history = History(plan.has("rules"))
        self.partitions = 4 if plan.has("partitions") else 1
        self.journal = new_journal()
        self.fold = 1
        self._has_deleted_events = False
        self.erasure_register = folder / "erasures" if plan.has("second_register") else None
        self.partner = Partner(self.history, report)
        self.callback(self.partner.close)
        self._ports = servers.free_ports(45)
        count = 3 + plan.has("four_instances") if plan.has("replicated") else 1
        self.instances = [self._new_node(f"instance-{number}") for number in range(count)]
        self.spares = [self._new_node(f"instance-{count}")] if plan.has("replicated") else []
        sources = ["command_side", "topics"][:1 + plan.has("topics")] if plan.has("query_service") else []
        self.queries = [self._new_node(f"query-{source}") for source in sources]
        self.follower = Follower(self.instances[0], folder / "repository", report)  # only continuous_backup starts it
        self.callback(self.follower.close)
        report.describe_system = self._describe

    @property
    def nodes(self) -> list[Node]:
        return self.instances + self.queries

    def node(self, number: int) -> Node:
        return self.nodes[number % len(self.nodes)]

    def instance(self, number: int) -> Node:
        return self.instances[number % len(self.instances)]

    def ready_nodes(self) -> list[Node]:
        """In random order. The load balancer knows nothing but the probes."""
        ready = [node for node in self.nodes if node.ready_since]
        return random.sample(ready, len(ready))

    def balance(self) -> Node | None:
        return next(iter(self.ready_nodes()), None)

    def weights(self) -> range:
        """Those of the labels that the installed release counts."""
        release = self.instances[0].environment["RANDOM_FEATURES"].rpartition(" ")[2]
        return WEIGHTS.get(release, FIRST_WEIGHTS)

    def peer_ports(self, node: Node) -> list[int]:
        return [node.ports["cluster"], node.ports["writes"]]

    def holders(self) -> dict[int, list[Node]]:
        """The instances whose files have a sound replica, by partition."""
        held = {node: node.sound_replicas() for node in self.instances}
        return {number: [node for node in held if number in held[node]] for number in range(self.partitions)}

    def live_holders(self) -> dict[int, list[Node]]:
        """Omits replicas that are on disk, but do not follow the journal."""
        pages = {node: node.cluster_page().get("partitions") for node in self.instances}
        return {number: [node for node in nodes if not pages[node] or pages[node][number]["copy"] != "none"]
                for number, nodes in self.holders().items()}

    def start(self) -> None:
        if self.plan.has("peer_secret"):
            (self.folder / "peer-secret").write_text(secrets.token_hex(32) + "\n", "ascii")
        if self.plan.has("postgres"):
            self.servers.replace_database()
        if self.plan.has("kafka"):
            self.servers.topics.delete("bank.")
        for node in self.nodes + self.spares:
            node.flags |= self._common_flags()
            node.flags |= self._query_flags(node) if node in self.queries else self._instance_flags(node)
            self._intercept(node)
        for node in self.nodes:
            node.start()

    def delete_event_topic(self) -> None:
        self._has_deleted_events = True
        self.servers.topics.delete(EVENTS)

    def resume_listener(self) -> None:
        """Only the loss of its topic may stop the listener."""
        for node in self.instances if self._has_deleted_events else ():
            if "LOG_REPLACED" in node.complaints():
                self.report.note(f"the operator resumes the listener at {node}")
                web.ask(f"http://{node.address('admin')}/listeners/echo:resume", "POST")

    def replace_queries(self) -> None:
        for query in self.queries:
            with query.stopped():
                query.wipe()

    @contextlib.contextmanager
    def other_installation(self, **flags: object) -> Iterator[Node]:
        """A new single instance of the same release, without a database, a listener or Kafka."""
        other = self._new_node("other")
        shutil.rmtree(other.data_dir, ignore_errors=True)
        features = set(self.instances[0].environment["RANDOM_FEATURES"].split()) - {"postgres", "listener"}
        other.environment["RANDOM_FEATURES"] = " ".join(features)
        other.flags |= self._common_flags() | {"partitions": self.partitions, "postgres_url": None,
                                               "erasure_register": None} | flags
        other.start()
        yield other
        with other.stopped():
            other.close()
        self._ports += other.ports.values()

    def _new_node(self, name: str) -> Node:
        node = Node(self.folder / name, self._ports, self.report)
        node.environment = {"RANDOM_FEATURES": " ".join(self.plan.features), "RANDOM_SEEDED_BUG": self.plan.seeded_bug,
                            "RANDOM_BROKEN": f"{self.folder}/broken-"}
        node.has_few_files = self.plan.has("few_files")
        self.callback(node.close)
        return node

    def _common_flags(self) -> dict[str, object]:
        flags: dict[str, object] = {"partner_url": f"http://{HOST}:{self.partner.server_port}",
                                    "partner_timeout": f"{SESSION_S}s",
                                    "erasure_sweep": "3s" if self.plan.has("frequent_sweeps") else None,
                                    "erasure_register": self.erasure_register}
        if self.plan.has("tokens"):
            (self.folder / "token").write_text(self.servers.tokens["staff"], "ascii")
            flags |= {"oidc_issuer": ISSUER, "oidc_audience": "bank", "oidc_keys_file": self.servers.keys_file}
        else:
            flags |= {"read_clients_header": "x-read", "write_clients_header": "x-write", "roles_header": "x-roles"}
        if self.plan.has("peer_secret"):
            flags["peer_secret_file"] = self.folder / "peer-secret"
        if properties := [value for feature, value in KAFKA_PROPERTIES.items() if self.plan.has(feature)]:
            flags["kafka_properties"] = ",".join(properties)
        if self.plan.has("postgres"):
            flags["postgres_url"] = self.servers.postgres.url(DATABASE)
        return flags | (TIGHT_LIMITS if self.plan.has("tight_limits") else {})

    def _instance_flags(self, node: Node) -> dict[str, object]:
        has = self.plan.has
        flags: dict[str, object] = {"cluster_partitions" if has("replicated") else "partitions": self.partitions}
        if self.queries:
            flags["writes_address"] = node.address("writes")
        if has("continuous_backup"):
            flags["continuous_backup"] = "true"
        if has("kafka"):
            flags["kafka_brokers"] = self.servers.kafka.bootstrap
        if has("topics"):
            flags |= {"publish_events": "true", "consume_commands": "true", "events_retention": "forever",
                      "dead_letter_retention": "21d"}
        if has("replicated"):
            flags |= {"cluster": self.journal, "cluster_address": node.address("cluster"),
                      "cluster_replication": self.servers.brokers, "cluster_session_timeout": f"{SESSION_S}s",
                      "cluster_retention": "21d" if has("retention") else "forever"}
        if has("copies"):
            flags |= {"copies": 2, "copies_move_after": f"{2 * SESSION_S}s" if has("quick_moves") else None}
        if has("zones"):
            flags["cluster_zone"] = f"zone-{(self.instances + self.spares).index(node) % 2}"
        if has("topic_listener"):
            flags["listen_topics"] = f"echo={EVENTS}"
        elif has("listener"):
            flags["listen"] = ",".join(f"echo={one.address('grpc')}" for one in self.instances + self.spares)
            flags |= ({"listen_token_file": f"echo={self.folder}/token"} if has("tokens") else
                      {"listen_metadata": "echo=x-caller-identity:staff,echo=x-read:*,echo=x-roles:staff"})
        return flags

    def _query_flags(self, node: Node) -> dict[str, object]:
        source = node.name.removeprefix("query-")
        return {"queries_only": "true", "events_from": source,
                "kafka_brokers": self.servers.kafka.bootstrap if source == "topics" else None,
                "writes_address": ",".join(one.address("writes") for one in self.instances + self.spares)}

    def _intercept(self, node: Node) -> None:
        """A proxy costs CPU time, so only the kinds of links that the plan cuts get one."""
        links = {link for link in ("peers", "kafka", "postgres")
                 if self.plan.has(link) and self.plan.names() & {f"cut_{link}", "cut_everything"}}
        for link in links:
            for port in self.ports_of(link, node):
                node.machine.intercept(port)

    def ports_of(self, link: str, caller: Node) -> list[int]:
        if link == "peers":
            return [port for one in self.instances + self.spares if one is not caller for port in self.peer_ports(one)]
        return self.servers.kafka_ports if link == "kafka" else [self.servers.postgres.port]

    def _describe(self) -> None:
        for node in self.nodes:
            page = node.cluster_page()
            leads = [number for number, one in enumerate(page.get("partitions", [])) if one["here"]]
            cluster = f"; it leads {leads} of {sorted(node.replicas())}; /cluster: {page['summary']}" if page else ""
            self.report.note(f"    {node}: {node.complaints() or 'ready'}{cluster}")
