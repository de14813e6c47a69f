#include "daybook/bus/internal/dead_letter_sender.h"

#include <gtest/gtest.h>

#include <atomic>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "daybook/base/reason.h"
#include "daybook/bus/internal/dead_letter.h"
#include "daybook/bus/internal/dead_letter_topics.h"
#include "daybook/bus/internal/send_and_wait.h"
#include "daybook/bus/memory/internal/memory_bus.h"
#include "daybook/testing/eventually.h"
#include "daybook/testing/forwarding_bus.h"

namespace daybook::bus {
namespace {

using daybook::testing::Eventually;
using internal::DeadLetterSender;

constexpr absl::Duration kSoon = absl::Seconds(60);
constexpr char kEvents[] = "events.v1";

// A bus to which nobody can write, as long as it is said so.
class ClosedBus final : public daybook::testing::ForwardingBus {
 public:
  using ForwardingBus::ForwardingBus;

  std::atomic<bool> is_closed = true;
  std::atomic<int> tries = 0;

  absl::StatusOr<std::unique_ptr<Producer>> NewProducer(const ProducerOptions& options) override {
    ++tries;
    if (is_closed) return absl::UnavailableError("no broker answers");
    return ForwardingBus::NewProducer(options);
  }
};

// A bus whose topics refuse records of more than 700 bytes.
class NarrowBus final : public daybook::testing::ForwardingBus {
 public:
  using ForwardingBus::ForwardingBus;

  absl::StatusOr<std::unique_ptr<Producer>> NewProducer(const ProducerOptions& options) override {
    return std::make_unique<Refusing>(*ForwardingBus::NewProducer(options));
  }

 private:
  struct Refusing final : daybook::testing::ForwardingProducer {
    using ForwardingProducer::ForwardingProducer;

    std::size_t SendTogether(std::span<ToSend> records, absl::Status& error) override {
      const OutgoingRecord& record = records.front().record;
      std::size_t bytes = record.key.value_or("").size() + record.value.value_or("").size();
      for (const Header& header : record.headers) bytes += header.name.size() + header.value.value_or("").size();
      if (bytes <= 700) return ForwardingProducer::SendTogether(records, error);
      records.front().done(absl::InvalidArgumentError("too large"));
      return 1;
    }
  };
};

class DeadLetterSenderTest : public ::testing::Test {
 protected:
  void SetUp() override {
    for (const std::string& topic : {std::string(kEvents), DeadLetterTopic(kEvents)}) {
      ASSERT_TRUE(bus_->admin().CreateTopic({.topic = topic, .partitions = 1, .config = {}}, kSoon).ok());
    }
  }
  static DeadLetterSender::Options Options() {
    return {.name = "reader", .topics = {kEvents}, .backoff = {absl::Milliseconds(1), absl::Milliseconds(1)}};
  }
  static void Write(DeadLetterSender& letters, int offset) {
    Record record;
    record.topic = kEvents;
    record.offset = Offset(offset);
    const std::string value = absl::StrCat("value ", offset);
    record.value = value;
    letters.SendOnce(record, absl::InvalidArgumentError("no event"));
  }
  // "offset: value" of the letters, in their order.
  std::vector<std::string> Letters() {
    absl::StatusOr<RecordBatch> batch = ReadTail(*bus_, {DeadLetterTopic(kEvents), BusPartition(0)}, 1000, kSoon);
    EXPECT_TRUE(batch.ok()) << batch.status();
    std::vector<std::string> letters;
    for (const Record& record : batch->records()) {
      const std::optional<RecordPlace> place = PlaceOfLetter(record);
      letters.push_back(
          absl::StrCat(place ? place->offset.value() : -1, ": ", std::string(record.value.value_or("nothing"))));
    }
    return letters;
  }

  std::unique_ptr<Bus> bus_ = NewMemoryBus();
};

TEST_F(DeadLetterSenderTest, ARecordMetAgainIsNotWrittenAgainAlsoByAnotherProcess) {
  auto first = std::make_unique<DeadLetterSender>(Options(), *bus_);
  for (const int offset : {7, 8, 7}) Write(*first, offset);
  ASSERT_TRUE(Eventually([&] { return first->state().waiting == 0; }));
  first.reset();
  auto second = std::make_unique<DeadLetterSender>(Options(), *bus_);
  for (const int offset : {8, 9}) Write(*second, offset);
  ASSERT_TRUE(Eventually([&] { return second->state().waiting == 0; }));
  EXPECT_EQ(Letters(), (std::vector<std::string>{"7: value 7", "8: value 8", "9: value 9"}));
}

TEST_F(DeadLetterSenderTest, WhatCannotBeWrittenWaitsAndWhatFindsNoRoomIsGivenUpAndCounted) {
  ClosedBus closed(*bus_);
  DeadLetterSender::Options options = Options();
  options.waiting_max = 3;
  auto letters = std::make_unique<DeadLetterSender>(options, closed);
  for (int offset = 0; offset < 5; ++offset) Write(*letters, offset);
  EXPECT_EQ(letters->state().waiting, 3u);
  EXPECT_EQ(letters->state().given_up, 2u);
  ASSERT_TRUE(Eventually([&] { return closed.tries > 3; }));
  closed.is_closed = false;
  ASSERT_TRUE(Eventually([&] { return letters->state().waiting == 0; }));
  EXPECT_EQ(Letters(), (std::vector<std::string>{"0: value 0", "1: value 1", "2: value 2"}));
  // There is room again.
  Write(*letters, 5);
  ASSERT_TRUE(Eventually([&] { return Letters().size() == 4; }));
  EXPECT_EQ(letters->state().given_up, 2u);
}

TEST_F(DeadLetterSenderTest, ItEndsThoughLettersWaitThatCannotBeWritten) {
  ClosedBus closed(*bus_);
  DeadLetterSender::Options options = Options();
  options.backoff = {absl::Hours(1), absl::Hours(1)};
  auto letters = std::make_unique<DeadLetterSender>(options, closed);
  Write(*letters, 1);
  ASSERT_TRUE(Eventually([&] { return closed.tries > 0; }));
  letters.reset();
  EXPECT_TRUE(Letters().empty());
}

TEST_F(DeadLetterSenderTest, ALetterThatItsTopicRefusesIsStoredWithoutItsContentAndIsNeverResent) {
  const std::string large(1000, 'x');
  const std::vector<Header> large_header = {{"trace", large}};
  const std::vector<Record> records = {{.key = "k", .value = large},
                                       {.key = large, .value = "v"},
                                       {.key = "k", .value = "v", .headers = large_header},
                                       {.key = std::string_view(large).substr(0, 299), .value = large},
                                       {.key = "small", .value = "v"}};
  NarrowBus narrow(*bus_);
  DeadLetterSender sender(Options(), narrow);
  std::int64_t offset = 0;
  for (Record record : records) {
    record.topic = kEvents;
    record.offset = Offset(offset++);
    sender.Send(std::make_shared<Record>(record), "TASK_PUT", absl::InternalError(offset == 4 ? large : "no"), [] {});
  }
  ASSERT_TRUE(Eventually([&] { return sender.state().waiting == 0; }));
  EXPECT_EQ(sender.state().retries, 0U);
  const auto box = *DeadLetterTopics::Start({.name = "test", .topics = {kEvents}}, *bus_);
  ASSERT_TRUE(Eventually([&] { return box->List().ok() && box->List()->size() == records.size(); }));
  const std::vector<DeadLetterEntry> entries = *box->List();
  for (const DeadLetterEntry& entry : entries) {
    const bool is_whole = entry.record == "events.v1/0@4";
    EXPECT_EQ(entry.message.find("lacks the content") == std::string::npos, is_whole) << entry.record;
    const absl::Status resent = box->Resend({entry.id}, IfOvertaken::kSendAnyway).front();
    EXPECT_EQ(resent.ToString().find("The original is " + entry.record) == std::string::npos, is_whole) << resent;
  }
  EXPECT_EQ(ReadTail(*bus_, {kEvents, BusPartition(0)}, 10, kSoon)->size(), 1U);
}

// A bus whose producers have no more room than their caller has waited for.
class CrowdedBus final : public daybook::testing::ForwardingBus {
 public:
  using ForwardingBus::ForwardingBus;

  absl::StatusOr<std::unique_ptr<Producer>> NewProducer(const ProducerOptions& options) override {
    return std::make_unique<Crowded>(*ForwardingBus::NewProducer(options));
  }

 private:
  class Crowded final : public daybook::testing::ForwardingProducer {
   public:
    using ForwardingProducer::ForwardingProducer;

    absl::Status WaitForRoom(std::size_t bytes, absl::Duration /*timeout*/) override {
      room_bytes_ = bytes;
      return absl::OkStatus();
    }
    std::size_t SendTogether(std::span<ToSend> records, absl::Status& error) override {
      if (SizeOf(records.front().record) <= room_bytes_) return ForwardingProducer::SendTogether(records, error);
      error = WithReason(absl::ResourceExhaustedError("the queue is full"), "QUEUE_FULL");
      return 0;
    }

   private:
    std::size_t room_bytes_ = 0;
  };
};

TEST(SendAndWaitTest, WaitsForRoomForLargeHeaders) {
  const std::unique_ptr<Bus> memory = NewMemoryBus();
  CrowdedBus bus(*memory);
  const TopicSpec topic{.topic = kEvents};
  ASSERT_EQ(EnsureTopics(bus.admin(), {&topic, 1}, kSoon), absl::OkStatus());
  HeaderList headers;
  headers.Add("note", std::string(10'000, 'x'));
  const OutgoingRecord record{.topic = kEvents, .value = "v", .headers = headers.view()};
  EXPECT_EQ(SendAndWait(bus, "replay", {&record, 1}, kSoon), absl::OkStatus());
}

}  // namespace
}  // namespace daybook::bus
