#include "daybook/projection/internal/row_index.h"

#include <cstddef>
#include <map>
#include <utility>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "daybook/base/hash.h"
#include "daybook/base/status.h"
#include "daybook/projection/internal/checkpoint.h"
#include "daybook/projection/internal/keys.h"

namespace daybook::projection::internal {

namespace {

constexpr std::size_t kCandidatesSkippedMax = 10'000;

// Intersects the conditions by seeking each to the greatest key that another one has reached.
class IndexCursor final : public store::KeyValueCursor {
 public:
  IndexCursor(const ReadModel& model, const std::vector<IndexCondition>& conditions, std::string begin, std::string end)
      : model_(model.Snapshot()), end_(std::move(end)), from_(std::move(begin)) {
    for (const IndexCondition& condition : conditions) {
      Terms& terms = conditions_.emplace_back();
      for (const std::string& term : condition) terms.emplace("", IndexEntryPrefix(term));
    }
  }

  absl::StatusOr<bool> Next() override {
    do {
      DAYBOOK_ASSIGN_OR_RETURN(key_, Seek(conditions_.front()));
      from_ = key_;
      for (std::size_t i = 1; i < conditions_.size() && !from_.empty(); ++i) {
        DAYBOOK_ASSIGN_OR_RETURN(from_, Seek(conditions_[i]));
      }
      if (from_.empty()) return false;
    } while (from_ != key_ && ++skipped_ <= kCandidatesSkippedMax);
    if (from_ == key_) from_.push_back('\0');
    value_.clear();
    DAYBOOK_ASSIGN_OR_RETURN(const bool found, model_.AppendTo(key_, value_));
    if (found) return true;
    return absl::DataLossError(absl::StrCat("the index of a read model names a missing row. ", kRebuildAdvice));
  }
  std::string_view key() const override { return key_; }
  std::string_view value() const override { return value_; }

 private:
  // The entry prefixes of a condition's terms, by the last row key that each has reached; "" before the first seek.
  using Terms = std::multimap<std::string, std::string>;

  // Returns the first row key from `from_` on that has one of the terms; "" if there is none.
  absl::StatusOr<std::string> Seek(Terms& terms) const {
    while (!terms.empty() && (terms.begin()->first.empty() || terms.begin()->first < from_)) {
      Terms::node_type term = terms.extract(terms.begin());
      const std::string& prefix = term.mapped();
      const auto entries = model_.Scan(prefix + from_, end_.empty() ? store::PrefixEnd(prefix) : prefix + end_);
      DAYBOOK_ASSIGN_OR_RETURN(const bool found, entries->Next());
      if (!found) continue;
      term.key() = entries->key().substr(prefix.size());
      terms.insert(std::move(term));
    }
    return terms.empty() ? std::string() : terms.begin()->first;
  }

  const ReadModel model_;
  const std::string end_;
  std::vector<Terms> conditions_;
  std::string from_;  // no row before it is left to return
  std::size_t skipped_ = 0;
  std::string key_;
  std::string value_;
};

}  // namespace

std::unique_ptr<store::KeyValueCursor> ScanIndex(const ReadModel& model, const std::vector<IndexCondition>& conditions,
                                                 std::string begin, std::string end) {
  return std::make_unique<IndexCursor>(model, conditions, std::move(begin), std::move(end));
}

std::string IndexEntryPrefix(std::string_view term) {
  const auto hash = Hash128(term);
  std::string prefix(kIndexEntryPrefix);
  prefix.append(hash.begin(), hash.end());
  return prefix;
}

}  // namespace daybook::projection::internal
