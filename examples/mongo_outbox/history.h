#ifndef DAYBOOK_MONGO_OUTBOX_HISTORY_H_
#define DAYBOOK_MONGO_OUTBOX_HISTORY_H_

#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "mongo_outbox/outbox.h"

// A restored or moved database takes its outbox along, and its change stream resumes without an error. Only the topic
// and the identity of the storage show that subscribers have seen another history.
namespace mongo_outbox {

// The record header that names a live event's batch: FEED-ID/GENERATION/NUMBER/SUBJECT-STYLE.
inline constexpr char kOriginHeader[] = "daybook.outbox";

// Returns the header's value, or "" for a batch that has none.
std::string OriginOf(Value batch);

// Returns the style of this source's subjects at the end of the topic, or nullopt if it has no events there.
absl::StatusOr<std::optional<SubjectStyle>> FindPublished(const Settings& settings, daybook::bus::Bus& bus);

absl::StatusOr<StorageIdentity> ReadIdentity(const Settings& settings, Client& client);

// Returns the live feed, and first stops it if its history is lost. Call it before appending, which hides the loss.
absl::StatusOr<Feed> ReadVerifiedFeed(const Settings& settings, Outbox& outbox, daybook::bus::Bus& bus);

}  // namespace mongo_outbox

#endif  // DAYBOOK_MONGO_OUTBOX_HISTORY_H_
