#ifndef DAYBOOK_HTTP_INTERNAL_ADMIN_ACCESS_H_
#define DAYBOOK_HTTP_INTERNAL_ADMIN_ACCESS_H_

#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "daybook/http/client.h"

// What a Client needs to call the admin address of another program.
//
//   DAYBOOK_ASSIGN_OR_RETURN(const ClientOptions options, AdminClientOptions("https://gateway-1:9092"));
//   DAYBOOK_ASSIGN_OR_RETURN(request.headers, AdminHeaders());
//
// Thread safety: free functions.
namespace daybook::http {

// `address` is HOST:PORT, or https://HOST:PORT for TLS. The CAs come from `ca_file`, or else from the file in
// DAYBOOK_CA_FILE, or else from the system. kInvalidArgument: the URL is malformed, or has a path.
absl::StatusOr<ClientOptions> AdminClientOptions(const std::string& address, const std::string& ca_file = "");

// Makes AdminHeaders send this peer secret, in the whole process; "" = none. app::ReadAdminSettings calls it.
void UsePeerSecret(std::string secret);

// Returns the headers with the peer secret, and with the token from `token_file`, or else from the file in
// DAYBOOK_TOKEN_FILE. Either may be absent. Call it for each request, because tokens are renewed. kInvalidArgument: the
// file cannot be read.
absl::StatusOr<HeaderList> AdminHeaders(const std::string& token_file = "");

// Says what a response with status 401 or 403 asks for, as a text that starts with "requires".
std::string ExplainAdminRefusal(const ClientResponse& response);

// Adds the next step to an error of Client::Send, if TLS may be its cause.
absl::Status ExplainAdminFailure(const std::string& address, const absl::Status& error);

}  // namespace daybook::http

#endif  // DAYBOOK_HTTP_INTERNAL_ADMIN_ACCESS_H_
