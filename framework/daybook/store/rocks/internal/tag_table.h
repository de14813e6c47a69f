#ifndef DAYBOOK_STORE_ROCKS_INTERNAL_TAG_TABLE_H_
#define DAYBOOK_STORE_ROCKS_INTERNAL_TAG_TABLE_H_

#include <cstddef>
#include <string_view>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "daybook/store/event_store.h"

// Lists and corrects the tags of a log on disk. None of it is replicated: each replica does its own.
// Thread safety: any thread. Appends continue meanwhile.
namespace daybook::store::internal {

// Together, and in this order, these list every tag that the log had before the first call. A position may be outdated,
// so compare it with FindTag. A log in memory lists nothing.
TagPositions ReadRecentTags(EventStore& log);
// Returns the first `limit` tags that sort after `after`.
absl::StatusOr<TagPositions> ReadStoredTags(EventStore& log, std::string_view after, std::size_t limit);

// Makes each tag lead to its position, or removes it if that is 0. A tag whose last event is after `end` stays. The
// change is atomic, and durable when it returns. kUnimplemented: the log is not on disk.
// Precondition: `end` is durable.
absl::Status ReplaceTags(EventStore& log, const TagPositions& tags, Position end);

}  // namespace daybook::store::internal

#endif  // DAYBOOK_STORE_ROCKS_INTERNAL_TAG_TABLE_H_
