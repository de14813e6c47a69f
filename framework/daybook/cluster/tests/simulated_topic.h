#ifndef DAYBOOK_CLUSTER_TESTS_SIMULATED_TOPIC_H_
#define DAYBOOK_CLUSTER_TESTS_SIMULATED_TOPIC_H_

#include <gtest/gtest.h>

#include <algorithm>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "daybook/base/status.h"
#include "daybook/bus/internal/membership.h"
#include "daybook/bus/memory/internal/memory_bus.h"
#include "daybook/cluster/internal/journal_topic.h"
#include "daybook/cluster/tests/simulated_journal.h"
#include "daybook/testing/forwarding_bus.h"

namespace daybook::cluster {

// A journal of several partitions, for whole instances that run at the same time. To each partition all that can
// happen to a SimulatedJournal happens, and to the instances what the test does to them. Their group gives the
// partitions of an instance that hangs to the others, and the instance learns of it only when it is woken.
//
// Thread safety: every method from any thread.
class SimulatedTopic {
 public:
  SimulatedTopic(const std::string& name, std::uint64_t seed, std::size_t processes, std::size_t partitions)
      : hang_(processes) {
    const absl::Status made =
        groups_->admin().CreateTopic(JournalTopic(name, static_cast<std::int32_t>(partitions), 1), absl::Minutes(1));
    EXPECT_TRUE(made.ok()) << made;
    for (std::size_t i = 0; i < partitions; ++i) {
      partitions_.push_back(std::make_unique<SimulatedJournal>(seed + i, processes, SimulatedJournal::Turns::kNone));
    }
  }

  std::unique_ptr<bus::Bus> NewBus(std::size_t who) {
    return std::make_unique<Bus>(*groups_, partitions_, hang_[who], who);
  }
  void Crash(std::size_t who) {
    for (const auto& one : partitions_) one->Crash(who);
  }
  void Restart(std::size_t who) {
    hang_[who] = false;
    for (const auto& one : partitions_) one->Restart(who);
  }
  void Hang(std::size_t who) {
    for (const auto& one : partitions_) one->Hang(who);
    hang_[who] = true;
  }
  void Wake(std::size_t who) {
    hang_[who] = false;
    for (const auto& one : partitions_) one->Wake(who);
  }
  void CalmDown() {
    for (const auto& one : partitions_) one->CalmDown();
  }

 private:
  using Partitions = std::vector<std::unique_ptr<SimulatedJournal>>;

  class Producer final : public bus::Producer {
   public:
    explicit Producer(std::vector<std::unique_ptr<bus::Producer>> each) : each_(std::move(each)) {}
    // The journal's writer sends to one partition at a time.
    std::size_t SendTogether(std::span<ToSend> records, absl::Status& error) override {
      return each_[static_cast<std::size_t>(records.front().record.partition->value())]->SendTogether(records, error);
    }
    absl::Status WaitForRoom(std::size_t, absl::Duration) override { return absl::OkStatus(); }
    absl::Status Flush(absl::Duration) override { return absl::OkStatus(); }
    std::size_t in_flight() const override { return 0; }
    absl::Status health() const override { return absl::OkStatus(); }

   private:
    const std::vector<std::unique_ptr<bus::Producer>> each_;
  };

  // Reads several partitions, and gives the records of one at a time.
  class Consumer final : public bus::Consumer {
   public:
    explicit Consumer(std::vector<std::unique_ptr<bus::Consumer>> each)
        : each_(std::move(each)), was_at_end_(each_.size()) {}

    absl::Status AssignTopics(std::vector<std::string>, std::span<const bus::Start>, absl::Duration) override {
      return absl::UnimplementedError("AssignTopics");
    }
    absl::Status Assign(std::span<const bus::Start> starts, absl::Duration timeout) override {
      for (const bus::Start& start : starts) {
        DAYBOOK_RETURN_IF_ERROR(Of(start.partition).Assign({&start, 1}, timeout));
      }
      starts_.assign(starts.begin(), starts.end());
      return absl::OkStatus();
    }
    absl::StatusOr<bus::RecordBatch> Poll(const bus::PollOptions& options) override {
      for (std::size_t i = 0; i < starts_.size(); ++i) {
        const bus::TopicPartition& next = starts_[++polled_ % starts_.size()].partition;
        DAYBOOK_ASSIGN_OR_RETURN(bus::RecordBatch records, Of(next).Poll(options));
        if (Of(next).CaughtUp()) was_at_end_[Number(next)] = true;
        if (!records.empty()) return records;
      }
      return bus::RecordBatch();
    }
    absl::Status Seek(const bus::TopicPartition&, bus::Offset) override { return absl::UnimplementedError("Seek"); }
    absl::StatusOr<std::int32_t> PartitionCount(std::string_view, absl::Duration) override {
      return static_cast<std::int32_t>(each_.size());
    }
    absl::StatusOr<bus::OffsetRange> Offsets(const bus::TopicPartition& partition, absl::Duration timeout) override {
      return Of(partition).Offsets(partition, timeout);
    }
    std::vector<bus::PartitionProgress> Progress() const override {
      std::vector<bus::PartitionProgress> all;
      for (const bus::Start& start : starts_) {
        all.push_back({.partition = start.partition, .was_at_end = was_at_end_[Number(start.partition)]});
      }
      return all;
    }
    bool CaughtUp() const override {
      return std::all_of(was_at_end_.begin(), was_at_end_.end(),
                         [](const std::atomic<bool>& was) { return was.load(); });
    }
    absl::Status health() const override { return absl::OkStatus(); }

   private:
    static std::size_t Number(const bus::TopicPartition& partition) {
      return static_cast<std::size_t>(partition.partition.value());
    }
    bus::Consumer& Of(const bus::TopicPartition& partition) const { return *each_.at(Number(partition)); }

    const std::vector<std::unique_ptr<bus::Consumer>> each_;
    std::vector<std::atomic<bool>> was_at_end_;
    std::vector<bus::Start> starts_;
    std::size_t polled_ = 0;
  };

  // Leaves the group while its instance hangs.
  class Membership final : public bus::Membership {
   public:
    Membership(bus::Bus& groups, bus::MembershipOptions options, const std::atomic<bool>& hangs,
               std::unique_ptr<bus::Membership> inner)
        : groups_(groups), options_(std::move(options)), hangs_(hangs), inner_(std::move(inner)) {}

    absl::StatusOr<std::optional<bus::OwnershipChange>> Poll(absl::Duration timeout) override {
      if (hangs_ && inner_ != nullptr) {
        lost_ = {bus::OwnershipChange::Kind::kLost, inner_->owned(), inner_->metadata().generation};
        inner_.reset();
      }
      if (hangs_) {
        absl::Mutex alone;
        absl::MutexLock lock(&alone);
        alone.AwaitWithTimeout(
            absl::Condition(+[](const std::atomic<bool>* hangs) { return !*hangs; }, &hangs_), timeout);
        return std::nullopt;
      }
      if (inner_ != nullptr) return inner_->Poll(timeout);
      DAYBOOK_ASSIGN_OR_RETURN(inner_, groups_.Join(options_));
      return lost_;
    }
    absl::Status Leave(absl::Duration timeout) override {
      return inner_ == nullptr ? absl::OkStatus() : inner_->Leave(timeout);
    }
    std::vector<bus::TopicPartition> owned() const override {
      return inner_ == nullptr ? lost_.partitions : inner_->owned();
    }
    bus::GroupMetadata metadata() const override {
      return inner_ == nullptr ? bus::GroupMetadata() : inner_->metadata();
    }

   private:
    bus::Bus& groups_;
    const bus::MembershipOptions options_;
    const std::atomic<bool>& hangs_;
    std::unique_ptr<bus::Membership> inner_;  // null once it has hung
    bus::OwnershipChange lost_;
  };

  class Bus final : public testing::ForwardingBus {
   public:
    Bus(bus::Bus& groups, const Partitions& partitions, const std::atomic<bool>& hangs, std::size_t who)
        : ForwardingBus(groups), groups_(groups), hangs_(hangs) {
      for (const auto& one : partitions) each_.push_back(one->NewBus(who));
    }
    absl::StatusOr<std::unique_ptr<bus::Consumer>> NewConsumer(const bus::ConsumerOptions& options) override {
      if (options.name == kMarkerClient) return groups_.NewConsumer(options);
      std::vector<std::unique_ptr<bus::Consumer>> consumers;
      for (const auto& one : each_) consumers.push_back(*one->NewConsumer(options));
      return std::make_unique<Consumer>(std::move(consumers));
    }
    absl::StatusOr<std::unique_ptr<bus::Producer>> NewProducer(const bus::ProducerOptions& options) override {
      if (options.name == kMarkerClient) return groups_.NewProducer(options);
      std::vector<std::unique_ptr<bus::Producer>> producers;
      for (const auto& one : each_) producers.push_back(*one->NewProducer(options));
      return std::make_unique<Producer>(std::move(producers));
    }
    absl::StatusOr<std::unique_ptr<bus::Membership>> Join(const bus::MembershipOptions& options) override {
      DAYBOOK_ASSIGN_OR_RETURN(std::unique_ptr<bus::Membership> joined, groups_.Join(options));
      return std::make_unique<Membership>(groups_, options, hangs_, std::move(joined));
    }

   private:
    // The simulated clients ignore topic names, so they would write the marker into the journal.
    static constexpr std::string_view kMarkerClient = "marker";

    bus::Bus& groups_;
    const std::atomic<bool>& hangs_;
    std::vector<std::unique_ptr<bus::Bus>> each_;
  };

  const std::unique_ptr<bus::Bus> groups_ = bus::NewMemoryBus();
  Partitions partitions_;
  std::vector<std::atomic<bool>> hang_;  // by instance
};

}  // namespace daybook::cluster

#endif  // DAYBOOK_CLUSTER_TESTS_SIMULATED_TOPIC_H_
