#ifndef DAYBOOK_STORE_ROCKS_INTERNAL_COMMIT_TAP_H_
#define DAYBOOK_STORE_ROCKS_INTERNAL_COMMIT_TAP_H_

#include <memory>

#include "absl/status/status.h"
#include "daybook/store/event_store.h"
#include "daybook/store/internal/commit_buffer.h"

namespace daybook::store::internal {

// Makes the log add each later commit to `buffer`, which all partitions share. Checkpoints then have the file
// kChainPlaceFile. kUnimplemented: the log is not on disk. Thread safety: from any thread.
absl::Status BufferCommits(EventStore& log, std::shared_ptr<CommitBuffer> buffer);

}  // namespace daybook::store::internal

#endif  // DAYBOOK_STORE_ROCKS_INTERNAL_COMMIT_TAP_H_
