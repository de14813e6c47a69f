#ifndef DAYBOOK_APP_INTERNAL_ACCESS_AUTHENTICATION_H_
#define DAYBOOK_APP_INTERNAL_ACCESS_AUTHENTICATION_H_

#include <functional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "daybook/app/internal/access/admission.h"
#include "daybook/app/internal/service_parts.h"
#include "daybook/grpc/internal/server.h"
#include "daybook/http/router.h"

namespace daybook::app::internal {

// Applies a service's Authentication. Thread safety: free functions.

// Puts the declared authentication into `options`, unless the settings disable it.
void EnableAuthentication(const ServiceParts& parts, AdmissionOptions& options);

// Refuses callers that are named like a process manager, because Decide would take their commands for its own.
void ReserveProcessNames(const ServiceParts& parts, Authentication& authentication);

// Calls a hook. Refuses the request if it throws, or returns a caller without a valid name.
absl::StatusOr<Caller> Authenticate(const std::function<absl::StatusOr<Caller>(HeaderValues)>& identify,
                                    HeaderValues headers);

// Returns the value of WWW-Authenticate for a refusal.
std::string ChallengeOf(const Authentication& authentication, const absl::Status& refusal);

// Returns RouteOptions::forbidden_challenge. Only bearer tokens have one (RFC 6750).
std::string ForbiddenChallengeOf(const Authentication& authentication);

// Returns the refusal as a problem, with the challenge.
http::Response RefuseUnknownCaller(const Authentication& authentication, const absl::Status& refusal,
                                   const http::Request& request);

// These protect the routes and gRPC methods whose handlers might forget to admit their callers. They do nothing unless
// callers need a token or a proxy's identity header. A read-only caller gets only the routes with safe methods.
void RequireAuthentication(const AdmissionOptions& options, http::Router& router, Host& host);
// Replaces the services with ones that the host keeps. Fails like rpc::internal::GuardedService::Of.
absl::Status RequireAuthentication(const AdmissionOptions& options, std::vector<rpc::ServiceEntry>& services,
                                   Host& host);

}  // namespace daybook::app::internal

#endif  // DAYBOOK_APP_INTERNAL_ACCESS_AUTHENTICATION_H_
