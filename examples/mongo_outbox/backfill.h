#ifndef DAYBOOK_MONGO_OUTBOX_BACKFILL_H_
#define DAYBOOK_MONGO_OUTBOX_BACKFILL_H_

#include <string>

#include "absl/status/statusor.h"
#include "mongo_outbox/outbox.h"

namespace mongo_outbox {

// Copies each document to the outbox, and returns a summary. It resumes an interrupted backfill of the same name.
absl::StatusOr<std::string> Backfill(const Settings& settings, Outbox& outbox);

}  // namespace mongo_outbox

#endif  // DAYBOOK_MONGO_OUTBOX_BACKFILL_H_
