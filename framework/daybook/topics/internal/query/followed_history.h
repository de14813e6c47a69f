#ifndef DAYBOOK_TOPICS_INTERNAL_QUERY_FOLLOWED_HISTORY_H_
#define DAYBOOK_TOPICS_INTERNAL_QUERY_FOLLOWED_HISTORY_H_

#include <cstddef>
#include <cstdint>
#include <string_view>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/synchronization/mutex.h"
#include "daybook/app/internal/history.h"
#include "daybook/core/strong.h"
#include "daybook/store/internal/history.h"

namespace daybook::topics::internal {

struct RemoteHistory {
  store::internal::Timelines timelines;
  store::internal::LogIdentity identity;
};

// The history of the command side's log, in a query service. The topics show a timeline with its first event. The
// command side knows it earlier, but its last response can be out of date.
//
// Thread safety: every method from any thread.
class FollowedHistory {
 public:
  explicit FollowedHistory(std::size_t partitions) : of_topics_(partitions), of_service_(partitions) {}

  // Each takes the timelines as text. kDataLoss: it is damaged.
  absl::Status FromTopics(PartitionId partition, std::string_view text) ABSL_LOCKS_EXCLUDED(mu_);
  absl::Status FromCommandService(PartitionId partition, std::string_view text,
                                  const store::internal::LogIdentity& identity) ABSL_LOCKS_EXCLUDED(mu_);

  // Like app::History::SetForeignLogs.
  void SetForeignLogs(std::vector<std::uint64_t> ids) ABSL_LOCKS_EXCLUDED(mu_);

  RemoteHistory OfCommandService(PartitionId partition) const ABSL_LOCKS_EXCLUDED(mu_);

  // Keeps `other` up to date, until it is called with null.
  void Mirror(app::History* other) ABSL_LOCKS_EXCLUDED(mu_);

 private:
  void Update(PartitionId partition) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);

  mutable absl::Mutex mu_;
  std::vector<store::internal::Timelines> of_topics_ ABSL_GUARDED_BY(mu_);
  std::vector<RemoteHistory> of_service_ ABSL_GUARDED_BY(mu_);
  std::vector<std::uint64_t> foreign_ ABSL_GUARDED_BY(mu_);
  app::History* mirror_ ABSL_GUARDED_BY(mu_) = nullptr;
};

}  // namespace daybook::topics::internal

#endif  // DAYBOOK_TOPICS_INTERNAL_QUERY_FOLLOWED_HISTORY_H_
