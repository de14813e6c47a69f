#include <algorithm>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "archive/api.h"
#include "archive/index.h"
#include "archive/intake.h"
#include "archive/replay.h"
#include "archive/replayer.h"
#include "archive/subject.h"
#include "daybook/app/app.h"
#include "daybook/auth/oidc.h"
#include "daybook/base/config.h"
#include "daybook/base/status.h"
#include "daybook/erasure/sweep.h"
#include "daybook/projection/states.h"
#include "daybook/subscriptions/serve.h"
#include "daybook/topics/client.h"

DAYBOOK_FLAG(std::vector<std::string>, topics, "Archive", {}, "the topics to archive, separated by commas");
DAYBOOK_FLAG(std::vector<std::string>, forget_positions, "Archive", {},
             "topics to read from their first record again, because they were recreated or have lost unread records");
DAYBOOK_FLAG(std::vector<std::string>, erasing_sources, "Archive", {"/daybook/*"},
             "sources whose events erase their subject if they have erases=true; a trailing * matches any suffix");
DAYBOOK_FLAG(std::vector<std::string>, identify_by_offset, "Archive", {},
             "topics in which equal records are separate events, as for a table without a key; * = all");
DAYBOOK_FLAG(bool, own_dead_letters, "Archive", false,
             "use TOPIC.archive.dlq instead of TOPIC.dlq in an archive that release 0.3 has started; others always do");
DAYBOOK_FLAG(bool, offline, "Archive", false,
             "do not connect to Kafka, so that nothing is archived or replayed; for checking a restored backup");

namespace archive {
namespace {

namespace app = daybook::app;
using daybook::http::Method;

constexpr char kProgram[] = "daybook-archive";

struct Replays : daybook::projection::States<Replay> {
  static constexpr std::string_view kName = "replays.v1";
};

// Declares the routes of replays once the settings are known, because an open archive requires no role.
class ReplayRoutes final : public app::Extension {
 public:
  explicit ReplayRoutes(daybook::App& app) : app_(app) {}

  absl::Status ReadSettings(const app::Settings& settings) override {
    const auto protect = [&](daybook::App& route) {
      if (RequiresRoles(settings.edges)) route.Needs(kReplayRole);
    };
    protect(app_.Command<Replay, v1::StartReplay>(Method::kPut, "/replays/{id}"));
    protect(app_.Command<Replay, v1::CancelReplay>(Method::kPost, "/replays/{id}:cancel"));
    protect(app_.Command<Replay, v1::ResumeReplay>(Method::kPost, "/replays/{id}:resume"));
    app_.View<Replays, v1::ReplayState>("/replays/{id}").Unprotected();
    app_.List<Replays, v1::ReplayState>("/replays").Unprotected();
    return absl::OkStatus();
  }

 private:
  daybook::App& app_;
};

absl::Status CheckAreArchived(const char* setting, const std::vector<std::string>& topics) {
  for (const std::string& topic : topics) {
    if (std::ranges::count(daybook::FlagValue(FLAGS_topics), topic) > 0) continue;
    return absl::InvalidArgumentError(setting + (" names " + topic) + ", which is not in --topics");
  }
  return absl::OkStatus();
}

// Connects the archive to Kafka.
class Topics final : public app::Extension {
 public:
  absl::Status ReadSettings(const app::Settings& settings) override {
    if (settings.verify || settings.print_access || !settings.show_state.empty()) return absl::OkStatus();
    if (settings.partitions != 1) {
      return absl::InvalidArgumentError("--partitions must be 1, because duplicates are detected within one partition");
    }
    if (daybook::FlagValue(FLAGS_offline)) return absl::OkStatus();
    v1::StartReplay filters;
    for (const std::string& source : daybook::FlagValue(FLAGS_erasing_sources)) filters.add_sources(source);
    const absl::StatusOr<Selection> erasing = Selection::Parse(filters);
    if (!erasing.ok()) return daybook::Annotate(erasing.status(), "--erasing_sources");
    intake_ = {kProgram, daybook::FlagValue(FLAGS_topics),           daybook::FlagValue(FLAGS_forget_positions),
               *erasing, daybook::FlagValue(FLAGS_own_dead_letters), daybook::FlagValue(FLAGS_identify_by_offset)};
    DAYBOOK_ASSIGN_OR_RETURN(kafka_, daybook::topics::ReadKafkaSettings(kProgram));
    if (!kafka_.properties.contains("message.max.bytes"))
      kafka_.properties.try_emplace("producer.message.max.bytes", kRecordBytesMax);
    if (intake_.topics.empty() || kafka_.brokers.empty()) {
      return absl::InvalidArgumentError("--topics and --kafka_brokers are required, unless you pass --offline");
    }
    for (const std::string& topic : intake_.topics) {
      if (!IsTopicName(topic) || std::ranges::count(intake_.topics, topic) > 1) {
        return absl::InvalidArgumentError("--topics must name each topic once, without patterns: \"" + topic + "\"");
      }
    }
    DAYBOOK_RETURN_IF_ERROR(CheckAreArchived("--forget_positions", intake_.forget_positions));
    if (intake_.identify_by_offset == std::vector<std::string>{"*"}) intake_.identify_by_offset = intake_.topics;
    return CheckAreArchived("--identify_by_offset", intake_.identify_by_offset);
  }

  absl::Status Start(app::Engine& engine, app::Host& host) override {
    if (!engine.conflict().ok()) return absl::OkStatus();  // /readyz reports it, and no command would be executed
    if (daybook::FlagValue(FLAGS_offline)) {
      host.AddSharedCheck("follows", [] { return absl::UnavailableError("nothing is archived with --offline"); });
      return absl::OkStatus();
    }
    kafka_.figures = [&metrics = host.metrics()](const auto& figures) {
      for (const auto& figure : figures) metrics.GetGauge(figure.name, figure.help, figure.labels).Set(figure.value);
    };
    DAYBOOK_ASSIGN_OR_RETURN(auto opened, daybook::bus::OpenKafkaBus(kafka_));
    daybook::bus::Bus& bus = host.Keep(std::move(opened));
    StartReplayer(engine, bus, host);
    return StartIntake(intake_, engine, bus, host);
  }

 private:
  IntakeOptions intake_;
  daybook::bus::KafkaOptions kafka_;
};

absl::Status RepeatErasure(app::Engine& engine, const daybook::StreamId& stream,
                           const daybook::runtime::CommandOptions& options) {
  if (stream.category() != Subject::kCategory) {
    return absl::FailedPreconditionError("--erasure_register belongs to another service. Give the archive its own");
  }
  v1::Erase erase;
  erase.set_original_time_us(options.source_time->micros());
  return engine.executor<Subject>().ExecuteAndWait(stream.key(), erase, options).status();
}

int Run(int argc, char** argv) {
  daybook::App app({.name = kProgram,
                    .about = "Stores the CloudEvents of Kafka topics, for searches, replays and late subscribers.",
                    .version = ARCHIVE_VERSION,
                    .default_settings = {{"state_cache_mib", "64"}, {"outcome_retention", "24h"}}});
  // A subject's events are large and far apart, and its state is tiny, so frequent snapshots make a restart cheaper.
  app.Add<Subject>({.snapshots = daybook::runtime::SnapshotPolicy::EveryEvents(16)}).Add<Replay>();
  app.Project<Index, Subject, Replay>().Project<Replays, Replay>();

  app.With(std::make_unique<ReplayRoutes>(app));
  app.Authenticate(daybook::auth::Oidc());
  app.With(Api(kProgram)).With(daybook::subscriptions::ServeWith({.present = Present, .is_unprotected = true}));

  // A restored archive reads its topics again, so lost erasures must be repeated before the intake starts.
  app.With(daybook::erasure::SweepAndRepeat(RepeatErasure)).With(std::make_unique<Topics>());
  return app.Main(argc, argv);
}

}  // namespace
}  // namespace archive

int main(int argc, char** argv) { return archive::Run(argc, argv); }
