#include "daybook/bus/internal/dead_letter_topics.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <atomic>
#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/synchronization/notification.h"
#include "daybook/bus/internal/dead_letter.h"
#include "daybook/bus/internal/dead_letter_mark.h"
#include "daybook/bus/internal/dead_letter_replay.h"
#include "daybook/bus/memory/internal/memory_bus.h"
#include "daybook/testing/eventually.h"
#include "daybook/testing/forwarding_bus.h"

namespace daybook::bus {
namespace {

using ::daybook::testing::Eventually;
using ::testing::HasSubstr;

// Who follows the letters gets one record, and the others when `go_on` says so.
class HaltingBus final : public ::daybook::testing::ForwardingBus {
 public:
  using ForwardingBus::ForwardingBus;

  absl::StatusOr<std::unique_ptr<Consumer>> NewConsumer(const ConsumerOptions& options) override {
    absl::StatusOr<std::unique_ptr<Consumer>> consumer = ForwardingBus::NewConsumer(options);
    if (!consumer.ok() || options.name != "test-dead-letters") return consumer;
    return std::make_unique<Halting>(*std::move(consumer), *this);
  }

  absl::Notification halted;
  absl::Notification go_on;

 private:
  class Halting final : public ::daybook::testing::ForwardingConsumer {
   public:
    Halting(std::unique_ptr<Consumer> inner, HaltingBus& bus) : ForwardingConsumer(std::move(inner)), bus_(bus) {}

    absl::StatusOr<RecordBatch> Poll(const PollOptions& options) override {
      if (bus_.halted.HasBeenNotified() && !bus_.go_on.WaitForNotificationWithTimeout(options.timeout)) {
        return RecordBatch();
      }
      absl::StatusOr<RecordBatch> batch = ForwardingConsumer::Poll({.records_max = 1, .timeout = options.timeout});
      if (batch.ok() && !batch->empty() && !bus_.halted.HasBeenNotified()) bus_.halted.Notify();
      return batch;
    }

   private:
    HaltingBus& bus_;
  };
};

// Counts what is read.
class CountingBus final : public ::daybook::testing::ForwardingBus {
 public:
  using ForwardingBus::ForwardingBus;

  absl::StatusOr<std::unique_ptr<Consumer>> NewConsumer(const ConsumerOptions& options) override {
    absl::StatusOr<std::unique_ptr<Consumer>> consumer = ForwardingBus::NewConsumer(options);
    if (!consumer.ok()) return consumer;
    return std::make_unique<Counting>(*std::move(consumer), records);
  }

  std::atomic<std::size_t> records = 0;

 private:
  class Counting final : public ::daybook::testing::ForwardingConsumer {
   public:
    Counting(std::unique_ptr<Consumer> inner, std::atomic<std::size_t>& records)
        : ForwardingConsumer(std::move(inner)), records_(records) {}

    absl::StatusOr<RecordBatch> Poll(const PollOptions& options) override {
      absl::StatusOr<RecordBatch> batch = ForwardingConsumer::Poll(options);
      if (batch.ok()) records_ += batch->size();
      return batch;
    }

   private:
    std::atomic<std::size_t>& records_;
  };
};

class DeadLetterTopicsTest : public ::testing::Test {
 protected:
  static constexpr absl::Duration kLimit = absl::Seconds(60);
  static constexpr char kTopic[] = "commands";

  void SetUp() override {
    for (const std::string& topic : {std::string(kTopic), DeadLetterTopic(kTopic)}) {
      ASSERT_TRUE(bus_->admin().CreateTopic({.topic = topic}, kLimit).ok());
    }
    Restart();
  }

  void Restart(DeadLetterTopicsOptions options = {}) {
    letters_.reset();
    options.name = "test";
    options.topics = {kTopic};
    auto started = DeadLetterTopics::Start(std::move(options), *bus_);
    ASSERT_TRUE(started.ok()) << started.status();
    letters_ = *std::move(started);
    ASSERT_TRUE(Eventually([&] { return letters_->List().ok(); }));
  }

  void Send(const OutgoingRecord& record) {
    auto producer = *bus_->NewProducer({.name = "test"});
    ASSERT_TRUE(producer->Send(record, [](const auto&) {}).ok());
    ASSERT_TRUE(producer->Flush(kLimit).ok());
  }

  // The last command on the topic is set aside, as the command service does it: in a transaction if that is asked for,
  // whose end takes a place on the topic too.
  void SetLastAside(bool in_transaction = false) {
    const RecordBatch all = Read(kTopic);
    HeaderList headers;
    const std::string topic = DeadLetterTopic(kTopic);
    const absl::Status why = absl::InternalError("it cannot be carried out");
    const OutgoingRecord letter = MakeDeadLetter(all.records().back(), {"test", "TASK_PUT", why}, topic, headers);
    if (!in_transaction) return Send(letter);
    auto producer = *bus_->NewTransactionalProducer({.id = "test"});
    ASSERT_TRUE(producer->Init(kLimit).ok());
    ASSERT_TRUE(producer->Begin().ok());
    ASSERT_TRUE(producer->Send(letter).ok());
    ASSERT_TRUE(producer->Commit(kLimit).ok());
  }

  RecordBatch Read(const std::string& topic) {
    absl::StatusOr<RecordBatch> batch = ReadTail(*bus_, {topic, BusPartition(0)}, 1000, kLimit);
    EXPECT_TRUE(batch.ok()) << batch.status();
    return *std::move(batch);
  }

  // Of all letters that wait, once there are so many.
  std::vector<std::string> Ids(std::size_t count) {
    EXPECT_TRUE(Eventually([&] { return letters_->List()->size() == count; })) << letters_->List()->size();
    std::vector<std::string> ids;
    const auto listed = letters_->List();
    for (const DeadLetterEntry& entry : *listed) ids.push_back(entry.id);
    return ids;
  }

  std::unique_ptr<Bus> bus_ = NewMemoryBus();
  std::unique_ptr<DeadLetterTopics> letters_;
};

TEST_F(DeadLetterTopicsTest, ALetterIsShownWithWhereItWasAndWhy) {
  Send({.topic = kTopic, .key = "k", .value = "v"});
  SetLastAside();
  const std::string id = Ids(1).front();
  const DeadLetterEntry entry = letters_->List()->front();
  EXPECT_EQ(entry.kept_in, "commands.dlq");
  EXPECT_EQ(entry.record, "commands/0@0");
  EXPECT_EQ(entry.error, "INTERNAL");
  EXPECT_EQ(entry.message, "it cannot be carried out");
  const absl::StatusOr<DeadLetterContent> content = letters_->Read(id);
  ASSERT_TRUE(content.ok()) << content.status();
  EXPECT_EQ(content->key, "k");
  EXPECT_EQ(content->value, "v");
}

TEST_F(DeadLetterTopicsTest, EachIsHandledOnceAlsoAfterARestart) {
  Send({.topic = kTopic, .key = "a", .value = "1"});
  SetLastAside();
  Send({.topic = kTopic, .key = "b", .value = "2"});
  SetLastAside();
  const std::vector<std::string> ids = Ids(2);
  ASSERT_EQ(letters_->Resend({ids[0]}, IfOvertaken::kRefuse).front(), absl::OkStatus());
  ASSERT_EQ(letters_->Discard({ids[1]}).front(), absl::OkStatus());
  EXPECT_EQ(Read(kTopic).size(), 3u);
  EXPECT_EQ(Read(kTopic).records().back().key, "a");
  for (int round = 0; round < 2; ++round) {
    EXPECT_TRUE(letters_->List()->empty());
    const absl::Status again = letters_->Resend({ids[0]}, IfOvertaken::kSendAnyway).front();
    EXPECT_TRUE(absl::IsFailedPrecondition(again)) << again;
    EXPECT_THAT(std::string(letters_->Discard({ids[1]}).front().message()), HasSubstr("was already discarded"));
    Restart();
  }
  EXPECT_EQ(Read(kTopic).size(), 3u);
}

TEST_F(DeadLetterTopicsTest, NothingIsSentBackBeforeItIsKnownWhatWas) {
  Send({.topic = kTopic, .key = "k", .value = "v"});
  SetLastAside();
  const std::string id = Ids(1).front();
  ASSERT_EQ(letters_->Resend({id}, IfOvertaken::kRefuse).front(), absl::OkStatus());
  HaltingBus halting(*bus_);
  const auto restarted = DeadLetterTopics::Start({.name = "test", .topics = {kTopic}}, halting);
  ASSERT_TRUE(restarted.ok()) << restarted.status();
  DeadLetterTopics& letters = **restarted;
  halting.halted.WaitForNotification();
  EXPECT_TRUE(absl::IsUnavailable(letters.Resend({id}, IfOvertaken::kSendAnyway).front()));
  EXPECT_TRUE(absl::IsUnavailable(letters.Discard({id}).front()));
  halting.go_on.Notify();
  ASSERT_TRUE(Eventually([&] { return letters.List().ok(); }));
  EXPECT_TRUE(letters.List()->empty());
  EXPECT_EQ(Read(kTopic).size(), 2u);
}

TEST_F(DeadLetterTopicsTest, WhatFailsAgainIsANewLetterThatWaitsForPeople) {
  Send({.topic = kTopic, .key = "k", .value = "v"});
  SetLastAside();
  const std::string first = Ids(1).front();
  ASSERT_EQ(letters_->Resend({first}, IfOvertaken::kRefuse).front(), absl::OkStatus());
  SetLastAside();
  const std::string second = Ids(1).front();
  EXPECT_NE(second, first);
  EXPECT_EQ(Read(kTopic).size(), 2u);
  EXPECT_EQ(letters_->Resend({second}, IfOvertaken::kRefuse).front(), absl::OkStatus());
}

TEST_F(DeadLetterTopicsTest, AnOlderCommandDoesNotUndoALaterOneUnlessItIsAskedFor) {
  Send({.topic = kTopic, .key = "k", .value = "old"});
  SetLastAside();
  Send({.topic = kTopic, .key = "k", .value = "new"});
  const std::string id = Ids(1).front();
  EXPECT_THAT(std::string(letters_->Resend({id}, IfOvertaken::kRefuse).front().message()), HasSubstr("a later record"));
  EXPECT_EQ(Read(kTopic).size(), 2u);
  EXPECT_EQ(letters_->Resend({id}, IfOvertaken::kSendAnyway).front(), absl::OkStatus());
  EXPECT_EQ(Read(kTopic).records().back().value, "old");
}

TEST_F(DeadLetterTopicsTest, CommandsOfOneKeyGoBackInTheirOrderAndNotAgainstIt) {
  for (const char* const value : {"first", "second", "third"}) {
    Send({.topic = kTopic, .key = "k", .value = value});
    SetLastAside();
  }
  const std::vector<std::string> ids = Ids(3);
  EXPECT_EQ(letters_->Resend({ids[0]}, IfOvertaken::kRefuse).front(), absl::OkStatus());
  EXPECT_EQ(letters_->Resend({ids[2]}, IfOvertaken::kRefuse).front(), absl::OkStatus());
  EXPECT_THAT(std::string(letters_->Resend({ids[1]}, IfOvertaken::kRefuse).front().message()),
              HasSubstr("a later record"));
  SetLastAside();  // the third fails again, so it has changed nothing
  Ids(2);
  EXPECT_EQ(letters_->Resend({ids[1]}, IfOvertaken::kRefuse).front(), absl::OkStatus());
  EXPECT_EQ(letters_->Resend({Ids(1).front()}, IfOvertaken::kRefuse).front(), absl::OkStatus());
  std::vector<std::string> sent;
  const RecordBatch all = Read(kTopic);
  for (const Record& record : all.records().subspan(3)) sent.emplace_back(*record.value);
  EXPECT_EQ(sent, (std::vector<std::string>{"first", "third", "second", "third"}));
}

TEST_F(DeadLetterTopicsTest, ACommandWithoutAKeyGoesBackOnlyIfItIsAskedFor) {
  Send({.topic = kTopic, .value = "x"});
  SetLastAside();
  const std::string id = Ids(1).front();
  EXPECT_THAT(std::string(letters_->Resend({id}, IfOvertaken::kRefuse).front().message()), HasSubstr("no key"));
  EXPECT_EQ(letters_->Resend({id}, IfOvertaken::kSendAnyway).front(), absl::OkStatus());
}

TEST_F(DeadLetterTopicsTest, OnlyLettersAreCountedNotTheEndsOfTransactions) {
  EXPECT_EQ(letters_->Counts(), (std::map<std::string, std::uint64_t>{{"commands.dlq", 0}}));
  Send({.topic = kTopic, .key = "k", .value = "v"});
  SetLastAside(/*in_transaction=*/true);
  Ids(1);
  EXPECT_EQ(letters_->Counts().at("commands.dlq"), 1u);
  Restart();
  EXPECT_EQ(letters_->Counts().at("commands.dlq"), 1u) << "a restart changes nothing";
}

TEST_F(DeadLetterTopicsTest, MoreLettersThanItKeepsFollowWhenSomeAreHandled) {
  constexpr std::size_t kKept = 4;
  Restart({.entries_max = kKept});
  for (int i = 0; i < 10; ++i) {
    Send({.topic = kTopic, .key = absl::StrCat("k", i), .value = "v"});
    SetLastAside();
  }
  ASSERT_TRUE(Eventually([&] { return letters_->HasMore(); }));
  std::size_t sent = 0;
  while (sent < 10) {
    ASSERT_TRUE(Eventually([&] { return !letters_->List()->empty(); })) << sent;
    const auto listed = letters_->List();
    EXPECT_LE(listed->size(), kKept);
    ASSERT_EQ(letters_->Resend({listed->front().id}, IfOvertaken::kRefuse).front(), absl::OkStatus());
    ++sent;
  }
  ASSERT_TRUE(Eventually([&] { return !letters_->HasMore(); }));
  EXPECT_TRUE(letters_->List()->empty());
  EXPECT_EQ(Read(kTopic).size(), 20u) << "each went back once";
  Restart({.entries_max = kKept});
  EXPECT_TRUE(letters_->List()->empty());
}

TEST_F(DeadLetterTopicsTest, ManyLettersAreSentBackWithoutReadingTheTopicForEach) {
  std::vector<std::string> expected;
  for (int i = 0; i < 100; ++i) {
    Send({.topic = kTopic, .key = absl::StrCat("k", i % 10), .value = absl::StrCat(i)});
    SetLastAside();
    expected.push_back(absl::StrCat(i));
  }
  Send({.topic = kTopic, .key = "k3", .value = "newer"});
  std::erase_if(expected, [](const std::string& value) { return value.ends_with('3'); });
  const std::vector<std::string> ids = Ids(100);
  CountingBus counting(*bus_);
  auto started = DeadLetterTopics::Start({.name = "test", .topics = {kTopic}}, counting);
  ASSERT_TRUE(started.ok()) << started.status();
  ASSERT_TRUE(Eventually([&] { return (*started)->List().ok(); }));
  const std::size_t before = counting.records;
  const std::vector<absl::Status> results = (*started)->Resend(ids, IfOvertaken::kRefuse);
  EXPECT_EQ(std::count(results.begin(), results.end(), absl::OkStatus()), 90);
  EXPECT_LE(counting.records - before, 1000u) << "the topic has 101 records, and as many letters";
  std::vector<std::string> sent;
  const RecordBatch all = Read(kTopic);
  for (const Record& record : all.records().subspan(101)) sent.emplace_back(*record.value);
  EXPECT_EQ(sent, expected);
}

TEST_F(DeadLetterTopicsTest, ALetterThatWasSentBackBeforeACrashIsNotSentAgain) {
  Send({.topic = kTopic, .key = "k", .value = "v"});
  SetLastAside();
  const std::string id = Ids(1).front();
  const RecordPlace place{{DeadLetterTopic(kTopic), BusPartition(0)}, Offset(0)};
  const auto sent = SendLettersBack(*bus_, {.topic = kTopic, .letters = {{id, place}}}, kLimit);
  ASSERT_TRUE(sent.ok() && sent->at(id).ok()) << sent.status();
  EXPECT_THAT(std::string(letters_->Resend({id}, IfOvertaken::kRefuse).front().message()),
              HasSubstr("was already resent"));
  EXPECT_TRUE(letters_->List()->empty());
  EXPECT_EQ(Read(kTopic).size(), 2u);
}

TEST_F(DeadLetterTopicsTest, AnUnknownLetterIsNotFound) {
  EXPECT_TRUE(absl::IsNotFound(letters_->Read("000000000000").status()));
  EXPECT_TRUE(absl::IsNotFound(letters_->Discard({"000000000000"}).front()));
}

}  // namespace
}  // namespace daybook::bus
