#include "daybook/topics/internal/publish/stage_status.h"

#include <boost/json/value.hpp>
#include <cstdint>
#include <string_view>

#include "daybook/app/internal/json/status_json.h"

namespace daybook::topics::internal {
namespace {

template <class Field, class Read>
void AddStat(observe::Metrics& metrics, std::string_view name, std::string_view help, Read read, Field field) {
  metrics.AddCallback(name, help, {}, [read, field] { return static_cast<double>(read().*field); });
}

std::uint64_t EventsBehind(const bus::EventPublisherStats& stats) {
  return stats.durable > stats.published ? stats.durable.value() - stats.published.value() : 0;
}

void AddConsumerMetrics(const bus::CommandConsumer& stage, observe::Metrics& metrics) {
  using Consumer = bus::CommandConsumerStats;
  const auto consumer = [&stage] { return stage.stats(); };
  AddStat(metrics, "command_topic_commands", "Commands read since the start", consumer, &Consumer::commands);
  AddStat(metrics, "command_topic_answered", "Commands with an outcome since the start", consumer, &Consumer::answered);
  AddStat(metrics, "command_topic_duplicates", "Commands since the start that already had an outcome", consumer,
          &Consumer::duplicates);
  AddStat(metrics, "command_topic_dead_letters", "Commands dead-lettered since the start", consumer,
          &Consumer::dead_letters);
  AddStat(metrics, "command_topic_dead_letters_waiting", "Dead letters that are not durable yet", consumer,
          &Consumer::dead_letters_waiting);
  AddStat(metrics, "command_topic_retries", "Retries since the start", consumer, &Consumer::retries);
  AddStat(metrics, "command_topic_in_flight", "Commands that were read, and have no outcome yet", consumer,
          &Consumer::in_flight);
  AddStat(metrics, "command_topic_lag_records", "Commands on the topics that were not read yet", consumer,
          &Consumer::lag_records);

  metrics.AddCallback("command_topic_stopped", "1 if commands are not executed; /readyz?verbose says why", {},
                      [&stage] { return stage.Readiness().ok() ? 0.0 : 1.0; });
}

void AddPublisherMetrics(const Publishing& stage, observe::Metrics& metrics) {
  using Publisher = bus::EventPublisherStats;
  const auto publisher = [&stage] { return stage.stats(); };
  AddStat(metrics, "publisher_events", "Events published since the start", publisher, &Publisher::events);
  AddStat(metrics, "publisher_states", "States published since the start", publisher, &Publisher::states);
  AddStat(metrics, "publisher_restarts", "Number of times publishing restarted from the ends of the topics", publisher,
          &Publisher::restarts);
  AddStat(metrics, "publisher_in_flight", "Records sent and not yet acknowledged", publisher, &Publisher::in_flight);
  metrics.AddCallback("publisher_stopped", "1 if events are not published; /readyz?verbose says why", {},
                      [&stage] { return stage.Readiness().ok() ? 0.0 : 1.0; });
  metrics.AddCallback("publisher_position", "All events up to this position are on their topics", {},
                      [publisher] { return static_cast<double>(publisher().published.value()); });
  metrics.AddCallback("publisher_lag_events", "Durable events that are not on their topic yet", {},
                      [publisher] { return static_cast<double>(EventsBehind(publisher())); });
}

}  // namespace

void AddStageMetrics(const TopicStages& stages, observe::Metrics& metrics) {
  if (stages.consuming() != nullptr) AddConsumerMetrics(stages.consuming()->consumer(), metrics);
  if (stages.publishing() != nullptr) AddPublisherMetrics(*stages.publishing(), metrics);
}

void AddStageStatus(const TopicStages& stages, const bus::DeadLetterBox* letters,
                    app::internal::StatusRegistry& status) {
  status.AddSerialized("error", [&stages] { return app::ToJson(stages.Readiness()); });
  if (const Consuming* const consuming = stages.consuming()) {
    status.Add("stages.commands", [consuming, letters] {
      std::uint64_t dead_letters = 0;
      for (const auto& [topic, count] : letters->Counts()) dead_letters += count;
      const bus::CommandConsumerStats stats = consuming->consumer().stats();
      return boost::json::object{{"lag_records", stats.lag_records},
                                 {"in_flight", stats.in_flight},
                                 {"dead_letters", dead_letters},
                                 {"dead_letters_waiting", stats.dead_letters_waiting}};
    });
  }
  if (const Publishing* const publishing = stages.publishing()) {
    status.Add("stages.events", [publishing] {
      const bus::EventPublisherStats stats = publishing->stats();
      return boost::json::object{{"lag_events", EventsBehind(stats)},
                                 {"durable_position", stats.durable.value()},
                                 {"published_position", stats.published.value()},
                                 {"in_flight", stats.in_flight}};
    });
  }
}

std::optional<std::uint64_t> DurablePositionIn(const std::string& status) {
  return app::CountIn(status, "/stages/events/durable_position");
}

}  // namespace daybook::topics::internal
