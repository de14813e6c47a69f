"""Rules 1 to 5 and 9, as pure functions of the history and the final log. The model is a plain fold of that log."""

import collections
from collections.abc import Container, Iterator
from typing import Any

from tests.system.random.history import CLIENTS, History, Log, Read, Write, owner_of

Findings = Iterator[tuple[int, str, str]]  # rule, symptom and detail
SAGA_ENDS = ("reserve charge done", "reserve release failed")
# An erasure fails a saga at any step, even while its last command is in flight.
ERASED_SAGA_ENDS = ("failed", "reserve charge refund release failed", "reserve charge refund release done failed")


def check(history: History, log: Log) -> Findings:
    yield from check_entries(history, log)
    for write in history.writes:
        yield from check_write(history, log, write)
    for read in history.reads:
        yield from check_read(history, log, read)
    yield from check_calls(history, log)


def effects_of(write: Write) -> list[str]:
    """The suffixes of the entries that a timer and the listener add for it."""
    return [suffix for effect, suffix in (("timer_ms", "/timer"), ("echo", "/echo")) if write.effect(effect)]


def check_entries(history: History, log: Log) -> Findings:
    writes = {write.entry: write for write in history.writes}
    for wallet, entries in log.items():
        seen: set[str] = set()
        latest: Write | None = None  # of the writes so far, the one that began last
        for entry in entries:
            write = writes.get(entry.partition("/")[0])
            is_direct = write is not None and (wallet, entry) in write.parts()
            if entry in seen:
                yield 1 if is_direct else 3, "duplicate", f"wallet {wallet} has entry {entry} twice"
            elif write and is_direct:
                if latest and write.end < latest.start:
                    yield 1, "reordered", f"{write} ended before {latest} began, but follows it in {wallet}"
                latest = write if not latest or write.start > latest.start else latest
            elif not write or write.entry not in seen:
                yield 1, "phantom", f"wallet {wallet} has entry {entry}, but not its cause"
            seen.add(entry)


def check_write(history: History, log: Log, write: Write) -> Findings:
    present = [wallet for wallet, entry in write.parts() if entry in log.get(wallet, ())]
    if write.result == "acknowledged" and not present:
        yield 1, "lost_write", f"{write} was acknowledged, but the log lacks it"
    if present and (write.result == "refused" or write.body.get("reject")):
        yield 1, "refused_write_stored", f"{write} was refused, but the log has it"
    if present and len(present) < len(write.parts()):
        yield 1, "partial_write", f"only {present} has {write}"
    elif present and write.etag and log[write.wallet].index(write.entry) != write.after_version:
        yield 1, "condition_ignored", f"{write} does not follow version {write.after_version}"
    elif present and write.versions - {log[write.wallet].index(dict(write.parts())[write.wallet]) + 1}:
        yield 1, "wrong_outcome", f"the responses to {write} name the versions {write.versions}"
    for wallet in present:
        if not history.may_use(write.caller, wallet):
            how = "command" if wallet == write.wallet else "part"
            yield 5, "forbidden_write", f"a {how} changes {whose(write.caller, wallet)} wallet: {write}"


def whose(caller: str, wallet: str) -> str:
    return "another caller's" if CLIENTS[caller] == CLIENTS[owner_of(wallet)] else "another client's"


def check_read(history: History, log: Log, read: Read) -> Findings:
    def may_read(wallet: str) -> bool:
        return read.caller == "staff" if read.route == "table" else history.may_use(read.caller, wallet)

    for row in read.rows:
        if not may_read(row["id"]):
            yield 5, "forbidden_read", f"a {read.route} shows {whose(read.caller, row['id'])} wallet: {read}"
        yield from check_row(history, log, read, row)
    places = [(-row["total"], owner_of(row["id"]), row["id"]) for row in read.rows if read.route == "list"]
    if places != sorted(places):
        yield 2, "unsorted", f"{read} has the order {places}"
    if read.route == "list" and read.node != "query-topics":  # topics carry the parts one by one
        yield from check_snapshot(history, read)
    if read.route == "search" and any(row["email"] != history.markers[read.wallet] for row in read.rows):
        yield 4, "erased_in_index", f"{read} finds a row without that address"
    if read.after and may_read(read.wallet) and read.status in (200, 403, 404):
        rows = [row for row in read.rows if row["id"] == read.wallet]
        may_omit = read.route == "list" or (read.route == "search" and is_erased(log.get(read.wallet, [])))
        is_first_page = read.route == "history" and rows and len(rows[0]["entries"]) == 20
        if not (read.after in rows[0]["entries"] or is_first_page if rows else may_omit):
            yield 2, "token_ignored", f"{read} gets {read.status} without {read.after}, whose token it has sent"


def check_snapshot(history: History, read: Read) -> Findings:
    shown = {row["id"]: set(row["entries"]) for row in read.rows}
    for write in history.writes:
        if len({entry in shown[wallet] for wallet, entry in write.parts() if wallet in shown}) > 1:
            yield 1, "partial_read", f"{read} shows only a part of {write}"


def is_erased(entries: list[str]) -> bool:
    return any(entry.endswith("/erased") for entry in entries)


def check_row(history: History, log: Log, read: Read, row: Any) -> Findings:
    entries, stored = row["entries"], log.get(row["id"], [])
    if entries != stored[:int(row.get("version", len(entries)))]:
        yield 2, "wrong_row", f"{read} ends in {entries[-8:]}, but the log has {stored[:len(entries)][-8:]} there"
    if read.route == "history":
        return
    if read.fold and row["total"] != read.fold * len(entries):
        yield 9, "stale_fold", f"{read} has the total {row['total']}, but a rebuild has {read.fold * len(entries)}"
    if is_erased(entries) and row["email"]:
        yield 4, "erased_in_row", f"{read} has both the erasure and the address"
    if not is_erased(stored) and row["email"] != history.markers[row["id"]]:
        yield 2, "wrong_row", f"{read} has the address '{row['email']}' in {row['id']}, which was never erased"


def check_calls(history: History, log: Log) -> Findings:
    writes = {write.entry: write for write in history.writes}
    keys, purposes = collections.defaultdict(set), collections.defaultdict(set)
    for call in history.calls:
        keys[call.name, call.entry].add(call.key)
        purposes[call.key].add((call.name, call.entry))
    for (name, entry), used in keys.items():
        if len(used) > 1:
            yield 3, "key_changed", f"the call {name} for {writes[entry]} has the keys {used}"
        if entry not in log.get(writes[entry].wallet, ()) and writes[entry].result != "optional":
            yield 3, "phantom_call", f"the call {name} was made for {writes[entry]}, which the log lacks"
    for key, shared in purposes.items():
        if len(shared) > 1:
            yield 3, "key_reused", f"the calls {sorted(shared)} share the key {key}, so the partner executes only one"


def unfinished(history: History, log: Log, has_saga: bool, stuck: Container[str] = ()) -> Findings:
    """The work that stored events ask for, and that has not taken effect yet. `stuck` has the reported wallets."""
    executed = {(call.name, call.entry) for call in history.calls if call.status == 200}
    remembered = {(call.name, call.entry) for call in history.calls
                  if call.status == 200 and call not in history.lost_calls}
    for write in history.writes:
        entries = log.get(write.wallet, [])
        if write.entry not in entries:
            if write.result == "queued":
                yield 1, "command_not_executed", f"{write} is still on the command topic"
            continue
        for suffix in effects_of(write):
            if write.entry + suffix not in entries:
                yield 3, f"{suffix[1:]}_lost", f"the log lacks the {suffix[1:]} of {write}"
        if write.effect("call") and ("mail", write.entry) not in executed and not is_erased(entries):
            yield 3, "call_lost", f"the partner has not executed the call of {write}"
        if write.verb == "open" and has_saga:
            steps = [name for name in ("reserve", "charge", "refund", "release") if (name, write.entry) in executed]
            steps += [end for end in ("done", "failed") if f"{write.entry}/{end}" in entries]
            ends = SAGA_ENDS + ERASED_SAGA_ENDS if is_erased(entries) else SAGA_ENDS
            # A restored saga may take another way, and cannot compensate for a step that the restore has lost.
            needed = {step for step in steps if (step, write.entry) not in executed - remembered}
            has_ended = any(needed <= set(end.split()) <= set(steps) for end in ends)
            # After an erasure, a refusal does not tell whether an earlier attempt took effect, so a person decides.
            if not has_ended and not (is_erased(entries) and write.wallet in stuck):
                yield 3, "saga_unfinished", f"the saga of {write} has the steps {steps}"
