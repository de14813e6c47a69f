#ifndef BENEFICIARY_MIGRATION_SWITCH_INTERNAL_ADMIN_REQUEST_H_
#define BENEFICIARY_MIGRATION_SWITCH_INTERNAL_ADMIN_REQUEST_H_

#include <cstddef>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "beneficiary/migration/switch/mode_table.h"
#include "daybook/http/request.h"
#include "daybook/http/response.h"

namespace beneficiary::switching::internal {

// What the routes of the admin address have in common. `host_names` are those of admin.h.
// Thread safety: pure functions.

constexpr std::size_t kChangeBytesMax = 4 << 10;

// kPermissionDenied: a page of another origin has made a browser send this. It cannot hide that it did.
absl::Status CheckOrigin(const std::vector<std::string>& host_names, const daybook::http::Request& request);

// The same for a GET, which browsers mostly send without an origin: it must come under a known name.
absl::Status CheckReader(const std::vector<std::string>& host_names, const daybook::http::Request& request);

// {"mode":…,"by":…,"reason":…,"accept":[…]} and If-Match, for all clients. kInvalidArgument says what is wrong.
absl::StatusOr<ModeChangeRequest> ReadChange(const daybook::http::Request& request);

// The removal of the mode of the path's client: ?by=…&reason=…&accept=…&accept=…, and If-Match.
absl::StatusOr<ModeChangeRequest> ReadRemoval(const daybook::http::Request& request);

// JSON that no cache keeps.
daybook::http::Response Document(std::string body);
daybook::http::Response ModesDocument(const Modes& modes);

}  // namespace beneficiary::switching::internal

#endif  // BENEFICIARY_MIGRATION_SWITCH_INTERNAL_ADMIN_REQUEST_H_
