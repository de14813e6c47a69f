"""Who used the processors of this machine."""

import os

from bench.harness.processor import busy_seconds, cpu_seconds


class Use:
    """Processor time of some processes below this one, each with all below it, of the rest (the load, what
    measures), and of the machine."""

    def __init__(self, pids):
        self.pids = pids  # {name: pid}
        self.own, self.total = self._now()

    def _now(self):
        spent = {name: cpu_seconds([pid]) for name, pid in self.pids.items()}
        everything = cpu_seconds([os.getpid()])  # the processes above are below this one
        return {**spent, "load and probe": everything - sum(spent.values())}, busy_seconds()

    def since(self):
        """({name: seconds}, seconds of the whole machine) since this was made."""
        own, total = self._now()
        return {name: max(0, own[name] - self.own[name]) for name in own}, total - self.total
