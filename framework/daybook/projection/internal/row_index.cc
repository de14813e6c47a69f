#include "daybook/projection/internal/row_index.h"

#include <cstddef>
#include <cstdint>
#include <map>
#include <utility>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "daybook/base/hash.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"
#include "daybook/projection/internal/checkpoint.h"
#include "daybook/projection/internal/keys.h"

namespace daybook::projection::internal {

namespace {

constexpr std::size_t kCandidatesSkippedMax = 10'000;
// With many terms, one candidate costs many seeks. After this many, only the first condition is followed.
constexpr std::size_t kSeeksMax = 30'000;
constexpr int kStepsBeforeSeek = 16;       // a seek costs about as much as these steps
constexpr std::size_t kOpenTermsMax = 64;  // of one condition; each open cursor pins blocks of the store

// Intersects the conditions by seeking each to the greatest position that another one has reached.
class IndexCursor final : public PositionCursor {
 public:
  IndexCursor(const ReadModel& model, const IndexSelection& selection)
      : model_(model.Snapshot()), end_(selection.end), from_(selection.begin) {
    for (const IndexCondition& condition : selection.conditions) {
      Terms& terms = conditions_.emplace_back();
      for (const std::string& term : condition) terms.emplace("", Term{IndexEntryPrefix(term)});
    }
  }

  // Like Next, but does not read the row.
  absl::StatusOr<bool> NextKey() {
    do {
      DAYBOOK_ASSIGN_OR_RETURN(position_, Seek(conditions_.front()));
      from_ = position_;
      for (std::size_t i = 1; i < conditions_.size() && !from_.empty() && seeks_ < kSeeksMax; ++i) {
        DAYBOOK_ASSIGN_OR_RETURN(from_, Seek(conditions_[i]));
      }
      if (from_.empty()) return false;
    } while (from_ != position_ && ++skipped_ <= kCandidatesSkippedMax);
    if (from_ == position_) from_.push_back('\0');
    return true;
  }

  absl::StatusOr<bool> Next() override {
    DAYBOOK_ASSIGN_OR_RETURN(const bool more, NextKey());
    if (more) DAYBOOK_RETURN_IF_ERROR(ReadIndexedRow(model_, key(), value_));
    return more;
  }
  std::string_view position() const override { return position_; }
  std::string_view key() const override {
    return position().substr(conditions_.front().begin()->second.sort_key_bytes);
  }
  std::string_view value() const override { return value_; }

 private:
  struct Term {
    std::string prefix;
    std::unique_ptr<store::KeyValueCursor> entries = nullptr;
    std::uint64_t sort_key_bytes = 0;  // of the position that it has reached
  };
  // The terms of a condition, by the last position that each has reached; "" before the first seek.
  using Terms = std::multimap<std::string, Term>;

  // Moves a term to its first entry from `from_` on. Returns false if there is none.
  absl::StatusOr<bool> Advance(Term& term) {
    for (int step = 0; term.entries != nullptr && step < kStepsBeforeSeek; ++step) {
      DAYBOOK_ASSIGN_OR_RETURN(const bool more, term.entries->Next());
      if (!more || term.entries->key().substr(term.prefix.size()) >= from_) return more;
    }
    if (!end_.empty() && from_ >= end_) return false;
    ++seeks_;
    term.entries = model_.Scan(term.prefix + from_, end_.empty() ? store::PrefixEnd(term.prefix) : term.prefix + end_);
    return term.entries->Next();
  }

  // Returns the first position from `from_` on that has one of the terms; "" if there is none.
  absl::StatusOr<std::string> Seek(Terms& terms) {
    while (!terms.empty() && (terms.begin()->first.empty() || terms.begin()->first < from_)) {
      Terms::node_type node = terms.extract(terms.begin());
      Term& term = node.mapped();
      DAYBOOK_ASSIGN_OR_RETURN(const bool found, Advance(term));
      if (!found) continue;
      node.key() = term.entries->key().substr(term.prefix.size());
      std::string_view length = term.entries->value();
      if (!ConsumeVarint(length, term.sort_key_bytes)) term.sort_key_bytes = 0;
      if (term.sort_key_bytes >= node.key().size()) {
        return absl::DataLossError(absl::StrCat("the index of a read model has a damaged entry. ", kRebuildAdvice));
      }
      if (terms.size() >= kOpenTermsMax) term.entries.reset();
      terms.insert(std::move(node));
    }
    return terms.empty() ? std::string() : terms.begin()->first;
  }

  const ReadModel model_;
  const std::string end_;
  std::vector<Terms> conditions_;
  std::string from_;  // no row before it is left to return
  std::size_t skipped_ = 0;
  std::size_t seeks_ = 0;
  std::string position_;
  std::string value_;
};

class TableCursor final : public PositionCursor {
 public:
  explicit TableCursor(std::unique_ptr<store::KeyValueCursor> rows) : rows_(std::move(rows)) {}

  absl::StatusOr<bool> Next() override { return rows_->Next(); }
  std::string_view position() const override { return rows_->key(); }
  std::string_view key() const override { return rows_->key(); }
  std::string_view value() const override { return rows_->value(); }

 private:
  const std::unique_ptr<store::KeyValueCursor> rows_;
};

}  // namespace

std::unique_ptr<PositionCursor> ScanIndex(const ReadModel& model, const IndexSelection& selection) {
  if (selection.conditions.empty()) return std::make_unique<TableCursor>(model.Scan(selection.begin, selection.end));
  return std::make_unique<IndexCursor>(model, selection);
}

absl::StatusOr<std::optional<std::vector<std::string>>> FindIndexedKeys(const ReadModel& model,
                                                                        const IndexSelection& selection,
                                                                        std::size_t keys_max) {
  IndexCursor entries(model, selection);
  std::vector<std::string> keys;
  while (keys.size() <= keys_max) {
    DAYBOOK_ASSIGN_OR_RETURN(const bool more, entries.NextKey());
    if (!more) return keys;
    keys.emplace_back(entries.key());
  }
  return std::nullopt;
}

absl::Status ReadIndexedRow(const ReadModel& model, std::string_view key, std::string& value) {
  value.clear();
  DAYBOOK_ASSIGN_OR_RETURN(const bool found, model.AppendTo(key, value));
  if (found) return absl::OkStatus();
  return absl::DataLossError(absl::StrCat("the index of a read model names a missing row. ", kRebuildAdvice));
}

std::string IndexEntryPrefix(std::string_view term) {
  const auto hash = Hash128(term);
  std::string prefix(kIndexEntryPrefix);
  prefix.append(hash.begin(), hash.end());
  return prefix;
}

}  // namespace daybook::projection::internal
