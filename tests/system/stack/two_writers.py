"""BOS and Daybook are both written to, while their processes are killed and clients move from one to the other. At rest
both have the same, and no accepted change has vanished. In the last quarter of the time, the service is also restored
and loses its data. That may lose accepted changes, but no row of BOS. A second log follows BOS, and must equal it too.

    two_writers.py BINARIES [--minutes 60] [--seed N]      BINARIES: build/release/examples/beneficiary

Everything that the processes wrote stays in build/two-writers if something is wrong.
"""

import argparse
import concurrent.futures
import pathlib
import random
import shutil
import sys
import time
from collections import Counter
from collections.abc import Callable
from typing import Any

from stack import web
from stack.base import wait_until
from stack.daybook import Service
from stack.stack import Stack
from tests import ROOT
from tests.system.stack import compare, two_sides
from tests.system.stack.callers import DAYBOOK, FORBIDDEN, SWITCH, Caller, World
from tests.system.stack.operators import LIMIT, Decider, Mover
from tests.system.stack.restores import Restores
from tests.system.stack.written import BOS, Person

PAUSES = (0, 10, 30, 90)  # seconds between two faults
TOOL = "framework/daybook/tool/daybook"  # in the build directory
CALLERS = (BOS, BOS, DAYBOOK, DAYBOOK, SWITCH)
# Without these, a run shows little.
NEEDED = ("moves of a client to bos", "moves of a client to daybook", "refused changes: accept, 200",
          "refused changes: undo, 200", "refused changes: repeat, 200", "changes in Daybook while BOS was down",
          "conflicts with the rule later", "conflicts with the rule owner", "new beneficiaries")


class Run:
    def __init__(self, binaries: pathlib.Path, minutes: float, seed: int) -> None:
        self.directory = ROOT / "build" / "two-writers"
        shutil.rmtree(self.directory, ignore_errors=True)
        self.directory.mkdir(parents=True)
        # Copies: a build during the run must not replace what is started again after a kill.
        service, switch = (shutil.copy(binaries / name, self.directory / f"{name}.bin")
                           for name in ("beneficiary", "beneficiary-switch"))
        self.rng = random.Random(seed)
        self.begin = time.monotonic()
        self.minutes = minutes
        self.told: Counter[str] = Counter()
        self.stack = Stack(self.directory / "stack")
        self.bos = self.stack.bos[0]
        self.service = Service(self.directory / "beneficiary", "beneficiary", service, lambda: {
            "bos": "uk:bos", "kafka_connect": "none",
            "kafka_brokers": self.stack.kafka.bootstrap, "write_back_address": self.bos_address(),
            "write_back_instance": "uk", "switch_admin": self.switch_admin()}, ("http", "grpc", "admin"))
        self.follower = Service(self.directory / "follower", "beneficiary", service, lambda: {
            "bos": "uk:bos", "kafka_connect": "none",
            "kafka_brokers": self.stack.kafka.bootstrap}, ("http", "grpc", "admin"))
        tool = shutil.copy(binaries.resolve().parents[1] / TOOL, self.directory / "daybook.bin")
        self.restores = Restores(pathlib.Path(tool), self.service)
        self.switch = Service(
            self.directory / "switch", "beneficiary-switch", switch, lambda: {
                "bos_address": self.bos_address(), "daybook_address": self.service.address("http")})
        self.world = World({BOS: lambda: str(self.bos.url), DAYBOOK: lambda: f"http://{self.service.address('http')}",
                            SWITCH: lambda: f"http://{self.switch.address('http')}"})
        self.mover = Mover(self.world, lambda: f"http://{self.switch_admin()}", self.told, seed)
        self.decider = Decider(self.world, lambda edge: f"http://{self.service.address(edge)}", self.told, seed)
        self.faults: dict[str, Callable[[], None]] = {
            "kill the service with its gateway": lambda: self.restart(self.service),
            "kill the second follower": lambda: self.restart(self.follower),
            "kill the switch": lambda: self.restart(self.switch),
            "kill the connector": lambda: self.restart(self.stack.connect),
            "stop the connector": lambda: self.restart(self.stack.connect, clean=True),
            "stop BOS": lambda: self.restart(self.bos, clean=True),
            "stop BOS for a long time": self.stop_bos_for_long,
            "stop BOS and kill the service": self.stop_both,
        }
        self.losses: dict[str, Callable[[], None]] = {
            "restore a backup": lambda: self.lose(self.restores.restore),
            "lose the directory": lambda: self.lose(self.restores.lose_directory),
            "roll the log back": lambda: self.lose(self.restores.roll_back_log),
            "roll the captured rows back": lambda: self.lose(lambda: self.restores.roll_back("gateway-uk")),
        }

    def bos_address(self) -> str:
        return str(self.bos.url.removeprefix("http://"))

    def switch_admin(self) -> str:
        return str(self.switch.address("admin"))

    def say(self, text: str) -> None:
        seconds = int(time.monotonic() - self.begin)
        shown = ", ".join(f"{count} {what}" for what, count in self.world.written.counts.items())
        print(f"[{seconds // 60:3}:{seconds % 60:02}] {shown}  {text}", file=sys.stderr, flush=True)

    # --- the parts ---

    def start(self) -> None:
        self.stack.up(clients=6, beneficiaries=40)
        two_sides.watch_bos(self.stack.postgres, self.bos.database, FORBIDDEN)
        self.switch.directory.mkdir()
        self.switch.prepare()  # its address: the service asks it whose a client is
        self.service.start()
        self.follower.start()
        self.switch.start()
        self.world.clients += self.stack.postgres.sql("SELECT client_ref FROM clients_client ORDER BY 1",
                                                      self.bos.database).split()
        known = two_sides.ids(self.stack.postgres, self.bos.database)
        self.world.people += [Person(one, key) for key, one in known.items()]
        self.await_equal()
        self.say("both sides are equal: the callers begin")

    def run(self, seed: int) -> None:
        work = [Caller(way, self.world, seed + number).run for number, way in enumerate(CALLERS)]
        self.disturb([*work, self.mover.run, self.decider.run], self.faults, 45 * self.minutes)

    def run_with_losses(self, seed: int) -> list[str]:
        ways = [way for way in CALLERS if way != SWITCH]
        work = [Caller(way, self.world, seed + 100 + number).run for number, way in enumerate(ways)]
        self.disturb(work, self.losses, 15 * self.minutes)
        self.await_equal()
        self.say("all sides are equal after the losses")
        problems = two_sides.lost_rows(self.stack.postgres, self.bos.database, self.world.aliases_to_remove)
        return problems + [f"there was no time to {fault}" for fault in self.losses if not self.told[fault]]

    def disturb(self, work: list[Callable[[], None]], faults: dict[str, Callable[[], None]], seconds: float) -> None:
        until = time.monotonic() + seconds
        self.world.over.clear()
        with concurrent.futures.ThreadPoolExecutor(len(work)) as pool:
            callers = [pool.submit(one) for one in work]
            try:
                left: list[str] = []
                while time.monotonic() < until and not any(caller.done() for caller in callers):
                    left = left or self.rng.sample(sorted(faults), len(faults))
                    name = left.pop()
                    faults[name]()
                    self.told[name] += 1
                    self.say(name)
                    self.learn_keys()
                    time.sleep(min(self.rng.choice(PAUSES), max(0, until - time.monotonic())))
            finally:
                self.world.over.set()
            for caller in callers:
                caller.result()  # raises what went wrong there

    def learn_keys(self) -> None:
        keys = {one: key for key, one in two_sides.ids(self.stack.postgres, self.bos.database).items()}
        for person in list(self.world.people):
            person.key = keys.get(person.id, person.key)

    # --- faults ---

    def restart(self, component: Any, clean: bool = False) -> None:
        component.stop(clean=clean)
        time.sleep(self.rng.choice((0, 1, 5, 20)))
        component.start()

    def lose(self, how: Callable[[], None]) -> None:
        """The callers write between the backup and the loss, and while the service catches up."""
        self.restores.back_up()
        wanted = self.world.written.counts[DAYBOOK] + self.rng.choice((5, 20, 100))
        assert wait_until(lambda: self.world.written.counts[DAYBOOK] >= wanted, LIMIT), "Daybook takes no writes"
        how()
        self.service.start()

    def stop_bos_for_long(self) -> None:
        self.bos.stop()
        before = self.world.written.counts[DAYBOOK]
        time.sleep(min(150, 5 * self.minutes))
        self.told["changes in Daybook while BOS was down"] += self.world.written.counts[DAYBOOK] - before
        self.bos.start()

    def stop_both(self) -> None:
        self.bos.stop()
        time.sleep(self.rng.uniform(0, 10))
        self.restart(self.service)
        self.bos.start()

    def change_refused(self) -> None:
        """What BOS has refused, and what was accepted as different, gets a value that BOS takes: a new one, or the one
        that BOS has. It is called until both sides are equal, because what Daybook shows may be behind."""
        rows = two_sides.rows(self.stack.postgres, self.bos.database)
        for person in self.world.people:
            if FORBIDDEN not in (self.decider.reason(person) or ""):
                continue
            path = f"http://{self.service.address('http')}/v1/beneficiaries/{person.id}"
            held = rows[person.id]["reason_for_trade"] if person.id in rows else None
            accepted = {"reason_for_trade": self.rng.choice((self.world.written.new_value(), held))}
            answer = web.ask(path, "PATCH", accepted, headers={"If-Match": "*"})
            if answer.status >= 300:  # it is removed, perhaps by a request whose answer was lost
                person.is_removed = False
                web.ask(f"{path}:restore", "POST", headers={"Idempotency-Key": self.world.written.new_value()})

    # --- at rest ---

    def waiting(self) -> float:
        return max(web.metric_values(self.service.admin("/metrics")[1], "write_back_waiting"), default=-1)

    def differences(self) -> list[Any]:
        found: list[Any] = []
        for address in (self.service.address("http"), self.follower.address("http")):
            found = (found or two_sides.differences(self.stack.postgres, self.bos.database, address)
                     or compare.compat_differences(self.stack.postgres, self.bos, address)[1])
        return found

    def is_equal(self) -> bool:
        self.change_refused()
        return self.waiting() == 0 and not self.differences()

    def await_equal(self) -> None:
        if not wait_until(self.is_equal, LIMIT, 1):
            found = self.differences()
            raise AssertionError(f"{self.waiting():.0f} changes wait, and {len(found)} places differ, such as\n"
                                 f"{found[:2]}\nrefused: {list(self.decider.refused().values())[:5]}")

    def check(self) -> list[str]:
        self.say("the callers have ended")
        self.await_equal()
        self.say("both sides are equal again")
        seen = two_sides.history(self.stack.postgres, self.bos.database, self.service)
        self.told.update(f"conflicts with the rule {one.rule}" for one in seen.conflicts)
        self.told["new beneficiaries"] = sum(1 for person in self.world.people if person.made_as)
        problems = two_sides.wrong_write_backs(self.stack.postgres, self.bos.database, self.world.written.sides)
        held = two_sides.held(self.stack.postgres, self.bos.database)
        problems += self.world.written.vanished(held, seen)
        problems += self.world.written.vanished_earlier(seen)
        problems += self.world.written.unreal(seen)
        problems += two_sides.wrong_parts(self.stack.postgres, self.bos.database, self.world.people)
        problems += [f"there were no {what}" for what in NEEDED if not self.told[what]]
        problems += [f"there was no time to {fault}" for fault in self.faults if not self.told[fault]]
        self.say(f"{len(seen.conflicts)} conflicts are listed")
        for what, count in sorted(self.told.items()):
            print(f"{count:6} {what}", file=sys.stderr)
        return problems

    def end(self, is_clean: bool) -> None:
        for component in (self.switch, self.service, self.follower):
            component.stop(clean=False)
        if is_clean:
            self.stack.remove()
            shutil.rmtree(self.directory, ignore_errors=True)
        else:
            self.stack.stop()


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("binaries", type=pathlib.Path)
    parser.add_argument("--minutes", type=float, default=60, help="of changes and faults (default: 60)")
    parser.add_argument("--seed", type=int, default=random.SystemRandom().randrange(1 << 31))
    arguments = parser.parse_args()
    print(f"seed {arguments.seed}", file=sys.stderr, flush=True)
    run, problems = Run(arguments.binaries, arguments.minutes, arguments.seed), ["it did not come to its end"]
    try:
        run.start()
        run.run(arguments.seed)
        problems = run.check() + run.run_with_losses(arguments.seed)
    finally:
        run.end(not problems)
    print("\n".join([*problems[:50], f"{run.world.written.total()} accepted changes, {len(problems)} problems"]))
    return 1 if problems else 0


if __name__ == "__main__":
    sys.exit(main())
