"""The Python package installs, and agrees with the repository's schemas and version."""

import os
import pathlib
import shutil
import subprocess
import sys
import tempfile
import tomllib
import unittest

from daybook import _wire
from google.protobuf import descriptor_pb2

from tests import ROOT

PACKAGE = ROOT / "framework" / "python"


def fields_of(message):
    return {(field.name, field.number, field.label, field.type, field.type_name, field.HasField("oneof_index"))
            for field in message.field}


def defined_fields(name):
    message = descriptor_pb2.DescriptorProto()
    getattr(_wire, name).DESCRIPTOR.CopyToProto(message)
    return fields_of(message)


class PackageTest(unittest.TestCase):
    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="daybook-python-")))

    def compile(self, *names):
        output = self.folder / "schemas.binpb"
        subprocess.run(["protoc", f"--descriptor_set_out={output}", *names], cwd=ROOT / "proto", check=True)
        return descriptor_pb2.FileDescriptorSet.FromString(output.read_bytes()).file

    def test_the_messages_equal_the_proto_file(self):
        (file,) = self.compile("daybook/v1/subscriptions.proto")
        for message in file.message_type:
            self.assertEqual(defined_fields(message.name), fields_of(message), "update daybook/_wire.py")
        (service,) = file.service
        self.assertEqual(
            [(f"/{file.package}.{service.name}/{method.name}", method.input_type, method.output_type,
              method.client_streaming, method.server_streaming) for method in service.method],
            [(_wire.FOLLOW_METHOD, ".daybook.v1.FollowRequest", ".daybook.v1.Page", False, True)])

    def test_the_error_details_are_part_of_their_proto_files(self):
        files = self.compile("google/rpc/status.proto", "google/rpc/error_details.proto")
        messages = {message.name: message for file in files for message in file.message_type}
        for name in ("Status", "ErrorInfo", "RetryInfo"):
            self.assertLessEqual(defined_fields(name), fields_of(messages[name]))

    def test_the_version_is_the_framework_s(self):
        version = tomllib.loads((PACKAGE / "pyproject.toml").read_text())["project"]["version"]
        self.assertIn(f"project(Daybook VERSION {version} ", (ROOT / "CMakeLists.txt").read_text())

    def test_it_installs_from_a_checkout(self):
        self.check_install("./framework/python")

    def test_it_installs_from_a_git_url(self):
        repository = self.folder / "repository"  # a new one, so that uncommitted changes are tested too
        shutil.copytree(PACKAGE, repository / "framework" / "python", ignore=shutil.ignore_patterns("__pycache__"))
        git = ["git", "-c", "user.name=Test", "-c", "user.email=test@example.com", "-c", "commit.gpgsign=false"]
        for arguments in (["init"], ["add", "."], ["commit", "--message=Test"]):
            subprocess.run(git + arguments, cwd=repository, check=True, capture_output=True)
        self.check_install(f"git+file://{repository}#subdirectory=framework/python")

    def check_install(self, source):
        """The dependencies and the build backend come from the tests' environment."""
        target = self.folder / "installed"
        environment = os.environ | {"PYTHONPATH": str(target)}
        done = subprocess.run([sys.executable, "-m", "pip", "install", "--disable-pip-version-check", "--no-index",
                               "--no-deps", "--no-build-isolation", f"--target={target}", source],
                              cwd=ROOT, env=environment, capture_output=True, text=True, check=False)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        self.assertTrue((target / "daybook" / "py.typed").is_file())
        usage = subprocess.check_output([sys.executable, "-m", "daybook", "--help"], cwd=self.folder, env=environment)
        self.assertIn(b"usage: python -m daybook", usage)
