// What comes of answers that a broker gives only now and then.
#include <gtest/gtest.h>
#include <librdkafka/rdkafka.h>
#include <librdkafka/rdkafka_mock.h>

#include <cstdint>
#include <string>
#include <thread>

#include "daybook/base/clock.h"
#include "daybook/kafka/internal/client.h"
#include "daybook/kafka/internal/kafka_bus.h"
#include "daybook/kafka/tests/broker.h"
#include "daybook/testing/eventually.h"

namespace daybook::bus {
namespace {

using testing::kBrokerLimit;

// librdkafka's own stand-in for a broker, which answers what it is told to.
class AnsweringBroker {
 public:
  AnsweringBroker() {
    auto conf = client_.MakeConf({});
    EXPECT_TRUE(conf.ok()) << conf.status();
    EXPECT_TRUE(client_.Start(*std::move(conf)).ok());
    cluster_ = rd_kafka_mock_cluster_new(client_.get(), 1);
  }
  ~AnsweringBroker() { rd_kafka_mock_cluster_destroy(cluster_); }

  std::string bootstrap() const { return rd_kafka_mock_cluster_bootstraps(cluster_); }
  // The next request of this kind (Kafka's protocol, "Api Keys") fails so.
  void Refuse(std::int16_t api_key, rd_kafka_resp_err_t error) {
    rd_kafka_mock_push_request_errors(cluster_, api_key, 1, error);
  }
  void MakeTopic(const char* topic) { rd_kafka_mock_topic_create(cluster_, topic, 1, 1); }
  // Says from now on that there is no such topic, as a broker may that has just started; or no longer.
  void Deny(const char* topic) {
    rd_kafka_mock_topic_set_error(cluster_, topic, RD_KAFKA_RESP_ERR_UNKNOWN_TOPIC_OR_PART);
  }
  void Admit(const char* topic) { rd_kafka_mock_topic_set_error(cluster_, topic, RD_KAFKA_RESP_ERR_NO_ERROR); }

 private:
  internal::Client client_{{{.brokers = "127.0.0.1:1"}}, internal::Role::kProducer, "broker"};
  rd_kafka_mock_cluster_t* cluster_ = nullptr;
};

constexpr std::int16_t kProduce = 0;
constexpr std::int16_t kEndTxn = 26;

// Kafka checks a record of a transaction in two steps. If another producer of the id comes in between and ends the
// transaction, the record is refused for having none, as it is when nobody came; only the coordinator tells them apart.
TEST(KafkaTransactionTest, OneWhoseRecordMetTheEndOfItsTransactionHearsOfTheFenceWhenItAborts) {
  AnsweringBroker broker;
  const auto bus = *OpenKafkaBus({.brokers = broker.bootstrap()});
  const auto producer = *bus->NewTransactionalProducer({.id = "writer", .topics = {"topic"}});
  ASSERT_TRUE(producer->Init(kBrokerLimit).ok());
  ASSERT_TRUE(producer->Begin().ok());
  broker.Refuse(kProduce, RD_KAFKA_RESP_ERR_INVALID_TXN_STATE);
  broker.Refuse(kEndTxn, RD_KAFKA_RESP_ERR_INVALID_PRODUCER_EPOCH);
  ASSERT_TRUE(producer->Send({.topic = "topic", .value = "never"}).ok());
  const absl::Status flushed = producer->Flush(kBrokerLimit);
  EXPECT_EQ(FailureOf(flushed), TransactionFailure::kAbort) << flushed;
  const absl::Status committed = producer->Commit(kBrokerLimit);
  EXPECT_EQ(FailureOf(committed), TransactionFailure::kAbort) << committed;
  const absl::Status aborted = producer->Abort(kBrokerLimit);
  EXPECT_EQ(FailureOf(aborted), TransactionFailure::kFenced) << aborted;
  EXPECT_EQ(FailureOf(producer->Begin()), TransactionFailure::kFenced);
}

TEST(DeniedTopicTest, ARecordForItIsToBeSentAgain) {
  AnsweringBroker broker;
  broker.MakeTopic("topic");
  const auto bus =
      *OpenKafkaBus({.brokers = broker.bootstrap(), .properties = {{"topic.metadata.refresh.interval.ms", "10"}}});
  const auto producer = *bus->NewTransactionalProducer({.id = "writer", .topics = {"topic"}});
  ASSERT_TRUE(producer->Init(kBrokerLimit).ok());
  broker.Deny("topic");
  // Until the client has heard of it, records are taken, and go or fail with their transaction.
  absl::Status denied;
  EXPECT_TRUE(testing::Eventually([&] {
    EXPECT_EQ(producer->Begin(), absl::OkStatus());
    denied = producer->Send({.topic = "topic", .value = "first"});
    if (!denied.ok()) return true;
    EXPECT_EQ(producer->Abort(kBrokerLimit), absl::OkStatus());
    return false;
  }));
  EXPECT_EQ(FailureOf(denied), TransactionFailure::kRetry) << denied;

  broker.Admit("topic");
  EXPECT_TRUE(testing::Eventually([&] { return producer->Send({.topic = "topic", .value = "second"}).ok(); }));
  EXPECT_EQ(producer->Commit(kBrokerLimit), absl::OkStatus());
}

TEST(DeniedTopicTest, WhoHasReadItReadsOn) {
  AnsweringBroker broker;
  broker.MakeTopic("topic");
  const auto bus = *OpenKafkaBus({.brokers = broker.bootstrap()});
  const auto producer = *bus->NewProducer({.name = "writer", .topics = {"topic"}});
  for (const char* const value : {"first", "second"}) {
    ASSERT_TRUE(producer->Send({.topic = "topic", .value = value}, [](const auto&) {}).ok());
  }
  ASSERT_TRUE(producer->Flush(kBrokerLimit).ok());
  const auto consumer = *bus->NewConsumer({.name = "reader"});
  broker.Deny("topic");
  const std::jthread heals([&] {
    const auto other = *bus->NewConsumer({.name = "other"});
    for (int i = 0; i < 10; ++i) {
      EXPECT_TRUE(absl::IsNotFound(other->PartitionCount("topic", kBrokerLimit).status()));
    }
    broker.Admit("topic");
  });
  const Start start{.partition = {"topic", BusPartition(0)}, .next = Offset(1), .last = std::nullopt};
  ASSERT_EQ(consumer->AssignTopics({"topic"}, {&start, 1}, kBrokerLimit), absl::OkStatus());
  std::string read;
  EXPECT_TRUE(testing::Eventually([&] {
    const absl::StatusOr<RecordBatch> batch = consumer->Poll({});
    EXPECT_TRUE(batch.ok()) << batch.status();
    if (batch.ok() && !batch->empty()) read = std::string(*batch->records()[0].value);
    return !read.empty();
  }));
  EXPECT_EQ(read, "second");
}

}  // namespace
}  // namespace daybook::bus
