#include "daybook/capture/internal/topic_publisher.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "daybook/bus/memory/internal/memory_bus.h"
#include "daybook/capture/tests/parcel_database.h"
#include "daybook/testing/fake_clock.h"
#include "daybook/testing/forwarding_bus.h"

namespace daybook::capture::topic_publisher_test {
namespace {

// It has no topics, and counts the requests to create one.
class RefusingBus final : public testing::ForwardingBus, private bus::Admin {
 public:
  using ForwardingBus::ForwardingBus;
  bus::Admin& admin() override { return *this; }
  int creations() const { return creations_; }

 private:
  static absl::Status Refusal() { return absl::PermissionDeniedError("refused"); }

  absl::Status CreateTopic(const bus::TopicSpec&, absl::Duration) override {
    ++creations_;
    return Refusal();
  }
  absl::StatusOr<std::vector<std::string>> ListTopics(absl::Duration) override { return std::vector<std::string>(); }
  absl::StatusOr<bus::TopicSpec> DescribeTopic(std::string_view, absl::Duration) override { return Refusal(); }
  absl::Status AddPartitions(std::string_view, std::int32_t, absl::Duration) override { return Refusal(); }
  absl::Status DeleteRecords(const bus::TopicPartition&, bus::Offset, absl::Duration) override { return Refusal(); }
  absl::Status DeleteTopic(std::string_view, absl::Duration) override { return Refusal(); }

  int creations_ = 0;
};

TEST(TopicPublisherTest, RemembersForAWhileThatADeadLetterTopicWasRefused) {
  const auto memory = bus::NewMemoryBus();
  RefusingBus refusing(*memory);
  testing::FakeClock clock;
  const auto publisher =
      TopicPublisher::Make(refusing, {.database = &Depot(), .transactional_id = "gateway", .clock = &clock});
  ASSERT_EQ(publisher.status(), absl::OkStatus());
  const auto publish = [&](const std::string& topic) {
    cdc::DeadLetter letter;
    letter.topic = topic;
    absl::Status result;
    EXPECT_EQ((*publisher)->SinkFor("uk").PublishDeadLetter(letter, [&](const absl::Status& done) { result = done; }),
              absl::OkStatus());
    EXPECT_TRUE(absl::IsPermissionDenied(result)) << result;
  };
  for (int i = 0; i < 10; ++i) publish("depot-uk.public.parcel");
  EXPECT_EQ(refusing.creations(), 1);
  publish("depot-uk.public.label");
  EXPECT_EQ(refusing.creations(), 2);
  clock.Advance(absl::Seconds(31));
  for (int i = 0; i < 10; ++i) publish("depot-uk.public.parcel");
  EXPECT_EQ(refusing.creations(), 3);
}

}  // namespace
}  // namespace daybook::capture::topic_publisher_test
