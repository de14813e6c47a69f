"""The callers of the long test with two writers: each changes beneficiaries at random, in one of three ways."""

import contextlib
import dataclasses
import json
import random
import threading
import time
import uuid
from collections.abc import Callable
from typing import Any

from stack import web
from stack.bos import daybook_id
from tests.system.stack.written import BOS, DAYBOOK, FIELDS, Person, Written

SWITCH = "switch"  # the third way: it gives a write to the side where the client's writes go
NO_ANSWER = (0, 408, 429, 500, 502, 503, 504)
SILENCE_MAX = 900  # seconds: no fault lasts so long
FORBIDDEN = "never"  # BOS refuses a reason for trade that begins so
ACCOUNT = {"currency": "EUR", "iban": "ES9121000418450200051332", "bank": {"name": "CaixaBank", "country_code": "ES"}}


@dataclasses.dataclass
class World:
    """What all callers share."""

    addresses: dict[str, Callable[[], str]]  # http://HOST:PORT of each way
    clients: list[str] = dataclasses.field(default_factory=list)
    people: list[Person] = dataclasses.field(default_factory=list)
    written: Written = dataclasses.field(default_factory=Written)
    aliases_to_remove: set[str] = dataclasses.field(default_factory=set)  # whatever the answer was
    over: threading.Event = dataclasses.field(default_factory=threading.Event)

    def somebody(self, rng: random.Random) -> Person:
        """Often the same one for all callers, so that they meet."""
        now = int(time.monotonic() / 3)
        return self.people[now % len(self.people)] if rng.random() < 0.5 else rng.choice(self.people)


class Caller:
    """Thread safety: run() in a thread of its own."""

    def __init__(self, way: str, world: World, seed: int) -> None:
        self.way = way
        self.world = world
        self.rng = random.Random(seed)

    def run(self) -> None:
        actions: list[Callable[[Person], None]] = [*[self.amend] * 16, self.create, self.remove]
        if self.way == DAYBOOK:
            actions += [*[self.alias] * 4, *[self.add_account] * 2, *[self.move_house] * 2, self.forbid,
                        *[self.notify] * 2]
        if self.way == BOS:
            actions += [self.replace_emails] * 3
        while not self.world.over.is_set():
            person = self.world.somebody(self.rng)
            if not person.is_removed and not person.is_undone and (person.key or self.way == DAYBOOK):
                self.rng.choice(actions)(person)
            self.world.over.wait(self.rng.uniform(0, 0.4))

    # --- asking ---

    def path(self, person: Person) -> str:
        return f"/v1/beneficiaries/{person.id}" if self.way == DAYBOOK else f"/beneficiaries/{person.key}"

    def ask(self, method: str, path: str, body: Any = None, once: bool = False) -> tuple[web.Answer, bool]:
        """An answer, and whether there was none at first. once: BOS would carry it out again."""
        headers = {"Idempotency-Key": str(uuid.UUID(int=self.rng.getrandbits(128)))}
        if method == "PATCH" and self.way == DAYBOOK:
            headers["If-Match"] = "*"
        was_silent, deadline = False, time.monotonic() + SILENCE_MAX
        while True:
            answer = web.ask(self.world.addresses[self.way]() + path, method, body, 60, headers)
            if answer.status not in NO_ANSWER or once:
                return answer, was_silent
            assert time.monotonic() < deadline, f"{method} {path} by way of {self.way}: {answer}"
            was_silent = True
            time.sleep(0.2)

    def change(self, person: Person, method: str, path: str, body: Any, values: dict[str, str]) -> bool:
        """Whether it was accepted. values: those of `body` that are looked for at the end, by field."""
        with contextlib.ExitStack() as locks:
            for side in (BOS, DAYBOOK) if self.way == SWITCH else (self.way,):
                # A caller that waits for BOS keeps its locks. The others must go on meanwhile.
                if not person.locks[side].acquire(timeout=0.5):
                    return False
                locks.callback(person.locks[side].release)
            answer, was_silent = self.ask(method, path, body)
            if answer.status >= 300:
                self.world.written.refuse(person, values, was_silent)
                return False
            side = answer.headers["X-Answered-By"] if self.way == SWITCH else self.way
            self.world.written.add(person, side, values, was_silent)
            return True

    # --- what is done ---

    def amend(self, person: Person) -> None:
        chosen = self.rng.sample(FIELDS, self.rng.choice((1, 1, 2)))
        values = {field: self.world.written.new_value() for field in chosen}
        self.change(person, "PATCH", self.path(person), values, values)

    def replace_emails(self, person: Person) -> None:
        value = self.world.written.new_value()
        self.change(person, "PATCH", self.path(person), {"emails": [f"{value}@example.org"]}, {"email": value})

    def alias(self, person: Person) -> None:
        known = [alias for alias, is_there in person.aliases.items() if is_there]
        if known and self.rng.random() < 0.4:
            alias = self.rng.choice(known)
            self.world.aliases_to_remove.add(alias)
            if self.change(person, "DELETE", f"{self.path(person)}/aliases/{alias}", None, {}):
                person.aliases[alias] = False
        else:
            alias = self.world.written.new_value()
            if self.change(person, "PUT", f"{self.path(person)}/aliases/{alias}", None, {}):
                person.aliases[alias] = True

    def add_account(self, person: Person) -> None:
        holder = self.world.written.new_value()
        if self.change(person, "POST", f"{self.path(person)}/bank-accounts", {**ACCOUNT, "account_holder": holder}, {}):
            person.accounts.append(holder)

    def move_house(self, person: Person) -> None:
        city = self.world.written.new_value()
        self.change(person, "PATCH", self.path(person), {"address": {"city": city}}, {"address": city})

    def notify(self, person: Person) -> None:
        """Often there and back before BOS hears of it."""
        self.change(person, "PATCH", self.path(person), {"email_notification": self.rng.random() < 0.5}, {})

    def forbid(self, person: Person) -> None:
        """Daybook accepts it, and BOS does not."""
        if self.rng.random() < 0.5:  # while the sides differ, a move needs somebody who accepts that
            return
        self.change(person, "PATCH", self.path(person), {"reason_for_trade": f"{FORBIDDEN} {self.rng.random()}"}, {})

    def remove(self, person: Person) -> None:
        if self.rng.random() < 0.2 and self.change(person, "DELETE", self.path(person), None, {}):
            person.is_removed = True

    def create(self, _: Person) -> None:
        if self.rng.random() < 0.7:
            return
        name, client = self.world.written.new_value(), self.rng.choice(self.world.clients)
        if self.way == DAYBOOK:
            answer, _was = self.ask("POST", f"/v1/clients/{client}/beneficiaries", {"name": name, "type": "business"})
        else:
            answer, _was = self.ask("POST", "/beneficiaries", {"client_id": client, "name": name}, once=True)
        if not 200 <= answer.status < 300:
            return
        side = answer.headers["X-Answered-By"] if self.way == SWITCH else self.way
        made = json.loads(answer.body)
        shown = str(made.get("beneficiary_id") or made["resource"].rpartition("/")[2])
        is_key = shown.isdecimal()
        if is_key and side == DAYBOOK:  # it was back from BOS before the answer left: the key does not tell its id
            return
        here = daybook_id("uk", "beneficiary", shown) if is_key else shown
        person = Person(here, shown if is_key else "", name)
        self.world.written.add(person, side, {"name": name})
        self.world.people.append(person)
