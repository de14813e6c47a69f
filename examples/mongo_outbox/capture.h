#ifndef DAYBOOK_MONGO_OUTBOX_CAPTURE_H_
#define DAYBOOK_MONGO_OUTBOX_CAPTURE_H_

#include <cstdint>
#include <string>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "mongo_outbox/outbox.h"
#include "mongo_outbox/settings.h"

namespace mongo_outbox {

// kNotFound: the collection does not exist. kFailedPrecondition: it records no document images.
absl::Status CheckCollection(const Collection& collection, Client& client);

// kDataLoss: the live feed needs a backfill.
absl::Status CheckNotStopped(const Settings& settings, const Feed& live);

// Sets the feed's position to the next cluster time.
absl::Status StartNow(const Settings& settings, Outbox& outbox, Feed& feed);

// Returns the live feed. The first call for an outbox starts it at the current cluster time, unless the
// topic shows that an earlier outbox was lost. It stores a changed format, and decides `settings.format.subjects`.
absl::StatusOr<Feed> OpenLiveFeed(Settings& settings, Outbox& outbox, daybook::bus::Bus& bus);

// Fences the previous writer, and copies the change stream to the outbox. After each read, `proceed` gets the number
// of stored events and the latest event time, and returns whether to continue.
// kAlreadyExists: this writer is fenced or outdated.
// kDataLoss: the stream has ended, and only a new backfill restarts it.
absl::Status CaptureChanges(const Settings& settings, Outbox& outbox, daybook::bus::Bus& bus,
                            absl::FunctionRef<bool(std::size_t, daybook::Timestamp)> proceed);

}  // namespace mongo_outbox

#endif  // DAYBOOK_MONGO_OUTBOX_CAPTURE_H_
