#ifndef DAYBOOK_TOOL_ADMIN_CLIENT_H_
#define DAYBOOK_TOOL_ADMIN_CLIENT_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "daybook/http/types.h"

namespace boost::json {
class value;
}  // namespace boost::json

namespace daybook::tool {

// Whether this is the form of an address, "127.0.0.1:9091", and not the name of something on this machine.
bool IsAdminAddress(const std::string& name);

// Sends one request to the admin address of a running service, and gives the JSON that it answers with. Errors have the
// service's own words; kUnavailable: nothing answers at `address`.
//
//   DAYBOOK_ASSIGN_OR_RETURN(const std::string json, AskAdmin("127.0.0.1:9091", http::Method::kGet, "/models"));
//
// Thread safety: free functions. They block for up to `timeout`.
absl::StatusOr<std::string> AskAdmin(const std::string& address, http::Method method, const std::string& target,
                                     absl::Duration timeout = absl::Minutes(1), std::string body = "");

// The same as a value.
absl::StatusOr<boost::json::value> AskAdminForJson(const std::string& address, http::Method method,
                                                   const std::string& target, absl::Duration timeout = absl::Minutes(1),
                                                   std::string body = "");

// Removes --token_file, --peer_secret_file and --ca_file from the arguments. All later requests use these files. Call
// it before other threads send requests.
void TakeCredentialOptions(std::vector<std::string>& arguments);

}  // namespace daybook::tool

#endif  // DAYBOOK_TOOL_ADMIN_CLIENT_H_
