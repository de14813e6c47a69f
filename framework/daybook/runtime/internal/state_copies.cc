#include "daybook/runtime/internal/state_copies.h"

#include <utility>

#include "daybook/base/internal/budget.h"

namespace daybook::runtime::internal {
namespace {

thread_local StateCopies* copies_in_scope = nullptr;

}  // namespace

StateCopies::Scope::Scope(StateCopies* copies) : outer_(std::exchange(copies_in_scope, copies)) {}

StateCopies::Scope::~Scope() { copies_in_scope = outer_; }

void StateCopies::Put(const StreamId& stream, Copy copy) {
  const absl::MutexLock lock(&mu_);
  if (bytes_ + copy.bytes > daybook::internal::FitCache(kBytesMax)) {
    copies_.clear();
    bytes_ = 0;
  }
  Copy& slot = copies_[stream.text()];
  bytes_ = bytes_ - slot.bytes + copy.bytes;
  slot = std::move(copy);
}

std::optional<StateCopies::Copy> StateCopies::Remove(const StreamId& stream) {
  const absl::MutexLock lock(&mu_);
  has_reader_.store(true, std::memory_order_relaxed);
  const auto found = copies_.find(stream.text());
  if (found == copies_.end()) return std::nullopt;
  Copy copy = std::move(found->second);
  copies_.erase(found);
  bytes_ -= copy.bytes;
  return copy;
}

std::optional<LoadedState> StateCopies::Take(const AggregateOps& ops, const StreamId& stream,
                                             const store::StreamHead& head) {
  if (copies_in_scope == nullptr) return std::nullopt;
  std::optional<Copy> copy = copies_in_scope->Remove(stream);
  // After a failed commit, another leader may store another event with the same revision and position.
  if (!copy || copy->ops != &ops || !copy->is_durable->load()) return std::nullopt;
  if (copy->loaded.revision != head.revision || copy->loaded.position != head.position) return std::nullopt;
  return std::move(copy->loaded);
}

}  // namespace daybook::runtime::internal
