#ifndef BENEFICIARY_API_INTERNAL_WRITE_EXCHANGE_H_
#define BENEFICIARY_API_INTERNAL_WRITE_EXCHANGE_H_

#include <optional>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "beneficiary/api/internal/rest_context.h"
#include "daybook/app/caller.h"
#include "daybook/app/internal/write_head.h"
#include "daybook/core/decision.h"

namespace beneficiary::api::internal {

// How a write answers when the read models asked for show it.
enum class Success { kCreated, kBeneficiary, kNoContent };

// Whose document the violations of a refusal point into.
enum class BodyKind { kBeneficiary, kBankAccount };

// Reads the headers of a write to `resource`. A problem: those of daybook::app::ReadWriteHead (an Idempotency-Key is
// needed on a POST, If-Match on a PATCH), and a body that does not say it is JSON (415).
std::variant<daybook::app::WriteHead, daybook::http::Problem> ReadWriteHead(const RestContext& context,
                                                                            const daybook::app::Caller& caller,
                                                                            const daybook::http::Request& request,
                                                                            std::string resource);

// The findings of a body as a problem; nullopt if there are none.
std::optional<daybook::http::Problem> ProblemOfBody(std::vector<daybook::Violation> malformed,
                                                    std::vector<daybook::Violation> broken_rules);

// Builds the write, with a fingerprint of the request's method, path and canonical body.
daybook::app::Write WriteOf(const RestContext& context, const daybook::http::Request& request,
                            daybook::app::WriteHead head, std::string_view canonical_body);

// Executes the command, and responds to the request for `path`.
void Execute(const SharedContext& context, const daybook::app::Caller& caller, Beneficiary::Command command,
             daybook::app::Write write, std::string path, Success success, BodyKind kind,
             daybook::http::Responder responder);

}  // namespace beneficiary::api::internal

#endif  // BENEFICIARY_API_INTERNAL_WRITE_EXCHANGE_H_
