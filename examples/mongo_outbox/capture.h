#ifndef DAYBOOK_MONGO_OUTBOX_CAPTURE_H_
#define DAYBOOK_MONGO_OUTBOX_CAPTURE_H_

#include <cstdint>
#include <string>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "mongo_outbox/outbox.h"
#include "mongo_outbox/settings.h"

namespace mongo_outbox {

// Returns the live feed. The first call for an outbox starts it at the current cluster time, unless the
// topic shows that an earlier outbox was lost.
absl::StatusOr<Feed> OpenLiveFeed(const Settings& settings, Outbox& outbox, daybook::bus::Bus& bus);

// Fences the previous writer, and copies the change stream to the outbox. After each read, `proceed` gets the number
// of stored events and the latest event time, and returns whether to continue.
// kAlreadyExists: this writer is fenced. kDataLoss: the stream has ended, and only a new backfill restarts it.
absl::Status CaptureChanges(const Settings& settings, Outbox& outbox,
                            absl::FunctionRef<bool(std::size_t, daybook::Timestamp)> proceed);

// Copies each document to the outbox, and returns a summary. It resumes an interrupted backfill of the same name.
absl::StatusOr<std::string> Backfill(const Settings& settings, Outbox& outbox);

}  // namespace mongo_outbox

#endif  // DAYBOOK_MONGO_OUTBOX_CAPTURE_H_
