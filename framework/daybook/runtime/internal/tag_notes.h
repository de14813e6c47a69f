#ifndef DAYBOOK_RUNTIME_INTERNAL_TAG_NOTES_H_
#define DAYBOOK_RUNTIME_INTERNAL_TAG_NOTES_H_

#include <string_view>

#include "absl/status/status.h"
#include "daybook/store/event_store.h"

namespace daybook::runtime::internal {

// Makes the next TagStoredEvents with this category read the whole log. Call it before the category's tags are removed.
// Thread safety: as EventStore::Append.
absl::Status ForgetTagNote(store::EventStore& store, WriterEpoch epoch, std::string_view category);

}  // namespace daybook::runtime::internal

#endif  // DAYBOOK_RUNTIME_INTERNAL_TAG_NOTES_H_
