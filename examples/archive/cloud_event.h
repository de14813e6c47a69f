#ifndef DAYBOOK_ARCHIVE_CLOUD_EVENT_H_
#define DAYBOOK_ARCHIVE_CLOUD_EVENT_H_

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "archive/v1/subject.pb.h"
#include "daybook/subscriptions/serve.h"

// Reads archived records as CloudEvents. Thread safety: free functions.
namespace archive {

using CloudEvent = daybook::subscriptions::PresentedEvent;

// The sources of Daybook's services start with this. They name a category and a partition, but not the service.
inline constexpr std::string_view kDaybookSource = "/daybook/";

// Returns whether the attributes are in the headers, rather than in a JSON value.
bool IsBinaryMode(const v1::Record& record);

// Parses a record. kInvalidArgument (reason NOT_A_CLOUD_EVENT) quotes no value.
absl::StatusOr<CloudEvent> ParseCloudEvent(const v1::Record& record, std::int64_t record_time_us);

// Returns a stored event as readers get it, with the attributes that name its origin. kDataLoss: it does not parse.
absl::StatusOr<CloudEvent> OriginalOf(const v1::Kept& kept, std::string_view stream);

// Returns a text that is equal for two deliveries of one event. Times and JSON data are compared by value.
// Stored identities depend on it, so it must never change.
std::string ComparableContentOf(const v1::Kept& kept);

// Replaces the data with an empty JSON object. A structured record cannot be taken apart, so it is removed.
void EraseData(v1::Kept& kept);

// The presenter for subscriptions. It leaves out swept events, and the events of replays.
absl::StatusOr<std::optional<CloudEvent>> Present(const daybook::store::EventView& stored);

}  // namespace archive

#endif  // DAYBOOK_ARCHIVE_CLOUD_EVENT_H_
