#ifndef DAYBOOK_CLUSTER_INTERNAL_GATED_PARTITION_H_
#define DAYBOOK_CLUSTER_INTERNAL_GATED_PARTITION_H_

#include <atomic>
#include <cstdint>
#include <memory>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "daybook/runtime/internal/aggregate_ops.h"
#include "daybook/runtime/internal/standing_partition.h"
#include "daybook/runtime/partition.h"

namespace daybook::cluster::internal {

// Passes everything to another partition unless it is closed, suspended or blocked. It then refuses commands at once.
//
// Thread safety: every method from any thread.
class GatedPartition final : public runtime::Partition {
 public:
  explicit GatedPartition(std::unique_ptr<runtime::Partition> open)
      : open_(std::move(open)),
        closed_(open_->options(), open_->store()),
        suspended_(open_->options(), open_->store()),
        blocked_(open_->options(), open_->store()) {}

  // Also ends the commands that wait for a leader. It cannot be undone.
  void Close(const absl::Status& why) {
    closed_.Refuse(why);
    is_closed_ = true;
    open_->Stop(absl::ZeroDuration());
  }

  // Refuses commands until Resume, except while this instance still leads the partition.
  void Suspend(const absl::Status& why) {
    suspended_.Refuse(why);
    is_suspended_ = true;
  }
  void Resume() { is_suspended_ = false; }

  // Like Suspend, but health() stays as it is, because no other instance would do better. OK ends it.
  void Block(const absl::Status& why) {
    if (!why.ok()) blocked_.Refuse(why);
    is_blocked_ = !why.ok();
  }

  void Submit(std::unique_ptr<runtime::internal::Request> request) override { taker().Submit(std::move(request)); }
  void SubmitTogether(std::vector<std::unique_ptr<runtime::internal::Request>> requests) override {
    taker().SubmitTogether(std::move(requests));
  }
  void StoreInput(std::shared_ptr<runtime::InputProgress> progress, runtime::OutcomeHandler done) override {
    taker().StoreInput(std::move(progress), std::move(done));
  }
  const runtime::internal::AggregateOps& Register(std::unique_ptr<runtime::internal::AggregateOps> ops) override {
    return open_->Register(std::move(ops));
  }
  absl::Status health() const override {
    if (is_closed_) return closed_.health();
    return is_suspended_ ? suspended_.health() : open_->health();
  }

  void Stop(absl::Duration grace) override { open_->Stop(grace); }
  runtime::PartitionStats stats() const override { return open_->stats(); }
  std::uint64_t term() const override { return open_->term(); }
  std::uint64_t RequestBarrier() override { return open_->RequestBarrier(); }
  bool HasReachedBarrier(std::uint64_t asked) const override { return open_->HasReachedBarrier(asked); }
  absl::Status AtEachTerm(Prepare prepare) override { return open_->AtEachTerm(std::move(prepare)); }
  store::EventStore& store() override { return open_->store(); }
  const runtime::PartitionOptions& options() const override { return open_->options(); }
  absl::StatusOr<runtime::CommandOutcome> FindOutcome(CommandId id) override { return open_->FindOutcome(id); }

 private:
  runtime::Partition& taker() {
    if (is_closed_) return closed_;
    if (is_suspended_ && open_->term() == 0) return suspended_;
    return is_blocked_ && open_->term() == 0 ? blocked_ : *open_;
  }

  const std::unique_ptr<runtime::Partition> open_;
  runtime::StandingPartition closed_;     // never has a term
  runtime::StandingPartition suspended_;  // never has a term
  runtime::StandingPartition blocked_;    // never has a term
  std::atomic<bool> is_closed_ = false;
  std::atomic<bool> is_suspended_ = false;
  std::atomic<bool> is_blocked_ = false;
};

}  // namespace daybook::cluster::internal

#endif  // DAYBOOK_CLUSTER_INTERNAL_GATED_PARTITION_H_
