#include <algorithm>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "daybook/base/log.h"
#include "daybook/base/status.h"
#include "daybook/cdc/internal/gateway_impl.h"

namespace daybook::cdc {

namespace {

constexpr std::string_view kGapEntry = "g";  // a key of the table cdc.state

// "public.core_bank 1 of 2"
void AppendTableCount(std::string* out, const IncompleteTransaction::Table& table) {
  absl::StrAppend(out, table.name, " ", table.arrived, table.expected ? absl::StrCat(" of ", *table.expected) : "");
}

// Without its END, a transaction may lack changes of any table.
bool MayLackChangesOf(const IncompleteTransaction& transaction, const std::string& name) {
  const auto& tables = transaction.tables;
  return tables.empty() || std::any_of(tables.begin(), tables.end(), [&name](const auto& table) {
           return !table.expected || (table.name == name && table.arrived < *table.expected);
         });
}

}  // namespace

absl::Status Gateway::Impl::LoadGap() {
  DAYBOOK_ASSIGN_OR_RETURN(const std::optional<std::string> stored, kv->Get(state_table, kGapEntry));
  is_gap_stored = stored.has_value();
  if (is_gap_stored) gap_at = now;
  return absl::OkStatus();
}

void Gateway::Impl::AppendGap(store::WriteBatch& batch) {
  if (std::exchange(is_gap_stored, gap_at.has_value()) == gap_at.has_value()) return;
  if (gap_at) {
    batch.Put(state_table, kGapEntry, "");
  } else {
    batch.Delete(state_table, kGapEntry);
  }
}

// Returns the transactions that have become overdue.
std::vector<std::uint64_t> Gateway::Impl::TakeOverdue(absl::Duration at) {
  if (flushing) return transactions->Unlisted();
  if (at - behind_at < options.transaction_timeout) return {};
  std::vector<std::uint64_t> overdue = transactions->Overdue(at, options.transaction_timeout);
  count.transactions_timed_out += overdue.size();
  return overdue;
}

void Gateway::Impl::HandleOverdue(absl::Duration at) {
  // Compaction removes a change only if a later one replaces it, so the rows are right once a backlog has been read.
  const bool follows_gap = gap_at && !flushing;
  for (const std::uint64_t id : TakeOverdue(at)) {
    if (!transactions->IsOpen(id)) continue;
    if (!transactions->IsNew(id) || (follows_gap && !transactions->IsUnfinished(id))) {
      ReleaseWaiters(id, transactions->Close(id));
    } else {
      ListIncomplete(id);
    }
  }
  if (gap_at && (flushing || at - std::max(*gap_at, behind_at) >= 2 * options.transaction_timeout)) gap_at.reset();
  ResolveIncompleteBySnapshot();
}

void Gateway::Impl::ListIncomplete(std::uint64_t id) {
  // A gateway that reads old topics may already have read the snapshot that repaired the transaction.
  const std::uint64_t lsn = transactions->LsnOf(id);
  const bool is_repaired = lsn > 0 && lsn < snapshot.lsn && snapshot.count == restart.number;
  transactions->List(id, {options.clock->Now(), is_repaired ? 0 : snapshot.lsn});
  may_resolve_incomplete = true;
  if (transactions->listed().size() > IncompleteTransaction::kListedMax) return;
  const std::vector<IncompleteTransaction::Table> tables = transactions->Describe(id).tables;
  Log(LogLevel::kWarning, "a source transaction is incomplete, so its aggregates wait: see /incomplete-transactions",
      {{"gateway", options.name},
       {"transaction", absl::StrCat(id)},
       {"lacks", std::string(!tables.empty() && tables.front().expected ? "changes" : "END")},
       {"arrived", absl::StrJoin(tables, ", ", AppendTableCount)}});
}

void Gateway::Impl::ResolveIncomplete(std::uint64_t id, std::string_view how) {
  ReleaseWaiters(id, transactions->Close(id));
  Log(LogLevel::kInfo, "an incomplete source transaction is resolved",
      {{"gateway", options.name}, {"transaction", absl::StrCat(id)}, {"how", std::string(how)}});
}

// A full snapshot brings the lost inserts and updates. Lost deletes become rows that the snapshot lacks (rule R12), so
// these must be gone too.
void Gateway::Impl::ResolveIncompleteBySnapshot() {
  if (snapshot.stage != SnapshotCheck::Stage::kChecked || snapshot.missing > 0) return;
  if (!std::exchange(may_resolve_incomplete, false)) return;
  std::vector<std::uint64_t> repaired;
  for (const auto& [id, note] : transactions->listed()) {
    const auto is_left_out = [this, id = id](int table) {
      return MayLackChangesOf(transactions->Describe(id), catalog.tables()[static_cast<std::size_t>(table)].name);
    };
    if (note.older_snapshot != snapshot.lsn &&
        std::none_of(snapshot.without_rows.begin(), snapshot.without_rows.end(), is_left_out)) {
      repaired.push_back(id);
    }
  }
  for (const std::uint64_t id : repaired) ResolveIncomplete(id, "a later full snapshot was checked");
}

void Gateway::Impl::ShowIncomplete() {
  count.incomplete_transactions = transactions->listed().size();
  const bool is_long = count.incomplete_transactions > IncompleteTransaction::kListedMax;
  if ((is_long && now - incomplete_shown_at < absl::Seconds(1)) || !transactions->TakeListedChanged()) return;
  incomplete_shown_at = now;
  count.blocked = transactions->CountWaitersOfListed();
  auto listed = std::make_shared<std::vector<IncompleteTransaction>>();
  for (const auto& [id, note] : transactions->listed()) {
    if (listed->size() == IncompleteTransaction::kListedMax) {
      listed->push_back({.since = note.since});
      break;
    }
    listed->push_back(transactions->Describe(id));
  }
  absl::MutexLock lock(&mu);
  published_incomplete = std::move(listed);
}

IncompleteTransactions Gateway::incomplete_transactions() const {
  absl::MutexLock lock(&impl_->mu);
  return impl_->published_incomplete;
}

}  // namespace daybook::cdc
