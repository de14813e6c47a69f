"""Kafka Connect in distributed mode with Debezium's PostgreSQL connector, one for each BOS instance."""

import hashlib
import json
import os
import re
import subprocess

from stack import java, web
from stack.base import CACHE, HOST, ROOT, Problem, free_ports, locked, wait_until
from stack.component import Component
from stack.postgres import USER

FAILED = ("uncaught and unrecoverable exception", "Failed to start task", "Failed to start connector",
          "Stopping due to error")
MAIN = "org.apache.kafka.connect.cli.ConnectDistributed"
SHIPPED = ROOT / "packaging" / "connector"
CAPTURE_SQL = ROOT / "stack" / "config" / "capture.sql"

TABLES = ("clients_client", "core_address", "core_bank", "core_bankaccount", "beneficiaries_beneficiary",
          "beneficiaries_alias", "beneficiaries_email", "beneficiaries_regulatory")

STORAGE = {"config.storage.topic": "connect-configs", "offset.storage.topic": "connect-offsets",
           "status.storage.topic": "connect-status"}

WORKER = {
    **STORAGE,
    "group.id": "connect",
    "config.storage.replication.factor": "1",
    "offset.storage.replication.factor": "1",
    "offset.storage.partitions": "1",
    "status.storage.replication.factor": "1",
    "status.storage.partitions": "1",
    # After kill -9, the next worker waits until the session has expired. It then takes the tasks over at once.
    "session.timeout.ms": "6000",
    "heartbeat.interval.ms": "1000",
    "scheduled.rebalance.max.delay.ms": "0",
    "fetch.max.wait.ms": "50",  # of the worker's own consumers: it reads its topics to their ends many times
    "key.converter": "org.apache.kafka.connect.json.JsonConverter",
    "value.converter": "org.apache.kafka.connect.json.JsonConverter",
    "plugin.discovery": "service_load",
    "offset.flush.interval.ms": "1000",
    "producer.linger.ms": "0",
}


class Source:
    """A BOS instance to capture: its database, and the prefix of its topics."""

    def __init__(self, instance, database, prefix="bos"):
        self.instance = instance
        self.database = database
        self.prefix = prefix


class Connect(Component):
    """A worker with a connector for each source. Ready when all of them stream, that is, after their snapshots.

    poll_ms: how long the connector sleeps when there is nothing; a floor of the latency, paid with processor time.
    partitions: of each table's topic. extra: Debezium's own settings, which win over those here.
    """

    name = "connect"
    start_seconds = 300  # a snapshot of many rows takes its time

    def __init__(self, directory, broker, postgres, sources, attached=True, poll_ms=5, partitions=4, heap_mb=512,
                 extra=None):
        super().__init__(directory, attached)
        self.broker = broker
        self.postgres = postgres
        self.sources = sources
        self.poll_ms = poll_ms
        self.partitions = partitions
        self.heap_mb = heap_mb
        self.extra = extra or {}
        self._new_archive = None
        self._port_file = self.directory / "port"

    @property
    def url(self):
        return f"http://{HOST}:{self._port_file.read_text('ascii')}"

    def prepare(self):
        if not self._port_file.exists():
            self._port_file.write_text(str(free_ports(1)[0]), "ascii")
        self.broker.ensure_topics(self.topics(), {"retention.ms": "-1"})
        for source in self.sources:
            self.postgres.sql(self._setup_sql(), source.database)
            self._unregistered(source).write_text(json.dumps(self._connector(source)), "utf-8")
        write_properties(self.directory / "worker.properties", {
            **WORKER, "bootstrap.servers": self.broker.bootstrap, "listeners": self.url,
            "plugin.path": str(plugins())})

    def _setup_sql(self):
        return CAPTURE_SQL.read_text("utf-8")

    def _unregistered(self, source):
        """Holds the configuration of a connector until the worker has accepted it."""
        return self.directory / f"{source.instance}.unregistered.json"

    def _register(self, source):
        """False while the worker cannot accept it. An unchanged one is not sent again: that would restart the task."""
        file, url = self._unregistered(source), f"{self.url}/connectors/{source.instance}/config"
        if not file.exists():
            return True
        wanted, answer = json.loads(file.read_text("utf-8")), web.ask(url)
        if answer.status == 404 or (answer.status == 200 and json.loads(answer.body) != wanted):
            answer = web.ask(url, "PUT", wanted, seconds=120)
        if answer.status == 400:
            raise Problem(f"Connect refuses the connector of {source.instance}: {answer}", f"See {self.log}.")
        if answer.status not in (200, 201):
            return False
        file.unlink(missing_ok=True)
        return True

    def _connector(self, source):
        return {
            **json.loads((SHIPPED / "connector.json").read_text("utf-8")),
            "name": source.instance,
            "topic.prefix": source.prefix,
            "table.include.list": ",".join(f"public.{table}" for table in (*TABLES, "dbz_signal")),
            "slot.name": f"daybook_{source.instance}",
            "database.hostname": HOST,
            "database.port": str(self.postgres.port),
            "database.user": USER,
            "database.password": "none",
            "database.dbname": source.database,
            "database.sslmode": "disable",
            "poll.interval.ms": str(self.poll_ms),
            "topic.creation.default.partitions": str(self.partitions),
            # BEGIN and END have different keys, so these would be spread over partitions
            "topic.creation.single.include":
                rf"{re.escape(source.prefix)}\.(transaction|message),__debezium-heartbeat\..*",
            **self.extra,
        }

    def topics(self):
        """{name: partitions}. Connect would create each with its first record; who reads them wants them at once."""
        made = {f"__debezium-heartbeat.{source.prefix}": 1 for source in self.sources}
        for source in self.sources:
            made |= {f"{source.prefix}.{name}": 1 for name in ("transaction", "message")}
            made |= {f"{source.prefix}.public.{table}": self.partitions for table in TABLES}
        return made

    def command(self):
        """The first one that is stopped in peace leaves the class-data archive: the next start in half the time."""
        jars = [*java.jars("connect"), plugins() / "daybook-as-text.jar"]  # Debezium loads its converters itself
        archive = java.archive_of(jars, MAIN)
        self._new_archive = None if archive.exists() else archive.with_suffix(f".{os.getpid()}")
        return java.command(jars, MAIN, [self.directory / "worker.properties"], archive, self._new_archive,
                            self.heap_mb)

    def is_ready(self):
        said = self.said()
        if "Finished starting connectors and tasks" not in said or not all(map(self._register, self.sources)):
            return False
        # The status topic keeps the states of the worker before, so the log must confirm them.
        streams = said.count("Starting streaming") >= len(self.sources)
        failure = self.failure() if any(sign in said for sign in FAILED) else ""
        if failure:
            raise Problem(failure, f"./dev stack up starts it again. Its whole output is in {self.log}.")
        return streams and all(self._states(source) == {"RUNNING"} for source in self.sources)

    def _states(self, source):
        """Of the connector and its tasks. A connector says RUNNING when its only task has failed."""
        told = self.status(source.instance)
        return {part["state"] for part in [told.get("connector", {}), *told.get("tasks", [])] if "state" in part}

    def failure(self):
        """A connector gives up for good when its database was away. Connect, started again, continues where it was."""
        for source in self.sources:
            told = self.status(source.instance)
            for part in [told.get("connector", {}), *told.get("tasks", [])]:
                if part.get("state") == "FAILED":
                    trace = part.get("trace", "").splitlines()
                    why = [line for line in trace if not line.startswith("\t")]
                    return "\n".join([f"the connector of {source.instance} has failed:", *why])
        return ""

    def last_words(self):
        lines = self.said().splitlines()
        first = next((n for n, line in enumerate(lines) if " ERROR " in line), None)
        telling = [line for line in lines[first:] if not line.startswith("\tat ") and " INFO " not in line]
        return super().last_words() if first is None else "\n".join(telling[:15])

    def stop(self, clean=True):
        super().stop(clean)
        if self._new_archive and self._new_archive.exists():
            if clean:  # a killed one may have left half of it
                self._new_archive.rename(java.archive_of(java.jars("connect"), MAIN))
            else:
                self._new_archive.unlink()

    def status(self, instance):
        """What Connect's own API says of a connector; nothing while it does not answer."""
        answer = web.ask(f"{self.url}/connectors/{instance}/status")
        return json.loads(answer.body) if answer.status == 200 else {}

    def about(self):
        return {"url": self.url, "topics": [f"{s.prefix}.public.*, {s.prefix}.transaction" for s in self.sources]}

    def start_over(self):
        """Forgets how far each source was read, and starts: a full snapshot, then streaming.

        As after a lost offset: a row that is deleted meanwhile is in neither, so write nothing until it returns.
        """
        self.stop()
        self.broker.delete_topics([STORAGE["offset.storage.topic"]])
        for source in self.sources:
            slot = f"slot_name = 'daybook_{source.instance}'"
            is_free = f"SELECT 1 FROM pg_replication_slots WHERE {slot} AND active"
            if not wait_until(lambda sql=is_free: not self.postgres.sql(sql).strip(), 120):
                raise Problem(f"the replication slot of {source.instance} stays in use", f"See {self.postgres.log}.")
            self.postgres.sql(f"SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots WHERE {slot}")
        self.start()

    def snapshot_again(self, source, *tables):
        """Asks for an incremental snapshot of these tables (all captured ones if none is named)."""
        names = ", ".join(f'"public.{table}"' for table in tables or TABLES)
        self.postgres.sql("INSERT INTO dbz_signal VALUES (gen_random_uuid()::text, 'execute-snapshot', "
                          f"'{{\"data-collections\": [{names}], \"type\": \"incremental\"}}')", source.database)


def plugins():
    """The folder with Daybook's plugin for Connect. Builds it the first time."""
    sources = sorted((SHIPPED / "plugin").iterdir())
    digest = hashlib.sha256(b"".join(path.read_bytes() for path in sources)).hexdigest()[:12]
    folder, libraries = CACHE / f"connect-plugins-{digest}", java.jars("connect")[0].parent
    with locked("connect-plugins"):
        if not folder.is_dir():
            scratch = folder.with_suffix(".part")
            done = subprocess.run([SHIPPED / "plugin" / "build.sh", libraries, scratch, scratch], capture_output=True,
                                  text=True, check=False)
            if done.returncode != 0:
                raise Problem(f"the plugin for Connect cannot be built:\n{done.stderr}", "It needs Java 17 or later.")
            scratch.rename(folder)
    return folder


def write_properties(path, properties):
    path.write_text("".join(f"{key}={value}\n" for key, value in properties.items()), "utf-8")
