"""What ./dev demo does on a stack that serves: BOS changes while callers ask through the switch, which answers from BOS
and compares that with Daybook's answer. In the end BOS and Daybook must show the same."""

import itertools
import json
import random
import threading
import time
from typing import Any

from stack import agreement, both_sides, followed_change, screened_write, web
from stack.base import BUILD, RELEASE, Problem, say
from stack.bos import Bos
from stack.daybook import Service, set_mode
from stack.stack import Stack

CLIENTS_MAX = 100  # of a large BOS these many are asked for
SETTLE_SECONDS = 60  # the switch watches a difference for ten seconds, and an answer may take as long
PROGRESS_SECONDS = 3


class Callers:
    """Ask the switch for one client after the other, as BOS's callers do: until `stop`, but for each client at least
    once, unless requests fail."""

    def __init__(self, address: str, clients: list[str], seed: int, pause_seconds: float = 0.1):
        self.answered = 0
        self.failures: list[str] = []
        self._address = address
        self._clients = random.Random(seed).sample(clients, len(clients))
        self._pause = pause_seconds
        self._over = threading.Event()
        self._thread = threading.Thread(target=self._run, daemon=True)
        self._thread.start()

    def stop(self) -> None:
        """Raises if the switch has never answered."""
        self._over.set()
        self._thread.join()
        if not self.answered:
            raise Problem(f"the switch has served none of {len(self.failures)} requests. The last one:\n"
                          f"  {self.failures[-1]}", "See its log: ./dev stack logs beneficiary-switch")

    def _run(self) -> None:
        for number, client in enumerate(itertools.cycle(self._clients)):
            if self._over.wait(self._pause) and (number >= len(self._clients) or self.failures):
                return
            self._ask(f"http://{self._address}/client/beneficiaries?client_id={client}&page_size=20")

    def _ask(self, target: str) -> None:
        """404 is BOS's right answer for a client that was removed or has another number by now; the switch says whose
        answer it is. Without that it is the switch's own, and an error."""
        answer = web.ask(target)
        if agreement.is_about_data(answer) and "X-Answered-By" in answer.headers:
            self.answered += 1
        else:
            self.failures.append(f"{target}: {answer}")


def clients_of(stack: Stack) -> list[str]:
    found = stack.postgres.sql("SELECT client_ref FROM clients_client ORDER BY 1", stack.bos[0].database).split()
    if not found:
        raise Problem("BOS has no clients", "Fill it: ./dev stack bos seed")
    return found


def some(clients: list[str]) -> list[str]:
    """All of them, or up to CLIENTS_MAX spread over them."""
    return clients[:: -(-len(clients) // CLIENTS_MAX)]


def run(stack: Stack, count: int, rate: float, seed: int) -> None:
    """Changes every BOS, and prints how the two sides compared meanwhile."""
    if not stack.binaries:
        for bos in stack.bos:
            change(bos, count, rate, seed)
        return
    switch, daybook = stack.find("beneficiary-switch"), stack.find("beneficiary-query").about()["http"]
    clients = some(clients_of(stack))
    say("waiting until Daybook has read what BOS holds")
    agreement.wait_for(stack.bos[0].url, daybook, clients, stack.check)
    set_mode(switch, "shadow", by="./dev demo", reason="to compare")
    before = evidence(switch)
    say("callers now query through the switch: BOS responds, and the switch compares that with Daybook's response")
    callers = Callers(switch.address("http"), clients, seed)
    for bos in stack.bos:
        change(bos, count, rate, seed)
    stack.check()
    callers.stop()
    say("waiting until Daybook has read the changes")
    now = clients_of(stack)
    agreed = agreement.wait_for(stack.bos[0].url, daybook, {*clients, *some(now)}, stack.check)
    stack.check()
    which = f"all {agreed}" if len(some(now)) == len(now) else f"{agreed} of {len(now)}"
    tell(callers, before, evidence_when_compared(switch), f"{which} clients")
    both_sides.change_on_both_sides(stack)
    screened_write.show_screened_write(stack, now[0])
    followed_change.follow_a_change(stack)


def change(bos: Bos, count: int, rate: float, seed: int) -> None:
    """Makes the transactions, and says how far it is and how they ended."""
    say(f"{bos.name}: making {count} transactions" + (f", {rate:g} per second" if rate else ""))
    made, told = 0, time.monotonic()

    def on_transaction() -> None:
        nonlocal made, told
        made += 1
        if made < count and time.monotonic() - told > PROGRESS_SECONDS:
            told = time.monotonic()
            say(f"{bos.name}: {made} of {count}")

    ended = bos.change(count, rate, seed=seed, on_transaction=on_transaction)
    say(f"{bos.name}: {ended['committed']} committed, {ended['rolled_back']} rolled back on purpose, "
        f"{ended['refused']} refused by the database, in {ended['seconds']:.0f} s")


def evidence(switch: Service) -> dict[str, Any]:
    return _document(switch, "/api/evidence?course=fine")


def evidence_when_compared(switch: Service) -> dict[str, Any]:
    """What the switch has found once it watches no difference any more; after a minute, what there is."""
    deadline = time.monotonic() + SETTLE_SECONDS
    while time.monotonic() < deadline:
        comparer = _document(switch, "/api/status")["comparer"]
        if not comparer["in_flight"] and not comparer["settling"]:
            break
        time.sleep(0.2)
    return evidence(switch)


def _document(switch: Service, path: str) -> dict[str, Any]:
    status, body = switch.admin(path)
    if status != 200:
        raise Problem(f"the switch does not respond to {path} ({status or 'silence'})",
                      "See its log: ./dev stack logs beneficiary-switch")
    document: dict[str, Any] = json.loads(body)
    return document


def since(before: dict[str, Any], now: dict[str, Any]) -> dict[str, int]:
    """Comparisons by verdict, without those that were there before."""
    old = before["totals"]["comparisons"]
    return {name: value - old.get(name, 0) for name, value in now["totals"]["comparisons"].items()}


VERDICTS = {
    "equal": "equal at once",
    "lag": "equal a moment later: BOS had just changed, and Daybook follows it",
    "different": "not equal within ten seconds, but equal now",
    "unanswered": "not compared: one side did not respond",
    "dropped": "not compared: there were too many at once",
}


def tell(callers: Callers, before: dict[str, Any], now: dict[str, Any], agreed: str) -> None:
    verdicts = since(before, now)
    if not verdicts["equal"] + verdicts["lag"]:
        raise Problem(f"the switch found no equal responses: {verdicts}",
                      "See Daybook's log: ./dev stack logs beneficiary-query")
    print(f"\nBOS and Daybook show the same for {agreed}.\n")
    print(f"While BOS changed, the switch served {callers.answered} requests and compared both sides:")
    for name, words in VERDICTS.items():
        if verdicts[name]:
            print(f"  {verdicts[name]:5} {words}")
    if callers.failures:
        print(f"  {len(callers.failures):5} requests failed. The first: {callers.failures[0]}")
    bos, daybook = (now["latency"][side]["p50_ms"] for side in ("bos", "daybook"))
    print(f"The p50 latency was {bos:.3g} ms in BOS, and {daybook:.3g} ms in Daybook.", flush=True)
    if BUILD != RELEASE:
        print("This build of Daybook is mostly unoptimised. ./dev demo --release shows its real speed.", flush=True)
