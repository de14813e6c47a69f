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

// Appends `advice` to the message as another sentence. A caller that knows a better remedy can leave it out again.
absl::Status WithAdvice(const absl::Status& status, std::string_view advice);
std::string MessageWithoutAdvice(const absl::Status& status);

// Records the address on which a server could not listen. "" stands for none.
absl::Status WithListenAddress(absl::Status status, std::string_view address);
std::string ListenAddressOf(const absl::Status& status);

}  // namespace daybook::internal

#endif  // DAYBOOK_BASE_INTERNAL_CAUSE_H_
