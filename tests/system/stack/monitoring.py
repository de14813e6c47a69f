"""A real Prometheus over the stack, with the files that operators get. Only the durations are shorter, all by one
factor, and the addresses are those of the stack."""

import json
import re
import urllib.parse

from stack import web
from stack.base import HOST, ROOT, Problem, free_ports
from stack.component import Component

FOLDER = ROOT / "packaging" / "monitoring"
UNITS = {"s": 1, "m": 60, "h": 3600}
DURATION = re.compile(r"(for: |_interval: |\[)(\d+)([smh])\b")


def shortened(text, factor):
    """`for`, intervals and windows; what is compared with a metric stays."""
    def shorter(found):
        return f"{found[1]}{int(int(found[2]) * UNITS[found[3]] * 1000 / factor)}ms"
    return DURATION.sub(shorter, text)


class Prometheus(Component):
    """services: Daybook's processes, which must have been started once."""

    name = "prometheus"
    removed_by = "kill"

    def __init__(self, directory, services, factor):
        super().__init__(directory)
        self.services = services
        self.factor = factor
        self.port = free_ports(1)[0]

    def prepare(self):
        rules = (FOLDER / "alerts.yml").read_text("utf-8")
        (self.directory / "alerts.yml").write_text(shortened(rules, self.factor), "utf-8")
        jobs = (FOLDER / "prometheus.yml").read_text("utf-8")
        jobs = jobs.replace("job_name: beneficiary\n", "job_name: beneficiary-command\n")  # the tests' name for it
        for service in self.services:
            jobs, found = re.subn(rf"(job_name: {service.name}\n.*targets: )\[[^]]*\]",
                                  rf'\1["{service.address("admin")}"]', jobs)
            if found != 1:
                raise Problem(f"prometheus.yml has no job for {service.name}")
        (self.directory / "prometheus.yml").write_text(shortened(jobs, self.factor), "utf-8")

    def command(self):
        return ["prometheus", f"--config.file={self.directory}/prometheus.yml",
                f"--storage.tsdb.path={self.directory}/data", f"--web.listen-address={HOST}:{self.port}",
                "--log.level=warn"]

    def is_ready(self):
        return web.ask(f"http://{HOST}:{self.port}/-/ready").status == 200

    def ask(self, path, **parameters):
        answer = web.ask(f"http://{HOST}:{self.port}/api/v1/{path}?{urllib.parse.urlencode(parameters)}")
        if answer.status != 200:
            raise Problem(f"Prometheus refuses {parameters or path}: {answer}")
        return json.loads(answer.body)["data"]

    def query(self, expression):
        """What it gives now: [{"metric", "value"}]."""
        return self.ask("query", query=expression)["result"]

    def firing(self):
        """Names of the alerts that fire."""
        return {alert["labels"]["alertname"] for alert in self.ask("alerts")["alerts"] if alert["state"] == "firing"}
