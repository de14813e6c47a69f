#ifndef DAYBOOK_ARCHIVE_CLOUD_EVENT_H_
#define DAYBOOK_ARCHIVE_CLOUD_EVENT_H_

#include <cstdint>
#include <optional>
#include <string_view>

#include "absl/status/statusor.h"
#include "archive/v1/subject.pb.h"
#include "daybook/subscriptions/serve.h"

// Reads the CloudEvents of any producer. Thread safety: free functions.
//
// Stored records are parsed again for every read, so the parser must never become stricter.
namespace archive {

using CloudEvent = daybook::subscriptions::PresentedEvent;

// Parses RFC 3339, also with a space instead of T, without seconds, or as a bare date. The default zone is UTC.
std::optional<daybook::Timestamp> ParseTime(std::string_view text);

// Returns whether the attributes are in the headers, rather than in a JSON value.
bool IsBinaryMode(const v1::Record& record);

// Parses a record, without validating its data. kInvalidArgument (reason NOT_A_CLOUD_EVENT) quotes no value.
absl::StatusOr<CloudEvent> ParseCloudEvent(const v1::Record& record, std::int64_t record_time_us);

// Returns a stored event as readers get it, with the attributes that name its origin. kDataLoss: it does not parse.
absl::StatusOr<CloudEvent> OriginalOf(const v1::Kept& kept, std::string_view stream);

// Returns whether type, subject and data are equal. JSON data is compared by value.
bool HaveSameContent(const CloudEvent& a, const CloudEvent& b);

// The presenter for subscriptions. It leaves out swept events, and the events of replays.
absl::StatusOr<std::optional<CloudEvent>> Present(const daybook::store::EventView& stored);

}  // namespace archive

#endif  // DAYBOOK_ARCHIVE_CLOUD_EVENT_H_
