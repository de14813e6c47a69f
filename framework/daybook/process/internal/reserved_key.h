#ifndef DAYBOOK_PROCESS_INTERNAL_RESERVED_KEY_H_
#define DAYBOOK_PROCESS_INTERNAL_RESERVED_KEY_H_

#include <string_view>

namespace daybook::process::internal {

// Whether this is ProcessRunner::kBeginning. Any event in that stream means that the process manager has started with
// From::kNow, so no input may reach it.
constexpr bool IsReservedKey(std::string_view process_key) { return process_key == "~from"; }

}  // namespace daybook::process::internal

#endif  // DAYBOOK_PROCESS_INTERNAL_RESERVED_KEY_H_
