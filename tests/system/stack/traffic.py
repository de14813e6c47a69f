"""People who ask the switch all the time, and a BOS that changes all the time, whatever happens to either."""

import contextlib
import os
import threading

from stack import process, web

QUIET, BUSY = 25, 400  # transactions a second
# Quiet times have only changes of one beneficiary. A change of a bank concerns ever more of them as BOS grows, so with
# all kinds of changes, the load would rise for as long as the test runs, until a slow machine could not catch up.
QUIET_OPERATIONS = "edit,edit_address,edit_account,edit_aliases,edit_emails,screen"


class Traffic:
    """Goes on while the database or the switch is away, and continues when it is back."""

    def __init__(self, bos, switch, rng):
        self._bos = bos
        self._address = switch.address("http")
        self._clients = bos.postgres.sql("SELECT client_ref FROM clients_client", bos.database).split()
        self._rng = rng
        self._rate = QUIET
        self._ending = threading.Event()
        self._threads = [threading.Thread(target=work, daemon=True) for work in (self._ask, self._change)]
        for thread in self._threads:
            thread.start()

    def stop(self):
        self._ending.set()
        for thread in self._threads:
            thread.join(60)

    @contextlib.contextmanager
    def busy(self, is_too_much=lambda: False):
        """As when a batch job runs in BOS. The job pauses while is_too_much()."""
        ended = threading.Event()

        def regulate():
            while not ended.wait(1):
                self._rate = QUIET if is_too_much() else BUSY

        self._rate = BUSY
        (regulator := threading.Thread(target=regulate, daemon=True)).start()
        try:
            yield
        finally:
            ended.set()
            regulator.join()
            self._rate = QUIET

    def _ask(self):
        while not self._ending.wait(0.2):
            client = self._rng.choice(self._clients)
            web.ask(f"http://{self._address}/client/beneficiaries?client_id={client}", seconds=20)

    def _change(self):
        while not self._ending.is_set():
            rate = self._rate
            argv, environment = self._bos.manage_command(
                "change", "--count=100000", f"--rate={rate}", "--writers=2", f"--seed={self._rng.randrange(1 << 30)}",
                f"--only={QUIET_OPERATIONS if rate == QUIET else ''}")
            with process.start(argv, os.devnull, attached=True, env=environment) as child:  # ends with this test
                while child.poll() is None and rate == self._rate and not self._ending.wait(0.2):
                    pass
                child.kill()
            self._ending.wait(0.5)  # its database may be away
