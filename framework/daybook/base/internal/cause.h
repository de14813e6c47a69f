#ifndef DAYBOOK_BASE_INTERNAL_CAUSE_H_
#define DAYBOOK_BASE_INTERNAL_CAUSE_H_

#include <string>
#include <string_view>

#include "absl/status/status.h"

// A reason tells a caller what an error means, as PARTITION_POISONED does. A cause tells the framework what led to it,
// and never leaves the process. Annotate keeps it; code that replaces an error must pass it on.
namespace daybook::internal {

namespace cause {
inline constexpr std::string_view kDiskFull = "disk_full";  // or an exhausted quota
inline constexpr std::string_view kInvalidRecord = "invalid_record";
inline constexpr std::string_view kInvalidTimestamp = "invalid_timestamp";
inline constexpr std::string_view kReadFailed = "read_failed";  // of an HTTP response
inline constexpr std::string_view kRecordTooLarge = "record_too_large";
inline constexpr std::string_view kShortRetention = "short_retention";
inline constexpr std::string_view kTooFewBrokers = "too_few_brokers";
inline constexpr std::string_view kUnauthorized = "unauthorized";
}  // namespace cause

// "" stands for no cause.
absl::Status WithCause(absl::Status status, std::string_view cause);
std::string CauseOf(const absl::Status& status);

// Adds the cause that this value of errno stands for, if there is one.
absl::Status WithErrno(absl::Status status, int number);

}  // namespace daybook::internal

#endif  // DAYBOOK_BASE_INTERNAL_CAUSE_H_
