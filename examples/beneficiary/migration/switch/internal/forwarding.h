#ifndef BENEFICIARY_MIGRATION_SWITCH_INTERNAL_FORWARDING_H_
#define BENEFICIARY_MIGRATION_SWITCH_INTERNAL_FORWARDING_H_

#include <string>

#include "absl/status/statusor.h"
#include "daybook/http/client.h"
#include "daybook/http/request.h"
#include "daybook/http/response.h"

namespace beneficiary::switching::internal {

// How requests and answers pass through the switch. Thread safety: pure functions.

// The request as it goes on to a side: its method, target, end-to-end headers and body, and X-Forwarded-For.
daybook::http::ClientRequest Forwarded(const daybook::http::Request& request);

// Takes off what would make an answer depend on what the caller has already.
void DropConditions(daybook::http::ClientRequest& request);

// Whether a side gave no complete answer, or one of 500 and above.
bool Failed(const absl::StatusOr<daybook::http::ClientResponse>& answer);
// Why it has failed, for the log.
std::string CauseOf(const absl::StatusOr<daybook::http::ClientResponse>& answer);

// The side's answer as the caller gets it: status, end-to-end headers and body.
daybook::http::Response PassedOn(daybook::http::ClientResponse answer);

// {"detail":…} with 502, 503 or 504 in place of an answer that did not come.
daybook::http::Response NobodyAnswered(const absl::Status& why);

}  // namespace beneficiary::switching::internal

#endif  // BENEFICIARY_MIGRATION_SWITCH_INTERNAL_FORWARDING_H_
