"""Apicurio's schema registry, which has a Confluent-compatible API, and the settings of its Avro converter."""

import pathlib
import subprocess

from stack import java, web
from stack.base import HOST, free_ports
from stack.component import Component


class Registry(Component):
    """Keeps its schemas in memory."""

    name = "registry"

    def __init__(self, directory: pathlib.Path) -> None:
        super().__init__(directory)
        (self.port,) = free_ports(1)
        self.url = f"http://{HOST}:{self.port}/apis/ccompat/v6"

    def prepare(self) -> None:
        (archive,) = java.jars("avro")[0].parent.glob("*.tar.gz")
        subprocess.run(["tar", "-xf", archive, "-C", self.directory], check=True)

    def command(self) -> list[str]:
        (runner,) = self.directory.glob("*-runner.jar")
        return [str(java.java()), "-Xmx256m", "-XX:TieredStopAtLevel=1", *java.SMALL, f"-Dquarkus.http.host={HOST}",
                f"-Dquarkus.http.port={self.port}", "-Dregistry.enable.sentry=false", "-jar", str(runner)]

    def is_ready(self) -> bool:
        return web.ask(f"{self.url}/subjects").status == 200

    def connector_settings(self) -> dict[str, str]:
        """Makes a connector write Avro in Confluent's framing. The worker needs java.jars("avro")."""
        options = {"url": f"http://{HOST}:{self.port}/apis/registry/v2", "auto-register": "true",
                   "as-confluent": "true", "headers.enabled": "false", "use-id": "contentId"}
        settings = {"schema.name.adjustment.mode": "avro"}
        for converter in ("key.converter", "value.converter"):
            settings[converter] = "io.apicurio.registry.utils.converter.AvroConverter"
            settings |= {f"{converter}.apicurio.registry.{name}": value for name, value in options.items()}
        return settings
