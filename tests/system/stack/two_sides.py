"""What BOS's tables and Daybook hold of each beneficiary, and what has happened to them on the way there."""

import base64
import json
from collections import Counter, defaultdict
from collections.abc import Iterable
from typing import Any

from stack.bos import daybook_id
from tests.system.stack import compare, definitive
from tests.system.stack.written import BOS, DAYBOOK, FIELDS, Conflict, Person, Seen, values_in

INSTANCE = "uk"
# Daybook has these from the moment and the place where the beneficiary was created.
OWN = ("origin", "created_at")

WATCH = """
CREATE SCHEMA proof;
CREATE TABLE proof.changes (number bigserial, tx bigint, before text, after text);
CREATE TABLE proof.write_backs (number bigserial, tx bigint, key bigint, revision bigint, parts text);
CREATE FUNCTION proof.note() RETURNS trigger LANGUAGE plpgsql AS $$
DECLARE before text := '';
BEGIN
  IF NEW.reason_for_trade LIKE 'FORBIDDEN%' THEN RAISE EXCEPTION 'BOS does not take this'; END IF;
  IF TG_OP = 'UPDATE' THEN before := concat_ws(' ', OLD.name, OLD.reference_information, OLD.purpose_code); END IF;
  INSERT INTO proof.changes (tx, before, after)
    VALUES (txid_current(), before, concat_ws(' ', NEW.name, NEW.reference_information, NEW.purpose_code));
  RETURN NEW;
END $$;
CREATE TRIGGER note BEFORE INSERT OR UPDATE ON beneficiaries_beneficiary FOR EACH ROW EXECUTE FUNCTION proof.note();
CREATE FUNCTION proof.note_write_back() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
  INSERT INTO proof.write_backs (tx, key, revision, parts)
    VALUES (txid_current(), NEW.id, NEW.daybook_revision, coalesce(NEW.daybook_parts, ''));
  RETURN NEW;
END $$;
-- It also fires if the revision is set to what it was.
CREATE TRIGGER note_write_back AFTER UPDATE OF daybook_revision ON beneficiaries_beneficiary
  FOR EACH ROW EXECUTE FUNCTION proof.note_write_back();
CREATE TABLE proof.deleted (number bigserial, value text);
CREATE FUNCTION proof.note_deleted() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
  INSERT INTO proof.deleted (value) VALUES (to_jsonb(OLD) ->> TG_ARGV[0]);
  RETURN OLD;
END $$;
CREATE TRIGGER note AFTER DELETE ON beneficiaries_alias FOR EACH ROW EXECUTE FUNCTION proof.note_deleted('alias');
CREATE TRIGGER note AFTER DELETE ON core_bankaccount FOR EACH ROW EXECUTE FUNCTION proof.note_deleted('account_holder');
"""


def watch_bos(postgres: Any, database: str, forbidden: str) -> None:
    """From now on BOS remembers each change of a beneficiary, and refuses one reason for trade."""
    postgres.sql(WATCH.replace("FORBIDDEN", forbidden), database)


def ids(postgres: Any, database: str) -> dict[str, str]:
    """Daybook's id of each beneficiary, by its key at BOS."""
    return _ids(postgres, database, "beneficiaries_beneficiary", "beneficiary")


def _ids(postgres: Any, database: str, table: str, kind: str) -> dict[str, str]:
    found = {}
    for line in postgres.sql(f"SELECT id, daybook_id FROM {table}", database).split():
        key, _, here = line.partition("|")
        found[key] = here or daybook_id(INSTANCE, kind, key)
    return found


def rows(postgres: Any, database: str) -> dict[str, dict[str, Any]]:
    """Every beneficiary of BOS's tables in Daybook's form, by its id there."""
    # Before the ids, so that a row that is inserted meanwhile has one. A row that is deleted meanwhile differs.
    stored = definitive.beneficiaries(postgres, database, INSTANCE)
    people = ids(postgres, database)
    accounts = {daybook_id(INSTANCE, "bank_account", key): one
                for key, one in _ids(postgres, database, "core_bankaccount", "bank_account").items()}
    found = {}
    for row in stored.values():
        row["id"] = people.get(row["origin"]["id"], row["id"])
        for account in row["bank_accounts"]:
            account["id"] = accounts.get(account["id"], account["id"])
        found[row["id"]] = _without_own(row)
    return found


def _without_own(row: dict[str, Any]) -> dict[str, Any]:
    return {name: value for name, value in row.items() if name not in OWN}


def differences(postgres: Any, database: str, address: str) -> list[Any]:
    """(id, in BOS's tables, as Daybook shows it) of those that differ."""
    found = []
    with compare.Asker(address) as asker:
        for one, row in rows(postgres, database).items():
            status, _, body = asker.ask(f"/v1/beneficiaries/{one}")
            shown = _without_own(definitive.comparable(json.loads(body))) if status == 200 else {"status": status}
            if shown != row:
                names = [name for name in {**row, **shown} if row.get(name) != shown.get(name)]
                found.append((one, {name: row.get(name) for name in names}, {name: shown.get(name) for name in names}))
    return found


def unknown_to_bos(postgres: Any, database: str, address: str) -> list[str]:
    """Returns the ids that Daybook lists and BOS's tables lack."""
    clients = postgres.sql("SELECT client_ref FROM clients_client", database).split()
    with compare.Asker(address) as asker:
        listed = {one for client in clients for one in compare.listed_ids(asker, client)}
    return sorted(listed - set(ids(postgres, database).values()))


def held(postgres: Any, database: str) -> dict[tuple[str, str], str]:
    """What BOS has, and so both sides, of the fields that callers change: {(id, field): value}."""
    found = {}
    for one, row in rows(postgres, database).items():
        for field in FIELDS:
            found[one, field] = row[field] or ""
        found[one, "email"] = next(iter(row["email_addresses"]), "").partition("@")[0]
        found[one, "address"] = (row["address"] or {}).get("city") or ""
    return found


def _noted(postgres: Any, database: str, table: str) -> list[dict[str, Any]]:
    sql = f"SELECT coalesce(json_agg(t ORDER BY number), '[]') FROM proof.{table} t"
    return list(json.loads(postgres.sql(sql, database)))


def _new_values(change: dict[str, Any]) -> set[str]:
    return values_in([change["after"].encode()]) - values_in([change["before"].encode()])


def history(postgres: Any, database: str, service: Any, partitions: int = 1) -> Seen:
    """Where each value has been."""
    at_bos: dict[str, int] = {}
    for change in _noted(postgres, database, "changes"):
        for value in _new_values(change):
            at_bos.setdefault(value, change["number"])
    here: dict[str, int] = {}
    for position, kind, data in _events(service, partitions):
        if kind not in ("SyncedFromBos", "ConflictResolved"):
            for value in values_in([data]):
                here.setdefault(value, position)
    return Seen(at_bos, here, list(_conflicts(service.address("http"))))


def wrong_write_backs(postgres: Any, database: str, sides: dict[str, str]) -> list[str]:
    """What BOS has applied twice or out of order, or had itself sent. sides: where each value was accepted."""
    by_transaction: dict[int, set[str]] = defaultdict(set)
    for change in _noted(postgres, database, "changes"):
        by_transaction[change["tx"]] |= _new_values(change)
    problems: list[str] = []
    revisions: dict[int, int] = {}
    sent: Counter[str] = Counter()
    for one in _noted(postgres, database, "write_backs"):
        key, revision, parts = one["key"], one["revision"], one["parts"].split(",")
        if revision <= revisions.get(key, 0):
            problems.append(f"BOS has applied revision {revision} of {key} after revision {revisions.get(key, 0)}")
        revisions[key] = revision
        if "emails" in parts and "client_id" not in parts:  # only BOS changes them; a creation has all parts
            problems.append(f"the e-mails of {key} came from BOS, and were sent back to it as revision {revision}")
        problems += [f"{value} came from BOS, and was sent back to it as revision {revision} of {key}"
                     for value in by_transaction[one["tx"]] if sides.get(value) == BOS]
        sent.update(by_transaction[one["tx"]])
    problems += [f"BOS has applied {value} {count} times" for value, count in sent.items() if count > 1]
    return problems if sent else ["BOS has applied no change from Daybook"]


def lost_rows(postgres: Any, database: str, removed: set[str]) -> list[str]:
    """Aliases and accounts that BOS had and no longer has, although no caller has removed them."""
    kept = postgres.sql("SELECT alias FROM beneficiaries_alias UNION SELECT account_holder FROM core_bankaccount",
                        database).splitlines()
    deleted = {one["value"] for one in _noted(postgres, database, "deleted")}
    return [f"BOS has lost the row {value}" for value in sorted(deleted - removed - set(kept))]


def _conflicts(address: str) -> Iterable[Conflict]:
    """Every one that Daybook lists."""
    with compare.Asker(address) as asker:
        cursor: str | None = ""
        while cursor is not None:
            status, _, body = asker.ask(f"/v1/conflicts?limit=200{f'&cursor={cursor}' if cursor else ''}")
            assert status == 200, f"the conflicts are not listed: {status} {body[:300]!r}"
            page = json.loads(body)
            for one in page["items"]:
                at_bos, here = one["bos_changed_at"], one["daybook_changed_at"]
                later = (BOS if at_bos > here else DAYBOOK) if at_bos and here else ""
                yield Conflict(one["beneficiary_id"], one["field"], one["bos_value"] or "", one["daybook_value"] or "",
                               one["winner"], one["rule"], later)
            cursor = page["next_cursor"]


def stored_events(service: Any, partitions: int) -> Iterable[dict[str, Any]]:
    """Yields every event of the service's log, one partition after the other."""
    for partition in range(partitions):
        log, position = f"events/{partition}-of-{partitions}" if partitions > 1 else "events/0", 1
        while True:
            status, body = service.admin(f"/events?log={log}&from={position}")
            assert status == 200, f"the service does not show its events: {status} {body[:300]}"
            found = json.loads(body)["events"]
            if not found:
                break
            yield from found
            position = found[-1]["position"] + 1


def _events(service: Any, partitions: int) -> Iterable[tuple[int, str, bytes]]:
    """(position, type, message) of every event of a beneficiary."""
    for event in stored_events(service, partitions):
        package, _, kind = event["type"].rpartition(".")
        if package == "beneficiary.events.v1":
            yield event["position"], kind, base64.b64decode(event["data"])


def wrong_parts(postgres: Any, database: str, people: list[Person]) -> list[str]:
    """Beneficiaries, accounts and aliases that are not there once, or that are there although they were removed."""
    accounts = Counter(postgres.sql("SELECT account_holder FROM core_bankaccount", database).splitlines())
    told = json.loads(postgres.sql("SELECT coalesce(json_agg(after), '[]') FROM proof.changes WHERE before = ''",
                                   database))
    made = Counter(name for text in told for name in values_in([text.encode()]))
    found, problems = rows(postgres, database), []
    for person in people:
        if person.is_undone:
            continue
        if person.id not in found:
            problems.append(f"BOS does not have {person.id}")
            continue
        if person.is_removed and found[person.id]["status"] != "deleted":
            problems.append(f"{person.id} was removed, and is {found[person.id]['status']}")
        if made[person.made_as] > 1:
            problems.append(f"{person.id} was created {made[person.made_as]} times at BOS")
        problems += [f"account {one} of {person.id} is there {accounts[one]} times" for one in person.accounts
                     if accounts[one] != 1]
        problems += [f"alias {alias} of {person.id} is {'missing' if is_there else 'still there'}"
                     for alias, is_there in person.aliases.items()
                     if (alias in found[person.id]["aliases"]) != is_there]
    return problems
