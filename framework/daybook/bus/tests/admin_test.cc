#include "daybook/bus/admin.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <limits>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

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

}  // namespace
}  // namespace daybook::bus
