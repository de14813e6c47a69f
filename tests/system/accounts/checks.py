"""Compares the service with what its clients were told, with the partner's records, and with the legacy copies."""

import re

from examples.accounts.demo.partner import Record

LETTERS = {"/ledgers/open": "L", "/ledgers/close": "l", "/cards/issue": "C", "/cards/cancel": "c"}
COMPENSATED_RUNS = "(L(Cc)?l)*"


def allowed_statuses(expected, account, record):
    match expected.last_command:
        case "create":
            is_valid = "/validations" in record.effects and not expected.is_blocked
            return {"STATUS_VALIDATED" if is_valid else "STATUS_REJECTED"}
        case "enable":
            return {"STATUS_DISABLED" if account["reason"].startswith("CALL_REFUSED") else "STATUS_ENABLED"}
    return {f"STATUS_{expected.last_command.upper()}D"}


def find_account_faults(expected, account, record):
    if (account["email"], account["enablement"]) != (expected.email, expected.enablement):
        yield "a command was lost or repeated"
    if account["status"] not in allowed_statuses(expected, account, record):
        yield "the status is wrong"
    validations = record.effects.count("/validations")
    if validations > 1 or (expected.enablement and (validations == 0 or expected.is_blocked)):
        yield "the validation was repeated or ignored"
    steps = "".join(LETTERS.get(effect, "") for effect in record.effects)
    is_enabled = account["status"] == "STATUS_ENABLED"
    if not re.fullmatch(COMPENSATED_RUNS + "LC" * is_enabled, steps) or steps.count("L") > expected.enablement:
        yield "a step was repeated, lost or not compensated"
    if record.cards != [account["card_id"]] * is_enabled:
        yield "the bank has other cards"


def find_faults(expectations, accounts, records, copies):
    ids = {expected.id for expected in expectations}
    if ids != accounts.keys() or not records.keys() <= ids:
        return [f"these accounts are missing or unexpected: {(ids ^ accounts.keys()) | (records.keys() - ids)}"]
    faults = []
    for expected in expectations:
        account, record = accounts[expected.id], records.get(expected.id, Record())
        faults += [f"{fault}: {expected}, {account}, {record}"
                   for fault in find_account_faults(expected, account, record)]
    for source, rows in copies.items():
        faults += [f"the copy by {source} has {rows.get(key)} for {accounts.get(key)}"
                   for key in ids | rows.keys() if rows.get(key) != accounts.get(key)]
    return faults


def check_that_faults_are_found(expectations, accounts, records):
    """Proves that the comparison can fail, with a repeated step, a lost step and a stale copy."""
    key = next(key for key, record in records.items() if "/ledgers/open" in record.effects)
    effects, cards = records[key].effects, records[key].cards
    for wrong in ([*effects, effects[-1]], effects[:-1]):
        assert find_faults(expectations, accounts, records | {key: Record(wrong, cards)}, {}), wrong
    assert find_faults(expectations, accounts, records, {"test": accounts | {key: accounts[key] | {"version": 0}}})
