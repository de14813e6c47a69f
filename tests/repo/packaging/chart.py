"""Renders the Helm chart for tests."""

import json
import pathlib
import tempfile
from typing import Any

from stack import conda, kubernetes
from tests import ROOT
from tests.needs import skip

CHART = ROOT / "packaging" / "helm"
RELEASE = "accounts"
NAMESPACE = "bank"
SINGLE = {"image": "accounts.invalid/accounts:1", "program": "accounts"}
REPOSITORY = {"repository": "rclone:vault:accounts", "rcloneSecret": "rclone"}
CONTINUOUS = REPOSITORY | {"continuous": True}
# Python's standard library cannot read YAML, so a second chart converts it.
TO_JSON = """{{ range splitList "\\n---\\n" .Values.text }}
---
{{ fromYaml . | toJson }}
{{ end }}"""


def need_helm() -> None:
    try:
        kubernetes.helm_program()
    except conda.NoMicromamba:
        skip("micromamba is not on the PATH")


def from_yaml(text: str) -> list[Any]:
    with tempfile.TemporaryDirectory() as name:
        folder = pathlib.Path(name)
        (folder / "templates").mkdir()
        (folder / "templates" / "all.yaml").write_text(TO_JSON, "utf-8")
        (folder / "Chart.yaml").write_text("{apiVersion: v2, name: json, version: 1.0.0}", "utf-8")
        lines = kubernetes.helm(folder, "template", folder, values={"text": text}).splitlines()
    return [json.loads(line) for line in lines if line.startswith('{"')]


def render(values: dict[str, Any], *flags: str) -> dict[str, Any]:
    """Returns the objects by kind and name, such as "Service/accounts"."""
    with tempfile.TemporaryDirectory() as home:
        text = kubernetes.helm(pathlib.Path(home), "template", RELEASE, CHART, "--namespace", NAMESPACE, *flags,
                               values=SINGLE | values)
    return {f"{one['kind']}/{one['metadata']['name']}": one for one in from_yaml(text)}
