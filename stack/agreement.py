"""Whether BOS and Daybook show the same: the first page of client/beneficiaries, asked of both for each client."""

import time
from collections.abc import Callable, Iterable

from stack import web
from stack.base import Problem, say, shared_length

PATIENCE_SECONDS = 120  # without any progress
REPORT_SECONDS = 10
STEP_SECONDS = 0.2
SHOWN = 120  # bytes of two answers that differ
NEXT_STEP = ("The list of processes above says which one is not ready. If all are, find the one that is stuck: "
             "examples/beneficiary/docs/alerts.md, \"Daybook shows stale data\".")

Difference = tuple[str, web.Answer, web.Answer]  # the client, BOS's answer, Daybook's answer


def page(address: str, client: str) -> str:
    return f"{address}/client/beneficiaries?client_id={client}&page_size=500"


def is_about_data(answer: web.Answer) -> bool:
    """A page, or the 404 for a client that does not exist. All else (503 at a start, 500, silence) says nothing of what
    the other side holds."""
    return answer.status in (200, 404)


def agree(one: web.Answer, other: web.Answer) -> bool:
    shown = [(answer.status, answer.headers.get("X-Total-Count"), answer.body) for answer in (one, other)]
    return is_about_data(one) and shown[0] == shown[1]


def difference(bos: web.Answer, daybook: web.Answer) -> str:
    """Both answers, from shortly before the place where they begin to differ."""
    same = shared_length(bos.body, daybook.body)
    first = max(0, same - SHOWN // 4) if bos.status == daybook.status else 0
    lines = []
    for name, answer in (("BOS:    ", bos), ("Daybook:", daybook)):
        text = answer.body[first : first + SHOWN].decode("utf-8", "replace")
        shown = f"{answer.status} {'…' if first else ''}{text}" if answer.status else answer.silence
        lines.append(f"  {name} {shown}")
    return "\n".join(lines)


def wait_for(bos: str, daybook: str, clients: Iterable[str], check: Callable[[], None] = lambda: None,
             patience_seconds: float = PATIENCE_SECONDS) -> int:
    """Returns how many clients there are as soon as both addresses have shown the same for each of them.

    Daybook follows BOS, so BOS must not change meanwhile. check: called now and then; it raises if waiting is useless.
    """
    left = list(clients)
    count, progress = len(left), time.monotonic()
    reported = progress
    while left:
        differing = _differing(bos, daybook, left)
        if not differing:
            break
        now = time.monotonic()
        if len(differing) < len(left):
            progress = now
        elif now - progress > patience_seconds:
            client, wanted, got = differing[0]
            raise Problem(f"BOS and Daybook do not show the same for {len(left)} of {count} clients, and Daybook is not"
                          f" catching up. The first client is {client}:\n{difference(wanted, got)}", NEXT_STEP)
        if now - reported > REPORT_SECONDS:
            reported = now
            say(f"still waiting: Daybook shows {count - len(differing)} of {count} clients as BOS does")
        left = [client for client, _, _ in differing]
        check()
        time.sleep(STEP_SECONDS)
    return count


def _differing(bos: str, daybook: str, clients: list[str]) -> list[Difference]:
    found: list[Difference] = []
    for number, client in enumerate(clients):
        wanted, got = web.ask(page(bos, client)), web.ask(page(daybook, client))
        if not wanted.status or not got.status:  # to wait in vain for each of the others would take too long
            return found + [(other, wanted, got) for other in clients[number:]]
        if not agree(wanted, got):
            found.append((client, wanted, got))
    return found
