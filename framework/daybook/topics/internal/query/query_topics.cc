#include "daybook/topics/internal/query/query_topics.h"

#include <cstdint>
#include <list>
#include <memory>
#include <optional>
#include <string_view>
#include <utility>

#include "daybook/app/internal/host_access.h"
#include "daybook/base/status.h"
#include "daybook/bus/internal/dead_letter_sender.h"
#include "daybook/bus/internal/dead_letter_topics.h"
#include "daybook/bus/internal/topic_event_source.h"
#include "daybook/topics/internal/query/refilled_events.h"
#include "daybook/topics/internal/topic_copies.h"

namespace daybook::topics::internal {
namespace {

struct TopicInput {
  double Sum(std::uint64_t (bus::TopicEventSource::*count)() const) const {
    std::uint64_t sum = 0;
    for (const bus::TopicEventSource& source : sources) sum += (source.*count)();
    return static_cast<double>(sum);
  }

  std::optional<bus::internal::DeadLetterSender> letters;
  std::list<bus::TopicEventSource> sources;
};

absl::Status ExposeTopics(const QueryRoleOptions& options, bus::Bus& bus, const TopicInput& input, app::Host& host) {
  observe::Metrics& metrics = host.metrics();
  metrics.AddCallback("topic_repeats", "Duplicate event records dropped since the start", {},
                      [&input] { return input.Sum(&bus::TopicEventSource::repeats); });
  metrics.AddCallback("topic_dead_letters", "Records that were not events, skipped since the start", {},
                      [&input] { return input.Sum(&bus::TopicEventSource::foreign); });
  metrics.AddCallback("topic_dead_letters_waiting", "Dead letters that are not on their topic yet", {},
                      [&input] { return static_cast<double>(input.letters->state().waiting); });
  metrics.AddCallback("topic_dead_letters_given_up",
                      "Dead letters dropped since the start, because too many were waiting", {},
                      [&input] { return static_cast<double>(input.letters->state().given_up); });
  bus::DeadLetterTopicsOptions letters;
  letters.name = options.program;
  letters.topics = options.events_topics;
  letters.stays_because =
      "the record is still on its topic, and was skipped because it is not an event: discard the dead letter";
  DAYBOOK_ASSIGN_OR_RETURN(auto followed, bus::DeadLetterTopics::Start(std::move(letters), bus));
  host.AddDeadLetters(host.Keep(std::move(followed)));
  for (const std::string& topic : options.events_topics) {
    AddPublishedCopies(bus.admin(), {{.events_topic = topic}}, nullptr, app::internal::HostAccess(host).copies());
  }
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<std::vector<projection::EventSource*>> OpenTopicSources(const QueryRoleOptions& options,
                                                                       std::size_t partitions, bus::Bus& bus,
                                                                       FollowedHistory& history,
                                                                       CommandServiceWatch* watch, app::Host& host) {
  TopicInput& input = host.Keep(std::make_unique<TopicInput>());
  input.letters.emplace(bus::internal::DeadLetterSender::Options{options.program, options.events_topics}, bus);
  std::vector<projection::EventSource*> sources;
  for (std::uint32_t i = 0; i < partitions; ++i) {
    bus::TopicEventSourceOptions source;
    source.topics = options.events_topics;
    source.partition = PartitionId(i);
    source.partitions = static_cast<std::uint32_t>(partitions);
    source.name = "query";
    source.on_foreign = [&input](const bus::Record& record, const absl::Status& why) {
      input.letters->SendOnce(record, why);
    };
    source.on_timelines = [&history, i](std::string_view timelines) {
      return history.FromTopics(PartitionId(i), timelines);
    };
    if (watch != nullptr) {
      source.on_read = [watch, i](Position position, const Uuid& id) {
        watch->NoteHeld(PartitionId(i), {{.position = position}, id});
      };
    }
    sources.push_back(&input.sources.emplace_back(bus, std::move(source)));
    if (watch == nullptr) continue;
    sources.back() =
        &host.Keep(NewRefilledEventSource(*sources.back(), bus, options.events_topics, PartitionId(i), *watch));
  }
  DAYBOOK_RETURN_IF_ERROR(ExposeTopics(options, bus, input, host));
  return sources;
}

}  // namespace daybook::topics::internal
