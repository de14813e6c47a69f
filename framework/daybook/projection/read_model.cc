#include "daybook/projection/read_model.h"

#include <utility>

#include "daybook/base/reason.h"
#include "daybook/base/status.h"
#include "daybook/projection/internal/checkpoint.h"
#include "daybook/projection/internal/keys.h"
#include "daybook/projection/internal/model_tables.h"
#include "daybook/projection/internal/pieces.h"

namespace daybook::projection {

namespace {

// The progress and the parked events stay readable.
absl::Status CheckNotWrong(const internal::ModelTable* table, std::string_view key) {
  if (table == nullptr || !table->is_wrong) return absl::OkStatus();
  if (key.starts_with(internal::kCheckpointKey) || key.starts_with(internal::kParkedEventPrefix))
    return absl::OkStatus();
  return WithRetryAfter(
      WithReason(absl::UnavailableError("The read model is being rebuilt. Try again later."), "CATCHING_UP"),
      absl::Seconds(1));
}

// Shows whole values, and hides the rows that hold their pieces.
class WholeValues final : public store::KeyValueCursor {
 public:
  WholeValues(std::shared_ptr<const store::KeyValueReader> snapshot, store::TableId table, std::string_view begin,
              std::string_view end, std::shared_ptr<const internal::ModelTable> pinned)
      : pinned_(std::move(pinned)),
        refusal_(CheckNotWrong(pinned_.get(), begin)),
        snapshot_(std::move(snapshot)),
        table_(table),
        rows_(snapshot_->Scan(table, begin, end)) {}

  absl::StatusOr<bool> Next() override {
    DAYBOOK_RETURN_IF_ERROR(refusal_);
    do {
      DAYBOOK_ASSIGN_OR_RETURN(const bool more, rows_->Next());
      if (!more) return false;
    } while (rows_->key().starts_with(internal::kPiecePrefix) || rows_->key().starts_with(internal::kPieceListPrefix));
    is_in_pieces_ = rows_->value() == internal::kInPieces;
    if (!is_in_pieces_) return true;
    whole_.clear();
    return internal::AppendWhole(*snapshot_, table_, rows_->key(), whole_);
  }
  std::string_view key() const override { return rows_->key(); }
  std::string_view value() const override { return is_in_pieces_ ? whole_ : rows_->value(); }

 private:
  const std::shared_ptr<const internal::ModelTable> pinned_;
  const absl::Status refusal_;
  const std::shared_ptr<const store::KeyValueReader> snapshot_;
  const store::TableId table_;
  const std::unique_ptr<store::KeyValueCursor> rows_;
  bool is_in_pieces_ = false;
  std::string whole_;
};

}  // namespace

absl::StatusOr<ReadModel> ReadModel::Open(store::KeyValue& models, std::string_view name) {
  DAYBOOK_ASSIGN_OR_RETURN(const std::string live, internal::LiveTableOf(models, name));
  DAYBOOK_ASSIGN_OR_RETURN(const store::TableId table, models.OpenTable(live));
  return ReadModel(models, table);
}

absl::StatusOr<std::optional<std::string>> ReadModel::Get(std::string_view key) const {
  std::string value;
  DAYBOOK_ASSIGN_OR_RETURN(const bool found, AppendTo(key, value));
  return found ? std::optional<std::string>(std::move(value)) : std::nullopt;
}

absl::StatusOr<bool> ReadModel::AppendTo(std::string_view key, std::string& out) const {
  const std::shared_ptr<const internal::ModelTable> served = served_ ? served_->Get() : nullptr;
  DAYBOOK_RETURN_IF_ERROR(CheckNotWrong(served ? served.get() : pinned_.get(), key));
  if (snapshot_) return internal::AppendWhole(*snapshot_, table_, key, out);
  const store::TableId table = served ? served->id : this->table();
  const std::size_t begin = out.size();
  DAYBOOK_ASSIGN_OR_RETURN(const bool found, live_->AppendTo(table, key, out));
  if (!found || std::string_view(out).substr(begin) != internal::kInPieces) return found;
  out.resize(begin);
  return internal::AppendWhole(*live_->Snapshot(), table, key, out);  // its pieces may change meanwhile
}

std::unique_ptr<store::KeyValueCursor> ReadModel::Scan(std::string_view begin, std::string_view end) const {
  ReadModel now = Snapshot();
  return std::make_unique<WholeValues>(std::move(now.snapshot_), now.table_, begin, end, std::move(now.pinned_));
}

std::unique_ptr<store::KeyValueCursor> ReadModel::ScanPrefix(std::string_view prefix) const {
  return Scan(prefix, store::PrefixEnd(prefix));
}

ReadModel ReadModel::Snapshot() const {
  if (snapshot_) return *this;
  // First the table: the served one is never older than another was, but it may have been a moment ago.
  std::shared_ptr<const internal::ModelTable> served = served_ ? served_->Get() : nullptr;
  ReadModel out(*live_, served ? served->id : table());
  out.pinned_ = std::move(served);
  out.snapshot_ = live_->Snapshot();
  return out;
}

std::uint64_t ReadModel::Generation() const {
  const std::shared_ptr<const internal::ModelTable> table = served_ ? served_->Get() : pinned_;
  return table ? table->generation : 0;
}

absl::StatusOr<std::uint64_t> ReadModel::ParkedEvents() const {
  DAYBOOK_ASSIGN_OR_RETURN(const std::optional<std::string> row, Get(internal::kCheckpointKey));
  if (!row) return 0;
  DAYBOOK_ASSIGN_OR_RETURN(const internal::Checkpoint checkpoint, internal::DecodeCheckpoint(*row));
  return checkpoint.parked;
}

absl::StatusOr<Position> ReadModel::ReachedPosition() const {
  DAYBOOK_ASSIGN_OR_RETURN(const std::optional<std::string> row, Get(internal::kCheckpointKey));
  if (!row) return Position(0);
  DAYBOOK_ASSIGN_OR_RETURN(const internal::Checkpoint checkpoint, internal::DecodeCheckpoint(*row));
  return checkpoint.position;
}

}  // namespace daybook::projection
