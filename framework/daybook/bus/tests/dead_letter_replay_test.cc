#include "daybook/bus/internal/dead_letter_replay.h"

#include <gtest/gtest.h>

#include <memory>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "daybook/base/clock.h"
#include "daybook/bus/internal/dead_letter.h"
#include "daybook/bus/internal/dead_letter_mark.h"
#include "daybook/bus/memory/internal/memory_bus.h"
#include "daybook/testing/forwarding_bus.h"

namespace daybook::bus {
namespace {

constexpr absl::Duration kLimit = absl::Seconds(60);
constexpr char kTopic[] = "commands";

// A bus with a service on it that sets every command aside again before the next letter is read.
class StubbornBus final : public testing::ForwardingBus {
 public:
  static constexpr int kLettersMax = 100;  // so that a replay without an end fails

  using ForwardingBus::ForwardingBus;

  absl::StatusOr<std::unique_ptr<Producer>> NewProducer(const ProducerOptions& options) override {
    auto producer = ForwardingBus::NewProducer(options);
    if (!producer.ok()) return producer;
    return std::make_unique<SettingAside>(*this, *std::move(producer));
  }

  absl::StatusOr<std::unique_ptr<Consumer>> NewConsumer(const ConsumerOptions& options) override {
    auto consumer = ForwardingBus::NewConsumer(options);
    if (!consumer.ok()) return consumer;
    return std::make_unique<OneByOne>(*std::move(consumer));
  }

 private:
  class OneByOne final : public testing::ForwardingConsumer {
   public:
    using ForwardingConsumer::ForwardingConsumer;
    absl::StatusOr<RecordBatch> Poll(const PollOptions& options) override {
      return ForwardingConsumer::Poll({.records_max = 1, .timeout = options.timeout});
    }
  };

  class SettingAside final : public Producer {
   public:
    SettingAside(StubbornBus& bus, std::unique_ptr<Producer> inner) : bus_(bus), inner_(std::move(inner)) {}

    std::size_t SendTogether(std::span<ToSend> records, absl::Status& error) override {
      std::vector<std::string> topics;
      for (const ToSend& one : records) topics.emplace_back(one.record.topic);
      const std::size_t sent = inner_->SendTogether(records, error);
      EXPECT_TRUE(inner_->Flush(kLimit).ok());
      for (std::size_t i = 0; i < sent && bus_.letters_ < kLettersMax; ++i) {
        if (topics[i] != kTopic) continue;
        ++bus_.letters_;
        const RecordBatch last = *ReadTail(bus_, {kTopic, BusPartition(0)}, 1, kLimit);
        HeaderList headers;
        const std::string topic = DeadLetterTopic(kTopic);
        const OutgoingRecord letter =
            MakeDeadLetter(last.records().back(), {"test", "TASK_PUT", absl::InternalError("still")}, topic, headers);
        EXPECT_TRUE(inner_->Send(letter, [](const auto&) {}).ok());
        EXPECT_TRUE(inner_->Flush(kLimit).ok());
      }
      return sent;
    }
    absl::Status WaitForRoom(std::size_t bytes, absl::Duration timeout) override {
      return inner_->WaitForRoom(bytes, timeout);
    }
    absl::Status Flush(absl::Duration timeout) override { return inner_->Flush(timeout); }
    std::size_t in_flight() const override { return inner_->in_flight(); }
    absl::Status health() const override { return inner_->health(); }

   private:
    StubbornBus& bus_;
    const std::unique_ptr<Producer> inner_;
  };

  int letters_ = 0;
};

class DeadLetterReplayTest : public ::testing::Test {
 protected:
  void SetUp() override {
    Make(kTopic);
    Make(DeadLetterTopic(kTopic));
  }
  void Make(const std::string& topic) {
    ASSERT_TRUE(
        bus_->admin().CreateTopic({.topic = topic, .partitions = 1, .replication = 1, .config = {}}, kLimit).ok());
  }
  void Send(const OutgoingRecord& record) {
    auto producer = *bus_->NewProducer({.name = "test"});
    ASSERT_TRUE(producer->Send(record, [](const auto&) {}).ok());
    ASSERT_TRUE(producer->Flush(kLimit).ok());
  }
  // Writes a command, and has it set aside.
  void SendToBeSetAside(std::optional<std::string_view> key, std::string_view value) {
    HeaderList own;
    own.Add("ce_id", "7");
    own.AddNull("nothing");
    Send({.topic = kTopic, .key = key, .value = value, .headers = own.view()});
    const RecordBatch all = Read(kTopic);
    HeaderList headers;
    Send(MakeDeadLetter(all.records().back(), {"test", "TASK_PUT", absl::InternalError("out of order")},
                        DeadLetterTopic(kTopic), headers));
  }
  RecordBatch Read(const std::string& topic) {
    absl::StatusOr<RecordBatch> batch = ReadTail(*bus_, {topic, BusPartition(0)}, 1000, kLimit);
    EXPECT_TRUE(batch.ok()) << batch.status();
    return *std::move(batch);
  }
  std::string Replay() { return Replay(*bus_); }
  // Resends all letters.
  std::string Replay(Bus& bus) {
    LettersToSend letters = {.topic = kTopic};
    const RecordBatch all = Read(DeadLetterTopic(kTopic));
    for (const Record& letter : all.records()) {
      letters.letters.try_emplace(LetterIdOf(letter), RecordPlace{{DeadLetterTopic(kTopic), {}}, letter.offset});
    }
    const auto results = SendLettersBack(bus, letters, kLimit);
    if (!results.ok()) return results.status().ToString();
    int sent = 0;
    int without_key = 0;
    for (const auto& [id, result] : *results) {
      sent += result.ok() ? 1 : 0;
      without_key += result.ToString().find("no key") != std::string::npos ? 1 : 0;
    }
    return absl::StrCat(sent, " sent, ", std::ssize(*results) - sent - without_key, " overtaken, ", without_key,
                        " without key");
  }

  std::unique_ptr<Bus> bus_ = NewMemoryBus();
};

TEST(DeadLetterTest, ALetterSaysWhereItsRecordLayAlsoIfThatWasALetterItself) {
  HeaderList headers;
  Record record;
  record.topic = "other.dlq";
  record.partition = BusPartition(3);
  record.offset = Offset(41);
  const std::vector<Header> of_the_record = {{"__connect.errors.topic", "other"}, {"__connect.errors.offset", "7"}};
  record.headers = of_the_record;
  EXPECT_FALSE(PlaceOfLetter(record).has_value()) << "it names no partition";
  const OutgoingRecord letter =
      MakeDeadLetter(record, {"test", "TASK_PUT", absl::InternalError("no")}, "other.dlq.dlq", headers);
  record.headers = letter.headers;
  const std::optional<RecordPlace> place = PlaceOfLetter(record);
  ASSERT_TRUE(place.has_value());
  EXPECT_EQ(place->partition.ToString(), "other.dlq/3");
  EXPECT_EQ(place->offset, Offset(41));
}

TEST_F(DeadLetterReplayTest, ALetterComesBackAsItWasFirstRead) {
  SendToBeSetAside("k", "v");
  EXPECT_EQ(Replay(), "1 sent, 0 overtaken, 0 without key");
  const RecordBatch all = Read(kTopic);
  ASSERT_EQ(all.size(), 2u);
  const Record& first = all.records()[0];
  const Record& again = all.records()[1];
  EXPECT_EQ(again.key, first.key);
  EXPECT_EQ(again.value, first.value);
  ASSERT_EQ(again.headers.size(), 4u);
  EXPECT_EQ(again.headers[0].name, "ce_id");
  EXPECT_EQ(again.headers[0].value, "7");
  EXPECT_FALSE(again.headers[1].value.has_value());
  EXPECT_EQ(again.headers[2].name, "daybook.sent_back_from");
  EXPECT_EQ(again.headers[2].value, "commands/0@0");
  EXPECT_EQ(again.headers[3].name, "daybook.set_aside_at");
}

TEST_F(DeadLetterReplayTest, NothingIsSentBackTwice) {
  SendToBeSetAside("k", "v");
  SendToBeSetAside("other", "v");
  EXPECT_EQ(Replay(), "2 sent, 0 overtaken, 0 without key");
  EXPECT_EQ(Replay(), "0 sent, 2 overtaken, 0 without key");
  EXPECT_EQ(Read(kTopic).size(), 4u);
}

TEST_F(DeadLetterReplayTest, WhatFailsAgainMeanwhileIsLeftForTheNextCall) {
  SendToBeSetAside("k", "v");
  SendToBeSetAside("other", "v");
  StubbornBus stubborn(*bus_);
  EXPECT_EQ(Replay(stubborn), "2 sent, 0 overtaken, 0 without key");
  EXPECT_EQ(Read(kTopic).size(), 4u);
  EXPECT_EQ(Read(DeadLetterTopic(kTopic)).size(), 4u);
  EXPECT_EQ(Replay(stubborn), "2 sent, 2 overtaken, 0 without key");
}

TEST_F(DeadLetterReplayTest, ACommandThatWasSetAsideTwiceIsSentBackOnce) {
  SendToBeSetAside("k", "v");
  const RecordBatch all = Read(kTopic);
  HeaderList headers;
  Send(MakeDeadLetter(all.records().back(), {"test", "TASK_PUT", absl::InternalError("after a restart")},
                      DeadLetterTopic(kTopic), headers));
  EXPECT_EQ(Replay(), "1 sent, 0 overtaken, 0 without key");
  EXPECT_EQ(Read(kTopic).size(), 2u);
}

TEST_F(DeadLetterReplayTest, CommandsOfOneKeyComeBackInTheirOrder) {
  SendToBeSetAside("k", "first");
  SendToBeSetAside("k", "second");
  EXPECT_EQ(Replay(), "2 sent, 0 overtaken, 0 without key");
  const RecordBatch all = Read(kTopic);
  ASSERT_EQ(all.size(), 4u);
  EXPECT_EQ(all.records()[2].value, "first");
  EXPECT_EQ(all.records()[3].value, "second");
}

TEST_F(DeadLetterReplayTest, AnOlderCommandDoesNotUndoALaterOne) {
  SendToBeSetAside("k", "old");
  Send({.topic = kTopic, .key = "k", .value = "new"});
  SendToBeSetAside("other", "v");
  EXPECT_EQ(Replay(), "1 sent, 1 overtaken, 0 without key");
  EXPECT_EQ(Read(kTopic).records().back().key, "other");
}

TEST_F(DeadLetterReplayTest, AnOlderCommandDoesNotUndoALaterOneOnATopicMadeAnew) {
  SendToBeSetAside("before", "v");
  SendToBeSetAside("k", "old");
  while (Clock::System().Now().millis() <= Read(DeadLetterTopic(kTopic)).records().back().timestamp.millis()) continue;
  ASSERT_TRUE(bus_->admin().DeleteTopic(kTopic, kLimit).ok());
  Make(kTopic);
  Send({.topic = kTopic, .key = "k", .value = "new"});
  EXPECT_EQ(Replay(), "1 sent, 1 overtaken, 0 without key");
}

TEST_F(DeadLetterReplayTest, ALetterWithoutAKeyStaysWhereItIs) {
  SendToBeSetAside(std::nullopt, "rubbish");
  EXPECT_EQ(Replay(), "0 sent, 0 overtaken, 1 without key");
}

}  // namespace
}  // namespace daybook::bus
