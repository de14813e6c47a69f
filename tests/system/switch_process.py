"""Starts the real switch for tests: free ports, a directory of its own, its log."""

import json

from stack.base import wait_until
from tests.system.service import Service


class SwitchProcess(Service):
    """with SwitchProcess(binary, data_dir, bos.address, daybook.address, "--initial_mode=shadow") as switch: …"""

    def __init__(self, binary, data_dir, bos, daybook, *flags):
        # With the default timeout of one second, a slow machine would cause fallbacks.
        super().__init__(binary, data_dir, f"--bos_address={bos}", f"--daybook_address={daybook}",
                         "--daybook_timeout=30s", *flags, edges=("rest", "admin"))

    def request(self, method, target, headers=None, body=None, edge="rest", timeout=90):
        return super().request(method, target, headers, body, edge, timeout)

    def get(self, client="EBPCLI000042", **more):
        return self.request("GET", f"/client/beneficiaries?client_id={client}", **more)

    def admin(self, method, target, body=None, headers=None):
        """(status, document); None for an empty answer."""
        sent = {"Content-Type": "application/json", **(headers or {})}
        data = None if body is None else json.dumps(body)
        status, _, text = self.request(method, target, headers=sent, body=data, edge="admin")
        return status, json.loads(text) if text else None

    def flip(self, mode, client=None):
        status, document = self.admin("PUT", f"/api/modes/clients/{client}" if client else "/api/modes/all",
                                      {"mode": mode, "by": "a test"})
        assert status == 200, document
        return document

    def evidence(self, course="fine"):
        return self.admin("GET", f"/api/evidence?course={course}")[1]

    def comparisons(self):
        return self.evidence()["totals"]["comparisons"]

    def settling(self):
        """How many differences are being watched."""
        return self.admin("GET", "/api/status")[1]["comparer"]["settling"]

    def wait_for(self, condition, what, seconds=30):
        result = wait_until(condition, seconds, 0.02)
        assert result, f"{what} did not happen in {seconds} s: {self.comparisons()}"
        return result
