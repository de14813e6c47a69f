"""Rules 6 to 8: what must work during faults, what a process must admit, and what must recover afterwards."""

import concurrent.futures
import functools
import json
import time
from collections.abc import Callable, Iterable

from tests.system.random.client import Client
from tests.system.random.faults import Faults
from tests.system.random.history import Write
from tests.system.random.hoarding import unfollowed
from tests.system.random.node import Node
from tests.system.random.report import DETECTION_S, PROGRESS_S, SESSION_S, Abort, Problem
from tests.system.random.safety import effects_of
from tests.system.random.servers import DATABASE
from tests.system.random.workload import GROUPS

CANARIES = [f"{group}.bob" for group in GROUPS]


def together(tasks: Iterable[Callable[[], object]]) -> None:
    pool = concurrent.futures.ThreadPoolExecutor(32)
    results = pool.map(lambda task: task(), tasks)
    pool.shutdown(wait=False)  # an interrupted run does not wait for the tasks' deadlines
    list(results)


class Liveness:
    def __init__(self, client: Client) -> None:
        self.client, self.deployment, self.report = client, client.deployment, client.report
        self.has = self.deployment.plan.has
        self.partition_of: dict[str, int] = {}
        self._holders: dict[int, list[Node]] = {}  # before the faults
        self._written: list[Write] = []  # to the canaries, during the faults

    def settle(self) -> None:
        """Waits until every process is ready, every write has a result, and every read model has all of them."""
        client, require = self.client, functools.partial(self.report.require, 6, "no_recovery")
        self.check_replicas()
        require(self.unready)
        for write in list(client.history.writes):
            if write.response:  # otherwise it is in flight, or was never sent
                require(functools.partial(client.unsent, write))
        erasures = client.history.erasures()
        for wallet in CANARIES:
            write = client.execute("post", wallet)
            if write.result == "refused":
                raise Abort  # the client has reported it
            for node in self.deployment.nodes:
                for route in client.models:
                    require(functools.partial(client.unseen, node, route, write))
        if self.has("topic_listener"):
            require(functools.partial(self._unechoed, client.execute("post", CANARIES[0], effects={"echo": True})))
        for node in self.deployment.instances if "hoarded_connections" in self.report.tags else ():
            require(functools.partial(unfollowed, client, node))
        for erasure in erasures:
            client.history.hidden_since.setdefault(client.history.markers[erasure.wallet], time.monotonic())
        if self.has("replicated"):
            require(lambda: self.unready() or self._too_few_replicas(self.deployment.instances))
        if self.has("zones") and self.has("quick_moves"):
            require(self._in_one_zone)
        self._holders = self.deployment.live_holders()
        self.report.note("every process is ready and up to date")

    def unready(self) -> str:
        for node in self.deployment.nodes:
            if node.admin("/readyz").status != 200 or not node.ready_since:
                return f"{node} is not ready: {node.complaints()}"
        return ""

    def check_replicas(self) -> None:
        def lost() -> list[int]:
            return [partition for partition, holders in self.deployment.holders().items() if not holders]

        if self._holders and self.has("replicated") and lost() and (partitions := lost()):  # a move can hide one once
            self.report.violate(8, "last_replica_lost", f"no instance has a sound replica of partitions {partitions}")
            raise Abort

    def check_progress(self, faults: Faults) -> None:
        """Rule 6: work that needs nothing broken continues."""
        self._written = []
        for node in faults.hoarded - faults.sick:
            self._check_probes(node)
        away = faults.sick | (faults.lacking["peers"] if self.has("replicated") else set())
        if any(set(holders) <= away | faults.lacking["kafka"] for holders in self._holders.values()):
            self.report.tags.add("partition_without_leader")
        if not self.has("replicated") or not faults.lacking["peers"] or len(set(self.deployment.instances) - away) > 1:
            # Otherwise the cluster cannot tell which side of the cut is the sound one.
            together(functools.partial(self._check_wallet, wallet, away, faults) for wallet in CANARIES)

    def check_repair(self, faults: Faults) -> None:
        sound = set(self.deployment.instances) - faults.sick
        if (self.has("quick_moves") and len(sound) > 1 and "partition_without_leader" not in self.report.tags
                and faults.killed and not any(faults.lacking.values())):
            running = [node for node in self.deployment.instances if node not in faults.killed]
            self.report.expect(6, "no_repair", lambda: self._too_few_replicas(running), PROGRESS_S)

    def check_honesty(self) -> None:
        """Rule 7: a process that stalls or serves stale data says so."""
        checks = {"silently_stale": self._silently_stale, "falsely_caught_up": self._falsely_caught_up,
                  "silent_stall": self._silent_stall, "ready_but_useless": self._ready_but_useless}
        together(functools.partial(self.report.expect, 7, symptom, functools.partial(check, node), DETECTION_S)
                 for node in self.deployment.nodes for symptom, check in checks.items())

    def _check_probes(self, node: Node) -> None:
        """An orchestrator tolerates one lost probe, but restarts a process after a few."""
        def silent() -> str:
            live, ready = node.admin("/livez"), node.admin("/readyz")
            return "" if live.status == 200 and ready.status else f"the probes of {node} get {live}, and {ready}"

        for _ in range(10):
            if not self.report.expect(6, "probe_fails", silent, SESSION_S):
                return

    def _unechoed(self, write: Write) -> str:
        self.deployment.resume_listener()
        return self.client.unseen(self.deployment.balance(), "view", write, "/echo")

    def _too_few_replicas(self, nodes: list[Node]) -> str:
        holders = self.deployment.live_holders()
        few = {number: found for number, found in holders.items() if len(set(found) & set(nodes)) < 2}
        return f"these partitions lack replicas: {few}" if few else ""

    def _in_one_zone(self) -> str:
        def zones(nodes: list[Node]) -> set[object]:
            return {node.flags["cluster_zone"] for node in nodes}

        narrow = {number: found for number, found in self.deployment.live_holders().items()
                  if zones(found) != zones(self.deployment.instances)}
        return f"these partitions lack a zone: {narrow}" if narrow else ""

    def _check_wallet(self, wallet: str, away: set[Node], faults: Faults) -> None:
        client, lacking = self.client, faults.lacking
        holders = set(self._holders[self.partition_of[wallet]]) - away
        if holders or (not self.has("replicated") and set(self.deployment.queries) - away):
            self.report.expect(6, "reads_stop", self._anywhere(lambda at: self._unreadable(at, wallet)), PROGRESS_S)
        leaders = holders - lacking["kafka"] if self.has("replicated") else holders
        if not leaders:
            return
        effects = {"call": True, "timer_ms": 1} if self.has("outbox") else {}
        lacks_source = "partition_without_leader" in self.report.tags or (
            self.has("topic_listener") and not self.has("replicated") and lacking["kafka"])
        if self.has("listener") and not lacks_source and (self.has("topic_listener") or not faults.hoarded):
            effects["echo"] = True
        write = client.new_write("staff", "post", wallet, effects=effects)
        self.report.expect(6, "writes_stop", self._anywhere(functools.partial(client.unsent, write)), PROGRESS_S)
        if write.result != "acknowledged":
            return
        self._written.append(write)
        needs: dict[str, Problem] = {}
        for route in client.models:
            if route != "table" or leaders - lacking["postgres"]:
                needs[f"{route}_stops"] = self._unseen(route, write, "")
        if "table_stops" in needs:
            needs["total_stops"] = functools.partial(self._uncounted, write)
            if "partition_without_leader" in self.report.tags:
                del needs["table_stops"]  # any SQL can need any partition
        for suffix in effects_of(write):
            needs[f"{suffix[1:]}_stops"] = self._unseen("view", write, suffix)
        if write.effect("call") and not lacking["partner"]:
            needs["call_stops"] = lambda: all(call.entry != write.entry for call in client.history.calls) and write
        together(functools.partial(self.report.expect, 6, *need, PROGRESS_S) for need in needs.items())

    def _anywhere(self, problem_at: Callable[[Node], str]) -> Problem:
        """A caller retries until the load balancer has offered it every ready process."""
        def problem() -> str:
            found = []
            for node in self.deployment.ready_nodes():
                found.append(problem_at(node))
                if not found[-1]:
                    return ""
            return "; ".join(found) or "no process passes the probe"

        return problem

    def _unseen(self, route: str, write: Write, suffix: str) -> Problem:
        return self._anywhere(lambda node: self.client.unseen(node, route, write, suffix))

    def _uncounted(self, write: Write) -> str:
        query = f"SELECT 1 FROM bank_mailing_v1.posted WHERE entry = '{write.entry}'"
        return "" if self.deployment.servers.postgres.sql(query, DATABASE).strip() else f"PostgreSQL lacks {write}"

    def _unreadable(self, node: Node, wallet: str) -> str:
        response, rows = self.client.read(node, "view", wallet)
        return "" if rows else f"a read of {wallet} at {node} gets {response}"

    def _is_silent(self, node: Node) -> bool:
        return not node.complaints() and bool(node.cluster_page().get("well", True))

    def _silently_stale(self, node: Node) -> str:
        for write in self._written if self._is_silent(node) else ():
            for route in self.client.models:
                response, rows = self.client.read(node, route, write.wallet)
                if rows and write.entry not in rows[0]["entries"] and "Missing-Changes" not in response.headers:
                    return f"the {route} at {node} lacks {write}, and no page says so"
        return ""

    def _falsely_caught_up(self, node: Node) -> str:
        for write in self._written[:1] if node in self.deployment.instances else ():
            response = self.client.request(node, "staff", f"GET /events?wait=0&subject=wallet/{write.wallet}")
            page = json.loads(response.body) if response.status == 200 else {}
            if page.get("caught_up") and all(event["data"]["entry"] != write.entry for event in page["events"]):
                return f"{node} tells a subscriber that it has caught up, without {write}"
        return ""

    def _silent_stall(self, node: Node) -> str:
        """A query service has its own timeout for writes, and responds with the cause."""
        for wallet in CANARIES if node in self.deployment.instances and self._is_silent(node) else ():
            write = self.client.new_write("staff", "post", wallet)
            if not self.client.send(write, node).status and self._is_silent(node):
                return f"{write} hangs, and no page says so"
        return ""

    def _ready_but_useless(self, node: Node) -> str:
        if not (self._written and node.ready_since and all(self._unreadable(node, wallet) for wallet in CANARIES)):
            return ""
        wallet = self._written[0].wallet
        failure = self.client.unsent(self.client.new_write("staff", "post", wallet), node)
        return failure and f"{node} passes the probe, but serves no read, and fails {failure}"
