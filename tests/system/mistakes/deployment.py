"""What the deployments of the test share: the programs, the processes that it has started, and the steps so far."""

import contextlib
import io
import pathlib
import random
import subprocess

from caller import Caller, expect, readiness, wait
from tests.system.service import Service


class Deployment:
    """Subclasses have begin(), and the methods named in MISTAKES. Each makes a mistake, checks what the programs do,
    follows their advice, and ends with a service that is ready."""

    MISTAKES: tuple[str, ...] = ()
    SHARE = 1.0  # of the seeds of a run. Those with Kafka take ten times as long

    def __init__(self, programs, directory: pathlib.Path, seed: int):
        self.programs = programs
        self.directory = directory
        self.seed = seed
        self.rng = random.Random(seed)
        self.caller = Caller(self.rng)
        self.steps: list[str] = []
        self.processes = contextlib.ExitStack()
        self._names = 0

    def begin(self):
        raise NotImplementedError

    def run(self, steps):
        with self.processes:
            self.begin()
            for _ in range(steps):
                # Neighbouring seeds start with different mistakes, so that a few of them cover all.
                first = self.MISTAKES[self.seed % len(self.MISTAKES)]
                self.steps.append(self.rng.choice(self.MISTAKES) if self.steps else first)
                getattr(self, self.steps[-1])()

    def note(self, detail):
        self.steps[-1] += f" ({detail})"

    def new_path(self, name):
        self._names += 1
        return self.directory / f"{name}-{self._names}"

    def launch(self, data, *flags, program="beneficiary", **options):
        """Returns the process once it listens, ready or not."""
        service = Service(str(self.programs.binaries / program), data, *flags, until=Service.SERVING, **options)
        return self.processes.enter_context(service)

    @staticmethod
    def await_ready(service):
        wait(lambda: readiness(service)[1], lambda: readiness(service)[0])

    def halt(self, service):
        if self.rng.random() < 0.5:
            service.kill()
        else:
            expect(service.stop(90) == 0, "".join(service.lines[-20:]))

    def refusal(self, data, *flags):
        """What a program says that must not start."""
        try:
            with contextlib.redirect_stdout(io.StringIO()):  # its exit is no crash to report
                self.launch(data, *flags)
        except RuntimeError as error:
            return str(error)
        raise AssertionError(f"the service starts on {data} with {flags}")

    def daybook(self, *arguments, must_succeed=True):
        done = subprocess.run([self.programs.daybook, *map(str, arguments)], capture_output=True, text=True,
                              timeout=300, check=False)
        expect(done.returncode == 0 or not must_succeed, f"daybook {arguments}: {done.stdout}{done.stderr}")
        return done
