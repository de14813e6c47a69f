#include <algorithm>
#include <numeric>

#include "absl/strings/str_cat.h"
#include "daybook/base/hash.h"
#include "daybook/base/log.h"
#include "daybook/base/status.h"
#include "daybook/cdc/internal/connector_settings.h"
#include "daybook/cdc/internal/gateway_impl.h"

namespace daybook::cdc {

using internal::RowId;
using internal::StoredRow;

Gateway::Impl::Cause Gateway::Impl::CauseOf(const Change& c) const {
  Cause cause;
  // A snapshot has the time at which it read the row. Nobody knows when that was committed.
  if (c.operation != Operation::kSnapshotRead) {
    cause.source_time_us = c.source_time_us;
    if (!replayed) cause.from = {c.mark ? c.mark->transaction : 0, c.lsn.value_or(0), read_at};
  }
  if (c.mark && options.transactions == TransactionMode::kMetadata &&
      !transactions->WasCompleted(c.mark->transaction)) {
    cause.transaction = c.mark->transaction;
    cause.debounced = false;
  }
  return cause;
}

absl::Status Gateway::Impl::Handle(const Record& record, absl::Status parsed) {
  replayed = !options.replay_topic.empty() && record.topic == options.replay_topic;
  if (replayed) {
    ++count.replayed;
    change.mark.reset();
  }
  if (parsed.ok()) DAYBOOK_RETURN_IF_ERROR(AdmitConnector(record, change));
  const bool counts = change.mark && change.table >= 0 && options.transactions == TransactionMode::kMetadata;
  if (!record.value && FollowsItsDelete(record)) {
    ++count.ignored;
    return absl::OkStatus();
  }
  if (parsed.ok() && change.operation == Operation::kDelete && change.kind == Change::Kind::kRow) {
    DAYBOOK_ASSIGN_OR_RETURN(const bool is_known, HasItsKey(change));
    if (!is_known) {
      parsed = absl::InvalidArgumentError(
          "key: does not name the deleted row. Set the table's REPLICA IDENTITY to DEFAULT or FULL, not USING INDEX");
    }
  }
  if (!parsed.ok()) {
    ++count.dead_letters;
    SetLetterAside(record, parsed);
    // Its transaction must not wait for it.
    if (counts && !transactions->WasCompleted(change.mark->transaction)) {
      transactions->Arrived(*change.mark, change.table, "", now);
    }
    return absl::OkStatus();
  }
  switch (change.kind) {
    case Change::Kind::kIgnored:
      if (!record.value && change.table >= 0 && record.key) return ApplyTombstone(record, change);
      if (change.ignored == "transaction begin" && !replayed && options.transactions == TransactionMode::kMetadata &&
          !transactions->WasCompleted(change.transaction)) {
        transactions->Begun(change.transaction, now);
        transactions->NoteLsn(change.transaction, change.lsn.value_or(0));
      }
      ++count.ignored;
      return absl::OkStatus();
    case Change::Kind::kTruncate:
      return NoteTruncation(record, change);
    case Change::Kind::kTransactionEnd:
      NoteEnd(change);
      return absl::OkStatus();
    case Change::Kind::kMessage:
      NoteMessage(change);
      return absl::OkStatus();
    case Change::Kind::kRow:
      if (change.operation == Operation::kDelete) place.deleted_key = Hash64(*record.key);
      NoteDatabase(change);
      CheckSettings(record, change);
      NoteConnectorVersion(change);
      if (!distrust.empty()) change.mismatch = distrust;
      return ApplyRow(change);
  }
  return absl::OkStatus();
}

// False for a delete whose key has only the zero values that stand for columns left out, and names no row.
absl::StatusOr<bool> Gateway::Impl::HasItsKey(const Change& c) {
  std::string blank;
  const Table& table = catalog.tables()[static_cast<std::size_t>(c.table)];
  for (const int column : catalog.key_columns(c.table)) {
    const bool is_number = table.columns[static_cast<std::size_t>(column)].type == ColumnType::kInt64;
    AppendKeyPart(is_number ? Value(std::int64_t{0}) : Value(std::string()), blank);
  }
  if (c.key != blank) return true;
  DAYBOOK_ASSIGN_OR_RETURN(const StoredRow* stored, rows->Find(c.table, c.key));
  return stored != nullptr;
}

// Of each topic the first record of every operation: what they show of the connector's settings.
void Gateway::Impl::CheckSettings(const Record& record, const Change& c) {
  auto found = checked.find(record.topic);
  if (found == checked.end()) found = checked.emplace(std::string(record.topic), std::set<Operation>()).first;
  if (replayed || !found->second.insert(c.operation).second) return;
  for (const SettingProblem& problem : CheckRecord(catalog, record)) {
    if (!setting_problems.insert(absl::StrCat(ToAbsl(record.topic), " ", problem.setting)).second) continue;
    Log(LogLevel::kWarning, "a setting of the connector is not what the gateway needs",
        {{"gateway", options.name},
         {"topic", std::string(record.topic)},
         {"setting", problem.setting},
         {"what", problem.what}});
  }
  count.setting_problems = setting_problems.size();
}

absl::Status Gateway::Impl::AdmitConnector(const Record& record, const Change& c) {
  const std::string& version = c.connector_version;
  if (!options.checks_connector_version || replayed || version.empty() || version == admitted_version) {
    return absl::OkStatus();
  }
  DAYBOOK_RETURN_IF_ERROR(Annotate(CheckConnectorVersion(version, options.accept_connector_settings),
                                   absl::StrCat(ToAbsl(record.topic), "[", record.partition, "]@", record.offset)));
  admitted_version = version;
  return absl::OkStatus();
}

// The newest change decides, because the topics still hold records from before an upgrade.
void Gateway::Impl::NoteConnectorVersion(const Change& c) {
  if (!options.checks_connector_version || replayed || c.source_time_us < newest_source_time_us) return;
  if (c.connector_version == connector_version) return;
  connector_version = c.connector_version;
  if (CanLoseChanges(connector_version)) {
    setting_problems.emplace("version");
    Log(LogLevel::kWarning,
        "this version of Debezium can lose changes when it restarts: upgrade it, then take a snapshot",
        {{"gateway", options.name},
         {"version", connector_version},
         {"needed", std::string(kFirstSafeConnectorVersion)}});
  } else if (setting_problems.erase("version") > 0) {
    Log(LogLevel::kInfo, "the newest changes come from an upgraded Debezium",
        {{"gateway", options.name}, {"version", connector_version}});
  }
  count.setting_problems = setting_problems.size();
}

// END records are in the order of their commits, so one at or below an earlier position is a second delivery.
void Gateway::Impl::NoteEnd(const Change& c) {
  if (options.transactions != TransactionMode::kMetadata) return;
  if (replayed) {
    if (transactions->IsOpen(c.transaction)) transactions->Ended(c, 0, now);
    return;
  }
  if (std::exchange(place.count, restart.number) < restart.number) place.lsn = 0;
  if (!transactions->WasCompleted(c.transaction)) transactions->Ended(c, place.lsn, now);
  place.lsn = std::max(place.lsn, c.lsn.value_or(0));
}

void Gateway::Impl::NoteMessage(const Change& c) {
  ++count.ignored;  // it changes no row
  if (!options.describe || !c.mark || options.transactions != TransactionMode::kMetadata) return;
  if (transactions->WasCompleted(c.mark->transaction)) return;
  transactions->Said(*c.mark, {options.describe(c.message_prefix, c.message_content), c.source_time_us}, now);
}

// Rule R9: a value that an update leaves out is the stored one, however short it is.
void Gateway::Impl::ResolvePlaceholders(Change& c, const StoredRow* base, std::vector<int>& unknown) {
  unknown.clear();
  for (const int column : c.placeholders) {
    const bool is_known = base != nullptr && !base->values.empty() &&
                          std::find(base->unknown.begin(), base->unknown.end(), column) == base->unknown.end();
    if (is_known) {
      c.values[static_cast<std::size_t>(column)] = base->values[static_cast<std::size_t>(column)];
    } else {
      unknown.push_back(column);
    }
  }
}

// Rule R16: the row stays incomplete until a matching record replaces it.
void Gateway::Impl::NoteMismatch(const Change& c, StoredRow& row) {
  if (c.mismatch.empty() && row.unknown.empty()) return;
  mismatch_stored = false;
  const Table& table = catalog.tables()[static_cast<std::size_t>(c.table)];
  if (c.mismatch.empty()) {
    count.mismatch = absl::StrCat(table.name, ".", table.columns[static_cast<std::size_t>(row.unknown.front())].name,
                                  ": an update omits a large value that is not known");
    return;
  }
  count.mismatch = c.mismatch;
  row.unknown.resize(table.columns.size());
  std::iota(row.unknown.begin(), row.unknown.end(), 0);
}

// `row`: the id of the row that was changed; "" = none.
void Gateway::Impl::CountArrival(const Change& c, std::string_view row) {
  if (!c.mark || options.transactions != TransactionMode::kMetadata) return;
  if (transactions->WasCompleted(c.mark->transaction)) return;
  transactions->Arrived(*c.mark, c.table, row, now);
  transactions->NoteLsn(c.mark->transaction, c.lsn.value_or(0));
}

absl::Status Gateway::Impl::ApplyRow(Change& c) {
  DAYBOOK_ASSIGN_OR_RETURN(const StoredRow* stored, rows->Find(c.table, c.key));
  newest_source_time_us = std::max(newest_source_time_us, c.source_time_us);
  const bool is_read = c.operation == Operation::kSnapshotRead;
  NoteLogPosition(c, stored);
  const bool was_forgotten = stored != nullptr && WasForgottenSince(*stored);
  if (was_forgotten || (!is_read && stored != nullptr && !IsNewer(c, *stored))) {
    ++count.skipped_by_lsn;
    if (is_read) NoteSnapshot(c);
    // A second delivery: it may complete its transaction, never open one.
    const bool is_awaited = c.mark && transactions->IsOpen(c.mark->transaction);
    if (is_awaited || was_forgotten) CountArrival(c, "");
    return absl::OkStatus();
  }
  // Where it belonged among the row's records is not known any more: what is stored is as new, or newer.
  if (is_read && replayed && stored != nullptr && stored->Seen()) {
    ++count.skipped_by_lsn;
    return absl::OkStatus();
  }
  ++count.applied;
  count.unknown_columns += c.unknown_columns;
  if (!replayed) NoteSnapshot(c);
  const Cause cause = CauseOf(c);
  if (c.mark) CountArrival(c, RowId(c.table, c.key));

  StoredRow row = stored == nullptr ? StoredRow() : *stored;
  // Whatever is said of it after the snapshot was read to its end, it was not deleted before.
  if (TakeOffMissing(c.table, c.key)) row.snapshot_lsn = snapshot.lsn;
  const std::string awaited_by = row.coming_from;
  if (row.count < place.count) row.BeginCount(place.count);
  if (!is_read) NoteVersion(c, row);
  row.forgotten = replayed && c.operation == Operation::kDelete && c.source_time_us == 0 && place.timestamp_ms > 0;
  if (row.forgotten) row.time_us = place.timestamp_ms * 1000;
  if (c.operation == Operation::kDelete) {
    DAYBOOK_RETURN_IF_ERROR(ApplyDelete(c, row, cause));
  } else {
    const bool may_be_left_out = c.operation == Operation::kUpdate || c.old_key.has_value();
    if (!c.placeholders.empty() && may_be_left_out) {
      const StoredRow* base = stored;
      if (c.old_key) {
        DAYBOOK_ASSIGN_OR_RETURN(base, rows->Find(c.table, *c.old_key));
        // Until the old key's delete has arrived, its partition may hold a newer value.
        if (options.is_mirror && base != nullptr && !(base->held && base->lsn == c.lsn)) base = nullptr;
      }
      ResolvePlaceholders(c, base, row.unknown);
    } else {
      row.unknown.clear();
    }
    if (options.is_mirror || !distrust.empty()) NoteMismatch(c, row);
    if (!options.is_mirror) NoteChangeTimes(c, row);
    row.exists = true;
    row.held = false;
    row.moved_to.clear();
    row.values = std::move(c.values);
    if (is_read) {
      row.snapshot_lsn = SnapshotOf(c, row);
      if (c.lsn && *c.lsn > row.moved_lsn) row.moved_lsn = 0;  // read after it had left, so it is back
    }
    OrderAgainstTruncation(c, row);
  }
  bool arrived = false;
  if (!awaited_by.empty()) {
    DAYBOOK_ASSIGN_OR_RETURN(const StoredRow* held, rows->Find(c.table, awaited_by));
    arrived = held == nullptr || (c.lsn && *c.lsn >= LsnNow(*held));  // not an older row of the same key
    if (arrived) row.coming_from.clear();
  }
  DAYBOOK_RETURN_IF_ERROR(Replace(c.table, c.key, std::move(row), cause));
  if (c.old_key) DAYBOOK_RETURN_IF_ERROR(LeaveOldKey(c, cause));
  return arrived ? ReleaseHeld(c.table, awaited_by, cause) : absl::OkStatus();
}

void Gateway::Impl::NoteVersion(const Change& c, StoredRow& row) {
  row.lsn_before_delete = c.operation == Operation::kDelete ? row.lsn : 0;
  row.lsn = *c.lsn;
  row.transaction = c.mark ? c.mark->transaction : 0;
  row.committed_before = c.committed_before.value_or(0);
  row.time_us = c.source_time_us;
}

// Call it while `row` still has its earlier values.
void Gateway::Impl::NoteChangeTimes(const Change& c, StoredRow& row) {
  const std::int64_t time_us = c.operation == Operation::kSnapshotRead ? 0 : c.source_time_us;
  if (c.operation == Operation::kCreate || row.values.size() != c.values.size()) {
    row.times = {.inserted_us = c.operation == Operation::kCreate ? time_us : 0};
    return;
  }
  for (std::size_t column = 0; column < c.values.size(); ++column) {
    if (c.values[column] != row.values[column]) row.times.updated_us[column] = time_us;
  }
}

// A compacted topic keeps only the last record of a key, so that a tombstone may be all that is left of a delete.
absl::Status Gateway::Impl::ApplyTombstone(const Record& record, const Change& c) {
  DAYBOOK_ASSIGN_OR_RETURN(const StoredRow* stored, rows->Find(c.table, c.key));
  if (replayed || stored == nullptr || !stored->exists) {
    ++count.ignored;
    return absl::OkStatus();
  }
  ++count.applied;
  StoredRow row = *stored;
  TakeOffMissing(c.table, c.key);
  row.BeginCount(std::max(row.count, place.count));
  row.lsn = 1;  // its position is not known: whatever follows in the partition is newer
  row.exists = false;
  row.unknown.clear();
  row.values.clear();
  Cause cause;
  cause.source_time_us = record.timestamp_ms * 1000;
  return Replace(c.table, c.key, std::move(row), cause);
}

// A plain delete, or one half of a key change: then the row stays shown until the other half is there.
absl::Status Gateway::Impl::ApplyDelete(const Change& c, StoredRow& row, const Cause& cause) {
  const bool was_visible = row.Visible();
  row.exists = false;
  row.held = false;
  row.unknown.clear();
  row.moved_to = c.new_key.value_or("");
  if (c.new_key && *c.new_key != c.key) {
    DAYBOOK_ASSIGN_OR_RETURN(const StoredRow* next, rows->Find(c.table, *c.new_key));
    if (was_visible && (next == nullptr || LsnNow(*next) < *c.lsn)) {
      row.held = true;
      StoredRow awaited = next == nullptr ? StoredRow() : *next;
      awaited.coming_from = c.key;
      DAYBOOK_RETURN_IF_ERROR(Replace(c.table, *c.new_key, std::move(awaited), cause));
      if (cause.transaction) transactions->AddRow(*cause.transaction, RowId(c.table, *c.new_key));
    }
  }
  if (!row.held) row.values.clear();
  return absl::OkStatus();
}

// The new key's record came: the row under the old key is gone, whether or not its own delete has arrived.
absl::Status Gateway::Impl::LeaveOldKey(const Change& c, const Cause& cause) {
  if (*c.old_key == c.key) return absl::OkStatus();
  DAYBOOK_ASSIGN_OR_RETURN(const StoredRow* stored, rows->Find(c.table, *c.old_key));
  if (stored != nullptr && LsnNow(*stored) > *c.lsn) return absl::OkStatus();  // it has been taken into use again
  StoredRow old = stored == nullptr ? StoredRow() : *stored;
  if (old.count < place.count) old.BeginCount(place.count);
  if (old.lsn < *c.lsn) {
    old.moved_lsn = std::max(old.moved_lsn, *c.lsn);
    old.moved_to = c.key;
  } else if (old.held) {
    old.held = false;
    old.values.clear();
  } else {
    return absl::OkStatus();
  }
  if (cause.transaction) transactions->AddRow(*cause.transaction, RowId(c.table, *c.old_key));
  return Replace(c.table, *c.old_key, std::move(old), cause);
}

absl::Status Gateway::Impl::ReleaseHeld(int table, std::string_view key, const Cause& cause) {
  DAYBOOK_ASSIGN_OR_RETURN(const StoredRow* stored, rows->Find(table, key));
  if (stored == nullptr || !stored->held) return absl::OkStatus();
  StoredRow row = *stored;
  row.held = false;
  row.values.clear();
  return Replace(table, key, std::move(row), cause);
}

// Stores the row and marks every aggregate in which it is, or was, seen.
absl::Status Gateway::Impl::Replace(int table, std::string_view key, StoredRow row, const Cause& cause) {
  DAYBOOK_ASSIGN_OR_RETURN(const StoredRow* stored, rows->Find(table, key));
  const bool was_visible = stored != nullptr && stored->Visible();
  const bool is_visible = row.Visible();
  const bool same =
      was_visible == is_visible && (!is_visible || (stored->values == row.values && stored->unknown == row.unknown));
  if (!same) {
    if (was_visible) DAYBOOK_RETURN_IF_ERROR(MarkAbove(table, key, stored->values, cause));
    if (is_visible) DAYBOOK_RETURN_IF_ERROR(MarkAbove(table, key, row.values, cause));
  }
  // A mirror's sink can have a row whose deletion is its first record here, as after the table was renamed.
  if (options.is_mirror && stored == nullptr && !is_visible && row.Seen()) {
    for (const int index : catalog.nodes_of(table)) {
      const Catalog::Node& node = catalog.nodes()[static_cast<std::size_t>(index)];
      if (node.parent < 0) MarkAggregate(node.aggregate, key, cause);
    }
  }
  // Known from its new key to be gone already: still a part of its transaction, which the aggregate waits for.
  if (!is_visible && row.exists && cause.transaction) {
    DAYBOOK_RETURN_IF_ERROR(MarkAbove(table, key, row.values, cause));
  }
  return rows->Put(table, key, std::move(row));
}

absl::Status Gateway::Impl::MarkAbove(int table, std::string_view key, const std::vector<Value>& values,
                                      const Cause& cause) {
  bool shared = false;
  for (const int index : catalog.nodes_of(table)) {
    const Catalog::Node& node = catalog.nodes()[static_cast<std::size_t>(index)];
    if (node.parent < 0) {
      MarkAggregate(node.aggregate, key, cause);
      continue;
    }
    if (node.link == Placement::Link::kReference) {
      shared = true;
      continue;
    }
    const Value& owner = values[static_cast<std::size_t>(node.column)];
    if (IsNull(owner)) continue;
    std::string parent_key;
    AppendKeyPart(owner, parent_key);
    const Catalog::Node& parent = catalog.nodes()[static_cast<std::size_t>(node.parent)];
    if (parent.parent < 0) {
      MarkAggregate(node.aggregate, parent_key, cause);
      continue;
    }
    DAYBOOK_ASSIGN_OR_RETURN(const StoredRow* above, rows->Find(parent.table, parent_key));
    if (above == nullptr || !above->Visible()) continue;  // it marks its aggregates itself when it comes
    DAYBOOK_RETURN_IF_ERROR(MarkAbove(parent.table, parent_key, above->values, cause));
  }
  if (shared) AddFanOut(table, key, cause);
  return absl::OkStatus();
}

void Gateway::Impl::MarkAggregate(int aggregate, std::string_view key, const Cause& cause) {
  const std::string id = RowId(aggregate, key);
  if (options.sink_may_be_ahead && role == Role::kStandby) {
    // Rule R16: a resend finds the rest of a long backlog on disk.
    if (options.is_mirror && dirty.size() >= options.outbox_commands_max) {
      resend_from = RowId(0, "");
      resend_stored = false;
      return;
    }
    last_unknown.insert(id);
  }
  const auto [it, inserted] = dirty.try_emplace(id);
  Dirty& entry = it->second;
  if (cause.source_time_us >= entry.source_time_us) entry.from = cause.from;
  entry.source_time_us = std::max(entry.source_time_us, cause.source_time_us);
  entry.said.Take(cause.said);
  if (cause.transaction && transactions->IsOpen(*cause.transaction)) {
    if (std::find(entry.transactions.begin(), entry.transactions.end(), *cause.transaction) ==
        entry.transactions.end()) {
      entry.transactions.push_back(*cause.transaction);
      dirty_touched.insert(id);
    }
    transactions->AddWaiter(*cause.transaction, id);
  }
  if (cause.debounced) {
    if (!entry.debounced) {
      entry.debounced = true;
      entry.first_change = now;
      dirty_touched.insert(id);
    }
    entry.last_change = now;
    if (!entry.queued) {
      entry.queued = true;
      due.emplace_back(now + options.quiet_period, id);
    }
  } else if (entry.transactions.empty()) {
    ready.push_back(id);
  }
  if (inserted) dirty_touched.insert(id);
}

void Gateway::Impl::AddFanOut(int table, std::string_view key, const Cause& cause) {
  const std::string id = RowId(table, key);
  const auto [it, inserted] = fan_outs.try_emplace(id);
  FanOut& work = it->second;
  if (inserted) {
    fan_out_order.push_back(id);
    work.table = table;
    work.key = std::string(key);
    work.cause = cause;
    work.stored = fan_outs_done.erase(id) > 0;
  } else {
    // From the start again: those already looked at may have been emitted with the image before this one.
    work.cause.debounced = work.cause.debounced || cause.debounced;
    if (cause.source_time_us >= work.cause.source_time_us) work.cause.from = cause.from;
    work.cause.source_time_us = std::max(work.cause.source_time_us, cause.source_time_us);
    if (cause.transaction) work.cause.transaction = cause.transaction;
  }
  work.place = 0;
  work.after.clear();
  fan_outs_changed.insert(id);
}

absl::Status Gateway::Impl::RunFanOuts(std::size_t rows_max) {
  std::size_t budget = rows_max;
  for (std::size_t left = fan_out_order.size(); left > 0 && budget > 0; --left) {
    const std::string id = std::move(fan_out_order.front());
    fan_out_order.pop_front();
    const auto found = fan_outs.find(std::string_view(id));
    if (found == fan_outs.end()) continue;
    // A row changed by an open transaction is marked upwards once that is complete: whoever reads it before waits too.
    const std::vector<std::uint64_t>* open = transactions->OfRow(id);
    if (open != nullptr && !open->empty()) {
      fan_outs_waiting[open->front()].push_back(id);
      continue;
    }
    FanOut work = found->second;
    bool finished = false;
    DAYBOOK_RETURN_IF_ERROR(RunFanOut(work, budget, finished));
    if (finished) {
      if (work.stored) fan_outs_done.insert(id);
      fan_outs.erase(std::string_view(id));
    } else {
      fan_outs_changed.insert(id);
      fan_outs.insert_or_assign(id, std::move(work));
      fan_out_order.push_front(id);
    }
  }
  return absl::OkStatus();
}

absl::Status Gateway::Impl::RunFanOut(FanOut& work, std::size_t& budget, bool& finished) {
  const std::vector<int>& places = catalog.nodes_of(work.table);
  Cause cause = work.cause;
  cause.transaction.reset();
  std::vector<std::string> keys;
  for (; work.place < static_cast<int>(places.size()); ++work.place, work.after.clear()) {
    const Catalog::Node& node = catalog.nodes()[static_cast<std::size_t>(places[static_cast<std::size_t>(work.place)])];
    if (node.parent < 0 || node.link != Placement::Link::kReference) continue;
    const Catalog::Node& parent = catalog.nodes()[static_cast<std::size_t>(node.parent)];
    while (true) {
      if (budget == 0) return absl::OkStatus();
      const std::size_t wanted = std::min(budget, std::size_t{256});
      DAYBOOK_RETURN_IF_ERROR(rows->FindByForeignKey(node.foreign_key, work.key, work.after, wanted, keys));
      budget -= std::min(budget, keys.size() + 1);
      for (const std::string& key : keys) {
        DAYBOOK_ASSIGN_OR_RETURN(const StoredRow* row, rows->Find(parent.table, key));
        if (row == nullptr || !row->Visible()) continue;
        DAYBOOK_RETURN_IF_ERROR(MarkAbove(parent.table, key, row->values, cause));
      }
      if (keys.size() < wanted) break;
      work.after = keys.back();
    }
  }
  finished = true;
  return absl::OkStatus();
}

}  // namespace daybook::cdc
