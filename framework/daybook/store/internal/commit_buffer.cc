#include "daybook/store/internal/commit_buffer.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "daybook/base/hash.h"
#include "daybook/base/internal/seal.h"
#include "daybook/base/strings.h"
#include "daybook/store/internal/batch_encoding.h"
#include "daybook/store/internal/fields.h"

namespace daybook::store::internal {
namespace {

constexpr std::size_t kChainIdBytes = 8;

std::string NewRandomId() { return ToHex(daybook::internal::RandomBytes(kChainIdBytes)); }

std::string NewChainId(const std::string& process, absl::Duration clock_step) {
  return absl::StrCat(NewRandomId(), ".", process, ".", absl::ToInt64Milliseconds(clock_step));
}

// A thread switch between the two readings can only make the difference smaller.
absl::Duration ClockOffsetOf(const Clock& clock) {
  absl::Duration offset = -absl::InfiniteDuration();
  for (int i = 0; i < 3; ++i) {
    const Timestamp now = clock.Now();
    offset = std::max(offset, absl::Microseconds(now.micros()) - clock.Monotonic());
  }
  return offset;
}

std::string EncodeAppended(const Batch& batch, const Appended& appended) {
  std::vector<Revision> before;
  before.reserve(batch.appends.size());
  for (std::size_t i = 0; i < batch.appends.size(); ++i) {
    before.emplace_back(appended.last_revisions[i].value() - batch.appends[i].events.size());
  }
  return EncodeBatch(batch, batch.appends.empty() ? appended.last.Next() : appended.first, before, {});
}

}  // namespace

std::optional<ChainOrigin> ChainOrigin::Of(std::string_view chain) {
  const std::vector<std::string> parts = absl::StrSplit(ToAbsl(chain), '.');
  std::int64_t step_ms = 0;
  if (parts.size() != 3 || !absl::SimpleAtoi(parts[2], &step_ms)) return std::nullopt;
  return ChainOrigin{parts[1], absl::Milliseconds(step_ms)};
}

std::string ChainPlace::ToString() const { return absl::StrCat(chain, " ", offset, " ", FormatTimestamp(time)); }

std::optional<ChainPlace> ChainPlace::Parse(std::string_view text) {
  const std::vector<std::string> words = absl::StrSplit(ToAbsl(text), ' ');
  std::uint64_t offset = 0;
  if (words.size() != 3 || !absl::SimpleAtoi(words[1], &offset)) return std::nullopt;
  const absl::StatusOr<Timestamp> time = ParseTimestamp(words[2]);
  if (!time.ok()) return std::nullopt;
  return ChainPlace{words[0], offset, *time};
}

std::optional<ChainCommit> ConsumeCommit(std::string_view& commits) {
  FieldReader fields(commits);
  const ChainCommit commit = {fields.Time(), PartitionId(static_cast<std::uint32_t>(fields.Number())), fields.Text()};
  if (!fields.ok()) return std::nullopt;
  commits = fields.Rest();
  return commit;
}

CommitBuffer::CommitBuffer(const Clock& clock, std::size_t bytes_max)
    : clock_(clock),
      bytes_max_(bytes_max),
      process_(NewRandomId()),
      first_clock_offset_(ClockOffsetOf(clock)),
      chain_(NewChainId(process_, absl::ZeroDuration())),
      gap_since_(clock.Monotonic()) {}

void CommitBuffer::StartChain() {
  if (!gap_since_) gap_since_ = added_.empty() ? clock_.Monotonic() : added_.front().at;
  chain_ = NewChainId(process_, clock_offset_ - first_clock_offset_);
  begin_ = 0;
  bytes_.clear();
  added_.clear();
}

Timestamp CommitBuffer::ReadClock() {
  const absl::Duration before = clock_.Monotonic();
  const Timestamp now = clock_.Now();
  const absl::Duration expected = absl::Microseconds(now.micros()) - clock_offset_;
  if (expected > before - kClockStepMin && expected < clock_.Monotonic() + kClockStepMin) return now;
  clock_offset_ = ClockOffsetOf(clock_);
  StartChain();
  last_time_ = clock_.Now();
  return last_time_;
}

void CommitBuffer::Add(PartitionId partition, const Batch& batch, const Appended& appended) {
  const std::string encoded = EncodeAppended(batch, appended);
  const absl::Duration at = clock_.Monotonic();
  std::deque<char> discarded;  // freed after the lock
  const absl::MutexLock lock(&mu_);
  const Timestamp now = ReadClock();
  last_time_ = std::max(now, Timestamp::FromMicros(last_time_.micros() + 1));
  std::string head;
  AppendTime(head, last_time_);
  AppendVarint(head, partition.value());
  AppendVarint(head, encoded.size());
  if (bytes_.size() + head.size() + encoded.size() > bytes_max_) {
    discarded.swap(bytes_);
    StartChain();
    return;  // the new chain's base has this commit
  }
  bytes_.insert(bytes_.end(), head.data(), head.data() + head.size());
  bytes_.insert(bytes_.end(), encoded.data(), encoded.data() + encoded.size());
  added_.push_back({begin_ + bytes_.size(), at});
}

ChainPlace CommitBuffer::EndLocked() {
  const Timestamp now = ReadClock();
  last_time_ = std::max(now, last_time_);
  return {chain_, begin_ + bytes_.size(), last_time_};
}

ChainPlace CommitBuffer::End() {
  const absl::MutexLock lock(&mu_);
  return EndLocked();
}

CommitBuffer::Backlog CommitBuffer::backlog() {
  const absl::MutexLock lock(&mu_);
  ChainPlace end = EndLocked();
  return {begin_, std::move(end), added_.empty() ? absl::ZeroDuration() : clock_.Monotonic() - added_.front().at};
}

std::optional<std::string> CommitBuffer::Read(std::string_view chain, std::uint64_t offset,
                                              std::size_t bytes_max) const {
  const absl::MutexLock lock(&mu_);
  if (chain != chain_ || offset < begin_ || offset - begin_ > bytes_.size()) return std::nullopt;
  const std::size_t skipped = offset - begin_;
  std::string piece(std::min(bytes_max, bytes_.size() - skipped), '\0');
  const auto first = bytes_.begin() + static_cast<std::ptrdiff_t>(skipped);
  std::copy(first, first + static_cast<std::ptrdiff_t>(piece.size()), piece.data());
  return piece;
}

void CommitBuffer::Release(std::string_view chain, std::uint64_t offset, Base base) {
  const absl::MutexLock lock(&mu_);
  if (chain != chain_) return;
  const auto kept = std::ranges::upper_bound(added_, offset, {}, &Added::end);
  if (kept != added_.begin()) {
    if (!gap_since_) gap_since_ = added_.front().at;
    const std::uint64_t end = std::prev(kept)->end;
    bytes_.erase(bytes_.begin(), bytes_.begin() + static_cast<std::ptrdiff_t>(end - begin_));
    begin_ = end;
    added_.erase(added_.begin(), kept);
  }
  if (base == Base::kStored) gap_since_.reset();
  if (base == Base::kRefused && !gap_since_) gap_since_ = added_.empty() ? clock_.Monotonic() : added_.front().at;
}

absl::Duration CommitBuffer::Lag() const {
  const absl::MutexLock lock(&mu_);
  if (IsRestorable()) return absl::ZeroDuration();
  return clock_.Monotonic() - (gap_since_ ? *gap_since_ : added_.front().at);
}

void CommitBuffer::InheritLag(absl::Duration lag) {
  const absl::MutexLock lock(&mu_);
  gap_since_ = std::min(gap_since_.value_or(absl::InfiniteDuration()), clock_.Monotonic() - lag);
}

bool CommitBuffer::AwaitRestorable(absl::Duration timeout) const {
  const absl::MutexLock lock(&mu_);
  return mu_.AwaitWithTimeout(absl::Condition(this, &CommitBuffer::IsRestorable), timeout);
}

}  // namespace daybook::store::internal
