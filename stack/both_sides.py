"""One beneficiary that is changed in BOS and in Daybook at the same time: both show both changes, and one page says
what came from where."""

import json
import time
from typing import Any

from stack import web
from stack.base import Problem, say, wait_until
from stack.bos import Bos, daybook_id
from stack.followed_change import ONE
from stack.stack import Stack

SAME_SECONDS = 60
SIDES = {"bos": "BOS", "daybook": "Daybook", "both": "both"}
NEXT_STEP = "See what BOS does not have yet: /write-back on the admin address of the command side."


def change_on_both_sides(stack: Stack) -> None:
    """Changes different fields and one that is the same, and prints the beneficiary's history."""
    bos, service = stack.bos[0], stack.command_side[0].about()
    key = stack.postgres.sql(ONE, bos.database).strip().partition("|")[2]
    here = daybook_id(bos.instance, "beneficiary", key)
    say("the same beneficiary is changed in BOS and in Daybook")
    at_bos, at_daybook = f"{bos.url}/beneficiaries/{key}", f"{service['http']}/v1/beneficiaries/{here}"
    number = int(time.time()) % 100_000  # new each time
    _change(at_bos, {"emails": [f"invoices.{number}@example.org"]})
    _change(at_daybook, {"reference_information": f"Invoice {number}"})
    _change(at_daybook, {"reason_for_trade": f"services, {number}"})
    _change(at_bos, {"reason_for_trade": f"goods, {number}"})
    _wait_until_same(bos, service["http"], key, [f"invoices.{number}@", f"Invoice {number}"])
    page = f"{service['admin']}/write-back/{here}"
    steps = json.loads(web.ask(page).body)["items"]
    print("\nBOS and Daybook show the same for this beneficiary. Its change history, newest first:\n")
    for step in steps[:8]:
        print(f"  {step['at'][11:23]}  {SIDES[step['side']]:8} {step['what']}")
    print(f"\nThe same in a browser: {page}", flush=True)


def _change(url: str, values: dict[str, Any]) -> None:
    answer = web.ask(url, "PATCH", values, headers={"If-Match": "*"})
    if answer.status >= 300 or not answer.status:
        raise Problem(f"{url} rejects a change: {answer}")


def _wait_until_same(bos: Bos, daybook: str, key: str, texts: list[str]) -> None:
    def shown() -> list[bytes]:
        return [web.ask(f"{address}/beneficiaries/{key}").body for address in (bos.url, daybook)]

    def is_same() -> bool:
        one, other = shown()
        return one == other and all(text.encode() in one for text in texts)

    if not wait_until(is_same, SAME_SECONDS, 0.1):
        one, other = shown()
        raise Problem(f"BOS and Daybook do not show the same after {SAME_SECONDS} s:\n  {one!r}\n  {other!r}",
                      NEXT_STEP)
