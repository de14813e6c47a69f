#include "daybook/observe/internal/program_settings.h"

#include <optional>

#include "absl/strings/str_cat.h"
#include "daybook/base/config.h"
#include "daybook/base/log.h"
#include "daybook/base/status.h"
#include "daybook/base/url.h"
#include "daybook/observe/program.h"

DAYBOOK_FLAG(std::string, log_level, "Logging", "info",
             "debug, info, warning or error; messages below this level are omitted");
DAYBOOK_FLAG(std::string, trace_endpoint, "Tracing", "",
             "the OpenTelemetry collector that receives traces, by OTLP over HTTP, as in http://127.0.0.1:4318; empty "
             "= no traces");
DAYBOOK_FLAG(double, trace_share, "Tracing", 1,
             "sampling rate for traces that start here: 0.01 = one in a hundred. If a caller sends a traceparent, its "
             "flag decides instead");
DAYBOOK_FLAG(absl::Duration, shutdown_delay, "Edges", absl::ZeroDuration(),
             "how long to keep serving after SIGTERM while /readyz fails, so that load balancers can move the traffic");
DAYBOOK_DECLARE_FLAG(bool, outbound_proxy);

namespace daybook::observe {

namespace {

// Every program accepts --outbound_proxy, even if it makes no calls.
[[gnu::used]] const auto* const kProxyFlag = &FLAGS_outbound_proxy;

constexpr absl::string_view kUsualPath = "/v1/traces";

}  // namespace

absl::StatusOr<TraceSettings> ReadTraceSettings() {
  TraceSettings settings;
  settings.share = FlagValue(FLAGS_trace_share);
  if (!(settings.share >= 0 && settings.share <= 1)) {
    return absl::InvalidArgumentError("--trace_share must be 0 to 1");
  }
  const std::string endpoint = FlagValue(FLAGS_trace_endpoint);
  if (endpoint.empty()) return settings;
  const absl::StatusOr<HttpUrl> url = ParseHttpUrl(endpoint);
  if (!url.ok()) return Annotate(url.status(), "--trace_endpoint must be like http://127.0.0.1:4318");
  settings.is_secured = url->is_https;
  settings.address = url->address();
  settings.path = absl::StrCat(url->path == "/" ? kUsualPath : url->path, url->query);
  return settings;
}

absl::Duration ShutdownDelay() { return FlagValue(FLAGS_shutdown_delay); }

absl::Status ApplyProgramSettings() {
  if (ShutdownDelay() < absl::ZeroDuration() || ShutdownDelay() > absl::Hours(1)) {
    return absl::InvalidArgumentError("--shutdown_delay must be 0s to 1h");
  }
  const std::optional<LogLevel> level = ParseLogLevel(FlagValue(FLAGS_log_level));
  if (!level) return absl::InvalidArgumentError("--log_level must be debug, info, warning or error");
  SetLogLevel(*level);
  return ReadTraceSettings().status();
}

}  // namespace daybook::observe
