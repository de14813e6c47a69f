#ifndef DAYBOOK_CLUSTER_TESTS_INSTANCE_H_
#define DAYBOOK_CLUSTER_TESTS_INSTANCE_H_

#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <utility>

#include "absl/time/time.h"
#include "daybook/bus/internal/bus.h"
#include "daybook/cluster/internal/follower.h"
#include "daybook/cluster/internal/journal_commit_point.h"
#include "daybook/store/memory/memory_event_store.h"

namespace daybook::cluster {

inline constexpr absl::Duration kLong = absl::Minutes(1);  // reached only by a test that fails

inline bus::TopicPartition Journal() { return {"test.journal", bus::BusPartition(0)}; }

inline void MakeJournal(bus::Bus& bus) {
  const absl::Status made = bus.admin().CreateTopic({.topic = Journal().topic}, kLong);
  ASSERT_TRUE(made.ok()) << made;
}

// What one instance has for one partition.
class OnePartition {
 public:
  explicit OnePartition(bus::Bus& bus, JournalCommitPointOptions options = {})
      : bus_(bus), options_(std::move(options)) {
    Restart();
  }

  // Keeps the store only.
  void Restart() {
    commit_point_.reset();
    follower_.reset();
    auto follower = Follower::Open({.journal = Journal()}, bus_, *store_);
    ASSERT_TRUE(follower.ok()) << follower.status();
    follower_ = *std::move(follower);
    auto producer = bus_.NewProducer({.name = "journal"});
    ASSERT_TRUE(producer.ok()) << producer.status();
    producer_ = *std::move(producer);
    commit_point_ = std::make_unique<JournalCommitPoint>(options_, *follower_, *producer_);
  }

  WriterEpoch Begin() {
    EXPECT_TRUE(follower_->ReadToEnd(kLong).ok());  // nobody reads on in between
    const absl::StatusOr<WriterEpoch> epoch = commit_point_->Begin();
    EXPECT_TRUE(epoch.ok()) << epoch.status();
    return epoch_ = epoch.value_or(WriterEpoch());
  }
  // Appends one event to the stream payee/`key`.
  absl::StatusOr<store::Appended> Write(const std::string& key, const std::string& data) {
    store::Batch batch;
    batch.epoch = epoch_;
    batch.appends.push_back({StreamId("payee", key), store::ExpectedRevision::Any(), {{"t.Happened", "e", data}}});
    return commit_point_->Commit(batch);
  }
  // The whole log, read from the copy.
  std::string Log() {
    std::string log;
    const auto cursor = store_->ReadAll(Position(1));
    while (true) {
      const absl::StatusOr<bool> more = cursor->Next();
      EXPECT_TRUE(more.ok()) << more.status();
      if (!more.ok() || !*more) return log;
      log.append(log.empty() ? "" : " ").append(cursor->event().data);
    }
  }
  std::string LogToEnd() {
    const absl::Status read = follower_->ReadToEnd(kLong);
    EXPECT_TRUE(read.ok()) << read;
    return Log();
  }

  store::EventStore& store() { return *store_; }
  Follower& follower() { return *follower_; }
  JournalCommitPoint& commit_point() { return *commit_point_; }

 private:
  bus::Bus& bus_;
  const JournalCommitPointOptions options_;
  std::unique_ptr<store::EventStore> store_ = store::NewMemoryEventStore();
  std::unique_ptr<Follower> follower_;
  std::unique_ptr<bus::Producer> producer_;
  std::unique_ptr<JournalCommitPoint> commit_point_;
  WriterEpoch epoch_;
};

}  // namespace daybook::cluster

#endif  // DAYBOOK_CLUSTER_TESTS_INSTANCE_H_
