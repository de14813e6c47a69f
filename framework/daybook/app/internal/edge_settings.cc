#include "daybook/app/internal/edge_settings.h"

#include "daybook/app/admin_protection.h"
#include "daybook/app/internal/core_count.h"
#include "daybook/base/config.h"
#include "daybook/base/status.h"

DAYBOOK_FLAG(std::string, http_address, "Edges", "127.0.0.1:8080", "listen address of the REST API; empty = disabled");
DAYBOOK_FLAG(std::string, grpc_address, "Edges", "127.0.0.1:9090", "listen address of the gRPC API; empty = disabled");
DAYBOOK_FLAG(std::string, admin_address, "Edges", "127.0.0.1:9091",
             "listen address for /livez, /readyz, /status, /metrics and /version; empty = disabled");
DAYBOOK_FLAG(int, http_threads, "Edges", 1,
             "number of threads that serve http_address; 0 = half of the usable cores, at most 8");
DAYBOOK_FLAG(std::string, identity_header, "Edges", "X-Caller-Identity",
             "the header (and gRPC metadata) in which the reverse proxy identifies the caller");
DAYBOOK_FLAG(std::string, read_clients_header, "Edges", "",
             "the header in which the proxy lists the clients that the caller may read: ids separated by commas, or *; "
             "empty = every caller may read and write every client");
DAYBOOK_FLAG(std::string, write_clients_header, "Edges", "",
             "the header in which the proxy lists the clients that the caller may write; needs read_clients_header");
DAYBOOK_FLAG(std::string, roles_header, "Edges", "",
             "the header in which the proxy lists the caller's roles: names separated by commas, or *");
DAYBOOK_FLAG(bool, open_access, "Edges", false,
             "let every caller do everything, even beyond loopback, and even if the service declares access rules");
DAYBOOK_FLAG(bool, behind_proxy, "Edges", false,
             "declare that only a proxy that authenticates callers can reach REST and gRPC beyond loopback");
DAYBOOK_FLAG(std::vector<std::string>, cors_origins, "Edges", {},
             "the origins whose pages may call the REST API, such as https://app.example.org, separated by commas");
DAYBOOK_FLAG(double, caller_rate, "Edges", 0,
             "average rate limit for each caller, in requests per second; 0 = no limit");
DAYBOOK_FLAG(double, caller_burst, "Edges", 100, "burst size of the rate limit, in requests");
DAYBOOK_FLAG(int, callers_max, "Edges", 10'000,
             "maximum number of callers with their own rate limit; all others share one");
DAYBOOK_FLAG(std::string, tls_certificate_file, "Edges", "",
             "TLS for REST and gRPC: the server's certificate with its chain (PEM); empty = no TLS");
DAYBOOK_FLAG(std::string, tls_key_file, "Edges", "", "the certificate's private key (PEM)");
DAYBOOK_FLAG(std::string, tls_client_ca_file, "Edges", "",
             "CA certificates for verifying callers (PEM); empty = no client certificate is required");
DAYBOOK_FLAG(absl::Duration, drain_timeout, "Edges", absl::Seconds(10),
             "how long requests in flight may take to finish after SIGTERM");

namespace daybook::app {

namespace {

absl::StatusOr<AdmissionOptions> ReadAdmission() {
  AdmissionOptions admission;
  admission.identity_header = FlagValue(FLAGS_identity_header);
  admission.read_clients_header = FlagValue(FLAGS_read_clients_header);
  admission.write_clients_header = FlagValue(FLAGS_write_clients_header);
  admission.roles_header = FlagValue(FLAGS_roles_header);
  admission.requests_per_second_max = FlagValue(FLAGS_caller_rate);
  admission.requests_burst = FlagValue(FLAGS_caller_burst);
  if (FlagValue(FLAGS_callers_max) < 1 || FlagValue(FLAGS_callers_max) > 10'000'000) {
    return absl::InvalidArgumentError("--callers_max must be 1 to 10000000");
  }
  admission.callers_max = static_cast<std::size_t>(FlagValue(FLAGS_callers_max));
  DAYBOOK_RETURN_IF_ERROR(Admission::Check(admission));
  return admission;
}

}  // namespace

absl::StatusOr<EdgeSettings> ReadEdgeSettings() {
  EdgeSettings settings;
  settings.http_address = FlagValue(FLAGS_http_address);
  settings.grpc_address = FlagValue(FLAGS_grpc_address);
  settings.admin_address = FlagValue(FLAGS_admin_address);
  settings.http_threads = FlagValue(FLAGS_http_threads);
  if (settings.http_threads == 0) settings.http_threads = internal::AutomaticHttpThreads();
  const TlsFiles tls = {FlagValue(FLAGS_tls_certificate_file), FlagValue(FLAGS_tls_key_file),
                        FlagValue(FLAGS_tls_client_ca_file)};
  if (!tls.certificate_chain.empty() || !tls.private_key.empty() || !tls.client_authority.empty()) settings.tls = tls;
  if (settings.tls && (tls.certificate_chain.empty() || tls.private_key.empty())) {
    return absl::InvalidArgumentError("TLS needs both --tls_certificate_file and --tls_key_file");
  }
  settings.open_access = FlagValue(FLAGS_open_access);
  settings.behind_proxy = FlagValue(FLAGS_behind_proxy);
  settings.cors_origins = FlagValue(FLAGS_cors_origins);
  DAYBOOK_RETURN_IF_ERROR(ReadAdminSettings(settings));
  settings.drain_timeout = FlagValue(FLAGS_drain_timeout);
  DAYBOOK_ASSIGN_OR_RETURN(settings.admission, ReadAdmission());
  if (settings.http_threads < 1 || settings.http_threads > 64) {
    return absl::InvalidArgumentError("--http_threads must be 1 to 64, or 0 for half of the cores");
  }
  return settings;
}

}  // namespace daybook::app
