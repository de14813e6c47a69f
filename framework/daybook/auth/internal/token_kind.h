#ifndef DAYBOOK_AUTH_INTERNAL_TOKEN_KIND_H_
#define DAYBOOK_AUTH_INTERNAL_TOKEN_KIND_H_

#include <boost/json/object.hpp>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "daybook/app/internal/access/admission.h"
#include "daybook/auth/internal/trust.h"

// Holds a token to the purpose and the sender that it names. Every error is TOKEN_INVALID.
namespace daybook::auth::internal {

// Refuses whatever is not an access token (RFC 8725, RFC 9068), unless the settings accept it.
absl::Status CheckTokenKind(const boost::json::object& header, const boost::json::object& claims, const Trust& trust);

// The part of that check that no setting lifts.
absl::Status RefuseRefreshOrLogoutToken(const boost::json::object& claims);

// Returns the SHA-256 hash of the certificate that the token needs (RFC 8705), or "". Refuses other bindings.
absl::StatusOr<std::string> BoundThumbprint(const boost::json::object& claims, const Trust& trust);

// Refuses a request whose connection has not presented that certificate.
absl::Status CheckClientCertificate(const std::string& thumbprint, app::HeaderValues headers);

}  // namespace daybook::auth::internal

#endif  // DAYBOOK_AUTH_INTERNAL_TOKEN_KIND_H_
