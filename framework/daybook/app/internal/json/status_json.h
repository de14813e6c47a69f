#ifndef DAYBOOK_APP_INTERNAL_JSON_STATUS_JSON_H_
#define DAYBOOK_APP_INTERNAL_JSON_STATUS_JSON_H_

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "absl/status/status.h"

namespace daybook::app {

// A status as a value of /status: null, or its text as a JSON string. Thread safety: a free function.
std::string ToJson(const absl::Status& status);

// The same error for an answer to operators. HTTP answers hide the text of faults in the service, such as damaged data;
// operators need it. Thread safety: a free function.
absl::Status ForOperators(const absl::Status& error);

// A whole number in the /status of another process, by its JSON pointer: "/stages/events/durable_position".
// nullopt: there is none. Thread safety: a free function.
std::optional<std::uint64_t> CountIn(std::string_view status, std::string_view pointer);

}  // namespace daybook::app

#endif  // DAYBOOK_APP_INTERNAL_JSON_STATUS_JSON_H_
