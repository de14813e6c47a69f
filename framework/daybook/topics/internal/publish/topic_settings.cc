#include "daybook/topics/internal/publish/topic_settings.h"

#include <cstddef>
#include <utility>
#include <vector>

#include "daybook/base/config.h"
#include "daybook/base/internal/parse_retention.h"
#include "daybook/base/status.h"
#include "daybook/topics/client.h"
#include "daybook/topics/internal/publish/forget_positions.h"
#include "daybook/topics/internal/publish/recovery.h"

DAYBOOK_FLAG(int, in_flight_max, "Topics", 4096, "maximum commands in flight; the others stay on their topics");
DAYBOOK_FLAG(std::vector<std::string>, upstream_admin, "Topics", {},
             "admin addresses of the gateways, or in a query service of the command side: on its first start, this "
             "process is not ready until one of them is, because data may still be missing; empty = not checked");
DAYBOOK_FLAG(bool, create_topics, "Topics", true, "create the topics that do not exist");
DAYBOOK_FLAG(
    int, replication, "Topics", 0,
    "replication factor of the topics that it creates; 0 = three, or the number of brokers if there are fewer");
DAYBOOK_FLAG(
    std::string, events_retention, "Topics", "",
    "how long the event topics keep their records, and the state topics their replaced states: forever, or a time "
    "such as 21d, with which query services need writes_address; empty = forever, but a service with personal "
    "data must choose");
DAYBOOK_FLAG(std::string, dead_letter_retention, "Topics", "",
             "how long the dead-letter topics keep their records, handled or not, such as 21d, or forever; empty = "
             "forever, but a service with personal data must choose");

DAYBOOK_FLAG(bool, recover_from_topics, "Instead of serving", false,
             "append the events that the event topics have and the log lacks, as after a restore, then exit");

namespace daybook::topics::internal {
namespace {

absl::Status Recover(const TopicSettings& settings, const App& app, const app::Settings& service, std::ostream& out) {
  DAYBOOK_ASSIGN_OR_RETURN(const auto bus, bus::OpenKafkaBus(settings.kafka));
  DAYBOOK_ASSIGN_OR_RETURN(const RecoveredEvents recovered,
                           RecoverFromTopics(app, settings.role.stages.service, service, *bus));
  out << recovered.end.value() - recovered.after.value() << " events recovered; the log ends at position "
      << recovered.end.value() << ". Start the service without --recover_from_topics." << '\n';
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<TopicSettings> ReadTopicSettings(ServiceTopics service) {
  TopicSettings settings;
  settings.recover_from_topics = FlagValue(FLAGS_recover_from_topics);
  DAYBOOK_ASSIGN_OR_RETURN(settings.kafka, ReadKafkaSettings(service.name));
  DAYBOOK_ASSIGN_OR_RETURN(settings.role.writes, ReadWritesSettings());
  settings.role.upstream_admin = FlagValue(FLAGS_upstream_admin);
  TopicStagesOptions& stages = settings.role.stages;
  stages.service = std::move(service);
  stages.forget_positions = ReadForgetPositions();
  stages.creates_topics = FlagValue(FLAGS_create_topics);
  stages.replication = FlagValue(FLAGS_replication);
  if (stages.replication < 0 || stages.replication > 32)
    return absl::InvalidArgumentError("--replication must be 0 to 32");
  TopicRetention& retention = stages.retention;
  DAYBOOK_ASSIGN_OR_RETURN(retention.events,
                           daybook::internal::ParseRetention("events_retention", FlagValue(FLAGS_events_retention)));
  DAYBOOK_ASSIGN_OR_RETURN(
      retention.dead_letters,
      daybook::internal::ParseRetention("dead_letter_retention", FlagValue(FLAGS_dead_letter_retention)));
  const int in_flight_max = FlagValue(FLAGS_in_flight_max);
  if (in_flight_max < 1 || in_flight_max > 1'000'000) {
    return absl::InvalidArgumentError("--in_flight_max must be 1 to 1000000");
  }
  stages.in_flight_max = static_cast<std::size_t>(in_flight_max);
  return settings;
}

std::vector<app::internal::TopicWriter::Retention> UnchosenRetentions(const TopicStagesOptions& stages) {
  std::vector<app::internal::TopicWriter::Retention> unchosen;
  if (stages.publishes && FlagValue(FLAGS_events_retention).empty()) unchosen.push_back({"events_retention"});
  if ((stages.publishes || stages.consumes) && FlagValue(FLAGS_dead_letter_retention).empty())
    unchosen.push_back({"dead_letter_retention"});
  return unchosen;
}

std::optional<absl::Status> RunTopicTask(const TopicSettings& settings, const App& app, const app::Settings& service,
                                         std::ostream& out) {
  if (settings.recover_from_topics) return Recover(settings, app, service, out);
  return std::nullopt;
}

}  // namespace daybook::topics::internal
