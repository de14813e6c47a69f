#include "daybook/process/internal/runner/held_work.h"

namespace daybook::process::internal {

HeldWork::Texts::iterator HeldWork::Use(std::string_view text) {
  auto found = texts_.find(text);
  if (found == texts_.end()) {
    found = texts_.emplace(text, 0).first;
    text_bytes_ += text.size();
  }
  ++found->second;
  return found;
}

void HeldWork::DropTexts(const Record& record) {
  for (const auto text : {record.call, record.error, record.response}) {
    if (--text->second > 0) continue;
    text_bytes_ -= text->first.size();
    texts_.erase(text);
  }
}

void HeldWork::Hold(Handle& handle, const ProcessFailure& failure, CallNumber number) {
  const absl::MutexLock lock(&mu_);
  if (handle) {
    DropTexts((*handle)->second);
  } else {
    handle = records_.emplace(failure.process_key, Record());
    (*handle)->second.since = failure.since;
  }
  const bool fits = text_bytes_ + failure.response.size() <= kTextBytesMax || texts_.contains(failure.response);
  Record& record = (*handle)->second;
  record.call = Use(failure.call);
  record.error = Use(failure.error);
  record.response = Use(fits ? std::string_view(failure.response) : "(left out, because too many calls are failing)");
  record.number = number;
  record.attempts = failure.attempts;
}

void HeldWork::Release(Handle& handle) {
  if (!handle) return;
  const absl::MutexLock lock(&mu_);
  DropTexts((*handle)->second);
  records_.erase(*handle);
  handle.reset();
}

std::vector<ProcessFailure> HeldWork::From(std::string_view first_key, std::size_t instances_max,
                                           Timestamp stuck_before) const {
  const absl::MutexLock lock(&mu_);
  std::vector<ProcessFailure> found;
  std::size_t instances = 0;
  for (auto next = records_.lower_bound(first_key); next != records_.end(); ++next) {
    const auto& [key, record] = *next;
    if (found.empty() || found.back().process_key != key) ++instances;
    if (instances > instances_max) break;
    found.push_back({key, record.call->first, record.error->first, record.response->first, record.attempts,
                     record.since, record.since < stuck_before});
  }
  return found;
}

void HeldWork::Count(Timestamp stuck_before, const std::set<std::string>& counted, ProcessStatus& status) const {
  const absl::MutexLock lock(&mu_);
  status.held += records_.size();
  const std::string* last_stuck = nullptr;
  for (const auto& [key, record] : records_) {
    if (!record.call->first.empty()) ++status.calls_failing[record.call->first];
    if (record.since >= stuck_before || (last_stuck != nullptr && *last_stuck == key)) continue;
    last_stuck = &key;
    if (!counted.contains(key)) ++status.sagas_stuck;
  }
}

bool HeldWork::RequestRetry(const std::string& process_key) {
  const absl::MutexLock lock(&mu_);
  const auto [first, last] = records_.equal_range(process_key);
  if (first == last) return false;
  if (!requests_.process_keys.insert(process_key).second) return true;
  for (auto next = first; next != last; ++next) {
    const Record& record = next->second;
    if (!record.call->first.empty()) requests_.calls.emplace_back(record.call->first, record.number);
  }
  return true;
}

std::size_t HeldWork::RequestRetryOfAll() {
  const absl::MutexLock lock(&mu_);
  requests_.is_all = true;
  std::size_t instances = 0;
  for (auto next = records_.begin(); next != records_.end(); next = records_.upper_bound(next->first)) ++instances;
  return instances;
}

HeldWork::Requests HeldWork::TakeRequests() {
  const absl::MutexLock lock(&mu_);
  return std::exchange(requests_, {});
}

}  // namespace daybook::process::internal
