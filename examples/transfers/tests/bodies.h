// What the banks write about a transfer. All of it is derived from the seed and the transfer's number, and is as hard
// to compress and to index as real traffic.
#ifndef DAYBOOK_TRANSFERS_TESTS_BODIES_H_
#define DAYBOOK_TRANSFERS_TESTS_BODIES_H_

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

#include "daybook/http/client.h"
#include "transfers/tests/plan.h"

namespace transfers::tests {

// A UUID of version 4, in no order. Precondition: `number` is below 2^32.
std::string IdOf(const Mix& mix, std::size_t number);
// The inverse of IdOf. nullopt: the mix has no such id.
std::optional<std::size_t> NumberOf(const Mix& mix, std::string_view id);
// The id in the result of RequestBody.
std::string_view IdInRequest(std::string_view body);

// The transfer's own secret and its SHA-256, in base64url.
std::string FulfilmentOf(const Mix& mix, std::size_t number);
std::string ConditionOf(const Mix& mix, std::size_t number);

enum class Party { kPayer, kPayee };

// The headers of a party's message to the other one.
daybook::http::HeaderList HeadersOf(const Plan& plan, Party sender);
// The body of the payer's POST /transfers.
std::string RequestBody(const Mix& mix, std::size_t number, const Plan& plan, const std::string& expiration);
// The body of the payee's PUT /transfers/{id}.
std::string AnswerBody(const Plan& plan, const std::string& fulfilment, const std::string& completed);

}  // namespace transfers::tests

#endif  // DAYBOOK_TRANSFERS_TESTS_BODIES_H_
