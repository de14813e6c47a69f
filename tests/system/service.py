"""Starts the real binary for tests: free ports, a directory of its own, readiness, its log."""

import http.client
import json
import os
import signal
import subprocess
import threading

from stack import web
from stack.base import wait_until
from stack.daybook import init_if_new, with_retentions
from stack.process import memory_bytes
from tests.data_fault import print_crash


def wait_for(condition, what, seconds=120):
    """Returns the first true result of condition(), or fails the test."""
    result = wait_until(condition, seconds, 0.02)
    assert result, f"not true after {seconds} s: {what}"
    return result


def request(address, method, target, headers=None, body=None, timeout=30):
    """Returns the status, headers and body. Unlike web.ask, it raises an exception if nothing responds."""
    connection = http.client.HTTPConnection(address, timeout=timeout)
    try:
        connection.request(method, target, body=body, headers=headers or {})
        reply = connection.getresponse()
        return reply.status, dict(reply.getheaders()), reply.read()
    finally:
        connection.close()


class Program:
    """One process, and the end of its log."""

    lines_max = 2000

    def __init__(self, *argv):
        self.process = subprocess.Popen(with_retentions(argv), stderr=subprocess.PIPE, stdout=subprocess.DEVNULL,
                                        text=True)
        self.lines = []
        self.reader = threading.Thread(target=self._read, daemon=True)
        self.reader.start()

    def _read(self):
        for line in self.process.stderr:
            self._take(line)

    def _take(self, line):
        self.lines.append(line)
        del self.lines[:-self.lines_max]

    def wait_line(self, text, seconds=30):
        """The first line of the log that holds `text`, as the object that it is."""
        found = wait_until(lambda: [line for line in list(self.lines) if text in line], seconds)
        if not found:
            raise RuntimeError(f"no such line after {seconds} s: {text}\n" + "".join(self.lines[-20:]))
        return json.loads(found[0])

    def kill(self):
        self.process.send_signal(signal.SIGKILL)
        self.process.wait()
        self._close()

    def stop(self, seconds=30):
        self.process.send_signal(signal.SIGTERM)
        code = self.process.wait(seconds)
        self._close()
        return code

    def _close(self):
        self.reader.join()
        if not self.process.stderr.closed:
            self.process.stderr.close()
            print_crash(self.process, self.lines[-200:])

    def __enter__(self):
        return self

    def __exit__(self, *_):
        if self.process.poll() is None:
            self.kill()
        self._close()


class Service(Program):
    """One process of the Beneficiary service on `data_dir`.

    with Service(binary, data_dir) as service:
        status, headers, body = service.request("GET", "/v1/beneficiaries/x")
    """

    SERVING, READY = "serving", "ready"

    def __init__(self, binary, data_dir, *flags, until=READY, ready_seconds=120, edges=("rest", "grpc", "admin")):
        self.binary = binary
        self.data_dir = data_dir
        self.edges = edges
        addresses = [f"--{edge.replace('rest', 'http')}_address=127.0.0.1:0" for edge in edges]
        self.ports = {}
        self.serving = threading.Event()
        argv = with_retentions([binary, f"--data_dir={data_dir}", *addresses, *flags])
        init_if_new(argv)
        super().__init__(*argv)
        if not self.serving.wait(ready_seconds) or not self.ports:
            self.kill()
            raise RuntimeError("the service did not start:\n" + "".join(self.lines[-20:]))
        try:
            if until == self.READY:
                self.wait_ready(ready_seconds)
        except BaseException:
            self.kill()
            raise

    def _read(self):
        super()._read()
        self.serving.set()

    def _take(self, line):
        super()._take(line)
        if '"message":"serving"' in line:
            fields = json.loads(line)
            self.ports = {edge: int(fields[edge].rsplit(":", 1)[1]) for edge in self.edges}
            self.serving.set()

    def _readyz(self):
        status, _, body = self.request("GET", "/readyz?verbose", edge="admin")
        return status, body.decode()

    def wait_ready(self, seconds=120):
        if not wait_until(lambda: self._readyz()[0] == 200, seconds):
            raise RuntimeError(f"not ready after {seconds} s: {self._readyz()[1]}")

    def wait_unready(self, text, seconds=60):
        """Until it says that it is not ready, with `text` among the reasons."""
        if not wait_until(lambda: (found := self._readyz())[0] == 503 and text in found[1], seconds):
            raise RuntimeError(f"/readyz does not report {text} after {seconds} s: {self._readyz()[1]}")

    def request(self, method, target, headers=None, body=None, edge="rest", timeout=30):
        return request(f"127.0.0.1:{self.ports[edge]}", method, target, headers, body, timeout)

    def metric_values(self, series: str) -> list[float]:
        return web.metric_values(self.request("GET", "/metrics", edge="admin")[2], series)

    def resident_bytes(self):
        return memory_bytes(self.process.pid)


def run_program(*argv: object, code: int = 0) -> subprocess.CompletedProcess[str]:
    """Runs a program to its end, and fails the test unless it exits with `code`."""
    done = subprocess.run(with_retentions(argv), capture_output=True, text=True, timeout=300, check=False)
    assert done.returncode == code, f"{argv} exited with {done.returncode}: {done.stdout}{done.stderr}"
    return done


def verify(binary, data_dir):
    """Runs --verify; returns (exit code, what it printed)."""
    done = subprocess.run([binary, "--verify", f"--data_dir={data_dir}"], capture_output=True, text=True,
                          timeout=300, env={k: v for k, v in os.environ.items() if not k.startswith("BENEFICIARY_")})
    return done.returncode, done.stdout + done.stderr
