#include "beneficiary/migration/switch/write_gate.h"

#include <algorithm>
#include <utility>

namespace beneficiary::switching {

bool WriteGate::Move::Has(const Client& client) const {
  if (!client) return true;
  return clients.client.empty() ? !clients.but_not.contains(*client) : client == clients.client;
}

WriteGate::Entry WriteGate::Enter(const Client& client, absl::AnyInvocable<void()> again) {
  absl::MutexLock lock(&mu_);
  if (move_ && !client && !move_->IsOfAll()) return Entry::kNeedsClient;
  if (move_ && move_->holds && move_->Has(client)) {
    if (held_.size() >= kHeldMax) return Entry::kFull;
    held_.push_back(std::move(again));
    return Entry::kHeld;
  }
  ++under_way_[client];
  return Entry::kOpen;
}

void WriteGate::Leave(const Client& client, std::optional<std::string> beneficiary) {
  absl::MutexLock lock(&mu_);
  const auto found = under_way_.find(client);
  if (--found->second == 0) under_way_.erase(found);
  if (!move_ || !beneficiary || !move_->Has(client)) return;
  if (move_->written.size() >= kWrittenMax) beneficiary->clear();
  move_->written.insert(*std::move(beneficiary));
}

void WriteGate::Begin(Clients clients) {
  absl::MutexLock lock(&mu_);
  move_ = Move{std::move(clients)};
}

void WriteGate::Hold() {
  absl::MutexLock lock(&mu_);
  move_->holds = true;
}

bool WriteGate::Quiet() const {
  const Move& move = *move_;
  return std::none_of(under_way_.begin(), under_way_.end(), [&](const auto& one) { return move.Has(one.first); });
}

bool WriteGate::AwaitQuiet(absl::Duration limit) {
  absl::MutexLock lock(&mu_);
  const auto quiet = [this]() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_) { return Quiet(); };
  return mu_.AwaitWithTimeout(absl::Condition(&quiet), limit);
}

std::set<std::string> WriteGate::TakeWritten() {
  absl::MutexLock lock(&mu_);
  return std::exchange(move_->written, {});
}

void WriteGate::End() {
  std::vector<absl::AnyInvocable<void()>> held;
  {
    absl::MutexLock lock(&mu_);
    move_.reset();
    held.swap(held_);
  }
  for (absl::AnyInvocable<void()>& again : held) again();
}

std::size_t WriteGate::held() const {
  absl::MutexLock lock(&mu_);
  return held_.size();
}

}  // namespace beneficiary::switching
