#include "daybook/store/rocks/internal/memory_index.h"

#include <algorithm>
#include <cstdint>
#include <utility>

#include "absl/strings/str_cat.h"
#include "daybook/base/internal/check.h"

namespace daybook::store::internal {

absl::Status MemoryIndex::Add(const Batch& batch, const Appended& appended, const RecentRow& row) {
  absl::MutexLock lock(&mu_);
  Position next = appended.first;
  for (std::size_t i = 0; i < batch.appends.size(); ++i) {
    const StreamAppend& append = batch.appends[i];
    if (i + kLookUpsAhead < batch.appends.size())
      current_->ExpectStream(batch.appends[i + kLookUpsAhead].stream.text());
    const std::uint64_t count = append.events.size();
    const Revision first(appended.last_revisions[i].value() - count + 1);
    if (!current_->AddEvents(append.stream.text(), first, next, count)) {
      return absl::InternalError(absl::StrCat("stream ", append.stream.text(), " does not continue with revision ",
                                              first.value(), " in memory"));
    }
    next = next.Plus(count);
  }
  return current_->EndBatch(row);
}

StreamHead MemoryIndex::Head(std::string_view stream) const {
  absl::ReaderMutexLock lock(&mu_);
  const MemoryRun::Stream* rows = current_->FindStream(stream);
  if (rows == nullptr && sealed_ != nullptr) rows = sealed_->FindStream(stream);
  return rows == nullptr ? StreamHead() : rows->head();
}

StreamTail MemoryIndex::Tail(std::string_view stream, Revision from, Revision to) const {
  StreamTail tail;
  absl::ReaderMutexLock lock(&mu_);
  for (const MemoryRun* run : {sealed_.get(), static_cast<const MemoryRun*>(current_.get())}) {
    const MemoryRun::Stream* const rows = run == nullptr ? nullptr : run->FindStream(stream);
    if (rows == nullptr) continue;
    tail.head = rows->head();
    const Revision begin = std::max(from, rows->first);
    const Revision end = std::min(to, tail.head.revision);
    if (begin > end) continue;
    if (tail.positions.empty()) tail.first = begin;
    const auto at = [&](Revision revision) {
      return rows->positions.begin() + static_cast<std::ptrdiff_t>(revision.value() - rows->first.value());
    };
    tail.positions.insert(tail.positions.end(), at(begin), at(end) + 1);
  }
  return tail;
}

std::vector<std::optional<std::string>> MemoryIndex::FindOutcomes(const std::vector<CommandId>& ids) const {
  std::vector<std::optional<std::string>> values(ids.size());
  absl::ReaderMutexLock lock(&mu_);
  for (const MemoryRun* run : {static_cast<const MemoryRun*>(current_.get()), sealed_.get()}) {
    if (run == nullptr) continue;
    for (std::size_t i = 0; i < ids.size(); ++i) {
      if (values[i] || ids[i].uuid() > run->last_outcome()) continue;
      if (i + kLookUpsAhead < ids.size()) run->ExpectOutcome(ids[i + kLookUpsAhead].uuid());
      const std::optional<std::string_view> value = run->FindOutcome(ids[i].uuid());
      if (value) values[i].emplace(*value);
    }
  }
  return values;
}

Uuid MemoryIndex::last_stored_outcome() const {
  absl::ReaderMutexLock lock(&mu_);
  return last_stored_;
}

Position MemoryIndex::FindTag(std::string_view tag) const {
  absl::ReaderMutexLock lock(&mu_);
  const Position position = current_->FindTag(tag);
  return position == Position() && sealed_ != nullptr ? sealed_->FindTag(tag) : position;
}

TagPositions MemoryIndex::Tags() const {
  std::vector<std::pair<std::string, Position>> tags;  // sorted without the lock
  {
    const absl::ReaderMutexLock lock(&mu_);
    for (const MemoryRun* run : {static_cast<const MemoryRun*>(current_.get()), sealed_.get()}) {
      if (run == nullptr) continue;
      for (const auto& [tag, position] : run->tags()) tags.emplace_back(tag, position);
    }
  }
  TagPositions sorted;
  for (auto& [tag, position] : tags) sorted.emplace(std::move(tag), position);
  return sorted;
}

std::size_t MemoryIndex::size() const {
  absl::ReaderMutexLock lock(&mu_);
  return current_->size();
}

std::shared_ptr<const MemoryRun> MemoryIndex::Seal() {
  auto next = std::make_shared<MemoryRun>();
  absl::MutexLock lock(&mu_);
  DAYBOOK_CHECK(sealed_ == nullptr, "one run is sealed at a time");
  next->ReserveAs(*current_);
  sealed_ = std::exchange(current_, std::move(next));
  return sealed_;
}

void MemoryIndex::DropSealed() {
  std::shared_ptr<const MemoryRun> dropped;  // freed without the lock
  absl::MutexLock lock(&mu_);
  dropped = std::exchange(sealed_, nullptr);
  last_stored_ = std::max(last_stored_, dropped->last_outcome());
}

}  // namespace daybook::store::internal
