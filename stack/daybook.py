"""Daybook's own processes as components: a binary, its flags, ready when its admin address says so."""

import functools
import json
import pathlib
import shutil
import subprocess
from collections.abc import Sequence

from stack import trace_tree, web
from stack.base import HOST, Problem, free_ports, replace_text
from stack.component import Component

# The settings that give `beneficiary` each of its roles. This command service has no API.
ROLES = {
    "command": {"consume_commands": "true", "publish_events": "true", "http_address": "", "grpc_address": ""},
    "query": {"queries_only": "true"},
    "gateway": {"gateway_only": "true"},
}


def role_flags(role: str) -> list[str]:
    return [f"--{name}={value}" for name, value in ROLES[role].items()]


# The retentions that a service with personal data must be given, each with the settings that call for it.
RETENTIONS = {"--events_retention": ("--publish_events",), "--cluster_retention": ("--cluster",),
              "--dead_letter_retention": ("--publish_events", "--consume_commands")}


@functools.cache
def _accepts_forever(program: str) -> bool:
    """Release 0.5.0 does not, and neither does a program without Kafka."""
    shown = subprocess.run([program, "--help"], capture_output=True, text=True, timeout=120, check=False)
    return "forever" in shown.stdout


def with_retentions(argv: Sequence[object]) -> list[str]:
    """Completes a service's command line, so that its topics never expire unless it names a retention.

    Only for made-up data: in production, Kafka would keep erased values.
    """
    words = list(map(str, argv))
    flags = {name: value if sign else "true" for name, sign, value in (word.partition("=") for word in words)}
    missing = [f"{retention}=forever" for retention, users in RETENTIONS.items()
               if retention not in flags and any(flags.get(user, "") not in ("", "false") for user in users)]
    if not missing:
        return words
    program = [word for word in words if not word.startswith("-") and shutil.which(word)][-1]  # after any wrapper
    return words + missing if _accepts_forever(program) else words


def init_if_new(argv: Sequence[object]) -> None:
    """Runs a service's command line with --init, if its data directory has no store and would not get one unasked.

    Only for disposable data: in production, this would hide a lost volume. If --init fails, as it does for a new
    replica of a journal, the start that follows either works or gives the reason.
    """
    words = list(map(str, argv))
    flags = {name: value if sign else "true" for name, sign, value in (word.partition("=") for word in words)}
    if "true" in (flags.get("--queries_only"), flags.get("--gateway_only")):
        return
    data_dir = pathlib.Path(flags["--data_dir"])
    addresses = [flags.get(f"--{edge}_address") for edge in ("http", "grpc", "admin", "cluster", "writes")]
    is_local = all(address.startswith(HOST + ":") for address in addresses if address)
    if (data_dir / "events").exists() or (is_local and not data_dir.exists()):
        return
    subprocess.run([*words, "--init"], capture_output=True, timeout=120, check=False)


class Service(Component):
    """One process. It gets --data_dir and an address for each of its edges, on ports that stay the same.

    flags: a function without parameters that gives the other flags as a dictionary. It is called when the process
    starts: by then the components that it needs serve, so their addresses are known.
    """

    def __init__(self, directory, name, binary, flags=dict, edges=("http", "admin"), attached=True):
        self.name = name
        super().__init__(directory, attached)
        self.binary = pathlib.Path(binary).resolve()
        self.flags = flags
        self.edges = edges
        self._ports_file = self.directory / "ports.json"

    def address(self, edge):
        return f"{HOST}:{json.loads(self._ports_file.read_text('utf-8'))[edge]}"

    def prepare(self):
        if not self.binary.exists():
            raise Problem(f"{self.binary} is not built", "Build it: ./dev build")
        if not self._ports_file.exists():
            ports = dict(zip(self.edges, free_ports(len(self.edges))))
            replace_text(self._ports_file, json.dumps(ports))

    def command(self):
        given = {"data_dir": self.directory / "data"}
        given |= {f"{edge}_address": self.address(edge) for edge in self.edges} | self.flags()
        given |= trace_tree.flags(self.directory.parent)
        return with_retentions([self.binary, *(f"--{name}={value}" for name, value in given.items())])

    def is_ready(self):
        return self.admin("/readyz")[0] == 200

    def admin(self, path):
        """(status, body) of its admin address; status 0 while nothing answers."""
        answer = web.ask(f"http://{self.address('admin')}{path}")
        return answer.status, answer.body

    def trouble(self):
        if not self.is_running():
            return "not running"
        answer = web.ask(f"http://{self.address('admin')}/readyz?verbose")
        if answer.status == 200:
            return ""
        failed = [line[3:] for line in answer.body.decode("utf-8").splitlines() if line.startswith("[-]")]
        return f"not ready: {'; '.join(failed) or answer}"

    def about(self):
        return {edge: f"http://{self.address(edge)}" for edge in self.edges}


def set_mode(switch, mode, by, reason):
    """The mode for all clients of a beneficiary-switch, from now on."""
    answer = web.ask(f"http://{switch.address('admin')}/api/modes/all", "PUT",
                     {"mode": mode, "by": by, "reason": reason})
    if answer.status != 200:
        raise Problem(f"the switch did not change its mode to {mode}: {answer}",
                      f"Its whole output is in {switch.log}.")
