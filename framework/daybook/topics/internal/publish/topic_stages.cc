#include "daybook/topics/internal/publish/topic_stages.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "daybook/base/internal/backoff.h"
#include "daybook/base/internal/cause.h"
#include "daybook/base/internal/wait.h"
#include "daybook/base/log.h"
#include "daybook/base/status.h"
#include "daybook/bus/internal/dead_letter.h"
#include "daybook/bus/internal/new_topic.h"
#include "daybook/bus/internal/retention.h"
#include "daybook/bus/internal/topic_setup.h"
#include "daybook/engine/internal/command_gate.h"
#include "daybook/engine/internal/engine_core.h"

namespace daybook::topics::internal {
namespace {

constexpr absl::Duration kCreateTopicsTimeout = absl::Seconds(5);
constexpr absl::Duration kCreateTopicsRetryMin = absl::Milliseconds(500);
constexpr absl::Duration kCreateTopicsRetryMax = absl::Seconds(3);

// A dead letter that its topic refuses is stored without its content, so those topics may have any limit.
absl::Status CheckTopicLimits(bus::Admin& admin, const std::vector<bus::TopicSpec>& specs) {
  std::vector<std::string> problems;
  for (const bus::TopicSpec& spec : specs) {
    if (spec.topic.ends_with(bus::DeadLetterTopic(""))) continue;
    DAYBOOK_ASSIGN_OR_RETURN(const bus::TopicSpec present,
                             bus::DescribeNewTopic(admin, spec.topic, kCreateTopicsTimeout));
    if (const absl::Status fits = bus::internal::CheckRecordsFit(present); !fits.ok())
      problems.emplace_back(fits.message());
  }
  return problems.empty() ? absl::OkStatus() : absl::FailedPreconditionError(absl::StrJoin(problems, "; "));
}

// An existing topic may keep its records for longer than `specs` say. It is not changed, because instances that do not
// have the retention yet would stop publishing.
absl::Status EnsureServiceTopics(bus::Admin& admin, const std::vector<bus::TopicSpec>& specs) {
  std::vector<bus::TopicSpec> required = specs;
  std::vector<bus::TopicSpec> expiring;
  for (std::size_t i = 0; i < specs.size(); ++i) {
    auto& config = required[i].config;
    if (config.erase("segment.ms") + config.erase("max.compaction.lag.ms") > 0) expiring.push_back(specs[i]);
  }
  if (!expiring.empty()) {
    DAYBOOK_RETURN_IF_ERROR(bus::internal::CreateMissingTopics(admin, specs, kCreateTopicsTimeout));
  }
  const absl::Status ensured = bus::EnsureTopics(admin, required, kCreateTopicsTimeout);
  if (absl::IsFailedPrecondition(ensured) &&
      daybook::internal::CauseOf(ensured) == daybook::internal::cause::kShortRetention) {
    return absl::FailedPreconditionError(
        absl::StrCat(ensured.message(), ". If that is intended, set --events_retention or --dead_letter_retention"));
  }
  DAYBOOK_RETURN_IF_ERROR(ensured);
  DAYBOOK_RETURN_IF_ERROR(CheckTopicLimits(admin, specs));
  for (const bus::TopicSpec& spec : expiring) {
    DAYBOOK_ASSIGN_OR_RETURN(const bus::TopicSpec present, admin.DescribeTopic(spec.topic, kCreateTopicsTimeout));
    const absl::Status expires = bus::internal::CheckRecordsExpire(present, spec.config);
    if (expires.ok()) continue;
    Log(LogLevel::kWarning, "a retention is not applied yet", {{"advice", std::string(expires.message())}});
  }
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<std::unique_ptr<TopicStages>> TopicStages::Start(const TopicStagesOptions& options, bus::Bus& bus,
                                                                app::Engine& engine) {
  std::unique_ptr<TopicStages> stages(new TopicStages(engine));
  std::vector<bus::TopicSpec> specs;
  if (options.consumes) {
    DAYBOOK_RETURN_IF_ERROR(stages->StartConsuming(options, bus));
    specs = ConsumedTopics(options.service.command_topics, options.replication, options.retention);
  }
  if (options.publishes) {
    DAYBOOK_RETURN_IF_ERROR(stages->StartPublishing(options, bus));
    stages->PublishSchemas(options, bus);
    const auto published =
        PublishedTopics(options.service.routes, engine.partitions().size(), options.replication, options.retention);
    specs.insert(specs.end(), published.begin(), published.end());
  }
  if (options.creates_topics) {
    const absl::MutexLock lock(&stages->mu_);
    stages->topics_ = absl::UnavailableError("the topics are being checked");
    stages->topic_creator_ =
        daybook::internal::StartThread("topic-creator", [raw = stages.get(), &bus, specs](const std::stop_token& stop) {
          raw->CreateTopics(bus.admin(), specs, stop);
        });
  }
  return stages;
}

TopicStages::~TopicStages() { StopConsuming(absl::ZeroDuration()); }

absl::Status TopicStages::StartPublishing(const TopicStagesOptions& options, bus::Bus& bus) {
  if (engine_.is_shared() && options.journal.empty()) {
    return absl::InvalidArgumentError("a shared log can be published only with --cluster, which fences its publishers");
  }
  const ServiceTopics& service = options.service;
  PublishingOptions publishing;
  publishing.name = service.name;
  publishing.routes = service.routes;
  publishing.aggregates = service.aggregates;
  if (engine_.is_shared()) {
    publishing.journal = options.journal;
    publishing.on_compared = options.on_conflict;
  }
  publishing.topics_expire = options.retention.events != absl::InfiniteDuration();
  publishing.on_published = options.on_published;
  publishing.engine = &engine_;
  if (auto* const gate = app::internal::EngineCore::Of(engine_).gate()) {
    publishing.on_compared = [gate](const absl::Status& result) { gate->OnCompared(result); };
  }
  DAYBOOK_ASSIGN_OR_RETURN(publishing_, Publishing::Start(std::move(publishing), bus, engine_.partitions()));
  return absl::OkStatus();
}

void TopicStages::PublishSchemas(const TopicStagesOptions& options, bus::Bus& bus) {
  std::vector<std::string> topics;
  for (const bus::EventRoute& route : options.service.routes) topics.push_back(route.events_topic);
  // No query service can read topics with public events, and the stored events are private.
  if (topics.empty() || !CheckTopicsHaveStoredEvents(options.service.aggregates).ok()) return;
  using IfMissing = SchemaPublisher::IfMissing;
  schemas_ = std::make_unique<SchemaPublisher>(
      bus, SchemasTopicOf(topics),
      app::internal::SchemaHistoryOf(app::internal::EngineCore::Of(engine_).aggregates(), engine_.directory().path),
      options.creates_topics ? IfMissing::kCreate : IfMissing::kWait);
}

absl::Status TopicStages::StartConsuming(const TopicStagesOptions& options, bus::Bus& bus) {
  bus::CommandConsumerOptions consuming;
  consuming.name = options.service.name;
  consuming.topics = options.service.command_topics;
  if (options.service.decode) consuming.decode = options.service.decode;
  if (const auto* const gate = app::internal::EngineCore::Of(engine_).gate())
    consuming.may_read = [gate] { return gate->MayReadTopics(); };
  consuming.log_is_shared = engine_.is_shared();
  consuming.in_flight_max = options.in_flight_max;
  consuming.forget_positions = options.forget_positions;
  consuming.on_answered = options.on_answered;
  DAYBOOK_ASSIGN_OR_RETURN(consuming_,
                           Consuming::Start(std::move(consuming), bus, engine_.partition(), engine_.router()));
  return absl::OkStatus();
}

void TopicStages::CreateTopics(bus::Admin& admin, const std::vector<bus::TopicSpec>& specs,
                               const std::stop_token& stop) {
  daybook::internal::Backoff backoff(kCreateTopicsRetryMin, kCreateTopicsRetryMax);
  do {
    const absl::Status result = EnsureServiceTopics(admin, specs);
    const absl::MutexLock lock(&mu_);
    if (stop.stop_requested()) return;
    if (result != topics_) {
      const bool is_expected = result.ok() || absl::IsUnavailable(result);
      Log(is_expected ? LogLevel::kInfo : LogLevel::kWarning, "topics", {{"status", result.ToString()}});
    }
    topics_ = result;
    if (result.ok()) return;
  } while (!daybook::internal::WaitForStop(stop, backoff.Next()));
}

void TopicStages::StopConsuming(absl::Duration grace) {
  topic_creator_.request_stop();
  if (consuming_ != nullptr) consuming_->Stop(grace);
}

void TopicStages::StopPublishing(absl::Duration grace) {
  if (publishing_ != nullptr) publishing_->Stop(grace);
}

absl::Status TopicStages::TopicsReadiness() const {
  const absl::MutexLock lock(&mu_);
  return topics_;
}

absl::Status TopicStages::Readiness() const {
  DAYBOOK_RETURN_IF_ERROR(engine_.CommandsReadiness());
  if (consuming_ != nullptr) DAYBOOK_RETURN_IF_ERROR(consuming_->consumer().Readiness());
  if (publishing_ != nullptr) DAYBOOK_RETURN_IF_ERROR(publishing_->Readiness());
  return TopicsReadiness();
}

}  // namespace daybook::topics::internal
