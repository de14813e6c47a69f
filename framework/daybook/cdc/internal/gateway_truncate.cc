// Rule R8: a mirror deletes the rows that are older than a TRUNCATE, once that has been accepted. TRUNCATE locks its
// table exclusively, so log positions order it against every change of that table.
#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "daybook/base/status.h"
#include "daybook/cdc/internal/gateway_impl.h"

namespace daybook::cdc {

namespace {

constexpr char kTruncationEntry[] = "e";  // the first byte of keys in the table cdc.state

std::pair<std::uint64_t, std::uint64_t> NewestPosition(const internal::StoredRow& row) {
  return {row.count, std::max(row.lsn, row.snapshot_lsn)};
}

}  // namespace

absl::Status Gateway::Impl::LoadTruncations() {
  const auto cursor = kv->Scan(state_table, kTruncationEntry, store::PrefixEnd(kTruncationEntry));
  while (true) {
    DAYBOOK_ASSIGN_OR_RETURN(const bool more, cursor->Next());
    if (!more) return absl::OkStatus();
    const std::string_view id = cursor->key().substr(1);
    std::string_view in = cursor->value();
    Truncation read{.is_stored = true};
    if (id.size() != 2 || internal::TableOfRowId(id) >= std::ssize(catalog.tables()) ||
        !ConsumeVarint(in, read.count) || !ConsumeVarint(in, read.lsn) || in.empty()) {
      return absl::DataLossError("the gateway's stored truncation cannot be read");
    }
    read.is_applied = read.is_accepted = in.front() != 0;
    truncations[internal::TableOfRowId(id)] = read;
  }
}

void Gateway::Impl::AppendTruncations(store::WriteBatch& batch) {
  for (auto& [table, truncation] : truncations) {
    if (std::exchange(truncation.is_stored, true)) continue;
    std::string value;
    AppendVarint(value, truncation.count);
    AppendVarint(value, truncation.lsn);
    AppendVarint(value, truncation.is_applied ? 1 : 0);
    batch.Put(state_table, kTruncationEntry + internal::RowId(table, ""), value);
  }
}

absl::Status Gateway::Impl::NoteTruncation(const Record& record, const Change& c) {
  const std::string& name = catalog.tables()[static_cast<std::size_t>(c.table)].name;
  if (!options.is_mirror || !options.accepts_truncation || !c.lsn) {
    return absl::FailedPreconditionError(absl::StrCat(
        ToAbsl(record.topic), "[", record.partition, "]@", record.offset, ": table ", name,
        " was truncated at the source. Bulk deletes are not applied: check the source, move the folder of the "
        "captured rows aside and keep it, then take a new snapshot"));
  }
  NoteLogPosition(c, nullptr);
  Truncation& newest = truncations[c.table];
  if (std::pair(place.count, *c.lsn) <= std::pair(newest.count, newest.lsn)) return absl::OkStatus();
  newest = {.count = place.count, .lsn = *c.lsn, .is_accepted = options.accepts_truncation(name, *c.lsn)};
  return absl::OkStatus();
}

void Gateway::Impl::OrderAgainstTruncation(const Change& c, internal::StoredRow& row) {
  const auto found = truncations.find(c.table);
  if (found == truncations.end()) return;
  Truncation& truncation = found->second;
  // An incremental snapshot has no position. It shows that the row exists now.
  if (!c.lsn && row.count == truncation.count) row.lsn = std::max(row.lsn, truncation.lsn);
  // Another partition has delivered an older row, which the deletion may have passed already.
  if (IsTruncated(c.table, row)) truncation = {.count = truncation.count, .lsn = truncation.lsn, .is_accepted = true};
}

bool Gateway::Impl::IsTruncated(int table, const internal::StoredRow& row) const {
  const auto found = truncations.find(table);
  return found != truncations.end() && found->second.is_accepted && row.Visible() &&
         NewestPosition(row) < std::pair(found->second.count, found->second.lsn);
}

// All rows must be committed, because the scan does not see the current batch.
absl::Status Gateway::Impl::ApplyTruncations() {
  for (auto& [table, truncation] : truncations) {
    if (!truncation.is_accepted && options.accepts_truncation) {
      truncation.is_accepted =
          options.accepts_truncation(catalog.tables()[static_cast<std::size_t>(table)].name, truncation.lsn);
    }
    const bool has_room = flushing || role != Role::kActive || outbox->size() + ready.size() <= options.fan_out_chunk;
    if (truncation.is_accepted && !truncation.is_applied && has_room) {
      DAYBOOK_RETURN_IF_ERROR(DeleteTruncatedRows(table, truncation));
    }
  }
  return absl::OkStatus();
}

absl::Status Gateway::Impl::DeleteTruncatedRows(int table, Truncation& truncation) {
  const auto cursor = kv->Scan(rows_table, internal::RowId(table, truncation.next_key), internal::RowId(table + 1, ""));
  Cause cause;
  cause.debounced = false;
  for (std::size_t left = std::max<std::size_t>(options.fan_out_chunk, 1);; --left) {
    DAYBOOK_ASSIGN_OR_RETURN(const bool more, cursor->Next());
    if (!more) break;
    truncation.next_key = internal::KeyOfRowId(cursor->key());
    if (left == 0) return absl::OkStatus();
    DAYBOOK_ASSIGN_OR_RETURN(const internal::StoredRow* stored, rows->Find(table, truncation.next_key));
    if (stored == nullptr || !IsTruncated(table, *stored)) continue;
    internal::StoredRow deleted;
    deleted.count = truncation.count;
    deleted.lsn = truncation.lsn;
    TakeOffMissing(table, truncation.next_key);
    DAYBOOK_RETURN_IF_ERROR(Replace(table, truncation.next_key, std::move(deleted), cause));
  }
  truncation.is_applied = true;
  truncation.is_stored = false;
  return absl::OkStatus();
}

}  // namespace daybook::cdc
