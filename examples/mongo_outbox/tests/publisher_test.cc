#include "mongo_outbox/publisher.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "daybook/base/reason.h"
#include "daybook/base/status.h"
#include "daybook/bus/memory/internal/memory_bus.h"
#include "daybook/testing/forwarding_bus.h"

namespace mongo_outbox {
namespace {

namespace bus = daybook::bus;
using ::testing::ElementsAre;

constexpr absl::Duration kSoon = absl::Seconds(60);
constexpr char kLetters[] = "quotes.mongo.dlq";

// Each of its producers refuses its first attempt to send to a topic.
class RefusingBus final : public daybook::testing::ForwardingBus {
 public:
  using ForwardingBus::ForwardingBus;

  absl::Status refusal = daybook::WithReason(absl::ResourceExhaustedError("no acknowledgement yet"), "QUEUE_FULL");
  std::vector<std::string> declared;

  absl::StatusOr<std::unique_ptr<bus::TransactionalProducer>> NewTransactionalProducer(
      const bus::TransactionalProducerOptions& options) override {
    declared = options.topics;
    return std::make_unique<Refusing>(*ForwardingBus::NewTransactionalProducer(options), refusal);
  }

 private:
  class Refusing final : public daybook::testing::ForwardingTransactionalProducer {
   public:
    Refusing(std::unique_ptr<bus::TransactionalProducer> inner, absl::Status refusal)
        : ForwardingTransactionalProducer(std::move(inner)), refusal_(std::move(refusal)) {}

    absl::Status Send(const bus::OutgoingRecord& record) override {
      return tried_.emplace(record.topic).second ? refusal_ : ForwardingTransactionalProducer::Send(record);
    }

   private:
    const absl::Status refusal_;
    std::set<std::string> tried_;
  };
};

class MongoPublisherTest : public ::testing::Test {
 protected:
  void SetUp() override {
    settings_.topic = "quotes";
    settings_.event_bytes_max = 1000;
    ASSERT_TRUE(PrepareTopic(settings_, bus_, kLetters).ok());
  }

  // Publishes the events a, b and c with a new producer. The second is too large, and becomes a dead letter.
  absl::Status Publish(const std::string& topic) {
    const auto event = [](const char* id, const std::string& data) {
      return Document("id", id, "subject", id, "data", data);
    };
    const Document events = Document::Array(event("a", "{}"), event("b", std::string(1000, '1')), event("c", "{}"));
    Publisher publisher(settings_, bus_, [this] { return pause_; });
    DAYBOOK_RETURN_IF_ERROR(publisher.Init("sidecar"));
    return publisher.Publish(Document::Array(Document("topic", topic, "events", events))).status();
  }

  std::vector<std::string> KeysOn(const std::string& topic) {
    const bus::RecordBatch tail = bus::ReadTail(bus_, {topic, bus::BusPartition(0)}, 10, kSoon).value();
    std::vector<std::string> keys;
    for (const bus::Record& record : tail.records()) keys.emplace_back(record.key.value_or(""));
    return keys;
  }

  Settings settings_;
  const std::unique_ptr<bus::Bus> memory_ = bus::NewMemoryBus();
  RefusingBus bus_{*memory_};
  absl::Status pause_;
};

TEST_F(MongoPublisherTest, RetriesEventsAndDeadLettersWhileTheQueueIsFull) {
  ASSERT_EQ(Publish("quotes"), absl::OkStatus());
  EXPECT_THAT(KeysOn("quotes"), ElementsAre("a", "c"));
  EXPECT_THAT(KeysOn(kLetters), ElementsAre("b"));
}

TEST_F(MongoPublisherTest, RetriesOnTheTopicOfABackfill) {
  ASSERT_EQ(Publish("quotes.backfill"), absl::OkStatus());
  EXPECT_THAT(KeysOn("quotes.backfill"), ElementsAre("a", "c"));
}

TEST_F(MongoPublisherTest, RetriesWhileABrokerDeniesTheTopic) {
  bus_.refusal = daybook::WithReason(absl::UnavailableError("unknown topic"), "TRANSACTION_RETRY");
  EXPECT_EQ(Publish("quotes"), absl::OkStatus());
}

TEST_F(MongoPublisherTest, DoesNotRetryOnceItIsFenced) {
  bus_.refusal = daybook::WithReason(absl::FailedPreconditionError("fenced"), "PRODUCER_FENCED");
  EXPECT_EQ(Publish("quotes"), bus_.refusal);
}

TEST_F(MongoPublisherTest, AShutdownEndsTheRetries) {
  pause_ = absl::CancelledError("stopping");
  EXPECT_EQ(Publish("quotes"), pause_);
}

TEST_F(MongoPublisherTest, DeclaresTheDeadLetterTopic) {
  Publish("quotes").IgnoreError();
  EXPECT_THAT(bus_.declared, ElementsAre("quotes", kLetters));
}

}  // namespace
}  // namespace mongo_outbox
