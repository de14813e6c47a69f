"""Uses every route through the package that openapi-python-client generated: client.py URL HEADERS"""

import concurrent.futures
import json
import sys
import unittest
import uuid

import attrs
from generated import Client, models
from generated.api.default import (
    batch,
    get_accounts,
    get_accounts_id,
    get_accounts_id_history,
    get_accounts_id_state,
    get_events,
    get_operation,
    get_reports_client_id,
    get_totals,
    post_accounts,
    post_accounts_id_deactivate,
    post_accounts_id_disable,
    post_accounts_id_enable,
    post_accounts_id_forget,
    put_accounts_id_email,
)

CLIENT_ID = "python"
Account, Status = models.AccountsV1AccountDetails, models.AccountsV1AccountDetailsStatus
equal = unittest.TestCase().assertEqual


def record(response):
    if response.is_success:
        sys.stdout.write(f"{response.request.method} {response.url.raw_path.decode().partition("?")[0]}\n")


api = Client(sys.argv[1], headers=json.loads(sys.argv[2]), httpx_args={"event_hooks": {"response": [record]}})


def call(route, *path, expect=200, **arguments):
    response = route.sync_detailed(*path, client=api, **arguments)
    equal(response.status_code, expect, response.content)
    return response


def write(route, *path, **arguments):
    return call(route, *path, idempotency_key=str(uuid.uuid4()), prefer="wait=60", **arguments)


def applicant(holder):
    return models.AccountsV1CreateAccount(client_id=CLIENT_ID, holder=holder, email=f"{holder}@{CLIENT_ID}.example")


def listed(**arguments):
    return call(get_accounts, client_id=[CLIENT_ID], sort=models.GetAccountsSort("holder"), **arguments)


def holders(**filters):
    return [row.holder for row in listed(**filters).parsed.items]


def until(account_id, condition):
    response = call(get_accounts_id, account_id)
    while not condition(response.parsed):
        response = call(get_accounts_id, account_id, if_none_match=response.headers["ETag"], prefer="wait=60")
    return response.parsed


# A write that does not wait returns its operation.
operation = call(post_accounts, body=applicant("ada"), idempotency_key=str(uuid.uuid4()), expect=202).parsed
outcome = call(get_operation, operation.id).parsed
equal((outcome.status, outcome.error), (models.OperationStatus.SUCCEEDED, None))

problem = write(post_accounts, body=attrs.evolve(applicant(""), email="none"), expect=422).parsed
equal([violation.pointer for violation in problem.errors], ["/holder", "/email"])

requests = [models.BatchBodyRequestsItemType0(
    method="POST", path="/accounts", body=applicant(holder),
    headers=models.BatchBodyRequestsItemType0Headers.from_dict({"Idempotency-Key": str(uuid.uuid4())}),
) for holder in ("bob", "cy", "ada")]
responses = call(batch, body=models.BatchBody(requests), prefer="wait=60").parsed.responses
equal([response.status for response in responses], [201, 201, 409])

# Ada is enabled, Bob stays validated, and Cy is deactivated.
ada, bob, cy = (row.id for row in listed().parsed.items)
for each in (ada, bob, cy):
    until(each, lambda account: account.status is Status.STATUS_VALIDATED)
write(post_accounts_id_enable, ada)
write(post_accounts_id_deactivate, cy)
enabled = until(ada, lambda account: account.card_id)
equal(enabled, Account(**applicant("ada").to_dict(), id=ada, status=Status.STATUS_ENABLED, reason="",
                       card_id=enabled.card_id, enablement=1, version=4))
equal([field.name for field in attrs.fields(Account) if field.init and field.default is not attrs.NOTHING], [],
      "these fields are optional")

two = ("STATUS_ENABLED", "STATUS_DEACTIVATED")
equal(holders(status=[models.GetAccountsStatusItem(status) for status in two]), ["ada", "cy"])
equal(holders(status_ne=[models.GetAccountsStatusNeItem(status) for status in two]), ["bob"])
equal(holders(card_id_empty=True), ["bob", "cy"])
equal(holders(card_id_empty=False), ["ada"])

totals = call(get_totals, client_id=[CLIENT_ID]).parsed
equal({group.status: (group.count, group.enablement) for group in totals.items},
      {"STATUS_VALIDATED": (1, 0), "STATUS_ENABLED": (1, 1), "STATUS_DEACTIVATED": (1, 0)})

# A live list returns 304 while nothing changes, and then the new page.
tag = listed().headers["ETag"]
listed(if_none_match=tag, prefer="wait=1", expect=304)
email = f"new@{CLIENT_ID}.example"
with concurrent.futures.ThreadPoolExecutor() as pool:
    live = pool.submit(listed, if_none_match=tag, prefer="wait=60")
    changed = write(put_accounts_id_email, ada, body=models.AccountsV1ChangeEmail(email=email))
equal(live.result().parsed.items[0].email, email)

report = call(get_reports_client_id, CLIENT_ID, consistency_token=changed.headers["Consistency-Token"]).parsed
equal(([row.accounts for row in report.statuses], [day.cards for day in report.days]), ([1, 1, 1], [1]))

write(post_accounts_id_disable, ada, body=models.AccountsV1DisableAccount(reason="unpaid"))
write(post_accounts_id_forget, cy)

# Equal events have the same class. Several classes have the same fields, so only `type` tells them apart.
history = call(get_accounts_id_history, ada).parsed.items
equal([item.event for item in history], [
    models.AccountsV1AccountCreated(**applicant("ada").to_dict()),
    models.AccountsV1AccountValidated(),
    models.AccountsV1AccountEnabled(enablement=1),
    models.AccountsV1AccountProvisioned(card_id=enabled.card_id),
    models.AccountsV1EmailReleased(email=enabled.email),
    models.AccountsV1EmailChanged(email=email),
    models.AccountsV1AccountDisabled(reason="unpaid"),
])

equal(call(get_accounts_id_state, ada, revision=history[3].revision).parsed, enabled)
equal(call(get_accounts_id_state, ada, at=history[3].recorded_time).parsed, enabled)

types = ["accounts.v1.AccountCreated", "accounts.v1.AccountDisabled"]
events = call(get_events, subject=[f"account/{ada}"], type_=types).parsed.events
equal([event.type_ for event in events], types)
equal(events[1].data, {"reason": "unpaid"})
