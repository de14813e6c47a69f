#include "daybook/topics/internal/publish/recovery.h"

#include <memory>
#include <vector>

#include "daybook/app/engine.h"
#include "daybook/base/status.h"
#include "daybook/bus/internal/command_router.h"
#include "daybook/bus/internal/log_recovery.h"
#include "daybook/runtime/internal/trial_partition.h"
#include "daybook/store/internal/history_file.h"
#include "daybook/topics/internal/publish/consuming.h"
#include "daybook/topics/internal/publish/service_topics.h"

namespace daybook::topics::internal {

absl::StatusOr<RecoveredEvents> RecoverFromTopics(const App& app, const KafkaTopics& topics,
                                                  const app::Settings& settings, bus::Bus& bus) {
  app::EngineOptions options;  // without must_exist, because a log can be recovered into an empty directory
  options.data_dir = settings.data_dir;
  options.outcome_retention = settings.outcome_retention;
  options.accept_schema_changes = settings.accept_schema_changes;
  options.hooks.is_gated = true;  // the gate never opens
  options.hooks.log_only = true;
  DAYBOOK_ASSIGN_OR_RETURN(const auto engine, app.OpenAggregates(options));
  store::EventStore& log = engine->store();

  const ServiceTopics service = ServiceTopicsOf(app, topics);
  runtime::internal::TrialPartition trial(log);
  bus::CommandRouter router;
  std::vector<std::unique_ptr<app::internal::CommandHandler>> command_handlers;
  bus::internal::LogRecoveryOptions recovery;
  for (const app::internal::AggregatePart& aggregate : service.aggregates) {
    command_handlers.emplace_back(aggregate.open(trial))->AddTo(router);
    if (aggregate.tags) recovery.tagged.push_back(*aggregate.tags);
  }
  recovery.routes = service.routes;
  recovery.command_topics = service.command_topics;
  recovery.command_isolation = kCommandTopicIsolation;
  recovery.epoch = engine->partition().options().epoch;
  recovery.trial = &trial;
  recovery.trial_router = &router;
  // The lost run may have acknowledged events that it had not published yet.
  recovery.before_writing = [&] { return store::internal::RequestTimeline(settings.data_dir); };
  const Position after = log.DurableWatermark();
  DAYBOOK_RETURN_IF_ERROR(bus::internal::RecoverLog(recovery, bus, log));
  return RecoveredEvents{after, log.DurableWatermark()};
}

}  // namespace daybook::topics::internal
