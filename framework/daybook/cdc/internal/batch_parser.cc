#include "daybook/cdc/internal/batch_parser.h"

#include <algorithm>
#include <utility>

#include "daybook/base/internal/wait.h"

namespace daybook::cdc::internal {

BatchParser::BatchParser(const Catalog* catalog, ChangeParserOptions options) : parser_(catalog, options) {}

BatchParser::~BatchParser() {
  End();
  const absl::MutexLock lock(&mu_);
  phase_ = Phase::kStopping;
}

void BatchParser::Begin(std::span<const Record> records, std::function<void()> afterwards) {
  records_ = records;
  if (records.size() < kParallelRecordsMin) return;
  if (!thread_.joinable()) thread_ = daybook::internal::StartThread("change-parser", [this] { Run(); });
  afterwards_ = std::move(afterwards);
  parsed_.resize(records.size());
  const absl::MutexLock lock(&mu_);
  seen_ready_ = ready_ = 0;
  phase_ = Phase::kBusy;
}

absl::Status BatchParser::Take(std::size_t index, Change& change) {
  if (parsed_.empty()) return parser_.Parse(records_[index], change);
  if (index >= seen_ready_) {
    const auto is_ready = [&]() ABSL_SHARED_LOCKS_REQUIRED(mu_) { return index < ready_; };
    const absl::MutexLock lock(&mu_);
    mu_.Await(absl::Condition(&is_ready));
    seen_ready_ = ready_;
  }
  change = std::move(parsed_[index].change);
  return std::move(parsed_[index].status);
}

void BatchParser::End() {
  const auto is_idle = [this]() ABSL_SHARED_LOCKS_REQUIRED(mu_) { return phase_ == Phase::kIdle; };
  const absl::MutexLock lock(&mu_);
  mu_.Await(absl::Condition(&is_idle));
  parsed_.clear();
  afterwards_ = nullptr;
}

bool BatchParser::AwaitBatch() {
  const auto has_work = [this]() ABSL_SHARED_LOCKS_REQUIRED(mu_) { return phase_ != Phase::kIdle; };
  const absl::MutexLock lock(&mu_);
  mu_.Await(absl::Condition(&has_work));
  return phase_ == Phase::kBusy;
}

void BatchParser::Run() {
  constexpr std::size_t kRecordsPerWakeUp = 96;
  while (AwaitBatch()) {
    for (std::size_t next = 0; next < records_.size();) {
      for (const std::size_t end = std::min(next + kRecordsPerWakeUp, records_.size()); next < end; ++next) {
        parsed_[next].status = parser_.Parse(records_[next], parsed_[next].change);
      }
      const absl::MutexLock lock(&mu_);
      ready_ = next;
    }
    if (afterwards_) afterwards_();
    const absl::MutexLock lock(&mu_);
    phase_ = Phase::kIdle;
  }
}

}  // namespace daybook::cdc::internal
