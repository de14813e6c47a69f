"""One change in BOS, followed to a caller of the query API, with the time of every step."""

import concurrent.futures
import json
import time

from stack import agreement, trace_tree, web
from stack.base import Problem, say, wait_until
from stack.stack import Stack

SHOWN_SECONDS = 60  # for a change to arrive in the query API
COMPLETE_SECONDS = 10  # for its steps to arrive where traces are taken

ONE = """SELECT c.client_ref, b.id FROM beneficiaries_beneficiary b JOIN clients_client c ON b.client_id = c.id
  JOIN core_bankaccount a ON a.beneficiary_id = b.id AND a.kind = 'beneficiary' AND a.is_active
  WHERE NOT b.is_deleted ORDER BY b.id LIMIT 1"""
CHANGE = """UPDATE beneficiaries_beneficiary SET reference_information = '{}' WHERE id = {}
  RETURNING pg_current_xact_id()"""


def follow_a_change(stack: Stack) -> None:
    """Changes a beneficiary in BOS, and prints the way of that change to a caller of the query API."""
    database = stack.bos[0].database
    client, beneficiary = stack.postgres.sql(ONE, database).strip().split("|")
    text = f"Followed at {time.time():.3f}"
    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        page = agreement.page(stack.find("beneficiary-query").about()["http"], client)
        shown = pool.submit(_when_shown, page, text)
        transaction = stack.postgres.sql(CHANGE.format(text, beneficiary), database).strip()
        shown_at = shown.result()
    url = f"{stack.find(trace_tree.NAME).about()['url']}/{transaction}"
    steps = _all_steps(url)
    if not steps:
        say("there is no trace of it: the processes were started without traces. ./dev stack down --keep, then "
            "./dev demo")
        return
    print(f"\nTransaction {transaction} of BOS on its way to the query API, in milliseconds:\n\n"
          f"{trace_tree.tree(steps, shown_at)}\n\nThe same for any transaction: curl {url}", flush=True)


def _all_steps(url: str) -> list[trace_tree.Step]:
    """Of the trace there, as soon as no more come: each process sends its own. [] if there is none."""
    steps: list[trace_tree.Step] = []

    def is_complete() -> bool:
        before = len(steps)
        steps[:] = [trace_tree.Step(**step) for step in json.loads(web.ask(f"{url}.json").body or "[]")]
        is_joined = {step.parent for step in steps} <= {"", *(step.id for step in steps)}
        return is_joined and len(steps) == before and any(step.name.startswith("read model") for step in steps)

    wait_until(is_complete, COMPLETE_SECONDS, 0.5)
    return steps


def _when_shown(page: str, text: str) -> float:
    """The time of the first answer that has the text, in milliseconds."""
    if not wait_until(lambda: text.encode() in web.ask(page).body, SHOWN_SECONDS, 0.002):
        raise Problem(f"the query API has not shown a change in BOS after {SHOWN_SECONDS} s",
                      "examples/beneficiary/docs/alerts.md, \"Daybook shows stale data\", helps to find the cause.")
    return time.time() * 1000
