#include <algorithm>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "daybook/base/log.h"
#include "daybook/cdc/internal/gateway_impl.h"

namespace daybook::cdc {

using internal::Transactions;

namespace {

std::string TransactionName(std::uint64_t id) { return id == Transactions::kUnlisted ? "unlisted" : absl::StrCat(id); }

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

Transactions::Closed Gateway::Impl::AbandonTransaction(std::uint64_t id) {
  if (!transactions->IsNew(id)) return transactions->Close(id);
  // A gateway that reads old topics may already have read the snapshot that repaired the transaction.
  const std::uint64_t lsn = transactions->LsnOf(id);
  const bool is_repaired = lsn > 0 && lsn < snapshot.lsn && snapshot.count == restart.number;
  const bool had_unlisted = transactions->IsAbandoned(Transactions::kUnlisted);
  Transactions::Closed closed = transactions->Abandon(id, {options.clock->Now(), is_repaired ? 0 : snapshot.lsn, {}});
  if (transactions->IsAbandoned(id)) {
    const std::vector<IncompleteTransaction::Table> tables = transactions->Describe(id).tables;
    Log(LogLevel::kWarning,
        "a source transaction is incomplete, and a part of it is sent: see /incomplete-transactions",
        {{"gateway", options.name},
         {"transaction", TransactionName(id)},
         {"lacks", std::string(!tables.empty() && tables.front().expected ? "changes" : "END")},
         {"arrived", absl::StrJoin(tables, ", ", AppendTableCount)}});
  } else if (!had_unlisted) {
    Log(LogLevel::kWarning, "more source transactions are incomplete than can be listed: take a full snapshot",
        {{"gateway", options.name}, {"transaction", TransactionName(id)}});
  }
  return closed;
}

void Gateway::Impl::ResolveIncomplete(std::uint64_t id, std::string_view how) {
  transactions->Close(id);
  Log(LogLevel::kInfo, "an incomplete source transaction is resolved",
      {{"gateway", options.name}, {"transaction", TransactionName(id)}, {"how", std::string(how)}});
}

// A full snapshot brings the lost inserts and updates. Lost deletes become rows that the snapshot lacks (rule R12).
void Gateway::Impl::ResolveIncompleteBySnapshot() {
  if (snapshot.stage != SnapshotCheck::Stage::kChecked) return;
  std::vector<std::uint64_t> repaired;
  for (const auto& [id, note] : transactions->abandoned()) {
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
  if (!transactions->TakeAbandonedChanged()) return;
  auto listed = std::make_shared<std::vector<IncompleteTransaction>>();
  for (const auto& [id, note] : transactions->abandoned()) listed->push_back(transactions->Describe(id));
  count.incomplete_transactions = listed->size();
  absl::MutexLock lock(&mu);
  published_incomplete = std::move(listed);
}

IncompleteTransactions Gateway::incomplete_transactions() const {
  absl::MutexLock lock(&impl_->mu);
  return impl_->published_incomplete;
}

}  // namespace daybook::cdc
