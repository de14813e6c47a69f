"""The deployments of the Beneficiary service. Each lists its components in start order, with those they wait for."""

import pathlib
from collections.abc import Callable
from typing import Any, Protocol

from stack.base import HOST
from stack.bos import Bos
from stack.component import Component
from stack.connect import Connect, Source
from stack.daybook import ROLES, Service
from stack.kafka import Broker
from stack.screening import Provider
from stack.subscriber import Subscriber

Flags = dict[str, Any]
Components = list[tuple[Component, list[Component]]]

RECOMMENDED, COMMAND_SERVICE = "recommended", "command-service"
API_EDGES = ("http", "grpc", "admin")
JOURNAL = "beneficiary.journal"


def addresses(services: list[Service], edge: str) -> str:
    return ",".join(service.address(edge) for service in services)


def command_side_names(cluster: int) -> list[str]:
    return [f"beneficiary-{number}" for number in range(1, cluster + 1)] or ["beneficiary"]


class Infrastructure(Protocol):
    """What a deployment needs from the stack that it runs in."""

    directory: pathlib.Path
    kafka: Broker
    connect: Connect
    bos: list[Bos]
    sources: list[Source]
    instances: list[str]
    cluster: int
    log_partitions: int


class Deployments:
    """Flags are functions, because an address is known only once its component has been prepared."""

    def __init__(self, stack: Infrastructure, binaries: pathlib.Path | str, attached: bool) -> None:
        self._stack = stack
        self._binaries = pathlib.Path(binaries)
        self._attached = attached

    def recommended(self) -> Components:
        """One log: `beneficiary` executes the gateway's commands, screens, writes back and publishes."""
        stack = self._stack
        provider = Provider(stack.directory / Provider.name, self._attached)

        def gateway_flags() -> Flags:
            switch.directory.mkdir(parents=True, exist_ok=True)
            switch.prepare()  # it starts later, so it may have no ports yet
            return {"switch_admin": switch.address("admin")}

        gateway = self._gateway(gateway_flags)
        edges = (*API_EDGES, "writes", *(["cluster"] if stack.cluster else []))
        instances = [self._service(name, lambda: self._command_side_flags(gateway, provider), edges)
                     for name in command_side_names(stack.cluster)]
        query = self._query(instances, lambda: {"writes_address": addresses(instances, "writes")})
        switch = self._switch(gateway, instances, query, lambda: {"writer_admin": addresses(instances, "admin")})
        subscriber = Subscriber(stack.directory / Subscriber.name,
                                lambda: [instance.address("grpc") for instance in instances], self._attached)
        # The gateway and the command side become ready together: one creates the topics, and the other fills them.
        return [(provider, []), (gateway, [stack.connect]), *((one, [stack.kafka, provider]) for one in instances),
                (subscriber, [*instances]), (query, [*instances]), (switch, [stack.bos[0], query])]

    def command_service(self) -> Components:
        """A read-only copy of BOS around a command service without an API, for tests and benchmarks."""
        stack = self._stack
        gateway = self._gateway()
        command = self._service("beneficiary-command", lambda: {
            **ROLES["command"], "kafka_brokers": stack.kafka.bootstrap, "upstream_admin": gateway.address("admin")},
            ("admin",))
        query = self._query([command])
        return [(gateway, [stack.connect]), (command, [stack.kafka]), (query, [stack.kafka]),
                (self._switch(gateway, [command], query), [stack.bos[0], query])]

    def _command_side_flags(self, gateway: Service, provider: Provider) -> Flags:
        stack = self._stack
        flags = {"kafka_brokers": stack.kafka.bootstrap, "upstream_admin": gateway.address("admin"),
                 "consume_commands": "true", "publish_events": "true", "subscriptions": "true",
                 "screening_url": provider.about()["url"], "screening_pause": "1s",
                 "write_back_address": f"{HOST}:{stack.bos[0].port}", "write_back_instance": stack.instances[0],
                 "compat_instance": stack.instances[0]}
        if stack.cluster:
            flags |= {"cluster": JOURNAL, "cluster_replication": 1, "cluster_session_timeout": "3s",
                      "cluster_partitions": stack.log_partitions}
        return flags

    def _gateway(self, extra: Callable[[], Flags] = dict) -> Service:
        sources = ",".join(f"{source.instance}:{source.prefix}" for source in self._stack.sources)
        return self._service("beneficiary-gateway", lambda: {
            **ROLES["gateway"], "kafka_brokers": self._stack.kafka.bootstrap, "bos": sources,
            "kafka_connect": self._stack.connect.url, **extra()}, ("admin",))

    def _query(self, command_side: list[Service], extra: Callable[[], Flags] = dict) -> Service:
        return self._service("beneficiary-query", lambda: {
            **ROLES["query"], "kafka_brokers": self._stack.kafka.bootstrap, "compat_instance": self._stack.instances[0],
            "upstream_admin": addresses(command_side, "admin"), **extra()}, API_EDGES)

    def _switch(self, gateway: Service, command_side: list[Service], query: Service,
                extra: Callable[[], Flags] = dict) -> Service:
        return self._service("beneficiary-switch", lambda: {
            "bos_address": f"{HOST}:{self._stack.bos[0].port}", "daybook_address": query.address("http"),
            "gateway_admin": gateway.address("admin"), "command_admin": addresses(command_side, "admin"),
            "query_admin": query.address("admin"), **extra()}, ("http", "admin"), "beneficiary-switch")

    def _service(self, name: str, flags: Callable[[], Flags], edges: tuple[str, ...],
                 program: str = "beneficiary") -> Service:
        return Service(self._stack.directory / name, name, self._binaries / program, flags, edges, self._attached)
