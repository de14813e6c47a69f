#ifndef DAYBOOK_TOOL_REPOSITORY_COMMIT_FEED_H_
#define DAYBOOK_TOOL_REPOSITORY_COMMIT_FEED_H_

#include <cstdint>
#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "daybook/store/internal/commit_buffer.h"

namespace daybook::tool {

// The commits that a service with --continuous_backup has buffered. Only one feed can be open for a service. After an
// error, open a new one, because the service may have restarted. Thread safety: one thread at a time.
class CommitFeed {
 public:
  struct State {
    store::internal::CommitBuffer::Backlog backlog;
    bool is_stopping = false;  // the service waits for its last commits to be stored
  };

  // A BackupRefusal: the service has no such buffer, runs on another machine, or already has a follower.
  static absl::StatusOr<CommitFeed> Open(const std::string& address);

  // Reports that the chain is stored up to `offset`, and returns what is left.
  absl::StatusOr<State> Poll(const std::string& chain, std::uint64_t offset,
                             store::internal::CommitBuffer::Base base) const;
  absl::StatusOr<std::string> Read(const store::internal::CommitBuffer::Backlog& backlog) const;

 private:
  std::string address_;
  std::string ticket_;
  std::shared_ptr<void> lock_;
};

}  // namespace daybook::tool

#endif  // DAYBOOK_TOOL_REPOSITORY_COMMIT_FEED_H_
