#include "daybook/host/internal/tracing.h"

#include <memory>
#include <string>
#include <utility>

#include "absl/status/statusor.h"
#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/time/time.h"
#include "daybook/base/clock.h"
#include "daybook/base/internal/environment.h"
#include "daybook/base/internal/host_name.h"
#include "daybook/base/internal/trace.h"
#include "daybook/base/log.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"
#include "daybook/base/uuid_source.h"
#include "daybook/http/client.h"
#include "daybook/http/internal/send_and_wait.h"
#include "daybook/http/query.h"
#include "daybook/observe/internal/program_settings.h"
#include "daybook/observe/internal/trace_exporter.h"

namespace daybook::app {

namespace {

constexpr absl::Duration kPatience = absl::Seconds(2);  // the process may wait so long when it stops
constexpr absl::Duration kCollectorPauseMax = absl::Minutes(1);

// This process as an OpenTelemetry resource, with what the standard variables add or replace.
observe::TracedProcess ResourceOf(const observe::BuildInfo& program) {
  observe::TracedProcess process{program.name, program.version};
  if (const std::string host = daybook::internal::HostName(); !host.empty()) process.attributes["host.name"] = host;
  process.attributes["service.instance.id"] = UuidSource::System().New(Clock::System().Now()).ToString();
  const std::string given = daybook::internal::EnvironmentVariable("OTEL_RESOURCE_ATTRIBUTES");
  for (const absl::string_view entry : absl::StrSplit(given, ',', absl::SkipWhitespace())) {
    const std::pair<absl::string_view, absl::string_view> parts = absl::StrSplit(entry, absl::MaxSplits('=', 1));
    const std::string name(absl::StripAsciiWhitespace(parts.first));
    const absl::StatusOr<std::string> value = http::PercentDecode(ToStd(absl::StripAsciiWhitespace(parts.second)));
    if (name.empty() || parts.first == entry || !value.ok()) {
      Log(LogLevel::kWarning, "ignored an entry of OTEL_RESOURCE_ATTRIBUTES: expected NAME=VALUE, percent-encoded",
          {{"name", name}});
    } else if (name == "service.name") {
      process.name = *value;
    } else if (name == "service.version") {
      process.version = *value;
    } else {
      process.attributes[name] = *value;
    }
  }
  const std::string name = daybook::internal::EnvironmentVariable("OTEL_SERVICE_NAME");
  if (!name.empty()) process.name = name;
  return process;
}

absl::StatusOr<std::string> Send(http::Client& collector, const std::string& path, std::string message) {
  http::ClientRequest request;
  request.method = http::Method::kPost;
  request.target = path;
  request.headers = {{"Content-Type", "application/json"}};
  request.body = std::move(message);
  DAYBOOK_ASSIGN_OR_RETURN(http::ClientResponse response, http::internal::SendAndWait(collector, std::move(request)));
  const int status = http::ToInt(response.status);
  if (status >= 200 && status <= 299) return std::move(response.body);
  const absl::Status refused = absl::UnavailableError(absl::StrCat("the collector responded with status ", status));
  const auto pause = http::RetryAfter(response, kCollectorPauseMax);
  return pause ? WithRetryAfter(refused, *pause) : refused;
}

}  // namespace

absl::Status ExportTraces(const observe::BuildInfo& program, Host& host) {
  DAYBOOK_ASSIGN_OR_RETURN(const observe::TraceSettings settings, observe::ReadTraceSettings());
  if (settings.address.empty()) return absl::OkStatus();
  http::ClientOptions client;
  client.address = settings.address;
  client.connections_max = 1;
  client.proxy = http::ConfiguredProxyUse();
  client.connect_timeout = kPatience;
  client.request_timeout = kPatience;
  if (settings.is_secured) client.tls.emplace();
  absl::StatusOr<std::unique_ptr<http::Client>> started = http::Client::Start(std::move(client));
  if (!started.ok()) return Annotate(started.status(), "--trace_endpoint");
  http::Client& collector = host.Keep(*std::move(started));
  observe::TraceExporterOptions options;
  options.process = ResourceOf(program);
  options.send = [&collector, path = settings.path](std::string message) {
    return Send(collector, path, std::move(message));
  };
  observe::TraceExporter& exporter = host.Keep(std::make_unique<observe::TraceExporter>(std::move(options)));
  StartTracing({.share = settings.share});
  host.AtStop([&exporter] {
    exporter.Stop();
    StopTracing();
  });
  host.metrics().AddCallback("trace_spans_sent_total", "Spans that the collector has accepted", {},
                             [&exporter] { return static_cast<double>(exporter.sent()); });
  host.metrics().AddCallback("trace_spans_dropped_total",
                             "Spans dropped because the collector was too slow or did not respond", {},
                             [&exporter] { return static_cast<double>(exporter.dropped()); });
  return absl::OkStatus();
}

}  // namespace daybook::app
