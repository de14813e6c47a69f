#include "daybook/topics/internal/topic_copies.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "absl/time/time.h"
#include "daybook/bus/internal/dead_letter.h"
#include "daybook/bus/internal/retention.h"

namespace daybook::topics::internal {
namespace {

constexpr absl::Duration kLifetimeTimeout = absl::Seconds(2);

std::optional<absl::Duration> LongestLifetime(bus::Admin& admin, const std::vector<std::string>& topics) {
  absl::Duration longest;
  for (const std::string& topic : topics) {
    const absl::StatusOr<bus::TopicSpec> present = admin.DescribeTopic(topic, kLifetimeTimeout);
    if (absl::IsNotFound(present.status())) continue;
    const auto lifetime = present.ok() ? bus::internal::RecordLifetime(*present) : std::nullopt;
    if (!lifetime) return std::nullopt;
    longest = std::max(longest, *lifetime);
  }
  return longest;
}

app::internal::DataCopy CopyInDeadLetters(bus::Admin& admin, const std::string& topic) {
  const std::string letters = bus::DeadLetterTopic(topic);
  return CopyOnTopics(
      admin, "dead-letter topic " + letters, {letters},
      "Give --dead_letter_retention a time, and run the kafka-configs.sh command that the service then logs.");
}

}  // namespace

app::internal::DataCopy CopyOnTopics(bus::Admin& admin, std::string place, std::vector<std::string> topics,
                                     std::string remedy) {
  return {.place = std::move(place),
          .lifetime = [&admin, topics = std::move(topics)] { return LongestLifetime(admin, topics); },
          .remedy = std::move(remedy)};
}

void AddCommandTopicCopies(bus::Admin& admin, const std::vector<std::string>& topics, DataCopies& copies) {
  for (const std::string& topic : topics) {
    copies.push_back(CopyOnTopics(admin, "command topic " + topic, {topic},
                                  "Set retention.ms and segment.ms on the topic with kafka-configs.sh."));
    copies.push_back(CopyInDeadLetters(admin, topic));
  }
}

void AddPublishedCopies(bus::Admin& admin, const std::vector<bus::EventRoute>& routes,
                        const std::function<bool(LogPlace)>& has_passed, DataCopies& copies) {
  for (const bus::EventRoute& route : routes) {
    copies.push_back(
        CopyOnTopics(admin, "event topic " + route.events_topic, {route.events_topic},
                     "Give --events_retention a time on the command side, and run the kafka-configs.sh command that "
                     "it then logs, or recreate the topic after the sweep."));
    copies.back().has_passed = has_passed;
    copies.push_back(CopyInDeadLetters(admin, route.events_topic));
    if (route.state_topic.empty()) continue;
    copies.push_back(CopyOnTopics(admin, "state topic " + route.state_topic + " (longer if it is idle)",
                                  {route.state_topic},
                                  "Set max.compaction.lag.ms on the topic with kafka-configs.sh."));
    copies.back().has_passed = has_passed;
  }
}

}  // namespace daybook::topics::internal
