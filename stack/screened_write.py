"""The demo's write through the query service: it is screened, written back to BOS, and sent to the subscriber."""

import json
import uuid
from typing import Any

from stack import web
from stack.base import Problem, say, wait_until
from stack.screening import BLOCKED_WORD
from stack.stack import Stack
from stack.subscriber import Subscriber

TIMEOUT_SECONDS = 120


def show_screened_write(stack: Stack, client: str) -> None:
    """Creates a beneficiary that the provider blocks, and prints its events as the subscriber received them."""
    name = f"{BLOCKED_WORD} Trading Ltd"
    say(f'creating "{name}" through the query service')
    created = _create(stack, client, name)
    status = f"SELECT aml_status FROM beneficiaries_beneficiary WHERE daybook_id = '{created}'"
    if not wait_until(lambda: stack.postgres.sql(status, stack.bos[0].database).strip() == "blocked",
                      TIMEOUT_SECONDS, 0.2):
        raise Problem(f"BOS does not show beneficiary {created} as blocked after {TIMEOUT_SECONDS} s",
                      f"See {stack.command_side[0].about()['admin']}/write-back and ./dev stack logs screening")

    def received() -> list[dict[str, Any]]:
        return [event for event in stack.find(Subscriber.name).events() if event["subject"].endswith(created)]

    if not wait_until(lambda: any(event["actor"] == "screening" for event in received()), TIMEOUT_SECONDS, 0.2):
        raise Problem(f"the subscriber has not received the screening result after {TIMEOUT_SECONDS} s",
                      "See its log: ./dev stack logs subscriber")
    print(f'\nScreening blocked "{name}", and BOS has it as blocked. The Python subscriber received:\n')
    for event in received():
        print(f"  {event['recorded_time'][11:23]}  {event['type']:48} {event['actor']}".rstrip(), flush=True)


def _create(stack: Stack, client: str, name: str) -> str:
    url = f"{stack.find('beneficiary-query').about()['http']}/v1/clients/{client}/beneficiaries"
    response = web.ask(url, "POST", {"name": name, "type": "business"}, headers={"Idempotency-Key": str(uuid.uuid4())})
    if response.status != 202:
        raise Problem(f"the query service refused a write: {response}",
                      "See its log: ./dev stack logs beneficiary-query")
    return str(json.loads(response.body)["resource"].rpartition("/")[2])
