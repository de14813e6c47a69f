#include "daybook/projection/internal/partial_rows.h"

#include <algorithm>

#include "daybook/projection/internal/keys.h"

namespace daybook::projection::internal {
namespace {

constexpr std::string_view kReplayContextPrefix{"\0r", 2};  // + partition (4) + key of the context row
constexpr std::size_t kSharedEventsMax = 16'384;
// Each costs a seek, so reading the log is cheaper if they are many.
constexpr std::ptrdiff_t kNeededEventsMax = 256;

}  // namespace

std::string ScopedWriter::ReplayPrefix(PartitionId partition) {
  std::string prefix(kReplayContextPrefix);
  AppendBigEndian32(prefix, partition.value());
  return prefix;
}

ScopedWriter::Target ScopedWriter::TargetOf(RowScopes::Scope scope) const {
  if (scope == RowScopes::Scope::kLocal) return selection_.rows == Rows::kShared ? Target::kNone : Target::kTable;
  if (selection_.rows != Rows::kLocal) return Target::kTable;
  return scope == RowScopes::Scope::kContext ? Target::kReplayContext : Target::kNone;
}

ScopedWriter::Target ScopedWriter::TargetOfChange(std::string_view key, std::string_view value) {
  if (selection_.scopes == nullptr) return Target::kTable;
  const RowScopes::Scope scope = selection_.scopes->ScopeOf(selection_.partition, key, value);
  const Target target = TargetOf(scope);
  if (target == Target::kTable && scope != RowScopes::Scope::kLocal) has_shared_change_ = true;
  return target;
}

std::optional<std::string> ScopedWriter::Get(std::string_view key) {
  if (selection_.rows == Rows::kAll) return StagedWriter::Get(key);
  const Target target = TargetOf(selection_.scopes->ScopeOf(selection_.partition, key, ""));
  if (target == Target::kNone) return std::nullopt;
  return target == Target::kTable ? StagedWriter::Get(key) : GetOwn(ReplayKey(key));
}

void ScopedWriter::Put(std::string_view key, std::string_view value) {
  const Target target = TargetOfChange(key, value);
  if (target == Target::kTable) StagedWriter::Put(key, value);
  if (target == Target::kReplayContext) PutOwn(ReplayKey(key), std::string(value));
}

void ScopedWriter::Delete(std::string_view key) {
  const Target target = TargetOfChange(key, "");
  if (target == Target::kTable) StagedWriter::Delete(key);
  if (target == Target::kReplayContext) DeleteOwn(ReplayKey(key));
}

void SharedEvents::Reset(Position last_shared, Position until) {
  const absl::MutexLock lock(&mu_);
  events_.clear();
  after_ = last_shared;
  until_ = until;
}

void SharedEvents::Add(Position event) {
  const absl::MutexLock lock(&mu_);
  if (!events_.empty() && event <= events_.back()) return;  // it was applied again, after a later one failed
  events_.push_back(event);
  if (events_.size() <= kSharedEventsMax) return;
  after_ = events_.front();
  events_.pop_front();
}

Position SharedEvents::Advance(Position until) {
  const absl::MutexLock lock(&mu_);
  until_ = until;
  return events_.empty() ? after_ : events_.back();
}

std::optional<store::FeedIndex::Needed> SharedEvents::NeededAfter(Position after) const {
  const absl::MutexLock lock(&mu_);
  if (after < after_ || after >= until_) return std::nullopt;
  const auto first = std::upper_bound(events_.begin(), events_.end(), after);
  const auto end = std::upper_bound(first, events_.end(), until_);
  if (end - first > kNeededEventsMax) return std::nullopt;
  return Needed{{first, end}, until_};
}

}  // namespace daybook::projection::internal
