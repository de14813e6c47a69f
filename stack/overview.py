"""What runs, where, and what to try there: the text behind ./dev stack status, and at the end of up and demo."""

import pathlib
import re
import shlex
from collections.abc import Iterator

from stack.base import HOST, Problem
from stack.component import Component
from stack.postgres import USER
from stack.stack import DIRECTORY, Stack

FIRST_CLIENT = "EBPCLI000001"
MOST = ("SELECT c.client_ref FROM clients_client c JOIN beneficiaries_beneficiary b ON b.client_id = c.id "
        "WHERE NOT b.is_deleted GROUP BY 1 ORDER BY count(*) DESC, 1 LIMIT 1")


def troubles(stack: Stack) -> dict[str, str]:
    """{name: why} of the components that do not serve."""
    found = {component.name: component.trouble() for component, _ in stack.components}
    return {name: why for name, why in found.items() if why}


def describe(stack: Stack, wrong: dict[str, str]) -> str:
    """A line for each component; `wrong` as from troubles()."""
    lines = []
    for component, _ in stack.components:
        runs = component.is_running()
        address = next(iter(component.about().values()), "") if runs else "NOT RUNNING"
        lines.append(f"  {component.name:20} {address:24} {f'process {component.pid}' if runs else ''}".rstrip())
        if runs and component.name in wrong:
            lines += [f"      {line}" for line in wrong[component.name].splitlines()]
    if wrong:
        lines.append("\n./dev stack up starts what does not run; ./dev stack logs NAME shows its log.")
    return "\n".join(lines)


def suggest(stack: Stack) -> str:
    """What to do with the components that run."""
    runs = {component.name: component for component, _ in stack.components if component.is_running()}
    client = _client(stack) if "postgres" in runs else FIRST_CLIENT
    parts = {
        f"The beneficiaries of client {client}:": _requests(stack, runs, client),
        "Change something in BOS, and see what Debezium makes of it:": _changes(stack, runs),
        "Watch the events arrive in Python, and on Kafka:": _events(runs),
        "The progress of each program:": _states(stack, runs),
        "Compare BOS and Daybook in a browser:": _pages(runs),
        "Partition leaders and replicas, in a browser:": _cluster_pages(stack, runs),
        "Kill an instance, and start it again:": _kills(stack, runs),
    }
    text = ""
    for title, lines in parts.items():
        shown = "".join(f"  {line}\n" for line in lines)
        text += f"{title}\n{shown}\n" if shown else ""
    return f"{text}./dev stack down ends everything, and deletes its data." if runs else ""


def _requests(stack: Stack, runs: dict[str, Component], client: str) -> Iterator[str]:
    legacy = f"/client/beneficiaries?client_id={client}&page_size=2"
    for bos in stack.bos:
        if bos.name in runs:
            yield f"curl -i '{bos.url}{legacy}'  # BOS"
    if "beneficiary-switch" in runs:
        yield f"curl -i '{runs['beneficiary-switch'].about()['http']}{legacy}'  # the switch"
    if "beneficiary-query" in runs:
        yield f"curl '{runs['beneficiary-query'].about()['http']}/v1/clients/{client}/beneficiaries?limit=2'  # Daybook"


def _changes(stack: Stack, runs: dict[str, Component]) -> Iterator[str]:
    if "postgres" in runs:
        yield "./dev stack bos change --count 100 --rate 10"
        yield from (f"psql -h {HOST} -p {stack.postgres.port} -U {USER} {bos.database}" for bos in stack.bos)
    if "kafka" in runs:
        yield f"./dev stack records --follow {stack.sources[0].prefix}.transaction"


def _events(runs: dict[str, Component]) -> Iterator[str]:
    if "subscriber" in runs:
        yield "./dev stack logs subscriber --follow"
        yield "./dev stack records --follow --read-committed beneficiary.beneficiary.events.v1"


def _states(stack: Stack, runs: dict[str, Component]) -> Iterator[str]:
    if "connect" in runs:
        for source in stack.sources:
            yield f"curl {stack.connect.url}/connectors/{source.instance}/status  # Debezium"
    for name in runs:
        if name.startswith("beneficiary"):
            yield f"curl {runs[name].about()['admin']}/status  # {name}"


def _pages(runs: dict[str, Component]) -> Iterator[str]:
    if "beneficiary-switch" in runs:
        yield f"{runs['beneficiary-switch'].about()['admin']}/"


def _instances(stack: Stack, runs: dict[str, Component]) -> list[Component]:
    """The running instances of a cluster."""
    return [one for one in stack.command_side if stack.cluster and one.name in runs]


def _cluster_pages(stack: Stack, runs: dict[str, Component]) -> Iterator[str]:
    yield from (f"{instance.about()['admin']}/cluster  # {instance.name}" for instance in _instances(stack, runs))


def _kills(stack: Stack, runs: dict[str, Component]) -> Iterator[str]:
    yield from (f"kill -9 {instance.pid} && ./dev stack up" for instance in _instances(stack, runs)[:1])


def _client(stack: Stack) -> str:
    """One that has beneficiaries now: changes remove clients, and give them other numbers."""
    try:
        return stack.postgres.sql(MOST, stack.bos[0].database).strip() or FIRST_CLIENT
    except Problem:
        return FIRST_CLIENT


def as_typed(text: str, directory: pathlib.Path | str) -> str:
    """The text with its ./dev commands as they work for a stack in this directory."""
    resolved = pathlib.Path(directory).resolve()
    if resolved == DIRECTORY:
        return text
    return re.sub(r"\./dev (stack|demo)\b", lambda found: f"{found[0]} --dir {shlex.quote(str(resolved))}", text)
