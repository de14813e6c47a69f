"""Changes that were made in Daybook. Each is applied as a whole and once, or not at all.

A change has two images of its beneficiary: what BOS is expected to hold, and what it is to hold. Their form is BosImage
in proto/beneficiary/types/v1/types.proto. Here they are parts: a dictionary of all that can change by itself.

What BOS refuses is set aside: Daybook sends the list of these parts with the next change, and they are left out as long
as nothing has changed in them. The list has a mark of each value and not the value itself.
"""

import hashlib
import json
from typing import Any

from django.core.exceptions import PermissionDenied, ValidationError
from django.db import DatabaseError, DataError, connection, transaction
from django.db.models.expressions import RawSQL
from rest_framework import exceptions

from beneficiaries.models import Alias, Beneficiary, Email, Regulatory
from clients.models import Client
from core.models import Address, Bank, BankAccount

Parts = dict[str, Any]

# Parts by their column. Texts that may be null are "" in an image.
COLUMNS = {"name": "name", "type": "account_type", "email_notification": "email_notification",
           "reference_information": "reference_information", "reason_for_trade": "reason_for_trade",
           "purpose_code": "purpose_code", "active": "is_active", "deleted": "is_deleted",
           "screening_status": "aml_status"}
ACCOUNT_COLUMNS = {"account_holder": "account_holder", "currency": "currency", "iban": "iban",
                   "account_number": "account_number", "bank_identifier": "bank_identifier",
                   "bank_identifier_type": "bank_identifier_type",
                   "correspondent_swift_code": "correspondent_swift_code",
                   "correspondent_account": "correspondent_account", "daily_limit": "daily_limit",
                   "is_default": "is_default", "active": "is_active"}
ADDRESS = ("address_line_1", "street_name", "building_number", "floor", "apartment_office_number", "city",
           "state_region", "post_code", "country_code")
REGULATORY = ("inn", "kpp", "kio", "kbk", "vo", "russian_central_bank_account")
WORDS = {"type": ("business", "personal"), "screening_status": ("pending", "clear", "blocked")}
ACCOUNT = "account "  # and its key, or the id that Daybook has given it
CHILDREN = ("beneficiaries_alias", "beneficiaries_email", "beneficiaries_regulatory", "core_bankaccount")
RULES = (ValidationError, PermissionDenied, exceptions.ValidationError, exceptions.PermissionDenied)
# What PostgreSQL refuses however often it is tried, by the class of its code. P0 is what a trigger raises.
REFUSALS = {"22": "VALUE_DOES_NOT_FIT", "23": "BREAKS_A_CONSTRAINT", "P0": "BREAKS_A_RULE"}


class RefusedError(Exception):
    """BOS cannot take the change. The argument is the reason."""


def apply(change: dict[str, Any]) -> dict[str, Any]:
    """What came of it: applied, nothing, repeat, conflict, gone or refused. What may pass by itself, such as a lost
    connection, is raised: the change comes again."""
    before, after = parts_of(change["replaces"]), parts_of(change["with"])
    marks = {part: mark(change["daybook_id"], after.get(part))
             for part in {**before, **after} if before.get(part) != after.get(part)}
    aside = left_aside(marks, change.get("set_aside") or "", is_new=not before)
    changed = [part for part in marks if part not in aside]
    answer = attempt(change, before, after, changed)
    if answer["result"] == "refused":
        aside = {part: marks[part] for part in [*aside, *refused_parts(change, before, after, changed)]}
    if aside:
        answer["set_aside"] = ",".join(f"{part}={value}" for part, value in aside.items())
    return answer


def attempt(change: dict[str, Any], before: Parts, after: Parts, changed: list[str],
            is_trial: bool = False) -> dict[str, Any]:
    try:
        with transaction.atomic():
            answer = apply_locked(change, before, after, changed)
            transaction.set_rollback(is_trial)
            return answer
    except (RefusedError, DatabaseError, *RULES) as error:
        return {"result": "refused", "reason": why_refused(error)}


def kind(part: str) -> str:
    """Accounts depend on each other, as only one is the default. Other parts are kinds of their own."""
    return part.split()[0]


def refused_parts(change: dict[str, Any], before: Parts, after: Parts, changed: list[str]) -> list[str]:
    """Those that BOS refuses by themselves; all, if it refuses them only together, or does not have the beneficiary."""
    refused = {one for one in {kind(part) for part in changed} if before and attempt(
        change, before, after, [part for part in changed if kind(part) == one], is_trial=True)["result"] == "refused"}
    return [part for part in changed if kind(part) in refused or not refused]


def why_refused(error: Exception) -> str:
    """The text of the error is left out: it can hold personal data."""
    if isinstance(error, RefusedError):
        return str(error)
    if not isinstance(error, DatabaseError):
        return "BREAKS_A_RULE"
    state = getattr(error.__cause__, "sqlstate", None) or ""
    if not state and isinstance(error, DataError):  # the driver has refused it
        return "VALUE_DOES_NOT_FIT"
    reason = REFUSALS.get(state[:2])
    if reason is None:
        raise error
    return reason


def mark(daybook_id: str, value: object) -> str:
    return hashlib.sha256(json.dumps([daybook_id, value], sort_keys=True).encode()).hexdigest()[:16]


def left_aside(marks: Parts, set_aside: str, is_new: bool) -> Parts:
    """Of the parts that differ, those that BOS has refused as they are. A beneficiary that it does not have comes as a
    whole."""
    refused = dict(entry.split("=") for entry in set_aside.split(",") if entry)
    changed = {kind(part) for part, value in refused.items() if marks.get(part) != value}
    aside = {part: value for part, value in refused.items() if kind(part) not in changed}
    return aside if not is_new or len(aside) == len(marks) else {}


def apply_locked(change: dict[str, Any], before: Parts, after: Parts, changed: list[str]) -> dict[str, Any]:
    found = lock(change["daybook_id"], change["legacy_id"])
    if found is None and change["legacy_id"]:
        return {"result": "gone"}
    key, applied = found or (None, 0)
    if applied >= change["revision"]:
        return {"result": "repeat", "revision": applied, "legacy_id": str(key)}
    # The answer to a change was lost. Until it has come back, Daybook does not know what this one replaces.
    if applied > change.get("known_revision", applied):
        return {"result": "conflict", "revision": applied, "legacy_id": str(key)}
    # A change that got no answer may still come. Once a later revision is stored, it counts as a repeat.
    must_store = key is not None and change.get("follows_unanswered")
    if not changed and not is_later(change) and not must_store:
        return {"result": "nothing"}
    beneficiary = Beneficiary()
    if key is not None:
        beneficiary = Beneficiary.objects.select_related("client", "address").get(pk=key)
        held = held_parts(beneficiary)
        if any(held.get(part) != before.get(part) for part in changed):
            return {"result": "conflict", "revision": applied, "legacy_id": str(key)}
    write(beneficiary, {part: after.get(part) for part in changed}, change["daybook_id"], is_later(change))
    execute("UPDATE beneficiaries_beneficiary SET daybook_id = %s, daybook_revision = %s, daybook_parts = %s "
            "WHERE id = %s", change["daybook_id"], change["revision"], ",".join(changed), beneficiary.pk)
    return {"result": "applied", "revision": change["revision"], "legacy_id": str(beneficiary.pk)}


def execute(sql: str, *parameters: object) -> tuple[Any, ...] | None:
    """The first row, if the statement gives rows."""
    with connection.cursor() as cursor:
        cursor.execute(sql, parameters)
        return cursor.fetchone() if cursor.description else None


def lock(daybook_id: str, legacy_id: str) -> tuple[int, int] | None:
    """The beneficiary's key and last revision. Until the transaction ends, nobody else changes it or creates it."""
    execute("SELECT pg_advisory_xact_lock(hashtextextended(%s, 0))", daybook_id)
    column, value = ("id", legacy_id) if legacy_id else ("daybook_id", daybook_id)
    found = execute("SELECT id, coalesce(daybook_revision, 0), address_id FROM beneficiaries_beneficiary "
                    f"WHERE {column} = %s FOR UPDATE", value)
    if found is None:
        return None
    for table in CHILDREN:
        execute(f"SELECT 1 FROM {table} WHERE beneficiary_id = %s FOR UPDATE", found[0])
    execute("SELECT 1 FROM core_address WHERE id = %s FOR UPDATE", found[2])
    return found[0], found[1]


def word(value: str, part: str) -> str:
    """Daybook's word as BOS writes it: "business" for ENTITY_TYPE_BUSINESS. Empty if BOS does not have it."""
    text = value.rpartition("_")[2].lower()
    return text if text in WORDS[part] else ""


def parts_of(image: dict[str, Any] | None) -> Parts:
    if image is None:
        return {}
    parts = {**image["details"], **{part: image[part] for part in ("client_id", "active", "deleted", "address",
                                                                   "regulatory", "screening_status")}}
    parts |= {part: word(parts[part], part) for part in WORDS}
    parts["aliases"] = [row["alias"] for row in image["aliases"]]
    parts["emails"] = [row["email"] for row in image["emails"]]
    for account in image["bank_accounts"]:
        bank = account["bank"] or {}
        parts[ACCOUNT + (account["legacy_id"] or account["id"])] = {
            **{part: account[part] for part in ACCOUNT_COLUMNS},
            "bank": (bank.get("name", ""), account["swift_code"], bank.get("country_code", ""),
                     bank.get("address_line_1", ""))}
    return parts


def texts(row: object, columns: dict[str, str]) -> Parts:
    values = {part: getattr(row, column) for part, column in columns.items()}
    return {part: value if isinstance(value, bool) else "" if value is None else str(value)
            for part, value in values.items()}


def bank_of(bank: Bank) -> tuple[str, str, str, str]:
    return bank.name, bank.swift_code, bank.country_code, bank.address.address_line_1 if bank.address else ""


def held_parts(beneficiary: Beneficiary) -> Parts:
    parts = texts(beneficiary, COLUMNS)
    parts |= {part: word(parts[part], part) for part in WORDS}
    parts["client_id"] = beneficiary.client.client_ref
    parts["address"] = texts(beneficiary.address, {c: c for c in ADDRESS}) if beneficiary.address else None
    regulatory = Regulatory.objects.filter(beneficiary=beneficiary).first()
    parts["regulatory"] = texts(regulatory, {c: c for c in REGULATORY}) if regulatory else None
    parts["aliases"] = [row.alias for row in beneficiary.aliases.all()]
    parts["emails"] = [row.email for row in beneficiary.emails.all()]
    accounts = beneficiary.bank_accounts.filter(kind=BankAccount.BENEFICIARY).select_related("bank__address")
    for account in accounts.annotate(daybook_id=RawSQL("core_bankaccount.daybook_id", ())):
        for key in (account.pk, account.daybook_id):  # until Daybook knows the key, it names its own id
            parts[f"{ACCOUNT}{key}"] = {**texts(account, ACCOUNT_COLUMNS), "bank": bank_of(account.bank)}
    return parts


def fill(row: Any, columns: dict[str, str], parts: Parts) -> None:
    for part, column in columns.items():
        if part in parts:
            is_null = parts[part] == "" and row._meta.get_field(column).null
            setattr(row, column, None if is_null else parts[part])


def is_later(change: dict[str, Any]) -> bool:
    """Whether the beneficiary's own row has another time in Daybook: its values may have changed there and back."""
    replaces = change["replaces"] or change["with"]
    return bool(replaces.get("updated_at_us") != change["with"].get("updated_at_us"))


def write(beneficiary: Beneficiary, changed: Parts, daybook_id: str, is_later: bool) -> None:
    """Writes these parts. Only what changes in the beneficiary's own row changes its time."""
    old_address = beneficiary.address
    fill(beneficiary, COLUMNS, changed)
    if "client_id" in changed:
        client = Client.objects.filter(client_ref=changed["client_id"]).first()
        if client is None:
            raise RefusedError("CLIENT_NOT_FOUND")
        beneficiary.client = client
    if "address" in changed:
        write_address(beneficiary, changed["address"])
    if is_later or changed.keys() & {*COLUMNS, "client_id"} or beneficiary.address != old_address:
        beneficiary.save()
    if old_address is not None and beneficiary.address is None and not is_shared(old_address, beneficiary):
        old_address.delete()  # nobody else would ever find it
    if changed.get("regulatory"):
        Regulatory.objects.update_or_create(beneficiary=beneficiary, defaults=changed["regulatory"])
    elif "regulatory" in changed:
        Regulatory.objects.filter(beneficiary=beneficiary).delete()
    if "aliases" in changed:
        write_texts(Alias, "alias", beneficiary, changed["aliases"], daybook_id)
    if "emails" in changed:
        write_texts(Email, "email", beneficiary, changed["emails"], daybook_id)
    for part, account in changed.items():
        if part.startswith(ACCOUNT):
            write_account(beneficiary, part.removeprefix(ACCOUNT), account)


def is_shared(address: Address, beneficiary: Beneficiary) -> bool:
    return (Beneficiary.objects.filter(address=address).exclude(pk=beneficiary.pk).exists()
            or Bank.objects.filter(address=address).exists())


def write_address(beneficiary: Beneficiary, wanted: Parts | None) -> None:
    """In place, unless others have the same row."""
    row = beneficiary.address
    if wanted is None:
        beneficiary.address = None
    elif row is None or is_shared(row, beneficiary):
        beneficiary.address = Address.objects.create(**wanted)
    else:
        fill(row, {c: c for c in ADDRESS}, wanted)
        row.save()


def write_texts(model: Any, column: str, beneficiary: Beneficiary, wanted: list[str], daybook_id: str) -> None:
    """Rows are shown in the order of their keys, so those stay that are in order, and the others are written again."""
    left = list(wanted)
    for row in model.objects.filter(beneficiary=beneficiary):
        if left and getattr(row, column) == left[0]:
            left.pop(0)
        else:
            row.delete()
    for text in left:
        row = model.objects.create(beneficiary=beneficiary, **{column: text})
        execute(f"UPDATE {model._meta.db_table} SET daybook_id = %s WHERE id = %s", daybook_id, row.pk)


def write_account(beneficiary: Beneficiary, key: str, wanted: Parts | None) -> None:
    if wanted is None:
        BankAccount.objects.filter(pk=key).delete()
        return
    is_new = not key.isdecimal()
    row = BankAccount(kind=BankAccount.BENEFICIARY, beneficiary=beneficiary) if is_new else \
        BankAccount.objects.select_related("bank__address").get(pk=key)
    fill(row, ACCOUNT_COLUMNS, wanted)
    if is_new or bank_of(row.bank) != wanted["bank"]:
        row.bank = find_bank(*wanted["bank"])
    row.save()
    if is_new:
        execute("UPDATE core_bankaccount SET daybook_id = %s WHERE id = %s", key, row.pk)


def find_bank(name: str, swift_code: str, country_code: str, address_line_1: str) -> Bank:
    """The first such bank, or a new one: a bank's row belongs to many accounts, so it is never changed."""
    wanted = {"name": name, "swift_code": swift_code, "country_code": country_code}
    for bank in Bank.objects.filter(**wanted).select_related("address").order_by("pk"):
        if bank_of(bank) == (name, swift_code, country_code, address_line_1):
            return bank
    address = Address.objects.create(address_line_1=address_line_1) if address_line_1 else None
    return Bank.objects.create(address=address, **wanted)
