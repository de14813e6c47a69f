#include "daybook/topics/command_metrics.h"

#include <cstdint>
#include <map>
#include <memory>
#include <string_view>
#include <utility>

#include "absl/base/thread_annotations.h"
#include "absl/strings/str_cat.h"
#include "absl/synchronization/mutex.h"
#include "daybook/app/partition_metrics.h"
#include "daybook/app/status_json.h"

namespace daybook::topics {

namespace {

// Histograms by topic; there are few.
class ByTopic {
 public:
  ByTopic(observe::Metrics& metrics, std::string name, std::string help)
      : metrics_(metrics), name_(std::move(name)), help_(std::move(help)) {}

  void Observe(std::string_view topic, absl::Duration value) {
    absl::MutexLock lock(&mu_);
    auto found = histograms_.find(topic);
    if (found == histograms_.end()) {
      found = histograms_
                  .emplace(std::string(topic), metrics_.GetHistogram(name_, help_, observe::Metrics::LatencyBounds(),
                                                                     {{"topic", std::string(topic)}}))
                  .first;
    }
    found->second.Observe(absl::ToDoubleSeconds(value));
  }

 private:
  observe::Metrics& metrics_;
  const std::string name_;
  const std::string help_;
  absl::Mutex mu_;
  std::map<std::string, observe::Histogram, std::less<>> histograms_ ABSL_GUARDED_BY(mu_);
};

template <class Figures, class Read>
void Add(observe::Metrics& metrics, std::string_view name, std::string_view help, Read read, Figures figures,
         const observe::Labels& labels = {}) {
  metrics.AddCallback(name, help, labels, [read, figures] { return static_cast<double>(read().*figures); });
}

// The first thing that keeps it from working, as JSON.
std::string ErrorOf(CommandSide& side) {
  for (const absl::Status& status :
       {side.CommandsReadiness(), side.consumer().Readiness(), side.publisher().Readiness(), side.TopicsReadiness()}) {
    if (!status.ok()) return app::ToJson(status);
  }
  return app::ToJson(absl::OkStatus());
}

std::uint64_t EventsBehind(const bus::EventPublisherStats& stats) {
  return stats.durable > stats.published ? stats.durable.value() - stats.published.value() : 0;
}

}  // namespace

std::function<void(const bus::AnsweredCommand&)> CommandLatencies(const std::string& captured,
                                                                  observe::Metrics& metrics) {
  const auto& bounds = observe::Metrics::LatencyBounds();
  return [topic = metrics.GetHistogram("command_topic_to_decided_seconds",
                                       "Time from a command's record on its topic to its durable outcome", bounds),
          source = metrics.GetHistogram(captured + "_to_decided_seconds",
                                        "Time from the commit in the captured database to the durable outcome",
                                        bounds)](const bus::AnsweredCommand& answered) mutable {
    if (answered.duplicate) return;
    topic.Observe(absl::ToDoubleSeconds(answered.since_sent));
    if (answered.since_source.has_value()) source.Observe(absl::ToDoubleSeconds(*answered.since_source));
  };
}

std::function<void(const bus::PublishedRecord&)> PublishLatencies(observe::Metrics& metrics) {
  const auto durable = std::make_shared<ByTopic>(
      metrics, "durable_to_topic_seconds", "Time from reading an event from the log until its topic acknowledges it");
  const auto decided = std::make_shared<ByTopic>(metrics, "decided_to_topic_seconds",
                                                 "Time from the decision on an event until its topic acknowledges it");
  return [durable, decided](const bus::PublishedRecord& published) {
    durable->Observe(published.topic, published.since_read);
    decided->Observe(published.topic, published.since_recorded);
  };
}

void ExposeCommandSide(CommandSide& side, observe::Metrics& metrics) {
  app::ExposePartition(side.partition(), metrics);
  using Consumer = bus::CommandConsumerStats;
  const auto consumer = [&side] { return side.consumer().stats(); };
  Add(metrics, "command_topic_commands", "Commands read since the start", consumer, &Consumer::commands);
  Add(metrics, "command_topic_answered", "Commands with an outcome since the start", consumer, &Consumer::answered);
  Add(metrics, "command_topic_duplicates", "Commands since the start that already had an outcome", consumer,
      &Consumer::duplicates);
  Add(metrics, "command_topic_dead_letters", "Commands dead-lettered since the start", consumer,
      &Consumer::dead_letters);
  Add(metrics, "command_topic_dead_letters_waiting", "Dead letters that are not durable yet", consumer,
      &Consumer::dead_letters_waiting);
  Add(metrics, "command_topic_retries", "Retries since the start", consumer, &Consumer::retries);
  Add(metrics, "command_topic_in_flight", "Commands that were read, and have no outcome yet", consumer,
      &Consumer::in_flight);
  Add(metrics, "command_topic_lag_records", "Commands on the topics that were not read yet", consumer,
      &Consumer::lag_records);

  metrics.AddCallback("command_topic_stopped", "1 if commands are not executed; /readyz?verbose says why", {},
                      [&side] { return side.consumer().Readiness().ok() ? 0.0 : 1.0; });

  using Publisher = bus::EventPublisherStats;
  const auto publisher = [&side] { return side.publisher().stats(); };
  Add(metrics, "publisher_events", "Events published since the start", publisher, &Publisher::events);
  Add(metrics, "publisher_states", "States published since the start", publisher, &Publisher::states);
  Add(metrics, "publisher_restarts", "Number of times publishing restarted from the ends of the topics", publisher,
      &Publisher::restarts);
  Add(metrics, "publisher_in_flight", "Records sent and not yet acknowledged", publisher, &Publisher::in_flight);
  metrics.AddCallback("publisher_stopped", "1 if events are not published; /readyz?verbose says why", {},
                      [&side] { return side.publisher().Readiness().ok() ? 0.0 : 1.0; });
  metrics.AddCallback("publisher_position", "All events up to this position are on their topics", {},
                      [publisher] { return static_cast<double>(publisher().published.value()); });
  metrics.AddCallback("publisher_lag_events", "Durable events that are not on their topic yet", {},
                      [publisher] { return static_cast<double>(EventsBehind(publisher())); });
}

std::string StatusOf(CommandSide& side, const bus::DeadLetterBox& letters, const app::DataDirectory& directory) {
  std::uint64_t dead_letters = 0;
  for (const auto& [topic, count] : letters.Counts()) dead_letters += count;
  const bus::CommandConsumerStats commands = side.consumer().stats();
  const bus::EventPublisherStats events = side.publisher().stats();
  return absl::StrCat(
      "{\"error\":", ErrorOf(side), ",\"data_dir\":", ToJson(directory),
      ",\"stages\":{\"commands\":{\"lag_records\":", commands.lag_records, ",\"in_flight\":", commands.in_flight,
      ",\"dead_letters\":", dead_letters, ",\"dead_letters_waiting\":", commands.dead_letters_waiting,
      "},\"events\":{\"lag_events\":", EventsBehind(events), ",\"durable_position\":", events.durable.value(),
      ",\"published_position\":", events.published.value(), ",\"in_flight\":", events.in_flight, "}}}\n");
}

std::optional<std::uint64_t> DurablePositionIn(const std::string& status) {
  return app::CountIn(status, "/stages/events/durable_position");
}

}  // namespace daybook::topics
