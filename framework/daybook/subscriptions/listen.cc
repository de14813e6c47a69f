#include "daybook/subscriptions/listen.h"

#include "absl/strings/str_cat.h"
#include "daybook/app/engine.h"
#include "daybook/app/internal/json/status_json.h"
#include "daybook/app/local_only.h"
#include "daybook/base/clock.h"
#include "daybook/base/status.h"
#include "daybook/engine/internal/engine_core.h"
#include "daybook/engine/internal/peer_channel.h"
#include "daybook/http/query.h"
#include "daybook/subscriptions/internal/filter.h"
#include "daybook/subscriptions/internal/listener.h"

namespace daybook::subscriptions::internal {
namespace {

absl::StatusOr<http::Response> ResumeListener(Listener& listener, const http::Request& request) {
  DAYBOOK_ASSIGN_OR_RETURN(const http::Query query, http::Query::Parse(request.raw_query()));
  std::optional<Timestamp> after;
  if (const std::optional<std::string_view> text = query.Last("after")) {
    DAYBOOK_ASSIGN_OR_RETURN(after, ParseTimestamp(*text));
  } else if (!request.raw_query().empty()) {
    return absl::InvalidArgumentError("The only parameter is after=TIME.");
  }
  if (const absl::Status resumed = listener.Resume(after); !resumed.ok()) return app::ForOperators(resumed);
  return http::Response(http::StatusCode::kOk, http::kJson, "{\"done\":true}\n");
}

absl::StatusOr<http::Response> SkipInListener(Listener& listener, const http::Request& request) {
  DAYBOOK_ASSIGN_OR_RETURN(const http::Query query, http::Query::Parse(request.raw_query()));
  for (const char* const name : {"gap", "type", "removed"}) {
    const std::optional<std::string_view> value = query.Last(name);
    if (!value) continue;
    const absl::Status skipped = listener.Skip(absl::StrCat(name, "=", std::string(*value)));
    if (!skipped.ok()) return app::ForOperators(skipped);
    return http::Response(http::StatusCode::kOk, http::kJson, "{\"done\":true}\n");
  }
  return absl::InvalidArgumentError("Name what to skip. /readyz?verbose gives the request.");
}

class ListenerExtension final : public app::Extension {
 public:
  ListenerExtension(ListenerPart part, ConnectorFactory factory, SettingsCheck check, RoleDeclaration declare)
      : part_(std::move(part)), factory_(std::move(factory)), check_(check), declare_(declare) {}

  void AdjustSettings(const App& /*app*/, app::Settings& settings) override {
    if (declare_ != nullptr) declare_(settings.roles);
  }

  absl::Status ReadSettings(const app::Settings& /*settings*/) override {
    return check_ == nullptr ? absl::OkStatus() : Annotate(check_(part_), absl::StrCat("listener ", part_.name));
  }

  absl::Status Start(app::Engine& engine, app::Host& host) override {
    return Annotate(StartListener(engine, host), absl::StrCat("listener ", part_.name));
  }

 private:
  absl::Status StartListener(app::Engine& engine, app::Host& host) const {
    if (!IsSubscriberName(part_.name)) return absl::InvalidArgumentError(absl::StrCat("kName must have ", kNameRule));
    DAYBOOK_ASSIGN_OR_RETURN(Connector connector, factory_(part_, host));
    const std::string note = absl::StrCat("listener_", part_.name);
    runtime::internal::LeaderWork work = {runtime::internal::LeaderWork::kListenerPrefix + part_.name};
    if (!connector) {
      app::internal::WatchUntilStop(std::move(work), engine, host);
      host.health().AddNote(note, [] { return "turned off by --listen"; });
      return absl::OkStatus();
    }
    if (app::internal::EngineCore::Of(engine).has_external_events())
      return absl::FailedPreconditionError("it needs the log. Run it in the command service");
    Listener& listener = host.Keep(std::make_unique<Listener>(part_, std::move(connector), engine, host.metrics()));
    host.pages().Add(
        http::Method::kPost, absl::StrCat("/listeners/", part_.name, ":resume"),
        app::AdminAction(http::Answering([&listener](const http::Request& r) { return ResumeListener(listener, r); })));
    host.pages().Add(
        http::Method::kPost, absl::StrCat("/listeners/", part_.name, ":skip"),
        app::AdminAction(http::Answering([&listener](const http::Request& r) { return SkipInListener(listener, r); })));
    DAYBOOK_RETURN_IF_ERROR(Annotate(host.pages().status(), "each listener needs its own kName"));
    host.AddDeadLetters(listener.letters());
    host.health().AddNote(note, [&listener] { return listener.problem(); });
    host.AtStop([&listener] { listener.Stop(); });
    listener.Start();
    work.progress = [&listener](PartitionId partition) { return listener.Progress(partition); };
    work.probe = [&listener] { return listener.Probe(); };
    app::internal::WatchUntilStop(std::move(work), engine, host);
    return absl::OkStatus();
  }

  const ListenerPart part_;
  const ConnectorFactory factory_;
  const SettingsCheck check_;
  const RoleDeclaration declare_;
};

}  // namespace

std::unique_ptr<app::Extension> MakeListenerExtension(ListenerPart listener, ConnectorFactory factory,
                                                      SettingsCheck check, RoleDeclaration declare) {
  return std::make_unique<ListenerExtension>(std::move(listener), std::move(factory), check, declare);
}

std::unique_ptr<app::Extension> ListenTo(ListenerPart listener, Source source) {
  return MakeListenerExtension(std::move(listener), [source = std::move(source)](const ListenerPart& part, app::Host&) {
    return SubscriptionConnector(part, source);
  });
}

}  // namespace daybook::subscriptions::internal
