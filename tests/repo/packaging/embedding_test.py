"""Builds examples/embedding against the installed package, and runs it. Takes the arguments of packaging_test.py."""

import argparse
import http.server
import pathlib
import queue
import re
import shutil
import signal
import subprocess
import sys
import tempfile
import threading
import unittest

from stack import python
from stack.base import wait_until
from tests import ROOT
from tests.repo.packaging.packaging_test import QUICK_TO_COMPILE, run

python.enter("subscriber", ROOT / "stack/subscriber-requirements.txt")
import grpc  # noqa: E402

ARGS = argparse.Namespace()


def message(*texts):
    """Serializes short strings as the fields 1, 2 and so on."""
    return b"".join(bytes([number << 3 | 2, len(text)]) + text.encode() for number, text in enumerate(texts, 1))


class Bank(http.server.ThreadingHTTPServer):
    """Records the idempotency key of each request, and fails until it is open."""

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_POST(self):
            self.rfile.read(int(self.headers["Content-Length"]))
            self.send_response_only(204 if self.server.is_open else 503)
            self.end_headers()
            self.server.keys.put(self.headers["Idempotency-Key"])

    def __init__(self):
        super().__init__(("127.0.0.1", 0), self.Handler)
        self.keys = queue.Queue()
        self.is_open = False
        threading.Thread(target=self.serve_forever, daemon=True).start()


class EmbeddingTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        work = pathlib.Path(ARGS.build) / "packaging-embedding"
        shutil.rmtree(work, ignore_errors=True)
        run("cmake", "--install", ARGS.build, "--component", "framework", "--prefix", work / "prefix")
        run("cmake", "-G", "Ninja", "-S", f"{ARGS.source}/examples/embedding", "-B", work / "build", *QUICK_TO_COMPILE,
            f"-DCMAKE_CXX_COMPILER={ARGS.compiler}", f"-DCMAKE_CXX_COMPILER_LAUNCHER={ARGS.launcher}",
            f"-DCMAKE_PREFIX_PATH={work / 'prefix'}")
        run("cmake", "--build", work / "build", "--parallel", "2")
        cls.program = work / "build/shop"

    def setUp(self):
        self.data = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.bank = self.enterContext(Bank())
        self.addCleanup(self.bank.shutdown)
        self.start()

    def start(self):
        flags = [f"--data_dir={self.data}", "--log_level=1", f"--bank=http://127.0.0.1:{self.bank.server_port}"]
        self.host = self.enterContext(subprocess.Popen([self.program, *flags], stdin=subprocess.PIPE, text=True,
                                                       stdout=subprocess.PIPE, stderr=subprocess.PIPE, umask=0o022))
        self.addCleanup(self.host.kill)
        self.assertRegex(self.host.stdout.readline() or self.host.stderr.read(), "^order 7 is (placed|paid)$")
        self.address = self.host.stdout.readline().split()[-1]
        self.channel = self.enterContext(grpc.insecure_channel(self.address))

    def call(self, method, *texts):
        return self.channel.unary_unary(method)(message(*texts), timeout=60)

    def refusal(self, method, *texts):
        with self.assertRaises(grpc.RpcError) as caught:
            self.call(method, *texts)
        return caught.exception

    def test_a_saga_finishes_after_a_kill(self):
        key = self.bank.keys.get(timeout=60)
        self.assertEqual(self.call("/shop.v1.Orders/GetOrder", "7"), message("tea", "placed"))
        self.host.kill()
        self.host.wait()
        self.bank.is_open = True
        self.start()
        self.assertTrue(wait_until(lambda: self.call("/shop.v1.Orders/GetOrder", "7") == message("tea", "paid"), 60))
        self.assertEqual({self.bank.keys.get(timeout=60), *self.bank.keys.queue}, {key})

    def test_one_server_has_the_services_of_the_host_and_of_both_apps(self):
        self.assertIn(b"google.rpc.LocalizedMessage", self.call("/shop.v1.Front/Greet"))
        self.assertIn(b"Ada", self.call("/payee.v1.Payees/RegisterPayee", "1", "Ada"))
        details = dict(self.refusal("/shop.v1.Orders/PlaceOrder", "8").trailing_metadata())["grpc-status-details-bin"]
        self.assertIn(message("NO_ITEM", "orders"), details)
        self.assertIn(message("item", "is empty", "REQUIRED"), details)
        self.assertNotIn("libdaybook_google_rpc", self.program.with_name("build.ninja").read_text("utf-8"))

    def test_it_stops_with_an_open_subscription_and_has_logged_only_to_its_sink(self):
        subscription = self.channel.unary_stream("/daybook.v1.Events/Follow")(b"", timeout=60)
        next(subscription)
        _, log = self.host.communicate(timeout=60)
        self.assertEqual(self.host.returncode, 0, log)
        self.assertEqual(log.count('"message":"serving","rest":"-","grpc":"-","admin":"-"'), 2, log)
        self.assertNotRegex(log, r'(?m)^\{"time"|keeps running')

    def test_the_process_stays_as_the_host_made_it(self):
        flags = set(re.findall(r" FLAGS_(?!no)(\w+)", run("nm", "--demangle", self.program).stdout))
        self.assertEqual(flags, {"bank", "data_dir", "log_level"})
        process = pathlib.Path(f"/proc/{self.host.pid}")
        status = dict(re.findall(r"(\w+):\t(.*)", (process / "status").read_text("utf-8")))
        for number in (signal.SIGINT, signal.SIGTERM, signal.SIGPIPE):
            self.assertFalse(int(status["SigCgt"], 16) >> (number - 1) & 1, number)
        self.assertFalse(int(status["SigIgn"], 16) >> (signal.SIGPIPE - 1) & 1)
        self.assertEqual(status["Umask"], "0022")
        self.assertEqual((process / "limits").read_bytes(), pathlib.Path("/proc/self/limits").read_bytes())
        for method in ("health.v1.Health/Check", "reflection.v1alpha.ServerReflection/ServerReflectionInfo"):
            self.assertEqual(self.refusal(f"/grpc.{method}").code(), grpc.StatusCode.UNIMPLEMENTED)
        self.assertEqual([folder.stat().st_mode & 0o777 for folder in self.data.iterdir()], [0o700, 0o700])


class SubdirectoryTest(unittest.TestCase):
    def test_google_rpc_can_be_replaced_without_an_installed_package(self):
        project = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        (project / "main.cc").touch()
        (project / "CMakeLists.txt").write_text(
            "cmake_minimum_required(VERSION 4.4)\nproject(Host LANGUAGES CXX)\nset(DAYBOOK_GOOGLE_RPC own_rpc)\n"
            f'add_subdirectory("{ARGS.source}" daybook)\nadd_library(own_rpc STATIC main.cc)\n'
            "add_executable(host main.cc)\ntarget_link_libraries(host PRIVATE daybook::app)\n", "utf-8")
        run("cmake", "-G", "Ninja", "-S", project, "-B", project / "build", f"-DCMAKE_CXX_COMPILER={ARGS.compiler}")
        link = run("ninja", "-C", project / "build", "-t", "commands", "-s", "host").stdout
        self.assertRegex(link, "libdaybook_grpc.a .*libown_rpc.a")
        self.assertNotIn("libdaybook_google_rpc", link)


if __name__ == "__main__":
    parser = argparse.ArgumentParser()
    for name in ("source", "build", "compiler", "launcher"):
        parser.add_argument(f"--{name}", default="")
    _, rest = parser.parse_known_args(namespace=ARGS)
    unittest.main(argv=[sys.argv[0], *rest], verbosity=2)
