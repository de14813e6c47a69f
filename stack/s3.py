"""An S3 server on loopback, and the rclone settings that reach it."""

import json
import os
import pathlib
import subprocess

from stack import conda, web
from stack.base import HOST, free_ports
from stack.component import Component

KEY = "test"


class SeaweedFs(Component):
    name = "seaweedfs"

    def __init__(self, directory: pathlib.Path) -> None:
        super().__init__(directory)
        names = [f"{part}.{port}" for part in ("master", "volume", "filer", "s3") for port in ("port", "port.grpc")]
        self._ports = dict(zip(names, free_ports(len(names)), strict=True))
        self.url = f"http://{HOST}:{self._ports['s3.port']}"

    def prepare(self) -> None:
        identity = {"name": KEY, "credentials": [{"accessKey": KEY, "secretKey": KEY}], "actions": ["Admin"]}
        (self.directory / "s3.json").write_text(json.dumps({"identities": [identity]}), "utf-8")

    def command(self) -> list[str]:
        return [str(conda.programs("seaweedfs", "seaweedfs") / "weed"), "server", f"-dir={self.directory}",
                f"-ip={HOST}", f"-ip.bind={HOST}", "-master.telemetry=false", "-master.volumeSizeLimitMB=256",
                "-volume.max=100", "-s3", f"-s3.config={self.directory}/s3.json", "-s3.port.iceberg=0",
                *(f"-{name}={port}" for name, port in self._ports.items())]

    def is_ready(self) -> bool:
        has_volume = b'"fid"' in web.ask(f"http://{HOST}:{self._ports['master.port']}/dir/assign").body
        return has_volume and web.ask(self.url).status == 403


def rclone_settings(url: str, password: str) -> str:
    """Defines the encrypted remote `vault`. With static keys, rclone asks no metadata service for credentials."""
    obscured = subprocess.run(["rclone", "obscure", password], capture_output=True, text=True, check=True).stdout
    return (f"[s3]\ntype = s3\nprovider = Other\nenv_auth = false\nendpoint = {url}\nregion = us-east-1\n"
            f"access_key_id = {KEY}\nsecret_access_key = {KEY}\n"
            f"[vault]\ntype = crypt\nremote = s3:backups\npassword = {obscured}")


def rclone_environment(settings: pathlib.Path) -> dict[str, str]:
    """Returns this process's environment, with no other remotes or credentials than those in the file."""
    kept = {key: value for key, value in os.environ.items() if not key.startswith(("AWS_", "RCLONE_"))}
    return kept | {"RCLONE_CONFIG": str(settings), "AWS_EC2_METADATA_DISABLED": "true", "NO_PROXY": HOST,
                   "no_proxy": HOST}
