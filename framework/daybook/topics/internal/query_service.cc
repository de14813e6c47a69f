#include "daybook/topics/internal/query_service.h"

#include <algorithm>
#include <cstdint>
#include <functional>
#include <limits>
#include <memory>
#include <string_view>
#include <utility>

#include "daybook/app/first_load.h"
#include "daybook/app/internal/assembly.h"
#include "daybook/app/lag_board.h"
#include "daybook/app/read_model_status.h"
#include "daybook/base/clock.h"
#include "daybook/base/log.h"
#include "daybook/base/status.h"
#include "daybook/bus/dead_letter_topics.h"
#include "daybook/bus/dead_letter_writer.h"
#include "daybook/bus/topic_event_source.h"
#include "daybook/observe/lag_watch.h"
#include "daybook/store/internal/history_file.h"
#include "daybook/topics/command_metrics.h"
#include "daybook/topics/internal/followed_history.h"
#include "daybook/topics/internal/remote_writes.h"

namespace daybook::topics::internal {
namespace {

// The parts that supply the engine with events. They outlive it.
struct TopicInput {
  FollowedHistory history;
  std::unique_ptr<bus::DeadLetterWriter> letters;
  std::unique_ptr<bus::TopicEventSource> source;
  std::unique_ptr<app::FirstLoad> first_load;
};

absl::Status OpenTopics(const QueryServiceOptions& options, bus::Bus& bus, TopicInput& input) {
  DAYBOOK_ASSIGN_OR_RETURN(
      input.letters, bus::DeadLetterWriter::Start({.name = options.program, .topics = options.events_topics}, bus));
  bus::TopicEventSourceOptions source;
  source.topics = options.events_topics;
  source.name = "query";
  source.on_foreign = [&input](const bus::Record& record, const absl::Status& why) {
    input.letters->Write(record, why);
  };
  source.on_timelines = [&input](std::string_view timelines) { return input.history.FromTopics(timelines); };
  input.source = std::make_unique<bus::TopicEventSource>(bus, std::move(source));
  return absl::OkStatus();
}

absl::Status ExposeTopics(const QueryServiceOptions& options, bus::Bus& bus, const TopicInput& input, app::Host& host) {
  observe::Metrics& metrics = host.metrics();
  metrics.AddCallback("topic_repeats", "Duplicate event records dropped since the start", {},
                      [&input] { return static_cast<double>(input.source->repeats()); });
  metrics.AddCallback("topic_dead_letters", "Records that were not events, skipped since the start", {},
                      [&input] { return static_cast<double>(input.source->foreign()); });
  metrics.AddCallback("topic_dead_letters_waiting", "Dead letters that are not on their topic yet", {},
                      [&input] { return static_cast<double>(input.letters->stats().waiting); });
  metrics.AddCallback("topic_dead_letters_given_up",
                      "Dead letters dropped since the start, because too many were waiting", {},
                      [&input] { return static_cast<double>(input.letters->stats().given_up); });
  bus::DeadLetterTopicsOptions letters;
  letters.name = options.program;
  letters.topics = options.events_topics;
  letters.stays_because =
      "the record is still on its topic, and was skipped because it is not an event: discard the dead letter";
  DAYBOOK_ASSIGN_OR_RETURN(auto followed, bus::DeadLetterTopics::Start(std::move(letters), bus));
  host.AddDeadLetters(host.Keep(std::move(followed)));
  return absl::OkStatus();
}

// Backups of read models are pruned only in favour of read models with the same identity.
absl::Status IdentifyDirectory(const app::DataDirectory& directory) {
  const auto recorded = store::internal::ReadHistoryFile(directory.path);
  if (!absl::IsDataLoss(recorded.status())) DAYBOOK_RETURN_IF_ERROR(recorded.status());
  const bool belongs_to_log = recorded.ok() && !recorded->logs.empty();
  if (belongs_to_log || (recorded.ok() && recorded->identity != 0 && !directory.is_new)) return absl::OkStatus();
  return store::internal::WriteHistoryFile(directory.path, {.identity = store::internal::NewLogId()});
}

absl::StatusOr<app::Engine*> OpenQueryEngine(const QueryServiceOptions& options, const App& app, TopicInput& input,
                                             app::LagBoard& lags, app::Host& host) {
  app::EngineOptions opening;
  opening.data_dir = options.data_dir;
  opening.must_exist = options.must_exist;
  opening.on_shown = lags.handler();
  opening.external_events.sources = {input.source.get()};
  opening.external_events.cursor_secret = options.cursor_secret;
  opening.external_events.prepare_directory = [&](const app::DataDirectory& directory) -> absl::Status {
    DAYBOOK_RETURN_IF_ERROR(IdentifyDirectory(directory));
    // Before anything is written: if this start fails, the next one still knows that the data is not complete.
    DAYBOOK_ASSIGN_OR_RETURN(input.first_load,
                             app::FirstLoad::Start(directory, options.upstream_admin, DurablePositionIn));
    return absl::OkStatus();
  };
  DAYBOOK_RETURN_IF_ERROR(ConfigureRemoteWrites(options.writes, options.writes_timeout, input.history, opening, host));
  DAYBOOK_ASSIGN_OR_RETURN(auto opened, app.Open(std::move(opening)));
  app::Engine& engine = host.Keep(std::move(opened));
  input.history.Mirror(&engine.history());
  host.AtStop([&input, &engine] {
    engine.Stop(absl::ZeroDuration());  // the listeners have drained by then
    input.history.Mirror(nullptr);
  });
  return &engine;
}

// Adds the checks whether the read models are complete, and whether they stay up to date. Returns the condition for
// serving requests, before which the API would respond 404 for data that has not arrived. Stale data is still served.
std::function<absl::Status()> AddLoadChecks(app::FirstLoad& first, const projection::ProjectionRunner& models,
                                            const app::LagBoard& lags, app::Host& host) {
  host.health().AddCheck("follows", [&models, &lags, lag = std::make_shared<observe::LagWatch>("events")] {
    return app::CheckFollowing(models, lags, *lag);
  });
  const auto is_complete = [&models, &first] {
    std::uint64_t position = std::numeric_limits<std::uint64_t>::max();
    std::uint64_t end = 0;
    for (const projection::ProjectionStatus& status : models.Status()) {
      if (!status.served) continue;
      position = std::min(position, status.position.value());
      end = std::max(end, status.log_end.value());
    }
    return first.Check(std::min(position, end), end, MonotonicNow());
  };
  host.health().AddCheck("first_load", is_complete);
  return [&models, is_complete] {
    const absl::Status caught_up = models.Readiness();
    return caught_up.ok() ? is_complete() : caught_up;
  };
}

// Only restricted callers get encrypted cursors.
void WarnOfUnsharedCursors(const QueryServiceOptions& options, const App& app) {
  const bool restricts = !options.edges.admission.read_clients_header.empty();
  if (!restricts || !app.parts().DeclaresLists() || !options.cursor_secret.empty()) return;
  Log(LogLevel::kWarning,
      "the encrypted list cursors of restricted callers are valid only in this process: give all query services the "
      "same --cursor_secret_file");
}

}  // namespace

absl::StatusOr<const app::Edges*> StartQueryService(const QueryServiceOptions& options, const App& app, bus::Bus& bus,
                                                    app::Host& host) {
  TopicInput& input = host.Keep(std::make_unique<TopicInput>());
  DAYBOOK_RETURN_IF_ERROR(OpenTopics(options, bus, input));
  app::LagBoard& lags = host.Keep(std::make_unique<app::LagBoard>(host.metrics(), options.captured));
  DAYBOOK_ASSIGN_OR_RETURN(app::Engine* const engine, OpenQueryEngine(options, app, input, lags, host));
  DAYBOOK_RETURN_IF_ERROR(ExposeTopics(options, bus, input, host));
  app::internal::ExposeEngine(*engine, lags, host);
  std::function<absl::Status()> opens_when = AddLoadChecks(*input.first_load, engine->models(), lags, host);
  DAYBOOK_RETURN_IF_ERROR(host.ServeAdmin(options.edges.admin_address));

  app::internal::Routes routes = {app::MakeAdmission(options.edges, std::move(opens_when), host)};
  const bool forwards = !options.writes.address.empty();
  const app::ApiContext context = {engine->models(), forwards ? engine : nullptr, routes.admission, &engine->history()};
  // The extensions come first: they had to serve the declared paths themselves in earlier releases.
  DAYBOOK_RETURN_IF_ERROR(app.ServeExtensions(context, routes.rest, routes.grpc));
  DAYBOOK_RETURN_IF_ERROR(app::internal::AddDeclaredRoutes(
      app.info(), app.parts(), *engine, forwards ? absl::OkStatus() : NotServedHere(), routes, host));
  WarnOfUnsharedCursors(options, app);
  return app::Edges::Serve(options.edges, std::move(routes.rest), std::move(routes.grpc), host);
}

}  // namespace daybook::topics::internal
