#ifndef DAYBOOK_CLUSTER_TESTS_JOURNALED_STORE_H_
#define DAYBOOK_CLUSTER_TESTS_JOURNALED_STORE_H_

#include <algorithm>
#include <memory>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "daybook/base/status.h"
#include "daybook/bus/internal/bus.h"
#include "daybook/cluster/internal/follower.h"
#include "daybook/cluster/internal/journal_commit_point.h"
#include "daybook/runtime/tests/passing_store.h"
#include "daybook/store/event_store.h"

namespace daybook::cluster {

// An event store whose every append goes through a journal: so what is written for stores and partitions tests the
// clustered engine, too. It takes the epochs that tests make up, and writes under those of its terms.
class JournaledStore final : public runtime::PassingStore {
 public:
  // Owns `copy`, and the bus if one is given.
  static absl::StatusOr<std::unique_ptr<JournaledStore>> Open(bus::Bus& bus, std::unique_ptr<store::EventStore> copy,
                                                              std::unique_ptr<bus::Bus> owned = nullptr) {
    DAYBOOK_ASSIGN_OR_RETURN(auto follower,
                             Follower::Open({.journal = {"test.journal", bus::BusPartition(0)}}, bus, *copy));
    DAYBOOK_ASSIGN_OR_RETURN(auto producer, bus.NewProducer({.name = "journal"}));
    DAYBOOK_RETURN_IF_ERROR(follower->ReadToEnd(absl::Minutes(1)));
    return std::unique_ptr<JournaledStore>(
        new JournaledStore(std::move(owned), std::move(copy), std::move(follower), std::move(producer)));
  }

  absl::StatusOr<store::Appended> Append(const store::Batch& batch) override {
    if (batch.epoch != WriterEpoch() && batch.epoch < seen_) return absl::FailedPreconditionError("an older epoch");
    if (epoch_ == WriterEpoch()) {
      DAYBOOK_ASSIGN_OR_RETURN(epoch_, commit_point_.Begin());
    }
    store::Batch sent = batch;
    sent.epoch = epoch_;
    absl::StatusOr<store::Appended> appended = commit_point_.Commit(sent);
    if (appended.ok()) seen_ = std::max(seen_, batch.epoch);
    return appended;
  }

  absl::StatusOr<WriterEpoch> ClaimEpoch() override {
    do {
      DAYBOOK_ASSIGN_OR_RETURN(epoch_, commit_point_.Begin());
    } while (epoch_ <= seen_);
    seen_ = epoch_;
    return epoch_;
  }

 private:
  JournaledStore(std::unique_ptr<bus::Bus> bus, std::unique_ptr<store::EventStore> copy,
                 std::unique_ptr<Follower> follower, std::unique_ptr<bus::Producer> producer)
      : PassingStore(*copy),
        bus_(std::move(bus)),
        copy_(std::move(copy)),
        follower_(std::move(follower)),
        producer_(std::move(producer)),
        commit_point_({.record_bytes_max = 100'000}, *follower_, *producer_),
        seen_(follower_->epoch()) {}

  const std::unique_ptr<bus::Bus> bus_;
  const std::unique_ptr<store::EventStore> copy_;
  const std::unique_ptr<Follower> follower_;
  const std::unique_ptr<bus::Producer> producer_;
  JournalCommitPoint commit_point_;
  WriterEpoch epoch_;  // of the present term; 0 = none
  WriterEpoch seen_;   // the highest that the tests know
};

}  // namespace daybook::cluster

#endif  // DAYBOOK_CLUSTER_TESTS_JOURNALED_STORE_H_
