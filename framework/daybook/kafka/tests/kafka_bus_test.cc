// What of the bus over Kafka is no part of the contract: settings, protected connections, figures.
#include "daybook/kafka/internal/kafka_bus.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sched.h>
#include <time.h>

#include <algorithm>
#include <array>
#include <filesystem>
#include <fstream>
#include <map>
#include <string>
#include <thread>
#include <vector>

#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "daybook/base/clock.h"
#include "daybook/bus/internal/interruptible.h"
#include "daybook/kafka/internal/properties.h"
#include "daybook/kafka/tests/broker.h"
#include "daybook/testing/eventually.h"
#include "daybook/testing/internal/data_fault.h"

namespace daybook::bus {
namespace {

using ::testing::AllOf;
using ::testing::HasSubstr;
using testing::kBrokerLimit;

KafkaOptions Plain() { return {.brokers = testing::SharedBroker().plain().bootstrap}; }

KafkaOptions OverTls(const testing::Listener& listener) {
  KafkaOptions options{.brokers = listener.bootstrap};
  options.security = {.transport = KafkaSecurity::Transport::kTls,
                      .ca_file = listener.ca_file,
                      .certificate_file = listener.certificate_file,
                      .key_file = listener.key_file};
  return options;
}

absl::Status WhyRefused(KafkaOptions options) { return OpenKafkaBus(options).status(); }

TEST(KafkaOptionsTest, AnUnknownPropertyIsNamed) {
  const absl::Status status = WhyRefused({.brokers = "127.0.0.1:1", .properties = {{"linger.mss", "1"}}});
  EXPECT_EQ(status.code(), absl::StatusCode::kInvalidArgument);
  EXPECT_THAT(std::string(status.message()), HasSubstr("linger.mss"));
}

TEST(KafkaOptionsTest, ABadValueIsNamed) {
  const absl::Status status = WhyRefused({.brokers = "127.0.0.1:1", .properties = {{"producer.batch.size", "lots"}}});
  EXPECT_EQ(status.code(), absl::StatusCode::kInvalidArgument);
  EXPECT_THAT(std::string(status.message()), HasSubstr("batch.size"));
}

TEST(KafkaOptionsTest, WhatCorrectnessRestsOnIsNotFree) {
  for (const char* property : {"enable.idempotence", "consumer.isolation.level", "enable.auto.commit", "group.id",
                               "group.protocol", "consumer.log.queue", "producer.retries"}) {
    const absl::Status status = WhyRefused({.brokers = "127.0.0.1:1", .properties = {{property, "false"}}});
    EXPECT_EQ(status.code(), absl::StatusCode::kInvalidArgument);
    EXPECT_THAT(std::string(status.message()), HasSubstr(std::string(property) + " cannot be set: ")) << property;
  }
}

TEST(KafkaOptionsTest, GroupsUseTheClassicProtocol) {
  const auto conf = internal::CombineProperties({}, internal::Role::kConsumer, "test", {});
  EXPECT_THAT(internal::ValueIn(conf.value().get(), "group.protocol"), ::testing::AnyOf("", "classic"));
}

TEST(KafkaOptionsTest, PropertiesNeitherShrinkRecordsNorEnlargeBatches) {
  const auto sizes = [](const internal::Settings& properties) {
    const auto conf = internal::CombineProperties({.properties = properties}, internal::Role::kProducer, "test", {});
    EXPECT_EQ(internal::LimitSizes({}, conf.value().get()), absl::OkStatus());
    return internal::ValueIn(conf->get(), "message.max.bytes") + " " + internal::ValueIn(conf->get(), "batch.size");
  };
  EXPECT_EQ(sizes({{"message.max.bytes", "5000"}}), "1000000 5000");
  EXPECT_EQ(sizes({{"message.max.bytes", "9000000"}, {"batch.size", "9000000"}}), "9000000 1000000");
}

// Returns the value in effect for a consumer whose own value is 1, followed by the log.
std::string InEffect(const std::string& name, const internal::Settings& properties) {
  ::testing::internal::CaptureStderr();
  const auto conf =
      internal::CombineProperties({.properties = properties}, internal::Role::kConsumer, "test", {{name, "1"}});
  std::array<char, 64> value{};
  std::size_t size = value.size();
  rd_kafka_conf_get(conf.value().get(), name.c_str(), value.data(), &size);
  return value.data() + ::testing::internal::GetCapturedStderr();
}

TEST(KafkaOptionsTest, TuningPropertiesWinOverAClientsDefaults) {
  for (const std::string name : {"fetch.min.bytes", "fetch.wait.max.ms", "linger.ms", "queued.max.messages.kbytes"}) {
    EXPECT_EQ(InEffect(name, {}), "1");
    EXPECT_EQ(InEffect(name, {{name, "2"}}), "2");
    EXPECT_EQ(InEffect(name, {{name, "2"}, {"consumer." + name, "3"}, {"producer." + name, "4"}}), "3");
  }
}

TEST(KafkaOptionsTest, APropertyThatIsNotAppliedIsNamedUnderAnyAlias) {
  for (const char* name :
       {"message.timeout.ms", "delivery.timeout.ms", "topic.message.timeout.ms", "ssl.key.password"}) {
    EXPECT_THAT(InEffect("message.timeout.ms", {{name, "2"}}), AllOf(::testing::StartsWith("1"), HasSubstr(name)));
  }
}

TEST(KafkaOptionsTest, ContradictoryLoginSettingsAreNamed) {
  const auto why = [](const KafkaSecurity& security) {
    return WhyRefused({.brokers = "127.0.0.1:1", .security = security}).ToString();
  };
  EXPECT_THAT(why({.sasl_mechanism = "OAUTHBEARER"}), HasSubstr("exactly one source"));
  EXPECT_THAT(why({.oauth_token_file = "/no/token"}), HasSubstr("--kafka_sasl_mechanism=OAUTHBEARER"));
  EXPECT_THAT(why({.sasl_mechanism = "OAUTHBEARER", .oauth_token_file = "/no/token"}), HasSubstr("/no/token"));
  EXPECT_THAT(why({.sasl_mechanism = "PLAIN", .sasl_password_file = "/no/password"}), HasSubstr("sasl_username"));
}

TEST(KafkaOptionsTest, AMissingFileOrBrokerIsNamed) {
  KafkaOptions options{.brokers = "127.0.0.1:1"};
  options.security = {.transport = KafkaSecurity::Transport::kTls, .ca_file = "/no/such/ca.pem"};
  EXPECT_THAT(std::string(WhyRefused(options).message()), HasSubstr("/no/such/ca.pem"));
  EXPECT_THAT(std::string(WhyRefused({}).message()), HasSubstr("brokers is empty"));
}

TEST(KafkaBusTest, ABrokerThatIsNotThereIsUnhealthyAndNoError) {
  auto bus = OpenKafkaBus({.brokers = "127.0.0.1:1"});
  ASSERT_TRUE(bus.ok()) << bus.status();
  auto producer = *(*bus)->NewProducer({.name = "test"});
  EXPECT_TRUE(producer->Send({.topic = "x", .value = "1"}, nullptr).ok());
  const absl::Duration deadline = MonotonicNow() + kBrokerLimit;
  while (producer->health().ok() && MonotonicNow() < deadline) {
    EXPECT_EQ(producer->Flush(absl::Milliseconds(50)).code(), absl::StatusCode::kDeadlineExceeded);
  }
  EXPECT_EQ(producer->health().code(), absl::StatusCode::kUnavailable);
  EXPECT_THAT(std::string(producer->health().message()), HasSubstr("127.0.0.1:1"));
  auto consumer = *(*bus)->NewConsumer({.name = "test"});
  EXPECT_EQ(consumer->AssignTopics({"x"}, {}, absl::Milliseconds(300)).code(), absl::StatusCode::kUnavailable);
}

absl::Duration ProcessorTimeOfThisThread() {
  timespec used{};
  clock_gettime(CLOCK_THREAD_CPUTIME_ID, &used);
  return absl::DurationFromTimespec(used);
}

TEST(KafkaBusTest, WhoeverWaitsForRecordsSleeps) {
  const auto bus = *OpenKafkaBus({.brokers = "127.0.0.1:1"});
  const auto consumer = *bus->NewConsumer({.name = "test"});
  constexpr int kPolls = 100;
  const auto cost_of_poll = [&](absl::Duration timeout) {
    const absl::Duration before = ProcessorTimeOfThisThread();
    for (int i = 0; i < kPolls; ++i) EXPECT_TRUE(consumer->Poll({.timeout = timeout}).ok());
    return (ProcessorTimeOfThisThread() - before) / kPolls;
  };
  // A poll that spins through the rest of its last millisecond costs 800 us more with the second timeout.
  const absl::Duration baseline = cost_of_poll(absl::Microseconds(2100));
  EXPECT_LT(cost_of_poll(absl::Microseconds(2900)) - baseline, absl::Microseconds(300));
}

TEST(KafkaBusTest, AnInterruptionEndsTheCurrentOrNextPoll) {
  const auto bus = *OpenKafkaBus(Plain());
  const auto consumer = *bus->NewConsumer({.name = "test"});
  for (int i = 0; i < 20; ++i) {
    const std::jthread other([&] { dynamic_cast<internal::Interruptible&>(*consumer).Interrupt(); });
    EXPECT_TRUE(consumer->Poll({.timeout = absl::Hours(1)}).ok());
  }
}

TEST(KafkaBusTest, AnAssignmentEndsAMembersPoll) {
  const auto bus = *OpenKafkaBus(Plain());
  ASSERT_EQ(bus->admin().CreateTopic({.topic = "assigned"}, kBrokerLimit), absl::OkStatus());
  const auto member = *bus->Join({.group = "assigned", .topics = {"assigned"}});
  EXPECT_TRUE(member->Poll(absl::Hours(1)).value().has_value());
}

// To a consumer, a topic that is created late looks like a broker that learns of it late.
TEST(KafkaBusTest, AssignWaitsUntilTheBrokerKnowsANewTopic) {
  const auto bus = *OpenKafkaBus(Plain());
  const auto consumer = *bus->NewConsumer({.name = "test"});
  const Start start = {.partition = {"known-late", BusPartition(0)}};
  ASSERT_TRUE(absl::IsNotFound(consumer->Offsets(start.partition, kBrokerLimit).status()));  // connects
  const std::jthread creator(
      [&] { EXPECT_TRUE(bus->admin().CreateTopic({.topic = "known-late"}, kBrokerLimit).ok()); });
  const absl::Duration before = MonotonicNow();
  const absl::Status assigned = consumer->Assign({&start, 1}, kBrokerLimit);
  const bool has_waited = MonotonicNow() - before > absl::Seconds(4);  // a starved broker can outlast its patience
  EXPECT_TRUE(assigned.ok() || has_waited) << assigned;
}

// Makes a topic and takes a record through it.
absl::Status RoundTrip(const KafkaOptions& options) {
  auto bus = OpenKafkaBus(options);
  if (!bus.ok()) return bus.status();
  const std::string topic = testing::UniqueName("topic");
  if (absl::Status made = (*bus)->admin().CreateTopic({.topic = topic}, kBrokerLimit); !made.ok()) return made;
  auto producer = *(*bus)->NewProducer({.name = "test"});
  absl::Status sent = producer->Send({.topic = topic, .value = "1"}, nullptr);
  if (sent.ok()) sent = producer->Flush(kBrokerLimit);
  if (!sent.ok()) return sent;
  auto consumer = *(*bus)->NewConsumer({.name = "test"});
  if (absl::Status assigned = consumer->AssignTopics({topic}, {}, kBrokerLimit); !assigned.ok()) return assigned;
  const absl::Duration deadline = MonotonicNow() + kBrokerLimit;
  absl::StatusOr<RecordBatch> batch = consumer->Poll({.timeout = kBrokerLimit});
  while (batch.ok() && batch->empty() && MonotonicNow() < deadline) batch = consumer->Poll({.timeout = kBrokerLimit});
  if (!batch.ok()) return batch.status();
  return batch->size() == 1 ? absl::OkStatus() : absl::InternalError("no record came");
}

// The policies of this process's threads whose names begin with `name`.
std::vector<int> PoliciesOf(std::string_view name) {
  std::vector<int> policies;
  for (const auto& task : std::filesystem::directory_iterator("/proc/self/task")) {
    std::string thread;
    std::getline(std::ifstream(task.path() / "comm"), thread);
    if (thread.starts_with(name)) policies.push_back(sched_getscheduler(std::stoi(task.path().filename())));
  }
  return policies;
}

TEST(KafkaBusTest, AProducersThreadsLeaveTheProcessorToWhoeverGivesThemRecords) {
  const auto bus = *OpenKafkaBus(Plain());
  const auto producer = *bus->NewProducer({.name = "publisher"});
  EXPECT_TRUE(daybook::testing::Eventually([] {
    const std::vector<int> policies = PoliciesOf("rdk:broker");
    return std::find(policies.begin(), policies.end(), SCHED_BATCH) != policies.end();
  }));
}

TEST(KafkaBusTest, ATransactionSaysWhichTopicTakesNoRecordOfThatSize) {
  const auto bus = *OpenKafkaBus(Plain());
  const std::string topic = testing::UniqueName("narrow");
  ASSERT_TRUE(bus->admin().CreateTopic({.topic = topic, .config = {{"max.message.bytes", "1000"}}}, kBrokerLimit).ok());
  const auto producer = *bus->NewTransactionalProducer({.id = testing::UniqueName("writer"), .topics = {topic}});
  ASSERT_TRUE(producer->Init(kBrokerLimit).ok());
  ASSERT_TRUE(producer->Begin().ok());
  const std::string value(2000, 'x');
  ASSERT_TRUE(producer->Send({.topic = topic, .value = value}).ok());
  const absl::Status flushed = producer->Flush(kBrokerLimit);
  EXPECT_EQ(FailureOf(flushed), TransactionFailure::kAbort) << flushed;
  EXPECT_THAT(std::string(flushed.message()), AllOf(HasSubstr(topic), HasSubstr("MSG_SIZE_TOO_LARGE")));
}

// Each record is a batch of its own, so several are in flight. The one at the index of the parameter is too large.
class RefusedRecordTest : public ::testing::TestWithParam<int> {
 protected:
  static constexpr int kRecords = 12;
  static constexpr SizeLimits kSizes = {.batch_bytes_max = 1};

  void SetUp() override {
    const TopicSpec spec = {.topic = topic_, .config = {{"max.message.bytes", "1000"}}};
    ASSERT_EQ(bus_->admin().CreateTopic(spec, kBrokerLimit), absl::OkStatus());
  }
  OutgoingRecord RecordAt(int index) const {
    return {.topic = topic_, .key = "key", .value = std::string_view(large_).substr(0, index == GetParam() ? 2000 : 1)};
  }
  std::int64_t Stored() const {
    const auto reader = *bus_->NewConsumer({.name = "test", .isolation = Isolation::kReadUncommitted});
    return reader->Offsets({topic_, BusPartition(0)}, kBrokerLimit).value().end.value();
  }

  const std::unique_ptr<Bus> bus_ = *OpenKafkaBus(Plain());
  const std::string topic_ = testing::UniqueName("narrow");
  const std::string large_ = std::string(2000, 'x');
};

TEST_P(RefusedRecordTest, AGaplessProducerStoresNothingBehindIt) {
  absl::Status first_error;  // of the producer's thread, until Flush
  const auto producer = *bus_->NewProducer({.name = "test", .topics = {topic_}, .is_gapless = true, .sizes = kSizes});
  const auto note = [&](const absl::StatusOr<Delivery>& delivery) { first_error.Update(delivery.status()); };
  for (int i = 0; i < kRecords; ++i) {
    ASSERT_EQ(producer->WaitForRoom(0, kBrokerLimit), absl::OkStatus());
    if (!producer->Send(RecordAt(i), note).ok()) break;
  }
  ASSERT_EQ(producer->Flush(kBrokerLimit), absl::OkStatus());
  EXPECT_TRUE(absl::IsInvalidArgument(first_error)) << first_error;
  EXPECT_THAT(first_error.ToString(), AllOf(HasSubstr(topic_), HasSubstr("MSG_SIZE_TOO_LARGE")));
  EXPECT_EQ(producer->Send(RecordAt(-1), nullptr), first_error);
  EXPECT_EQ(Stored(), GetParam()) << testing::DataFault("a record has overtaken a refused one");
}

TEST_P(RefusedRecordTest, ATransactionStoresNothingBehindIt) {
  const auto producer = *bus_->NewTransactionalProducer({.id = topic_, .topics = {topic_}, .sizes = kSizes});
  ASSERT_EQ(producer->Init(kBrokerLimit), absl::OkStatus());
  absl::Status status = producer->Begin();
  for (int i = 0; i < kRecords && status.ok(); ++i) {
    do status = producer->Send(RecordAt(i));
    while (absl::IsResourceExhausted(status));
  }
  if (status.ok()) status = producer->Flush(kBrokerLimit);
  EXPECT_EQ(FailureOf(status), TransactionFailure::kAbort) << status;
  EXPECT_THAT(status.ToString(), HasSubstr("MSG_SIZE_TOO_LARGE"));
  EXPECT_EQ(Stored(), GetParam()) << testing::DataFault("a record has overtaken a refused one");
}

INSTANTIATE_TEST_SUITE_P(At, RefusedRecordTest, ::testing::Values(0, 1, 4));

TEST(KafkaSecurityTest, MutualTlsCarriesRecords) {
  const absl::Status status = RoundTrip(OverTls(testing::SharedBroker().tls()));
  EXPECT_TRUE(status.ok()) << status;
}

// What the health of a producer says when the broker has refused it, or it the broker.
std::string WhyItComesToNothing(const KafkaOptions& options) {
  auto bus = OpenKafkaBus(options);
  if (!bus.ok()) return std::string(bus.status().message());
  auto producer = *(*bus)->NewProducer({.name = "test", .topics = {"x"}});
  const absl::Duration deadline = MonotonicNow() + kBrokerLimit;
  while (producer->health().ok() && MonotonicNow() < deadline) {
    EXPECT_TRUE(producer->Flush(absl::Milliseconds(10)).ok());
  }
  EXPECT_EQ(producer->health().code(), absl::StatusCode::kUnavailable);
  return std::string(producer->health().message());
}

TEST(KafkaSecurityTest, AClientWithoutACertificateComesToNothing) {
  testing::Listener listener = testing::SharedBroker().tls();
  listener.certificate_file.clear();
  listener.key_file.clear();
  EXPECT_THAT(WhyItComesToNothing(OverTls(listener)), AllOf(HasSubstr("alert"), HasSubstr("certificate")));
}

TEST(KafkaSecurityTest, AStrangersCertificateComesToNothing) {
  testing::Listener listener = testing::SharedBroker().tls();
  listener.certificate_file = listener.stranger_certificate_file;
  listener.key_file = listener.stranger_key_file;
  EXPECT_THAT(WhyItComesToNothing(OverTls(listener)), AllOf(HasSubstr("alert"), HasSubstr("certificate")));
}

TEST(KafkaSecurityTest, ABrokerOfAnUnknownAuthorityIsNotTrusted) {
  KafkaOptions options = OverTls(testing::SharedBroker().tls());
  options.security.ca_file = testing::SharedBroker().tls().stranger_certificate_file;
  EXPECT_THAT(WhyItComesToNothing(options), HasSubstr("certificate verify failed"));
}

TEST(KafkaSecurityTest, APasswordIsCheckedByTheBroker) {
  const testing::Listener listener = testing::SharedBroker().sasl();
  for (const char* mechanism : {"PLAIN", "SCRAM-SHA-256"}) {
    KafkaOptions options = OverTls(listener);
    options.security.sasl_mechanism = mechanism;
    options.security.sasl_username = listener.username;
    options.security.sasl_password = listener.password;
    const absl::Status status = RoundTrip(options);
    EXPECT_TRUE(status.ok()) << mechanism << ": " << status;
    options.security.sasl_password = "wrong";
    EXPECT_THAT(WhyItComesToNothing(options), HasSubstr("uthentication failed")) << mechanism;
  }
}

TEST(KafkaFiguresTest, TheFiguresShowWhatPassed) {
  absl::Mutex mu;
  std::map<std::string, double> latest;
  KafkaOptions options = Plain();
  options.figures_interval = absl::Milliseconds(100);
  options.figures = [&](std::span<const Figure> figures) {
    absl::MutexLock lock(&mu);
    for (const Figure& figure : figures) {
      std::string name = figure.name;
      for (const auto& label : figure.labels) name += " " + label.second;
      latest[name] = figure.value;
    }
  };
  auto bus = *OpenKafkaBus(options);
  const std::string topic = testing::UniqueName("topic");
  ASSERT_TRUE(bus->admin().CreateTopic({.topic = topic}, kBrokerLimit).ok());
  auto producer = *bus->NewProducer({.name = "writer"});
  for (int i = 0; i < 10; ++i) EXPECT_TRUE(producer->Send({.topic = topic, .value = "12345"}, nullptr).ok());
  EXPECT_TRUE(producer->Flush(kBrokerLimit).ok());
  auto consumer = *bus->NewConsumer({.name = "reader"});
  ASSERT_TRUE(consumer->AssignTopics({topic}, {}).ok());
  const auto is = [&](const std::string& name, double value) {
    absl::MutexLock lock(&mu);
    const auto found = latest.find(name);
    return found != latest.end() && found->second == value;
  };
  // The client may fetch records again before it hands them over, once.
  const auto has_received = [&] {
    absl::MutexLock lock(&mu);
    return latest["bus_received_records_total reader"] >= 10;
  };
  std::size_t records = 0;
  const absl::Duration deadline = MonotonicNow() + kBrokerLimit;
  const auto all = [&] {
    return is("bus_sent_records_total writer", 10) && is("bus_brokers_up writer", 1) && has_received() &&
           is("bus_consumer_lag_records " + topic + " 0 reader", 0);
  };
  while ((records < 10 || !all()) && MonotonicNow() < deadline) {
    const auto polled = consumer->Poll({});
    ASSERT_TRUE(polled.ok()) << polled.status();
    records += polled->size();
  }
  EXPECT_EQ(records, 10);
  EXPECT_TRUE(has_received());
  absl::MutexLock lock(&mu);
  for (const auto& [name, value] : latest) RecordProperty(name, std::to_string(value));
  EXPECT_EQ(latest["bus_sent_records_total writer"], 10);
  EXPECT_EQ(latest["bus_brokers_up writer"], 1);
  EXPECT_TRUE(latest.contains("bus_consumer_lag_records " + topic + " 0 reader"));
}

}  // namespace
}  // namespace daybook::bus
