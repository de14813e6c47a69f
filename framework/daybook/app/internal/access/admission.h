#ifndef DAYBOOK_APP_INTERNAL_ACCESS_ADMISSION_H_
#define DAYBOOK_APP_INTERNAL_ACCESS_ADMISSION_H_

#include <atomic>
#include <cstddef>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "daybook/app/caller.h"
#include "daybook/base/clock.h"
#include "daybook/base/internal/rate_limiter.h"

namespace daybook::app {

class Host;
struct EdgeSettings;

// Returns all values of a request's header, or of its gRPC metadata. Names are case-insensitive.
using HeaderValues = absl::FunctionRef<std::vector<std::string_view>(std::string_view header)>;

// How a service identifies callers without a proxy. Pass it to App::Authenticate. Thread safety: a value type.
struct Authentication {
  // Returns the request's caller, or kUnauthenticated with a message for it. It runs on the request threads,
  // concurrently and possibly twice for one request, and must not block.
  std::function<absl::StatusOr<Caller>(HeaderValues)> identify = {};
  std::string challenge = "Bearer";                                      // the scheme in WWW-Authenticate
  std::string security_scheme = R"({"type":"http","scheme":"bearer"})";  // for /openapi.json
  // Called after the settings have been read. If it returns false, the proxy's headers apply. Empty = always.
  std::function<bool()> is_enabled = {};
  // Called once for each start, before the stores are opened. It may replace the members of
  // `edges.admission.authentication`, and hand background work to the host. May be empty.
  std::function<absl::Status(EdgeSettings& edges, Host& host)> start = {};
  // Like `identify`, for requests to the admin address without an Authorization header. If it is set, the console
  // sends unknown operators to the admin page /console/login.
  std::function<absl::StatusOr<Caller>(HeaderValues)> identify_session = {};
  bool grants_all_clients = false;  // every caller gets them, so App::OwnedBy is refused
  bool assumes_tenants = false;     // by default, and not by a choice, so a service without owners is refused
  // For --print_access: says where callers' rights come from, as pairs of a label and a text. May be empty.
  std::function<absl::StatusOr<std::vector<std::pair<std::string, std::string>>>(const EdgeSettings&)> describe = {};
};

struct AdmissionOptions {
  // The header with the caller's identity. The proxy must set it, and remove any value that the caller has sent.
  // The identity scopes idempotency keys, and is stored as the actor of events.
  std::string identity_header = "X-Caller-Identity";
  // The headers that list the clients which the caller may read and write: ids separated by commas, or *. Set both or
  // neither. Without them, every caller may access every client.
  std::string read_clients_header;
  std::string write_clients_header;

  double requests_per_second_max = 0;  // per caller; 0 = no limit
  double requests_burst = 0;           // the burst size; at least 1 if there is a limit
  std::size_t callers_max = 10'000;    // callers with their own limit; further ones share one
  const Clock* clock = &Clock::System();

  // Requests are refused until this has returned OK once. Otherwise, a read model that is still catching up would
  // respond with 404 for resources that exist.
  std::function<absl::Status()> opens_when;

  // Called for each request that is not admitted, with the edge's name and the reason; must not block.
  std::function<void(std::string_view edge, std::string_view reason)> on_refused;

  // The header with the caller's roles, in the syntax of the lists of clients. If it is empty, callers have every role
  // where clients are not restricted, and no role otherwise.
  std::string roles_header = {};
  bool gives_roles_to_writers = false;                // without that header, writers of all clients have every role
  std::optional<Authentication> authentication = {};  // replaces all of the headers above

  bool knows_clients() const { return authentication || !read_clients_header.empty(); }
  bool knows_roles() const { return authentication || !roles_header.empty(); }
};

// Rate-limits a request, and identifies its caller and rights. Every REST route and gRPC method calls it first.
//
//   DAYBOOK_ASSIGN_OR_RETURN(const Caller caller, admission.Admit("rest", values, request.peer()));
//
// Thread safety: every method from any thread.
// Invariants:
//   1. The headers are trusted to come from the proxy, but their syntax is always checked. A header that is repeated,
//      too long or malformed is refused, even without access control.
//   2. Where clients or roles are restricted, a request without an identity is refused, and a missing list is an empty
//      one.
class Admission {
 public:
  static constexpr std::size_t kIdentityBytesMax = 256;
  static constexpr std::size_t kClientIdBytesMax = 64;
  static constexpr std::size_t kClientIdsMax = 1000;
  static constexpr std::size_t kRoleBytesMax = 256;

  // kInvalidArgument: a header name or a limit is invalid, or only one of the two client headers is set.
  static absl::Status Check(const AdmissionOptions& options);

  // Returns whether `text` has 1 to 64 ASCII letters, digits, - and _. Every header can list such a name.
  static bool IsListable(std::string_view text);
  // Returns whether a header can list `text` as a role.
  static bool IsRole(std::string_view text);
  // Returns whether `text` is a valid client id.
  static bool IsClientId(std::string_view text);

  // Precondition (checked): Check(options) is OK.
  explicit Admission(AdmissionOptions options);

  // Returns all values of a request header.
  using Values = absl::FunctionRef<std::vector<std::string_view>(std::string_view header)>;

  // Identifies the caller of a request from `peer`. kUnavailable (reason CATCHING_UP) and kResourceExhausted
  // (RATE_LIMITED): RetryAfterOf gives the delay. kUnauthenticated (IDENTITY_REQUIRED), kInvalidArgument
  // (IDENTITY_MALFORMED, CLIENTS_MALFORMED, ROLES_MALFORMED), or the error of Authentication::identify.
  absl::StatusOr<Caller> Admit(std::string_view edge, Values values, std::string_view peer);

  // Refunds an admitted batch to its caller's rate limit, because its items are counted individually.
  void Uncount(Values values, std::string_view peer);

  // Returns null if a proxy identifies the callers.
  const Authentication* authentication() const { return options_.authentication ? &*options_.authentication : nullptr; }
  // Returns an OpenAPI document with the security scheme of authentication(), if there is one.
  absl::StatusOr<std::string> WithSecurityScheme(std::string document) const;

 private:
  absl::StatusOr<Caller> AdmitByHeaders(Values values, std::string_view peer);
  absl::StatusOr<Caller> AdmitAuthenticated(Values values, std::string_view peer);
  absl::Status IsOpen();
  bool Restricts() const { return !options_.read_clients_header.empty() || !options_.roles_header.empty(); }
  absl::StatusOr<Caller> Identify(const std::vector<std::string_view>& identities, Values values) const;
  absl::Status TakeTurn(const std::vector<std::string_view>& identities, std::string_view peer);
  std::vector<std::string_view> IdentitiesIn(Values values) const;

  const AdmissionOptions options_;
  std::optional<RateLimiter> limiter_;
  std::atomic<bool> open_;
};

}  // namespace daybook::app

#endif  // DAYBOOK_APP_INTERNAL_ACCESS_ADMISSION_H_
