#include "beneficiary/migration/switch/settings.h"

#include <cstdint>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "daybook/app/admin_protection.h"
#include "daybook/app/ports.h"
#include "daybook/base/config.h"
#include "daybook/base/status.h"

DAYBOOK_FLAG(std::string, data_dir, "Data", "switch-data", "where the modes are stored; see --init");
DAYBOOK_FLAG(bool, init, "Data", false, "prepare an empty data_dir, and exit; needed once, for a new switch");
DAYBOOK_FLAG(bool, wait_for_data, "Data", false,
             "if another process uses data_dir, wait until it exits instead of failing immediately");

DAYBOOK_FLAG(std::string, http_address, "Edges", "127.0.0.1:8070", "listen address for client/beneficiaries");
DAYBOOK_FLAG(
    std::string, admin_address, "Edges", "127.0.0.1:8071",
    "listen address for the admin page, its API, /livez, /readyz, /metrics and /version; never expose it to callers");
DAYBOOK_FLAG(std::vector<std::string>, admin_host_names, "Edges", {},
             "host names that are allowed for admin_address; IP addresses and localhost always work");
DAYBOOK_FLAG(bool, authenticate_clients, "Edges", false,
             "require a token of oidc_issuer at http_address too; otherwise only BOS and Daybook check the clients");
DAYBOOK_FLAG(bool, behind_proxy, "Edges", false,
             "declare that only a proxy that authenticates callers can reach http_address beyond loopback");
DAYBOOK_FLAG(bool, open_access, "Edges", false, "pass on every caller's requests and headers, even beyond loopback");
DAYBOOK_FLAG(std::string, identity_header, "Edges", "X-Caller-Identity",
             "the header (and gRPC metadata) in which the reverse proxy identifies the caller");
DAYBOOK_FLAG(int, http_threads, "Edges", 1, "number of threads that serve http_address");
DAYBOOK_FLAG(absl::Duration, drain_timeout, "Edges", absl::Seconds(15),
             "how long requests in flight may take to finish after SIGTERM");

DAYBOOK_FLAG(std::string, bos_address, "Sides", "127.0.0.1:8000", "address of BOS, HOST:PORT");
DAYBOOK_FLAG(std::string, daybook_address, "Sides", "127.0.0.1:8080", "address of Daybook's REST API, HOST:PORT");
DAYBOOK_FLAG(absl::Duration, bos_timeout, "Sides", absl::Seconds(10), "timeout for a request to BOS");
DAYBOOK_FLAG(absl::Duration, daybook_timeout, "Sides", absl::Seconds(1), "timeout for a request to Daybook");
DAYBOOK_FLAG(int, connections_max, "Sides", 64, "connections to each side for serving requests");
DAYBOOK_FLAG(bool, bos_tls, "Sides", false, "use TLS for connections to BOS");
DAYBOOK_FLAG(bool, daybook_tls, "Sides", false, "use TLS for connections to Daybook");
DAYBOOK_FLAG(std::string, tls_ca_file, "Sides", "",
             "CA certificates for verifying the sides (PEM); empty = the system's");
DAYBOOK_FLAG(std::string, tls_certificate_file, "Sides", "",
             "the client certificate that the switch presents to the sides, with its chain (PEM); empty = none");
DAYBOOK_FLAG(std::string, tls_key_file, "Sides", "", "the certificate's private key (PEM)");
DAYBOOK_FLAG(std::string, initial_mode, "Sides", "bos",
             "bos, shadow, daybook-shadowed or daybook; used until the mode is first changed at runtime");
DAYBOOK_FLAG(std::string, fallback, "Sides", "to-bos",
             "fallback when a side fails or is slow: none, to-bos (from Daybook to BOS) or both");
DAYBOOK_FLAG(int, suspend_after, "Sides", 5,
             "consecutive failures after which a side is suspended, if fallback to the other side is allowed");
DAYBOOK_FLAG(absl::Duration, suspend_for, "Sides", absl::Seconds(1),
             "how long a side stays suspended before it is retried");

DAYBOOK_FLAG(std::string, daybook_write_address, "Writes", "",
             "address of the Daybook service that accepts writes, HOST:PORT; empty = daybook_address");
DAYBOOK_FLAG(absl::Duration, write_timeout, "Writes", absl::Seconds(10), "timeout for a write to either side");
DAYBOOK_FLAG(
    std::vector<std::string>, own_headers, "Writes", {},
    "headers that identify the switch to the sides when it compares clients, such as X-Caller-Identity:switch");

DAYBOOK_FLAG(std::vector<std::string>, gateway_admin, "Health", {},
             "admin addresses of the gateways: the page then shows whether Daybook follows BOS; empty = not checked");
DAYBOOK_FLAG(std::vector<std::string>, command_admin, "Health", {},
             "admin addresses of all command instances, checked like gateway_admin; empty = not checked");
DAYBOOK_FLAG(std::vector<std::string>, query_admin, "Health", {},
             "admin addresses of the query services, checked like gateway_admin; empty = not checked");
DAYBOOK_FLAG(std::vector<std::string>, writer_admin, "Health", {},
             "admin addresses of all instances that execute the writes: the page then shows whether they are "
             "ready and whether BOS refuses their changes; empty = not checked");

DAYBOOK_FLAG(std::vector<std::string>, compare_headers, "Comparison",
             (std::vector<std::string>{"Content-Type", "X-Total-Count", "X-Page", "X-Page-Size"}),
             "the headers that are compared");
DAYBOOK_FLAG(std::vector<std::string>, compare_ignore, "Comparison", {},
             "JSON pointers that are not compared, with * for any one segment, such as /*/aliases");
DAYBOOK_FLAG(absl::Duration, settling_time, "Comparison", absl::Seconds(10),
             "how long a difference may last and still count as lag");
DAYBOOK_FLAG(int, compare_in_flight_max, "Comparison", 256,
             "maximum concurrent comparisons; more are dropped and counted");
DAYBOOK_FLAG(int, compare_settling_max, "Comparison", 64,
             "maximum differences tracked at a time; more are dropped and counted");
DAYBOOK_FLAG(int, compare_connections_max, "Comparison", 16, "connections to each side for comparisons");
DAYBOOK_FLAG(absl::Duration, compare_timeout, "Comparison", absl::Seconds(10),
             "timeout for a shadow request, whose response is only compared");

namespace beneficiary::switching {

using daybook::FlagValue;

namespace {

absl::Status Positive(absl::Duration value, const char* name) {
  if (value > absl::ZeroDuration() && value <= absl::Hours(1)) return absl::OkStatus();
  return absl::InvalidArgumentError(absl::StrCat("--", name, " must be positive and at most 1h"));
}

absl::StatusOr<std::size_t> Count(int value, const char* name, int max) {
  if (value >= 1 && value <= max) return static_cast<std::size_t>(value);
  return absl::InvalidArgumentError(absl::StrCat("--", name, " must be 1 to ", max));
}

absl::StatusOr<Fallback> ReadFallback() {
  const std::string name = FlagValue(FLAGS_fallback);
  if (name == "none") return Fallback::kNone;
  if (name == "to-bos") return Fallback::kToBos;
  if (name == "both") return Fallback::kBoth;
  return absl::InvalidArgumentError(absl::StrCat("--fallback=", name, ": expected none, to-bos or both"));
}

absl::Status ReadComparer(SwitchOptions& options) {
  ComparerOptions& comparer = options.comparer;
  comparer.rules.headers = FlagValue(FLAGS_compare_headers);
  comparer.rules.ignored = FlagValue(FLAGS_compare_ignore);
  for (const std::string& pointer : comparer.rules.ignored) {
    if (pointer.empty() || pointer.front() != '/') {
      return absl::InvalidArgumentError(absl::StrCat("--compare_ignore: \"", pointer, "\" does not begin with /"));
    }
  }
  comparer.settling_time = FlagValue(FLAGS_settling_time);
  if (comparer.settling_time < absl::ZeroDuration() || comparer.settling_time > absl::Hours(1)) {
    return absl::InvalidArgumentError("--settling_time must be 0 to 1h");
  }
  DAYBOOK_ASSIGN_OR_RETURN(comparer.in_flight_max,
                           Count(FlagValue(FLAGS_compare_in_flight_max), "compare_in_flight_max", 100'000));
  DAYBOOK_ASSIGN_OR_RETURN(comparer.settling_max,
                           Count(FlagValue(FLAGS_compare_settling_max), "compare_settling_max", 10'000));
  DAYBOOK_ASSIGN_OR_RETURN(options.compare_connections_max,
                           Count(FlagValue(FLAGS_compare_connections_max), "compare_connections_max", 1'000));
  options.compare_timeout = FlagValue(FLAGS_compare_timeout);
  return Positive(options.compare_timeout, "compare_timeout");
}

absl::Status ReadSides(SwitchOptions& options) {
  options.bos = {FlagValue(FLAGS_bos_address), FlagValue(FLAGS_bos_timeout)};
  options.daybook = {FlagValue(FLAGS_daybook_address), FlagValue(FLAGS_daybook_timeout)};
  DAYBOOK_RETURN_IF_ERROR(Positive(options.bos.timeout, "bos_timeout"));
  DAYBOOK_RETURN_IF_ERROR(Positive(options.daybook.timeout, "daybook_timeout"));
  DAYBOOK_ASSIGN_OR_RETURN(options.bos.connections_max,
                           Count(FlagValue(FLAGS_connections_max), "connections_max", 1'000));
  options.daybook.connections_max = options.bos.connections_max;
  if (FlagValue(FLAGS_tls_certificate_file).empty() != FlagValue(FLAGS_tls_key_file).empty()) {
    return absl::InvalidArgumentError("--tls_certificate_file and --tls_key_file must be set together");
  }
  const daybook::http::ClientTls tls{FlagValue(FLAGS_tls_ca_file), "", FlagValue(FLAGS_tls_certificate_file),
                                     FlagValue(FLAGS_tls_key_file)};
  if (FlagValue(FLAGS_bos_tls)) options.bos.tls = tls;
  if (FlagValue(FLAGS_daybook_tls)) options.daybook.tls = tls;
  DAYBOOK_ASSIGN_OR_RETURN(options.fallback, ReadFallback());
  DAYBOOK_RETURN_IF_ERROR(Count(FlagValue(FLAGS_suspend_after), "suspend_after", 1'000'000).status());
  options.suspend_after = FlagValue(FLAGS_suspend_after);
  options.suspend_for = FlagValue(FLAGS_suspend_for);
  return Positive(options.suspend_for, "suspend_for");
}

absl::Status ReadWrites(SwitchOptions& options) {
  options.daybook_write_address = FlagValue(FLAGS_daybook_write_address);
  options.write_timeout = FlagValue(FLAGS_write_timeout);
  options.identity_header = FlagValue(FLAGS_identity_header);
  for (const std::string& header : FlagValue(FLAGS_own_headers)) {
    const std::size_t colon = header.find(':');
    if (colon == std::string::npos || colon == 0) {
      return absl::InvalidArgumentError(absl::StrCat("--own_headers: \"", header, "\" is not NAME:VALUE"));
    }
    const absl::string_view value = absl::string_view(header).substr(colon + 1);
    options.own_headers.emplace_back(header.substr(0, colon), std::string(absl::StripAsciiWhitespace(value)));
  }
  return Positive(options.write_timeout, "write_timeout");
}

// The sides trust the identity headers that the switch passes on.
absl::Status CheckClientPort(const Settings& settings) {
  daybook::app::EdgeSettings edges;
  edges.http_address = settings.http_address;
  edges.behind_proxy = FlagValue(FLAGS_behind_proxy);
  edges.open_access = FlagValue(FLAGS_open_access);
  if (settings.authenticate_clients) {
    if (edges.open_access)
      return absl::InvalidArgumentError("--open_access contradicts --authenticate_clients. Remove --open_access");
    edges.admission.authentication.emplace();
  }
  return daybook::app::CheckApiPorts(edges, {.how_to_require_tokens = "Set --authenticate_clients and --oidc_issuer"});
}

}  // namespace

absl::StatusOr<Settings> ReadSettings() {
  Settings settings;
  settings.data_dir = FlagValue(FLAGS_data_dir);
  if (settings.data_dir.empty()) return absl::InvalidArgumentError("--data_dir must not be empty");
  settings.init = FlagValue(FLAGS_init);
  settings.wait_for_data = FlagValue(FLAGS_wait_for_data);
  settings.http_address = FlagValue(FLAGS_http_address);
  settings.edges.admin_address = FlagValue(FLAGS_admin_address);
  if (settings.edges.admin_address.empty()) return absl::InvalidArgumentError("--admin_address must not be empty");
  DAYBOOK_RETURN_IF_ERROR(daybook::app::ReadAdminSettings(settings.edges));
  settings.admin_host_names = FlagValue(FLAGS_admin_host_names);
  settings.authenticate_clients = FlagValue(FLAGS_authenticate_clients);
  DAYBOOK_RETURN_IF_ERROR(CheckClientPort(settings));
  settings.http_threads = FlagValue(FLAGS_http_threads);
  DAYBOOK_RETURN_IF_ERROR(Count(settings.http_threads, "http_threads", 64).status());
  settings.drain_timeout = FlagValue(FLAGS_drain_timeout);
  const std::optional<Mode> mode = ParseMode(FlagValue(FLAGS_initial_mode));
  if (!mode) return absl::InvalidArgumentError("--initial_mode must be bos, shadow, daybook-shadowed or daybook");
  settings.initial_mode = *mode;
  settings.processes = {FlagValue(FLAGS_gateway_admin), FlagValue(FLAGS_command_admin), FlagValue(FLAGS_query_admin)};
  settings.writers = FlagValue(FLAGS_writer_admin);
  DAYBOOK_RETURN_IF_ERROR(ReadSides(settings.options));
  DAYBOOK_RETURN_IF_ERROR(ReadWrites(settings.options));
  DAYBOOK_RETURN_IF_ERROR(ReadComparer(settings.options));
  return settings;
}

}  // namespace beneficiary::switching
