"""A service with its workload and its client."""

import contextlib
import pathlib
import time
from collections.abc import Iterator, Sequence

from bench.counts import lists, sagas, workloads
from bench.counts.waves import PATIENCE_SECONDS, Client
from bench.counts.workloads import Workload
from bench.harness.processor import await_idle
from bench.harness.services import metric
from bench.harness.worker import Worker
from stack import web
from stack.base import HOST, Problem, free_ports, say, wait_until

WARM_UP_STEPS = 2
WARM_UPS_MAX = 20
WORKLOADS: dict[str, type[Workload]] = {kind.__name__.lower(): kind for kind in (
    workloads.Command, workloads.Token, workloads.Batch, workloads.Restart, workloads.Replay,
    workloads.Account, workloads.Transfer, workloads.Atomic, workloads.Shares, workloads.Relay,
    workloads.Page, workloads.PrintTime, workloads.ReadTime,
    lists.NewRow, lists.Change, lists.Watched, lists.Sorted, lists.Range, lists.Common, lists.Rare, lists.Prefix,
    sagas.Sagas, sagas.ManySagas)}


class Service:
    """`work` is the name of a workload, optionally followed by flags for its program."""

    def __init__(self, work: str, build: pathlib.Path, folder: pathlib.Path) -> None:
        name, *flags = work.split()
        self.work = work
        self.folder = folder
        port, self.admin = free_ports(2)
        self.client = Client(port)
        self.workload = WORKLOADS[name](f"{HOST}:{self.client.banks.getsockname()[1]}")
        self.argv = [build / self.workload.program, *self.workload.settings(folder), *flags,
                     f"--data_dir={folder}/data", f"--http_address={HOST}:{port}", "--grpc_address=",
                     f"--admin_address={HOST}:{self.admin}"]
        self.pid = 0
        self.units = 0  # since the first start

    @contextlib.contextmanager
    def running(self, wrapper: Sequence[object] = ()) -> Iterator[None]:
        with Worker([*wrapper, *self.argv], self.folder / "log") as worker:
            self.pid = worker.pid
            wait_until(lambda: worker.child.poll() is not None or self.is_ready(), PATIENCE_SECONDS, step=0.2)
            if not self.is_ready():
                raise Problem(f"{self.work}: the service did not start:", worker.log.read_text("utf-8")[-2000:])
            yield
            worker.child.terminate()
            worker.child.wait(PATIENCE_SECONDS)

    def store_history(self) -> None:
        """The second start moves the write-ahead logs into tables."""
        history = self.workload.history()
        for waves in (history, []) if history else ():
            with self.running():
                self.client.run(waves)
                self.settle()
                await_idle(self.pid)  # compactions

    @contextlib.contextmanager
    def warmed(self, wrapper: Sequence[object] = ()) -> Iterator[None]:
        self.store_history()
        with self.running(wrapper), contextlib.closing(self.client):
            self.client.run(self.workload.preparation())
            self.warm_up()
            yield
        if self.client.repeated_callbacks:
            say(f"{self.work}: {self.client.repeated_callbacks} callbacks were repeated, so its figures are too high")

    def warm_up(self) -> None:
        for _ in range(WARM_UPS_MAX):
            self.run(WARM_UP_STEPS)
            self.settle()
            if self.workload.is_warm(self.client.port):
                return
        raise Problem(f"{self.work}: it is not warm after {WARM_UPS_MAX * WARM_UP_STEPS} steps")

    def is_ready(self) -> bool:
        return web.ask(f"http://{HOST}:{self.admin}/readyz").status == 200

    def run(self, steps: int) -> int:
        """Returns the number of units."""
        steps = 1 if self.workload.is_timed else steps
        self.client.run([wave for _ in range(steps) for wave in self.workload.step()])
        self.workload.ask_admin(self.admin)
        units = steps * self.workload.units_per_step
        self.units += units
        return units

    def settle(self) -> None:
        """Waits for the work that follows the last response."""
        time.sleep(0.1)  # the results of the last callbacks are not in the log yet
        if not wait_until(lambda: metric(self.admin, "projection_lag_events") == 0, PATIENCE_SECONDS, step=0.2):
            raise Problem(f"{self.work}: the read models did not catch up")

    def thread_name(self, thread: str) -> str:
        with contextlib.suppress(OSError):
            return pathlib.Path(f"/proc/{self.pid}/task/{thread}/comm").read_text("utf-8", "replace").strip()
        return "ended"
