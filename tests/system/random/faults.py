"""Injects faults, heals them, and says what they have broken meanwhile."""

import contextlib
import secrets
import signal
import threading
from collections.abc import Callable

from tests.system.postgres.wallets import kill_postgres
from tests.system.random.client import Client
from tests.system.random.deployment import EVENTS
from tests.system.random.hoarding import hoarded
from tests.system.random.machine import Disk
from tests.system.random.node import Node
from tests.system.random.report import SESSION_S
from tests.system.random.servers import DATABASE
from tests.system.random.supervised import Supervised
from tests.system.random.workload import VICTIM

BAD_NOTES = {"projection_throws": "projection", "outbox_throws": "outbox", "unstorable_row": "NUL!"}
WRITING = (*BAD_NOTES, "kafka_refuses")  # these faults include a write, so they come first in their round
REFUSED_BYTES = 5000
DISKS = {"full_disk": Disk.FULL, "hanging_disk": Disk.HANGING, "failing_sync": Disk.FAILING_SYNC}
FOLLOWER = "_follower"


class Faults(contextlib.ExitStack):
    """The faults of one round. Leaving the context heals them."""

    def __init__(self, client: Client) -> None:
        super().__init__()
        self.sick: set[Node] = set()  # no work may depend on these
        self.killed: set[Node] = set()
        self.hoarded: set[Node] = set()  # these may refuse subscriptions, but must do all other work
        self.lacking: dict[str, set[Node]] = {"peers": set(), "kafka": set(), "postgres": set(), "partner": set()}
        self._client = client
        self._deployment = client.deployment

    def inject(self, name: str, target: int) -> None:
        node, kind = self._deployment.node(target), name.partition("_")[0]
        is_local = name not in BAD_NOTES and kind not in self.lacking and not name.endswith(FOLLOWER)
        self._client.report.note(f"FAULT {name}" + (f" at {node}" if is_local else ""))
        self._client.report.tags.add(name)
        if name in BAD_NOTES:
            self._store_bad_event(BAD_NOTES[name])
        elif name.endswith(FOLLOWER):  # no work may depend on it
            self._interrupt(self._deployment.follower, name.removesuffix(FOLLOWER))
        elif kind == "cut":
            for link in ("peers", "kafka", "postgres"):
                if self._deployment.plan.has(link) and name in (f"cut_{link}", "cut_everything"):
                    self._cut(node, link)
        elif name == "hoarded_connections":
            self.hoarded.add(node)
            self.enter_context(hoarded(self._client, node))
        elif is_local:
            self.sick.add(node)
            self._break_process(node, name)
        else:
            self.lacking[kind].update(self._deployment.nodes)
            self._break_server(name, target)

    def _until_healed(self, change: Callable[..., object], broken: object, healed: object) -> None:
        change(broken)
        self.callback(change, healed)

    def _store_bad_event(self, note: str) -> None:
        if note.isalpha():
            (switch := self._deployment.folder / f"broken-{note}").touch()
            self.callback(switch.unlink)
        self._client.execute("post", VICTIM, effects={"note": note})

    def _cut(self, node: Node, link: str) -> None:
        self.lacking[link].add(node)
        self.enter_context(node.machine.cut(self._deployment.ports_of(link, node)))
        if link == "peers":
            for other in self._deployment.nodes + self._deployment.spares:
                self.enter_context(other.machine.cut(self._deployment.peer_ports(node)))

    def _break_process(self, node: Node, name: str) -> None:
        if name == "kill":
            self.killed.add(node)
        if name in ("kill", "freeze", "crash_loop"):
            self._interrupt(node, name)
        elif name == "freeze_in_transaction":
            self._freeze_in_transaction(node)
        else:
            if name == "failing_sync":  # repairing a disk takes a reboot
                self.callback(node.send_signal, signal.SIGKILL)
            self._until_healed(node.machine.set_disk, DISKS[name], Disk.SOUND)

    def _interrupt(self, process: Supervised, name: str) -> None:
        if name == "kill":
            self.enter_context(process.stopped(signal.SIGKILL))
        elif name == "freeze":
            self._until_healed(process.send_signal, signal.SIGSTOP, signal.SIGCONT)
        else:
            self._keep_killing(process)

    def _freeze_in_transaction(self, node: Node) -> None:
        """A lock holds the writers inside their transactions. The frozen one then blocks a row that all need."""
        postgres, writers = self._deployment.servers.postgres, self._deployment.partitions
        waiting = "SELECT count(*) FROM pg_stat_activity WHERE wait_event_type = 'Lock'"
        with contextlib.ExitStack() as lock:
            if "freeze" not in self._client.report.tags and not self.lacking["postgres"]:  # the lock could hang
                lock.enter_context(postgres.session(DATABASE))("BEGIN; LOCK bank_mailing_v1.posted")
                self._client.report.wait(lambda: int(postgres.sql(waiting)) < min(writers, 3), 1)
            self._until_healed(node.send_signal, signal.SIGSTOP, signal.SIGCONT)

    def _keep_killing(self, process: Supervised) -> None:
        healed = threading.Event()

        def loop() -> None:
            pause = 0.0
            while not healed.wait(pause):
                with process.stopped(signal.SIGKILL):
                    pause = min(2 * pause + 0.5, 1.5 * SESSION_S)

        (thread := threading.Thread(target=loop, daemon=True)).start()
        self.callback(thread.join)
        self.callback(healed.set)

    def _refuse_record(self) -> None:
        """Lowers the event topic's limit, and stores a larger event with several small ones behind it."""
        client, topics = self._client, self._deployment.servers.topics
        self._until_healed(lambda limit: topics.configure(EVENTS, "max.message.bytes", limit), REFUSED_BYTES, None)
        notes = [secrets.token_hex(REFUSED_BYTES), *["small"] * 10]
        client.send_batch([client.new_write("staff", "post", VICTIM, effects={"note": note}) for note in notes],
                          self._deployment.balance())

    def _break_server(self, name: str, target: int) -> None:
        servers = self._deployment.servers
        broker = 1 + target % servers.brokers
        if name == "kafka_down":
            servers.kafka.kill(broker)
            self.callback(servers.kafka.restart, broker)
        elif name == "kafka_hangs":
            if servers.kafka.brokers[broker].is_running():
                servers.kafka.stop(broker)
                self.callback(servers.kafka.resume, broker)
        elif name == "kafka_refuses":
            self._refuse_record()
        elif name == "postgres_down":
            kill_postgres(servers.postgres)
            self.callback(servers.postgres.start)
        else:
            self._deployment.partner.faults.add(name)
            self.callback(self._deployment.partner.faults.remove, name)
