#include "daybook/bus/internal/admin.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdint>
#include <limits>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "daybook/base/internal/cause.h"
#include "daybook/bus/internal/kept_topic.h"
#include "daybook/bus/memory/internal/memory_bus.h"

namespace daybook::bus {
namespace {

// Somebody else has just created the topic. The controller knows it, and the broker that answers learns it later.
class LateBroker : public Admin {
 public:
  LateBroker(TopicSpec topic, int denials) : topic_(std::move(topic)), denials_(denials) {}

  absl::Status CreateTopic(const TopicSpec& /*spec*/, absl::Duration /*timeout*/) override {
    return absl::AlreadyExistsError("the topic exists");
  }
  absl::StatusOr<TopicSpec> DescribeTopic(std::string_view /*topic*/, absl::Duration /*timeout*/) override {
    if (denials_-- > 0) return absl::NotFoundError("unknown topic");
    return topic_;
  }
  absl::StatusOr<std::vector<std::string>> ListTopics(absl::Duration /*timeout*/) override { return Unexpected(); }
  absl::Status AddPartitions(std::string_view /*topic*/, std::int32_t /*partitions*/,
                             absl::Duration /*timeout*/) override {
    return Unexpected();
  }
  absl::Status DeleteRecords(const TopicPartition& /*partition*/, Offset /*before*/,
                             absl::Duration /*timeout*/) override {
    return Unexpected();
  }
  absl::Status DeleteTopic(std::string_view /*topic*/, absl::Duration /*timeout*/) override { return Unexpected(); }

 private:
  static absl::Status Unexpected() { return absl::UnimplementedError("an unexpected call"); }

  const TopicSpec topic_;
  int denials_;
};

TEST(EnsureTopicsTest, WaitsForABrokerThatDoesNotKnowANewTopicYet) {
  const TopicSpec topic = {.topic = "journal", .partitions = 4};
  LateBroker admin(topic, 3);
  EXPECT_EQ(EnsureTopics(admin, {&topic, 1}, absl::Hours(1)), absl::OkStatus());
}

TEST(EnsureTopicsTest, StillComparesTheTopicAfterWaiting) {
  LateBroker admin({.topic = "journal", .partitions = 2}, 3);
  const TopicSpec wanted = {.topic = "journal", .partitions = 4};
  EXPECT_EQ(EnsureTopics(admin, {&wanted, 1}, absl::Hours(1)),
            absl::FailedPreconditionError("journal has 2 partitions, not 4"));
}

TEST(EnsureTopicsTest, GivesUpIfTheTopicNeverAppears) {
  const TopicSpec topic = {.topic = "journal", .partitions = 4};
  LateBroker admin(topic, std::numeric_limits<int>::max());
  EXPECT_EQ(EnsureTopics(admin, {&topic, 1}, absl::Milliseconds(30)).code(), absl::StatusCode::kUnavailable);
}

// Like Kafka, it checks the right to create a topic before it looks for the topic.
class LockedBroker final : public LateBroker {
 public:
  explicit LockedBroker(const TopicSpec& topic) : LateBroker(topic, 0), name_(topic.topic) {}

  absl::Status CreateTopic(const TopicSpec& /*spec*/, absl::Duration /*timeout*/) override {
    return absl::PermissionDeniedError("no right to create");
  }
  absl::StatusOr<TopicSpec> DescribeTopic(std::string_view topic, absl::Duration timeout) override {
    return topic == name_ ? LateBroker::DescribeTopic(topic, timeout) : absl::NotFoundError("unknown topic");
  }
  absl::StatusOr<std::vector<std::string>> ListTopics(absl::Duration /*timeout*/) override {
    return std::vector{name_};
  }

 private:
  const std::string name_;
};

TEST(EnsureTopicsTest, NeedsNoRightToCreateATopicThatExists) {
  const TopicSpec topic = {.topic = "events", .config = {{"retention.ms", "-1"}}};
  LockedBroker admin(topic);
  EXPECT_EQ(EnsureTopics(admin, {&topic, 1}, absl::Hours(1)), absl::OkStatus());
  EXPECT_EQ(EnsureKeptTopic(admin, "events", absl::Hours(1)), absl::OkStatus());
}

TEST(EnsureTopicsTest, NamesEveryMissingTopicWithItsSettings) {
  LockedBroker admin({.topic = "events"});
  const std::vector<TopicSpec> wanted = {{.topic = "states", .config = {{"cleanup.policy", "compact"}}},
                                         {.topic = "events"},
                                         {.topic = "commands", .partitions = 2, .replication = 0}};
  const absl::Status status = EnsureTopics(admin, wanted, absl::Hours(1));
  EXPECT_TRUE(absl::IsPermissionDenied(status)) << status;
  EXPECT_THAT(status.ToString(),
              ::testing::AllOf(
                  ::testing::HasSubstr("states --partitions 1 --replication-factor 1 --config cleanup.policy=compact"),
                  ::testing::HasSubstr("commands --partitions 2 --replication-factor 3")));
}

TEST(EnsureTopicsTest, ComparesTheValuesInEffectAndAcceptsSaferOnes) {
  const auto compare = [](const std::string& name, const std::string& wanted, const std::string& inherited) {
    LockedBroker admin({.topic = "events", .inherited = {{name, inherited}}});
    const TopicSpec topic = {.topic = "events", .config = {{name, wanted}}};
    return EnsureTopics(admin, {&topic, 1}, absl::Hours(1));
  };
  EXPECT_EQ(compare("cleanup.policy", "compact", "compact"), absl::OkStatus());
  EXPECT_EQ(compare("retention.ms", "-1", "9223372036854775807"), absl::OkStatus());
  EXPECT_EQ(compare("retention.ms", "1000", "-1"), absl::OkStatus());
  EXPECT_EQ(compare("min.insync.replicas", "2", "3"), absl::OkStatus());
  EXPECT_EQ(compare("retention.ms", "-1", "604800000").message(), "events has retention.ms=604800000, not -1");
  EXPECT_EQ(daybook::internal::CauseOf(compare("retention.ms", "-1", "1")), daybook::internal::cause::kShortRetention);
  EXPECT_EQ(daybook::internal::CauseOf(compare("retention.bytes", "-1", "1")), "");
  EXPECT_FALSE(compare("cleanup.policy", "compact", "compact,delete").ok());
  EXPECT_FALSE(compare("max.message.bytes", "1000", "999").ok());
}

TEST(EnsureTopicsTest, AMinimumThatTheBrokersDoNotReportIsNotTooLow) {
  LockedBroker admin({.topic = "journal"});
  const TopicSpec topic = {.topic = "journal", .config = {{"min.insync.replicas", "2"}, {"max.message.bytes", "1000"}}};
  EXPECT_EQ(EnsureTopics(admin, {&topic, 1}, absl::Hours(1)), absl::OkStatus());
}

constexpr char kUnclean[] = "unclean.leader.election.enable";

TEST(EnsureTopicsTest, NewTopicsDisableUncleanLeaderElection) {
  const auto bus = NewMemoryBus();
  const TopicSpec topic = {.topic = "events"};
  ASSERT_EQ(EnsureTopics(bus->admin(), {&topic, 1}, absl::Hours(1)), absl::OkStatus());
  ASSERT_EQ(EnsureKeptTopic(bus->admin(), "events.schemas", absl::Hours(1)), absl::OkStatus());
  for (const char* name : {"events", "events.schemas"}) {
    EXPECT_EQ(bus->admin().DescribeTopic(name, absl::Hours(1))->config[kUnclean], "false");
  }
}

class ManagedBroker final : public LateBroker {
 public:
  using LateBroker::LateBroker;
  absl::Status CreateTopic(const TopicSpec& spec, absl::Duration /*timeout*/) override {
    return spec.config.contains(kUnclean) ? absl::InvalidArgumentError("POLICY_VIOLATION") : absl::OkStatus();
  }
};

TEST(EnsureTopicsTest, ATopicThatCannotBeProtectedIsAcceptedWithAWarning) {
  const TopicSpec topic = {.topic = "events", .inherited = {{kUnclean, "true"}}};
  ManagedBroker admin(topic, 1);
  for (const char* state : {"new", "existing"}) {
    ::testing::internal::CaptureStderr();
    EXPECT_EQ(EnsureTopics(admin, {&topic, 1}, absl::Hours(1)), absl::OkStatus());
    EXPECT_THAT(::testing::internal::GetCapturedStderr(), ::testing::HasSubstr("events --add-config unclean")) << state;
  }
}

std::string LogOfKeeping(Admin& admin, std::string_view topic) {
  ::testing::internal::CaptureStderr();
  EXPECT_EQ(EnsureKeptTopic(admin, topic, absl::Minutes(1)), absl::OkStatus());
  return ::testing::internal::GetCapturedStderr();
}

TEST(EnsureKeptTopicTest, WarnsOnceOfATopicWhoseRecordsExpire) {
  const auto bus = NewMemoryBus();
  for (const std::string setting : {"retention.ms", "retention.bytes"}) {
    TopicSpec topic = {.topic = "limited." + setting, .config = {{"retention.ms", "-1"}}};
    topic.config[setting] = "1000";
    ASSERT_EQ(bus->admin().CreateTopic(topic, absl::Minutes(1)), absl::OkStatus());
    EXPECT_THAT(LogOfKeeping(bus->admin(), topic.topic),
                ::testing::AllOf(::testing::HasSubstr(topic.topic + " has " + setting + "=1000"),
                                 ::testing::HasSubstr("kafka-configs.sh")));
    EXPECT_EQ(LogOfKeeping(bus->admin(), topic.topic), "");
  }
  EXPECT_EQ(LogOfKeeping(bus->admin(), "unlimited"), "");
}

TEST(EnsureKeptTopicTest, AcceptsATopicThatItMayNotDescribe) {
  class SecretiveBroker final : public LateBroker {
   public:
    SecretiveBroker() : LateBroker({}, 0) {}
    absl::StatusOr<TopicSpec> DescribeTopic(std::string_view /*topic*/, absl::Duration /*timeout*/) override {
      return absl::PermissionDeniedError("no right DescribeConfigs");
    }
    absl::StatusOr<std::vector<std::string>> ListTopics(absl::Duration /*timeout*/) override {
      return std::vector<std::string>{"secret"};
    }
  } admin;
  EXPECT_THAT(LogOfKeeping(admin, "secret"), ::testing::HasSubstr("no right DescribeConfigs"));
  EXPECT_EQ(LogOfKeeping(admin, "secret"), "");
}

TEST(EnsureTopicsTest, WarnsOfTooFewReplicas) {
  const auto log_of = [](std::int16_t present, std::int16_t wanted) {
    const auto bus = NewMemoryBus();
    TopicSpec topic = {.topic = "events", .replication = present};
    EXPECT_EQ(bus->admin().CreateTopic(topic, absl::Minutes(1)), absl::OkStatus());
    topic.replication = wanted;
    ::testing::internal::CaptureStderr();
    EXPECT_EQ(EnsureTopics(bus->admin(), {&topic, 1}, absl::Minutes(1)), absl::OkStatus());
    return ::testing::internal::GetCapturedStderr();
  };
  EXPECT_THAT(log_of(1, 0), ::testing::HasSubstr("events has 1 of 3"));
  EXPECT_THAT(log_of(2, 4), ::testing::HasSubstr("kafka-reassign-partitions.sh"));
  EXPECT_EQ(log_of(1, 1), "");
  EXPECT_EQ(log_of(3, 0), "");
}

}  // namespace
}  // namespace daybook::bus
