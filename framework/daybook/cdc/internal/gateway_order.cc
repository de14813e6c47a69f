#include <algorithm>
#include <cstdint>
#include <limits>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "daybook/base/hash.h"
#include "daybook/base/log.h"
#include "daybook/base/status.h"
#include "daybook/cdc/internal/gateway_impl.h"

namespace daybook::cdc {

using internal::StoredRow;

namespace {

// First byte of a key of the table cdc.state.
constexpr char kRestartEntry = 'r';
constexpr char kDatabaseEntry = 'n';

bool IsOfFullSnapshot(const Change& c) {
  return c.operation == Operation::kSnapshotRead && c.snapshot != SnapshotPhase::kNone &&
         c.snapshot != SnapshotPhase::kIncremental;
}

// Committed later than the row's last change and logged before it. A row is locked by who changes it, so that this
// cannot be on one server. (A create may overlap the delete of the row before it.)
bool ShowsRestart(const Change& c, const StoredRow& row) {
  return *c.lsn < row.lsn && row.time_us > 0 && c.source_time_us > row.time_us &&
         (c.operation != Operation::kCreate || row.exists);
}

}  // namespace

absl::Status Gateway::Impl::LoadRestart() {
  DAYBOOK_ASSIGN_OR_RETURN(std::optional<std::string> name, kv->Get(state_table, std::string(1, kDatabaseEntry)));
  if (name) database.name = *std::move(name);
  DAYBOOK_ASSIGN_OR_RETURN(const std::optional<std::string> stored,
                           kv->Get(state_table, std::string(1, kRestartEntry)));
  if (!stored) return absl::OkStatus();
  std::string_view in = *stored;
  std::uint64_t time = 0;
  if (!ConsumeVarint(in, restart.number) || !ConsumeVarint(in, restart.lsn) || !ConsumeVarint(in, time)) {
    return absl::DataLossError("the gateway's stored restart of log positions cannot be read");
  }
  restart.timestamp_ms = static_cast<std::int64_t>(time);
  return absl::OkStatus();
}

void Gateway::Impl::AppendRestart(store::WriteBatch& batch) {
  if (!std::exchange(database.stored, true)) batch.Put(state_table, std::string(1, kDatabaseEntry), database.name);
  if (restart.stored) return;
  restart.stored = true;
  std::string value;
  AppendVarint(value, restart.number);
  AppendVarint(value, restart.lsn);
  AppendVarint(value, static_cast<std::uint64_t>(restart.timestamp_ms));
  batch.Put(state_table, std::string(1, kRestartEntry), value);
}

// Finds out to which count of log positions the record belongs. A partition keeps the order in which the connector
// wrote, so that a full snapshot with a position below what came before it can only be of another count. Other
// partitions may be behind: they join when they show the same snapshot, or a record written after it.
void Gateway::Impl::NoteLogPosition(const Change& c, const StoredRow* stored) {
  if (replayed) {  // it lies out of its order
    const bool is_older = c.source_time_us > 0 && c.source_time_us / 1000 < restart.timestamp_ms;
    place.count = restart.number - (restart.number > 0 && is_older ? 1 : 0);
    return;
  }
  if (stored != nullptr) place.count = std::max(place.count, stored->count);
  const bool is_full = IsOfFullSnapshot(c);
  if (!c.lsn || (c.operation == Operation::kSnapshotRead && !is_full)) return;
  const bool is_comparable = stored != nullptr && stored->count == place.count;
  const bool is_below = *c.lsn < place.lsn || (is_comparable && *c.lsn < stored->lsn) ||
                        (is_comparable && is_full && *c.lsn < stored->snapshot_lsn);
  const bool is_late = place.timestamp_ms < time_before;  // a record that somebody wrote again
  bool joins = false;
  if (place.count < restart.number) {
    joins = (is_full && *c.lsn == restart.lsn) || place.timestamp_ms > restart.timestamp_ms ||
            (place.timestamp_ms == restart.timestamp_ms && (is_below || place.lsn == 0));
  } else if (!is_late && (is_full ? is_below && *c.lsn != restart.lsn : is_comparable && ShowsRestart(c, *stored))) {
    BeginCount(c);
    joins = true;
  }
  if (joins) {
    place.count = restart.number;
    if (is_full && restart.lsn == 0) {
      restart.lsn = *c.lsn;
      restart.stored = false;
    }
  }
  place.lsn = joins ? *c.lsn : std::max(place.lsn, *c.lsn);
}

void Gateway::Impl::BeginCount(const Change& c) {
  Log(LogLevel::kWarning,
      "the source's log positions have restarted, as after a move to another server. Changes from now on are treated "
      "as newer",
      {{"gateway", options.name},
       {"position_before", static_cast<std::int64_t>(place.lsn)},
       {"position", static_cast<std::int64_t>(*c.lsn)}});
  ++restart.number;
  restart.lsn = IsOfFullSnapshot(c) ? *c.lsn : 0;
  restart.timestamp_ms = place.timestamp_ms;
  restart.stored = false;
}

// Its name may be another one after a move. Else a connector of the same prefix reads the wrong database.
void Gateway::Impl::NoteDatabase(const Change& c) {
  if (replayed || c.database.empty() || c.database == database.name) return;
  const std::string before = std::exchange(database.name, c.database);
  database.stored = false;
  if (before.empty() || !setting_problems.insert(absl::StrCat("database ", before, " ", c.database)).second) return;
  count.setting_problems = setting_problems.size();
  Log(LogLevel::kWarning,
      "changes come from a database with a different name than before: unless the source has moved, stop the gateway "
      "and correct the connector's database.dbname",
      {{"gateway", options.name}, {"before", before}, {"database", c.database}});
}

// Rule R1, for c, u and d: whether the row has not seen it yet.
bool Gateway::Impl::IsNewer(const Change& c, const StoredRow& row) const {
  if (row.count != place.count) return row.count < place.count;
  if (*c.lsn == row.lsn) return false;
  const std::uint64_t before = c.committed_before.value_or(0);
  const bool is_ordered = before > 0 && row.committed_before > 0;
  if (*c.lsn > row.lsn) {
    // A second delivery of the delete that a create overlapped.
    return !(is_ordered && c.operation == Operation::kDelete && before < row.committed_before);
  }
  // An insert is logged before it waits for the transaction that deletes the row of the same key.
  if (c.operation != Operation::kCreate || row.exists) return false;
  if (is_ordered && before != row.committed_before) return before > row.committed_before;
  return (row.time_us > 0 && c.source_time_us > row.time_us) ||
         (row.lsn_before_delete > 0 && *c.lsn > row.lsn_before_delete);
}

// Whether the row was deleted on request after the present record was written. A gateway that begins anew reads the
// request before many of the records that it is about.
bool Gateway::Impl::WasForgottenSince(const StoredRow& row) const {
  return !replayed && row.forgotten && place.timestamp_ms * 1000 < row.time_us;
}

// A row's position as it compares with those of the present record's partition.
std::uint64_t Gateway::Impl::LsnNow(const StoredRow& row) const {
  if (row.count < place.count) return 0;
  return row.count > place.count ? std::numeric_limits<std::uint64_t>::max() : row.lsn;
}

// Debezium writes a tombstone right behind each delete.
bool Gateway::Impl::FollowsItsDelete(const Record& record) const {
  return record.key && deleted_before != 0 && deleted_before == Hash64(*record.key);
}

}  // namespace daybook::cdc
