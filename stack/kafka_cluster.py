"""Several Kafka brokers on loopback that replicate to each other, for tests of faults.

    python3 -m stack.kafka_cluster [--brokers 3] [--dir DIR] …

prints one line of JSON when all of them serve: {"bootstrap": "127.0.0.1:…,127.0.0.1:…,…", "brokers": 3, "dir": "…"}.
Then it reads commands from standard input, one per line, and responds to each with a line of JSON:

    kill N                  ends broker N at once (SIGKILL)
    start N                 starts it again, with its data and its ports
    stop N, continue N      SIGSTOP and SIGCONT: it keeps its connections, and says nothing
    lead N TOPIC PARTITION  makes broker N the leader once it is in sync, and waits until all serving brokers know it
    show TOPIC              {"partitions": [{"leader": 1, "replicas": [1, 2, 3], "in_sync": [1, 2, 3]}, …]}

The response is {} if there is nothing to report, and {"error": "…"} if the command failed. It ends when its
standard input does, or by SIGTERM or SIGINT. Then nothing is left: no process and, unless --dir named one, no
directory.
"""

import argparse
import json
import os
import pathlib
import shutil
import signal
import sys
import tempfile
from typing import Any

from stack import kafka, kafka_partitions, process, topics
from stack.base import Problem, free_ports

PROPERTIES = {
    "offsets.topic.replication.factor": "3",
    "transaction.state.log.replication.factor": "3",
    "transaction.state.log.min.isr": "2",
    "default.replication.factor": "3",
    "min.insync.replicas": "2",
    "auto.leader.rebalance.enable": "false",  # tests say who leads
    "broker.heartbeat.interval.ms": "200",
    "replica.fetch.backoff.ms": "50",  # of a broker that does not know the new leader yet
    "controller.quorum.election.timeout.ms": "500",
    "controller.quorum.fetch.timeout.ms": "1000",
    "controller.socket.timeout.ms": "2000",  # of a broker whose controller was stopped
}


class Cluster:
    """Its brokers have the ids from 1. The same directory again is a restart with the same data and ports.

    session_ms: how long a silent broker keeps its partitions. One that is starved for so long loses them, too.
    """

    def __init__(self, directory: str | pathlib.Path, brokers: int = 3, session_ms: int = 2000, heap_mb: int = 256,
                 extra: dict[str, str] | None = None) -> None:
        self.directory = pathlib.Path(directory).resolve()
        self.brokers = {
            node: kafka.Broker(self.directory / f"broker-{node}",
                               kafka.Options(session_ms, heap_mb, extra=self._properties(brokers) | (extra or {})),
                               node=node)
            for node in range(1, brokers + 1)
        }
        self.stopped: set[int] = set()

    @staticmethod
    def _properties(brokers: int) -> dict[str, str]:
        """With fewer than three brokers, as many replicas as there are."""
        return {key: str(min(int(value), brokers)) if "factor" in key or "isr" in key or "insync" in key else value
                for key, value in PROPERTIES.items()}

    @property
    def bootstrap(self) -> str:
        return ",".join(broker.bootstrap for broker in self.brokers.values())

    def start(self) -> Cluster:
        """Returns when all of them serve."""
        new = [broker for broker in self.brokers.values() if not broker.ports]
        ports = free_ports(2 * len(new)) if new else []
        for broker in new:
            broker.use_ports(ports.pop(), ports.pop())
        voters = {node: broker.ports["CONTROLLER"] for node, broker in self.brokers.items()}
        for broker in self.brokers.values():
            broker.voters = voters
            broker.launch()
        for broker in self.brokers.values():
            broker.wait()
        return self

    def kill(self, node: int) -> None:
        self._broker(node).stop(clean=False)
        self.stopped.discard(node)

    def restart(self, node: int) -> None:
        self._broker(node).start()

    def stop(self, node: int) -> None:
        self._signal(node, signal.SIGSTOP)
        self.stopped.add(node)

    def resume(self, node: int) -> None:
        self._signal(node, signal.SIGCONT)
        self.stopped.discard(node)

    def lead(self, node: int, topic: str, partition: int) -> None:
        self._broker(node)
        kafka_partitions.lead(self._serving_ports(), topic, partition, node)

    def create(self, topic: str, partitions: int, configuration: dict[str, str] | None = None) -> None:
        """With a replica on each broker. Returns when all of them know it."""
        topics.change(self.bootstrap, create={topic: partitions}, configuration=configuration,
                      replication=len(self.brokers))
        for broker in self.brokers.values():
            kafka_partitions.show(broker.ports["PLAINTEXT"], topic)

    def show(self, topic: str) -> list[dict[str, Any]]:
        return kafka_partitions.show(self._serving_ports()[0], topic)

    def end(self) -> None:
        for broker in self.brokers.values():
            broker.stop(clean=False)

    def dead(self) -> list[int]:
        """Those that have ended though nobody killed them."""
        return [node for node, broker in self.brokers.items() if broker.pid is not None and not broker.is_running()]

    def _broker(self, node: int) -> kafka.Broker:
        if node not in self.brokers:
            raise Problem(f"there is no broker {node}", f"They are 1 to {len(self.brokers)}.")
        return self.brokers[node]

    def _signal(self, node: int, number: int) -> None:
        broker = self._broker(node)
        if broker.pid is None or not broker.is_running():
            raise Problem(f"broker {node} does not run", f"Start it: start {node}")
        os.kill(broker.pid, number)

    def _serving_ports(self) -> list[int]:
        ports = [broker.ports["PLAINTEXT"] for node, broker in self.brokers.items()
                 if node not in self.stopped and broker.is_running()]
        if not ports:
            raise Problem("no broker runs", "Start one, or let one continue.")
        return ports


# --- the command -----------------------------------------------------------------------------------------------------


def carry_out(cluster: Cluster, order: str) -> dict[str, Any]:
    words = order.split()
    orders = {"kill": cluster.kill, "start": cluster.restart, "stop": cluster.stop, "continue": cluster.resume}
    try:
        if len(words) == 2 and words[0] in orders:
            orders[words[0]](int(words[1]))
        elif len(words) == 4 and words[0] == "lead":
            cluster.lead(int(words[1]), words[2], int(words[3]))
        elif len(words) == 2 and words[0] == "show":
            return {"partitions": cluster.show(words[1])}
        else:
            raise Problem(f"unknown command: {order}", "See python3 -m stack.kafka_cluster --help.")
    except (Problem, ValueError, OSError) as problem:
        return {"error": str(problem)}
    return {}


def serve(cluster: Cluster) -> int:
    for line in sys.stdin:
        if dead := cluster.dead():
            log = cluster.brokers[dead[0]].log
            print(f"broker {dead[0]} ended by itself; its last lines:\n{process.tail(log)}", file=sys.stderr)
            return 1
        print(json.dumps(carry_out(cluster, line.strip())), flush=True)
    return 0


def main(argv: list[str] | None = None) -> int:
    parser = argparse.ArgumentParser(prog="python3 -m stack.kafka_cluster", description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--brokers", type=int, default=3)
    parser.add_argument("--dir", help="keep the data there; the same directory again is a restart on the same ports")
    parser.add_argument("--session-ms", type=int, default=2000, help="how long a silent broker keeps its partitions")
    parser.add_argument("--heap-mb", type=int, default=256, help="of each broker")
    parser.add_argument("--property", action="append", default=[], metavar="KEY=VALUE", help="one of Kafka's own")
    arguments = parser.parse_args(argv)
    for number in (signal.SIGTERM, signal.SIGINT, signal.SIGHUP):
        signal.signal(number, lambda *_: sys.exit(0))
    directory = arguments.dir or tempfile.mkdtemp(prefix="daybook-kafka-")
    extra = dict(pair.split("=", 1) for pair in arguments.property)
    cluster = Cluster(directory, arguments.brokers, arguments.session_ms, arguments.heap_mb, extra)
    try:
        cluster.start()
        print(json.dumps({"bootstrap": cluster.bootstrap, "brokers": arguments.brokers, "dir": str(cluster.directory)}),
              flush=True)
        return serve(cluster)
    except Problem as problem:
        print(problem, file=sys.stderr)
        return 1
    finally:
        cluster.end()
        if not arguments.dir:
            shutil.rmtree(directory, ignore_errors=True)


if __name__ == "__main__":
    sys.exit(main())
