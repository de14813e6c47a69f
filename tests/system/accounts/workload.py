"""What clients do with their accounts, and what they expect afterwards."""

import dataclasses
import random

from examples.accounts.demo.client import Client


@dataclasses.dataclass
class Expected:
    """What the acknowledged commands imply. The sagas can still disable an enabled account."""

    id: str
    email: str
    is_blocked: bool
    enablement: int = 0
    last_command: str = "create"


def use_account(addresses: list[str], number: int, seed: int, acknowledged: list[int]) -> Expected:
    """Creates an account, and changes it at random. Many commands arrive while a saga is running."""
    rng = random.Random(f"{seed}/{number}")
    client_id = f"client-{number % 7}"
    owner = Client(rng.sample(addresses, len(addresses)), f"{client_id}-portal", client_id)
    support = Client(rng.sample(addresses, len(addresses)), "support-desk", "*", roles="support")
    is_blocked = rng.random() < 0.05
    account = owner.call("POST", "/accounts", {"client_id": client_id, "email": f" Pay-{number}@Example.com",
                                               "holder": f"{'Blocked' if is_blocked else 'Holder'} {number}"})
    acknowledged.append(number)
    expected = Expected(account["id"], f"pay-{number}@example.com", is_blocked)

    def send(caller, command, body=None):
        row = caller.call("POST", f"/accounts/{expected.id}:{command}", body)
        acknowledged.append(number)
        expected.last_command = command
        return row

    if rng.random() < 0.3:
        expected.email = f"new-{number}@example.com"
        owner.call("PUT", f"/accounts/{expected.id}/email", {"email": expected.email})
    if rng.random() < 0.95 and owner.wait_while(account, status="STATUS_CREATED")["status"] == "STATUS_VALIDATED":
        for step in range(rng.choice([1, 1, 2, 3, 3, 4])):
            if step % 2 == 1:
                send(owner, "disable", {"reason": "asked"})
                continue
            account = send(support, "enable")
            expected.enablement += 1
            if rng.random() < 0.5:
                owner.wait_while(account, status="STATUS_ENABLED", card_id="")
    if rng.random() < 0.15:
        send(owner, "deactivate")
        expected.email = ""
    return expected
