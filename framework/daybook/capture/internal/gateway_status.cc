#include "daybook/capture/internal/gateway_status.h"

#include <algorithm>
#include <boost/json.hpp>
#include <string>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "daybook/base/config.h"
#include "daybook/base/strings.h"
#include "daybook/capture/internal/database.h"

namespace daybook::capture {

namespace json = boost::json;
using Counters = cdc::GatewayCounters;
using Phase = LiveGatewayStatus::Phase;

namespace {

struct Field {
  const char* name;
  const char* help;
  std::uint64_t Counters::* field;
};

constexpr Field kFields[] = {
    {"records", "Change records read since the start", &Counters::records},
    {"applied", "Change records applied", &Counters::applied},
    {"skipped_by_offset", "Duplicate records with the same offset", &Counters::skipped_by_offset},
    {"skipped_by_lsn", "Duplicate records with a different offset", &Counters::skipped_by_lsn},
    {"ignored", "Records that are not for the gateway", &Counters::ignored},
    {"transactions", "Source transactions completed", &Counters::transactions},
    {"transactions_timed_out", "Source transactions that were incomplete at the timeout",
     &Counters::transactions_timed_out},
    {"commands", "Commands put into the outbox", &Counters::commands},
    {"suppressed", "Commands that were not sent, because they equal the last one", &Counters::suppressed},
    {"published", "Commands acknowledged", &Counters::published},
    {"observed", "Commands of other gateways that were read back", &Counters::observed},
    {"dead_letters", "Records, aggregates and commands dead-lettered", &Counters::dead_letters},
    {"replayed", "Dead letters resent", &Counters::replayed},
    {"unknown_columns", "Columns that no mapping knows", &Counters::unknown_columns},
    {"outbox", "Commands waiting or in flight", &Counters::outbox},
    {"dirty", "Aggregates that have changed, and have no command yet", &Counters::dirty},
    {"held", "Aggregates whose command a standby has not read back yet", &Counters::held},
    {"open_transactions", "Source transactions whose remaining records the gateway is waiting for",
     &Counters::open_transactions},
    {"incomplete_transactions", "Source transactions whose remaining records are overdue; see /incomplete-transactions",
     &Counters::incomplete_transactions},
    {"parked", "Aggregates that wait for a row", &Counters::parked},
    {"incomplete", "Parked aggregates with an unknown value", &Counters::incomplete},
    {"rows_missing_from_snapshot", "Stored rows that are not in the newest full snapshot",
     &Counters::rows_missing_from_snapshot},
    {"source_restarts", "How often the source's log positions restarted, as after a move to another server",
     &Counters::source_restarts},
    {"setting_problems", "Wrong settings of the connector, or a Debezium that is too old", &Counters::setting_problems},
};

// Asked for at every scrape, of one instance.
Counters CountersOf(const LiveGateway& live, const std::string& instance) {
  for (const LiveGatewayStatus::Instance& one : live.status().instances) {
    if (one.source.instance == instance) return one.counters;
  }
  return {};
}

bool IsOf(const Source& source, const bus::PartitionProgress& progress) {
  return absl::StartsWith(progress.partition.topic, source.prefix + ".") &&
         !absl::EndsWith(progress.partition.topic, ".dlq");
}

// Records of an instance's topics that are there and not applied yet.
std::int64_t InputLag(const LiveGatewayStatus& status, const Source& source) {
  std::int64_t lag = 0;
  for (const bus::PartitionProgress& progress : status.partitions) {
    if (IsOf(source, progress) && progress.end) lag += progress.end->value() - progress.next.value();
  }
  return lag;
}

json::object SnapshotJson(const cdc::SnapshotCheck& check) {
  return {{"stage", std::string(cdc::StageName(check.stage))},
          {"lsn", check.lsn},
          {"rows_missing", check.missing},
          {"rows", json::value_from(check.rows)},
          {"rows_in_doubt", json::value_from(check.rows_in_doubt)},
          {"tables_without_rows", json::value_from(check.tables_without_rows)}};
}

bool ConnectorFailed(const LiveGatewayStatus& status, const Source& source) {
  return std::any_of(status.instances.begin(), status.instances.end(), [&source](const auto& one) {
    return one.source == source && one.connector && !one.connector->running.ok();
  });
}

json::value ConnectorJson(const std::optional<ConnectorReport>& report) {
  if (!report) return nullptr;
  json::object settings;
  for (const cdc::SettingProblem& problem : report->problems) settings[problem.setting] = problem.what;
  return json::object{
      {"name", report->name},
      {"error", report->running.ok() ? json::value(nullptr) : json::value(std::string(report->running.message()))},
      {"settings", std::move(settings)},
      {"left_to_worker", json::value_from(report->left_to_worker)}};
}

}  // namespace

std::vector<std::string> MissingTopics(const LiveGatewayStatus& status, const Source& source) {
  std::vector<std::string> missing = TableTopics(*status.database, source);
  std::erase_if(missing, [&status](const std::string& topic) {
    return std::any_of(status.partitions.begin(), status.partitions.end(),
                       [&topic](const bus::PartitionProgress& progress) { return progress.partition.topic == topic; });
  });
  return missing;
}

std::pair<std::uint64_t, std::uint64_t> ReadOf(const LiveGatewayStatus& status) {
  std::uint64_t read = 0;
  std::uint64_t end = 0;
  for (const LiveGatewayStatus::Instance& one : status.instances) {
    for (const bus::PartitionProgress& progress : status.partitions) {
      if (!IsOf(one.source, progress)) continue;
      read += static_cast<std::uint64_t>(progress.next.value());
      end += static_cast<std::uint64_t>(progress.end.value_or(progress.next).value());
    }
  }
  return {read, end};
}

absl::Status CheckTopics(const LiveGatewayStatus& status) {
  for (const LiveGatewayStatus::Instance& one : status.instances) {
    if (MissingTopics(status, one.source).size() < TableTopics(*status.database, one.source).size()) continue;
    return absl::NotFoundError(absl::StrCat("no topic of ", status.database->Called(one.source.instance), " exists (",
                                            one.source.prefix, ".…). Check the prefix in --", SettingName("sources"),
                                            ", and that the connector runs"));
  }
  return absl::OkStatus();
}

void ExposeCounters(const observe::Labels& labels, const std::function<Counters()>& counters,
                    observe::Metrics& metrics) {
  for (const Field& field : kFields) {
    metrics.AddCallback(std::string("gateway_") + field.name, field.help, labels,
                        [counters, value = field.field] { return static_cast<double>(counters().*value); });
  }
  metrics.AddCallback("gateway_source_lag_seconds", "Time since the commit of the newest change", labels,
                      [counters] { return absl::ToDoubleSeconds(counters().source_lag); });
  metrics.AddCallback("gateway_oldest_parked_seconds", "Age of the oldest parked aggregate", labels,
                      [counters] { return absl::ToDoubleSeconds(counters().oldest_parked); });
}

void ExposeLiveGateway(const LiveGateway& live, const std::vector<Source>& sources, observe::Metrics& metrics) {
  for (const Source& source : sources) {
    const observe::Labels labels = {{live.database().name, source.instance}};
    ExposeCounters(labels, [&live, instance = source.instance] { return CountersOf(live, instance); }, metrics);
    metrics.AddCallback("gateway_connector_failed", "1 if the connector or its task does not run (--kafka_connect)",
                        labels, [&live, source] { return ConnectorFailed(live.status(), source) ? 1.0 : 0.0; });
    metrics.AddCallback("gateway_topics_missing", "Topics of captured tables that do not exist", labels,
                        [&live, source] { return static_cast<double>(MissingTopics(live.status(), source).size()); });
    metrics.AddCallback("gateway_input_lag_records", "Records on the topics that were not applied yet", labels,
                        [&live, source] { return static_cast<double>(InputLag(live.status(), source)); });
  }
  metrics.AddCallback("gateway_active", "1 if this is the active gateway", {},
                      [&live] { return live.status().phase == Phase::kActive ? 1.0 : 0.0; });
  metrics.AddCallback("gateway_stopped", "1 if the gateway has stopped and needs an operator; /readyz?verbose says why",
                      {}, [&live] { return live.status().error.ok() ? 0.0 : 1.0; });
  metrics.AddCallback("gateway_takeovers", "Number of times this process became the active gateway", {},
                      [&live] { return static_cast<double>(live.status().takeovers); });
}

std::function<void(absl::Duration)> PublishedLatency(observe::Metrics& metrics) {
  return [histogram = metrics.GetHistogram("gateway_source_to_published_seconds",
                                           "Time from the commit at the source until the command is on its topic",
                                           observe::Metrics::LatencyBounds())](absl::Duration took) mutable {
    histogram.Observe(absl::ToDoubleSeconds(took));
  };
}

std::string StatusJson(const LiveGatewayStatus& status, const app::DataDirectory& directory) {
  json::array instances;
  for (const LiveGatewayStatus::Instance& one : status.instances) {
    json::object counters;
    for (const Field& field : kFields) counters[field.name] = one.counters.*field.field;
    instances.push_back(json::object{{status.database->name, one.source.instance},
                                     {"topics", one.source.prefix},
                                     {"source_lag_seconds", absl::ToDoubleSeconds(one.counters.source_lag)},
                                     {"input_lag_records", InputLag(status, one.source)},
                                     {"topics_missing", json::value_from(MissingTopics(status, one.source))},
                                     {"snapshot", SnapshotJson(one.snapshot)},
                                     {"connector", ConnectorJson(one.connector)},
                                     {"counters", std::move(counters)}});
  }
  json::array partitions;
  for (const bus::PartitionProgress& progress : status.partitions) {
    json::object one{{"topic", progress.partition.topic},
                     {"partition", progress.partition.partition.value()},
                     {"next", progress.next.value()}};
    one["end"] = progress.end ? json::value(progress.end->value()) : json::value(nullptr);
    partitions.push_back(std::move(one));
  }
  json::object page{{"phase", std::string(PhaseName(status.phase))},
                    {"error", status.error.ok() ? json::value(nullptr) : json::value(status.error.ToString())},
                    {"bus", status.bus.ok() ? json::value(nullptr) : json::value(status.bus.ToString())},
                    {"delivery", status.delivery.ok() ? json::value(nullptr) : json::value(status.delivery.ToString())},
                    {"caught_up", status.caught_up},
                    {"takeovers", status.takeovers},
                    {"transactions", status.transactions},
                    {"instances", std::move(instances)},
                    {"dead_letter_topics", json::value_from(status.dead_letters)},
                    {"partitions", std::move(partitions)}};
  if (!directory.path.empty()) {
    page["data_dir"] = json::object{{"path", ReplaceInvalidUtf8(directory.path)}, {"new", directory.is_new}};
  }
  return json::serialize(page);
}

}  // namespace daybook::capture
