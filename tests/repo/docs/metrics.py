"""The tables of metrics.md.

The sources give the complete list, because a metric's name and help text are adjacent string literals. Types and labels
come from the programs that start without a broker, which also shows that the search misses none of their metrics. For
the other metrics, they come from the call that registers them, or from INDIRECT.
"""

import collections
import pathlib
import re
import tempfile
from collections.abc import Iterator
from typing import NamedTuple

from stack.daybook import ROLES, Service
from tests.repo.docs.pages import EXAMPLE, FRAMEWORK, STRING, Mismatch, escaped, section, sources
from tests.system.upstream import Upstream

DECLARED = re.compile(
    rf'(?:(?P<call>\w+)\(\s*)?(?P<prefix>[\w.]+ \+ )?"(?P<name>[a-z0-9_]+)",\s*(?="[^"]* )(?P<help>{STRING})'
    r"(?:,\s*(?:bounds|[\w:]*Bounds\(\)))?(?:,\s*(?P<labels>\{\}|\{\{.*?\}\})|(?P<end>\)))?", re.DOTALL)
WRITTEN_OUT = re.compile(r"# HELP (\w+) (.*?)\\n")
REGISTERS = re.compile(r"\b(?:Get(?:Counter|Gauge|Histogram)|AddCallback)\(|\bFigure::Kind::")
HEAD = ("Metric", "Type", "Labels", "Meaning")
# The section of the metrics in each file. The first match counts.
SECTIONS = {
    FRAMEWORK: {"app/.*answer": "HTTP and gRPC", "admin/.*partition_metrics": "Commands",
                "app/.*(read_model_status|lag_board)": "Read models", "admin/.*process_metrics": "Process managers",
                "host/.*app_every": "Ticks", "(app|engine|api|admin|host|observe)/": "General",
                "topics/(internal/)?cluster|cluster/": "Cluster",
                "topics/internal/query/": "Query service", "capture/": "Change data capture",
                "(bus|kafka|topics)/": "Kafka clients", "subscriptions/": "Subscriptions", "erasure/": "Erasure",
                "postgres/": "Read models"},
    EXAMPLE: {"read_models/|migration/conflicts/": "API", "screening/": "Screening",
              "migration/write_back/": "Write-back", "migration/switch/": "Switch"},
}
# The type and labels of metrics that need a broker and are registered through a helper. The first match counts.
INDIRECT = {
    "bus_(consumer_lag|fetch_queue)_records": ("gauge", "client partition topic"),
    "bus_.*_total": ("counter", "client"),
    "bus_.*": ("gauge", "client"),
    "cluster_(copies|epoch|lag_records)": ("gauge", "partition"),
    "cluster_(damaged_replicas|missing_replicas|stalled_partitions)": ("gauge", ""),
    "cluster_(copies_here|is_well|isolated|journal_at_risk|stopped_copies|void_records)": ("gauge", ""),
    "cluster_(owned_partitions|partitions_without_owner)": ("gauge", ""),
    "credentials_reload_failing": ("gauge", "source"),
    "tls_certificate_expiry_timestamp_seconds": ("gauge", "file"),
    "(decided|durable)_to_topic_seconds": ("histogram", "topic"),
}
# The program, flags and edges of each process that serves metrics without a broker. {server} is a local stand-in for
# what they call.
PROCESSES = [
    ("payee", {"partitions": "2"}, ("http", "grpc", "admin")),
    ("beneficiary", {}, ("http", "grpc", "admin")),
    ("beneficiary", {**ROLES["command"], "kafka_brokers": "{server}"}, ("admin",)),
    ("beneficiary", {**ROLES["gateway"], "kafka_brokers": "{server}", "bos": "uk:bos", "kafka_connect": "none"},
     ("admin",)),
    ("beneficiary-switch", {"bos_address": "{server}", "daybook_address": "{server}"}, ("http", "admin")),
]


class Shape(NamedTuple):
    type: str
    labels: set[str]


def declared(text: str) -> Iterator[tuple[str, str, Shape | None]]:
    """The name and help text of each metric in a source, and its shape if the call shows it."""
    yield from ((name, help_text, None) for name, help_text in WRITTEN_OUT.findall(text))
    table_prefix = re.search(r'std::string\("(\w+_)"\) \+ field\.name', text)
    for m in DECLARED.finditer(text) if REGISTERS.search(text) else ():
        name = f"SOURCE{m['name']}" if m["prefix"] else m["name"]
        if table_prefix and text[m.start() - 1] == "{":
            name = table_prefix[1] + name
        kind = "counter" if name.endswith("_total") or m["call"] == "GetCounter" else "gauge"
        shape = Shape("histogram" if m["call"] == "GetHistogram" else kind,
                      set(re.findall(r'\{"(\w+)",', m["labels"] or "")))
        is_shown = REGISTERS.match(m[0]) and (m["labels"] or m["end"])
        yield name, "".join(re.findall(r'"((?:\\.|[^"\\])*)"', m["help"])), shape if is_shown else None


def parse(exposition: str) -> dict[str, Shape]:
    """The metrics in Prometheus's text format, with SOURCE for the name of the captured database."""
    shapes = {}
    for name, kind, samples in re.findall(r"^# TYPE (\w+) (\w+)\n((?:[^#].*\n)*)", exposition, re.MULTILINE):
        labels = {"SOURCE" if label == "bos" else label for label in re.findall(r'[{,](\w+)="', samples)}
        shapes[re.sub("^(bos|source)_to_", "SOURCE_to_", name)] = Shape(kind, labels - {"le"})
    return shapes


class Program(Service):
    def is_ready(self) -> bool:
        """All metrics are registered by now, although /readyz fails without a broker."""
        return '"message":"serving"' in self.said()


def scrape(binary: pathlib.Path, flags: dict[str, str], edges: tuple[str, ...]) -> str:
    name = binary.name
    with tempfile.TemporaryDirectory(prefix="daybook-metrics-") as folder, Upstream() as server:
        given = {flag: value.format(server=server.address) for flag, value in flags.items()}
        program = Program(folder, name, binary, lambda: given, edges)
        try:
            status, body = program.start().admin("/metrics")
        finally:
            program.stop(clean=False)
    if status != 200:
        raise Mismatch(f"{name}: /metrics returned status {status}")
    return body.decode()


def render(root: pathlib.Path, served: dict[str, Shape]) -> dict[str, str]:
    out, problems, seen, expected = {}, [], set(), set(served)
    for folder, titles in SECTIONS.items():
        rows: dict[str, dict[str, tuple[str, ...]]] = collections.defaultdict(dict)
        for path, text in sources(root, folder):
            title = next((title for pattern, title in titles.items() if re.match(pattern, path)), "Other")
            for name, help_text, shown in declared(text):
                indirect = (Shape(kind, set(labels.split())) for pattern, (kind, labels) in INDIRECT.items()
                            if re.fullmatch(pattern, name))
                seen.add(name)
                if shape := served.get(name) or next(indirect, shown):
                    labels = ", ".join(f"`{label}`" for label in sorted(shape.labels))
                    rows[title][name] = (f"`{name}`", shape.type, labels, escaped(help_text))
                else:
                    problems.append(f"{folder}/{path}: add the labels of {name} to INDIRECT in {__file__}")
            expected.update(re.findall(rf'(?:{REGISTERS.pattern})\s*"(\w+)"', text))
        out[folder] = "".join(section(title, HEAD, (row for _, row in sorted(rows[title].items())))
                              for title in [*titles.values(), "Other"] if rows[title])
    problems += [f"the metric {name} needs its name and help text as adjacent literals in the source"
                 for name in sorted(expected - seen)]
    if problems:
        raise Mismatch("\n".join(problems))
    return out


def tables(root: pathlib.Path, binaries: dict[str, pathlib.Path]) -> dict[str, str]:
    served: dict[str, Shape] = {}
    for program, flags, edges in PROCESSES:
        for name, shape in parse(scrape(binaries[program], flags, edges)).items():
            served.setdefault(name, shape).labels.update(shape.labels)
    return render(root, served)
