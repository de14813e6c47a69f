#include "daybook/api/internal/lists/external_scan.h"

#include <algorithm>
#include <string_view>
#include <vector>

#include "daybook/base/status.h"

namespace daybook::app::internal {
namespace {

using projection::internal::ExternalRows;

class ExternalCursor final : public projection::internal::PositionCursor {
 public:
  ExternalCursor(const ExternalRows& rows, const std::string& prefix, const std::string& begin, std::size_t batch)
      : rows_(rows), prefix_(prefix), batch_(batch), begin_(std::max(prefix, begin)) {}

  absl::StatusOr<bool> Next() override {
    if (++current_ >= fetched_.size()) {
      DAYBOOK_ASSIGN_OR_RETURN(fetched_, rows_.From(begin_, batch_));
      if (fetched_.empty()) return false;
      current_ = 0;
      begin_ = fetched_.back().key + '\0';
    }
    return key().starts_with(prefix_);
  }
  std::string_view position() const override { return key(); }
  std::string_view key() const override { return fetched_[current_].key; }
  std::string_view value() const override { return fetched_[current_].value; }

 private:
  const ExternalRows& rows_;
  const std::string prefix_;
  const std::size_t batch_;
  std::string begin_;  // of the next batch
  std::vector<ExternalRows::Row> fetched_;
  std::size_t current_ = 0;
};

}  // namespace

std::unique_ptr<projection::internal::PositionCursor> ScanExternal(const ExternalRows& rows, const std::string& prefix,
                                                                   const std::string& begin, std::size_t batch) {
  return std::make_unique<ExternalCursor>(rows, prefix, begin, batch);
}

}  // namespace daybook::app::internal
