"""The people who operate both sides in the long test with two writers: one moves clients from side to side, and one
decides about the changes that BOS refuses."""

import itertools
import json
import random
from collections import Counter
from collections.abc import Callable
from typing import Any

from stack import web
from stack.base import wait_until
from tests.system.stack.callers import FORBIDDEN, World
from tests.system.stack.written import BOS, DAYBOOK, Person

LIMIT = 300  # seconds for anything that must happen: generous, for the machine may be busy
TRIES = 5  # of a move that is refused
ALL = ""  # clients


class Mover:
    """Moves the writes of one client after the other, and sometimes of all.

    Thread safety: run() in a thread of its own.

    switch: its admin address, http://HOST:PORT. told: what came of the moves."""

    def __init__(self, world: World, switch: Callable[[], str], told: Counter[str], seed: int) -> None:
        self.world = world
        self.switch = switch
        self.told = told
        self.rng = random.Random(seed)

    def run(self) -> None:
        while not self.world.over.wait(self.rng.uniform(0, 3)):
            self.move(self.rng.choice([ALL, *self.world.clients]))

    def side_of(self, client: str) -> str:
        """Where its writes go now; "" if the switch does not answer."""
        answer = web.ask(f"{self.switch()}/api/writes")
        modes: dict[str, Any] = json.loads(answer.body) if answer.status == 200 else {"clients": {}, "for_all": ""}
        return str(modes["clients"].get(client, modes["for_all"]))

    def move(self, client: str) -> None:
        """To the other side. What BOS has refused makes the sides differ, and is accepted; anything else is not."""
        before = self.side_of(client)
        to = BOS if before == DAYBOOK else DAYBOOK
        whose = f"clients/{client}" if client else "all"
        accepted: list[str] = []
        for _ in range(TRIES):
            answer = web.ask(f"{self.switch()}/api/writes/{whose}", "PUT",
                             {"mode": to, "by": "the long test", "accept": accepted}, seconds=120)
            if not before or answer.status in (0, 503) or self.world.over.is_set():
                return  # the switch has been killed
            if answer.status == 200:
                self.told[f"moves of {'a client' if client else 'all clients'} to {to}"] += 1
                return
            assert answer.status == 409, f"the switch does not move writes: {answer}"
            told = json.loads(answer.body)
            self.told[f"moves refused as {told['type'].rpartition(':')[2]}"] += 1
            differ = [str(one["pointer"]) for one in told.get("errors", [])]
            accepted += [place for place in differ if place.endswith("/reason_for_trade")]


class Decider:
    """Takes each decision in turn. Thread safety: run() in a thread of its own.

    service: its REST address and its admin address, http://HOST:PORT. told: what was decided."""

    def __init__(self, world: World, service: Callable[[str], str], told: Counter[str], seed: int) -> None:
        self.world = world
        self.service = service
        self.told = told
        self.rng = random.Random(seed)
        self.verbs = itertools.cycle(("accept", "undo", "repeat"))

    def run(self) -> None:
        while not self.world.over.wait(self.rng.uniform(2, 10)):
            for beneficiary in self.refused():
                person = next((person for person in self.world.people if person.id == beneficiary), None)
                if person is not None:  # otherwise its creation has just been answered
                    self.decide(person, next(self.verbs))

    def refused(self) -> dict[str, Any]:
        """What waits for a decision, by beneficiary."""
        answer = web.ask(f"{self.service('admin')}/write-back")
        return {one["beneficiary"]: one for one in json.loads(answer.body)["refused"]} if answer.status == 200 else {}

    def decide(self, person: Person, verb: str) -> None:
        """Nobody writes to the beneficiary meanwhile: it would not be known which change was undone."""
        with person.locks[BOS], person.locks[DAYBOOK]:
            refused = self.refused().get(person.id)
            if refused is None:
                return
            answer = web.ask(f"{self.service('admin')}/write-back/{person.id}:{verb}", "POST")
            self.told[f"refused changes: {verb}, {answer.status or 'no answer'}"] += 1
            if verb == "undo" and answer.status in (0, 200):  # without an answer, it may have been taken as well
                self.world.written.undo(person, refused["parts"])
                assert wait_until(lambda: self.is_undone(person), LIMIT, 0.1), f"{refused} was not undone"

    def is_undone(self, person: Person) -> bool:
        """A service that was killed too early asks for the decision again."""
        reason = self.reason(person)
        if reason is not None and FORBIDDEN not in reason:
            return True
        if person.id in self.refused():
            web.ask(f"{self.service('admin')}/write-back/{person.id}:undo", "POST")
        return False

    def reason(self, person: Person) -> str | None:
        """Its reason for trade; "" if there is no such beneficiary, and None if the service does not answer."""
        answer = web.ask(f"{self.service('http')}/v1/beneficiaries/{person.id}")
        if answer.status == 200:
            return str(json.loads(answer.body)["reason_for_trade"])
        return "" if answer.status == 404 else None
