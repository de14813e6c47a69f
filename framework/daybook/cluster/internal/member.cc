#include "daybook/cluster/internal/member.h"

#include <cstddef>
#include <optional>
#include <utility>

#include "daybook/base/clock.h"
#include "daybook/base/internal/wait.h"
#include "daybook/base/log.h"
#include "daybook/base/reason.h"

namespace daybook::cluster {
namespace {

constexpr absl::Duration kPoll = absl::Milliseconds(20);
// While it has partitions. A change of the assignment ends the poll.
constexpr absl::Duration kCalmPoll = absl::Milliseconds(100);
constexpr absl::Duration kLeaveTimeout = absl::Seconds(5);
constexpr absl::Duration kFirstResponseTimeout = absl::Seconds(10);

bool IsJoinRefusal(const absl::Status& status) {
  return absl::IsPermissionDenied(status) || absl::IsInvalidArgument(status);
}

}  // namespace

absl::StatusOr<std::unique_ptr<Member>> Member::Join(const bus::MembershipOptions& options, bus::Bus& bus,
                                                     std::vector<HostedPartition*> partitions, Proposed proposed) {
  absl::StatusOr<std::unique_ptr<bus::Membership>> membership = bus.Join(options);
  if (!membership.ok()) return membership.status();
  const absl::Duration deadline = MonotonicNow() + kFirstResponseTimeout;
  absl::StatusOr<std::optional<bus::OwnershipChange>> first = std::optional<bus::OwnershipChange>();
  while (first.ok() && !first->has_value() && (*membership)->metadata().member_id.empty() &&
         MonotonicNow() < deadline) {
    first = (*membership)->Poll(kPoll);
  }
  if (absl::IsInvalidArgument(first.status())) return first.status();
  return std::unique_ptr<Member>(new Member(*std::move(membership), std::move(partitions), std::move(proposed), first));
}

Member::Member(std::unique_ptr<bus::Membership> membership, std::vector<HostedPartition*> partitions, Proposed proposed,
               const absl::StatusOr<std::optional<bus::OwnershipChange>>& first)
    : membership_(std::move(membership)),
      partitions_(std::move(partitions)),
      proposed_(std::move(proposed)),
      thread_(
          daybook::internal::StartThread("member", [this, first](const std::stop_token& stop) { Run(stop, first); })) {}

absl::Status Member::health() const {
  absl::MutexLock lock(&mu_);
  return left_;
}

void Member::Leave() {
  absl::MutexLock lock(&leave_mu_);
  if (!thread_.joinable()) return;
  thread_.request_stop();
  thread_.join();
}

absl::Status Member::Check() const {
  for (const HostedPartition* partition : partitions_) {
    absl::Status health = partition->health();
    if (!health.ok()) return health;
  }
  return absl::OkStatus();
}

void Member::NoteRefusal(const absl::Status& refusal) {
  absl::MutexLock lock(&mu_);
  if (std::exchange(left_, refusal).ok() == refusal.ok()) return;
  if (refusal.ok()) return Log(LogLevel::kInfo, "the brokers accept this instance in the group again");
  Log(LogLevel::kWarning, "the brokers refuse this instance in the group. It keeps trying to join",
      {{"error", refusal.ToString()}});
}

void Member::Run(const std::stop_token& stop, absl::StatusOr<std::optional<bus::OwnershipChange>> change) {
  absl::Status why = absl::CancelledError("this instance has left the group");
  for (; !stop.stop_requested(); change = membership_->Poll(membership_->owned().empty() ? kPoll : kCalmPoll)) {
    const bool is_refused = IsJoinRefusal(change.status());
    NoteRefusal(is_refused ? change.status() : absl::OkStatus());
    absl::Status status = is_refused ? absl::OkStatus() : change.status();
    if (!status.ok() && !absl::IsNotFound(status)) status = WithReason(status, "LEFT_GROUP");
    if (status.ok()) status = Check();
    if (!status.ok()) {
      Log(LogLevel::kError, "this instance leaves the group, and leads no partition until it is restarted",
          {{"error", status.ToString()}});
      why = std::move(status);
      break;
    }
    if (change.ok() && change->has_value()) Tell(**change);
    if (membership_->owned().empty()) TellNone(membership_->metadata().generation);  // no change reports this
  }
  const absl::Status left = membership_->Leave(kLeaveTimeout);
  if (!left.ok())
    Log(LogLevel::kWarning, "this instance left its group without telling the brokers", {{"error", left.ToString()}});
  TellNone(bus::Generation(-1));
  absl::MutexLock lock(&mu_);
  left_ = std::move(why);
}

void Member::TellNone(bus::Generation generation) {
  if (std::exchange(told_, generation) != generation)
    proposed_(generation, std::vector<bool>(partitions_.size(), false));
}

// What is revoked may come back with the next change, and its leader continues meanwhile.
void Member::Tell(const bus::OwnershipChange& change) {
  if (change.kind != bus::OwnershipChange::Kind::kAcquired) return TellNone(bus::Generation(-1));
  std::vector<bool> is_ours(partitions_.size(), false);
  for (const bus::TopicPartition& partition : change.partitions) {
    const auto number = static_cast<std::size_t>(partition.partition.value());
    if (number < is_ours.size()) is_ours[number] = true;
  }
  told_ = change.generation;
  proposed_(told_, is_ours);
}

}  // namespace daybook::cluster
