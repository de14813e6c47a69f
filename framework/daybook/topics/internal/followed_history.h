#ifndef DAYBOOK_TOPICS_INTERNAL_FOLLOWED_HISTORY_H_
#define DAYBOOK_TOPICS_INTERNAL_FOLLOWED_HISTORY_H_

#include <string_view>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/synchronization/mutex.h"
#include "daybook/app/history.h"
#include "daybook/store/internal/history.h"

namespace daybook::topics::internal {

// The history of the command service's log, in a query service. The topics show a timeline with its first event. The
// command service knows it earlier, but what it last said can be out of date.
//
// Nothing is stored: the last events of the topics list the timelines, and are read before the read models are served.
// Thread safety: every method from any thread.
class FollowedHistory {
 public:
  // Each takes the timelines as text. kDataLoss: it is damaged.
  absl::Status FromTopics(std::string_view text) ABSL_LOCKS_EXCLUDED(mu_);
  absl::Status FromCommandService(std::string_view text) ABSL_LOCKS_EXCLUDED(mu_);

  // Keeps `other` up to date, until it is called with null.
  void Mirror(app::History* other) ABSL_LOCKS_EXCLUDED(mu_);

 private:
  void Update() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);

  absl::Mutex mu_;
  store::internal::Timelines of_topics_ ABSL_GUARDED_BY(mu_);
  store::internal::Timelines of_service_ ABSL_GUARDED_BY(mu_);
  app::History* mirror_ ABSL_GUARDED_BY(mu_) = nullptr;
};

}  // namespace daybook::topics::internal

#endif  // DAYBOOK_TOPICS_INTERNAL_FOLLOWED_HISTORY_H_
