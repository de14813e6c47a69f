"""Daybook and its peers: what each promises when it answers, and how its work differs from the others'."""

import dataclasses


@dataclasses.dataclass(frozen=True)
class Side:
    name: str  # also of its program: a feature in Cargo.toml, or a folder in java/
    label: str
    durable: str  # what is on disk when it answers
    differs: str
    works: tuple[str, ...] = ("command", "append")
    table: str = ""  # of its events, if they are in PostgreSQL
    is_java: bool = False


DAYBOOK = Side(
    "daybook", "Daybook", "the event and the command's outcome, in one synced batch",
    "RocksDB runs in the process, so a command needs no round trip. States are cached, and commands share fsyncs. "
    "Only Daybook checks each command for a duplicate, stores its outcome and writes snapshots. Only its callers may "
    "meet at one aggregate.", ("command",))

EMBEDDED = "The store runs in the process. It has no commands and no state cache."
SERVER = "PostgreSQL is a server on loopback, and shares the cores."
IN_THE_LOG = "the row and its index entries, in the write-ahead log"
PEERS = (
    Side("tephra", "tephra", "the event; the index is not synced and is rebuilt after a crash", EMBEDDED),
    Side("umadb", "UmaDB's core", "the event and its index entries, then the page that references them: two fsyncs",
         EMBEDDED),
    Side("varvedb", "VarveDB", "the event and its index entries: one LMDB transaction per event", EMBEDDED),
    Side("postgres", "PostgreSQL table", IN_THE_LOG,
         f"{SERVER} The client uses plain SQL, caches no state, and commits each event on one of 64 connections.",
         table="events"),
    Side("axon", "Axon 5.0", IN_THE_LOG,
         f"{SERVER} This version has no state cache and no snapshots, so each command reads its whole stream through "
         "Hibernate. Each command is one transaction, on one of 16 connections. Events are JSON. Two commands for one "
         "aggregate would conflict, which these callers avoid. Later versions and Axon Server are not measured.",
         ("command",), "AggregateEventEntry", is_java=True),
    Side("pekko", "Pekko Persistence", IN_THE_LOG,
         f"{SERVER} Each aggregate is a local actor that keeps its state in memory, without cluster sharding. The JDBC "
         "journal has two writers, which each put up to 400 events in one transaction. Events are binary. The R2DBC "
         "journal is not measured.",
         ("command",), "event_journal", is_java=True),
)
WORKS = {"command": "load, decide, append", "append": "append only"}


def title(side: Side, work: str) -> str:
    """A framework executes commands. A store leaves them to its client."""
    return f"{side.label}: {WORKS[work] if 'append' in side.works else 'commands'}"
