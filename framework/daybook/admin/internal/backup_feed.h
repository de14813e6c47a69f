#ifndef DAYBOOK_ADMIN_INTERNAL_BACKUP_FEED_H_
#define DAYBOOK_ADMIN_INTERNAL_BACKUP_FEED_H_

#include <atomic>
#include <filesystem>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "daybook/app/engine.h"
#include "daybook/app/host.h"
#include "daybook/app/settings.h"
#include "daybook/store/internal/commit_buffer.h"

namespace daybook::app::internal {

// Serves recent commits to `daybook backup --follow`, and reports how far that backup lags.
// docs/internals/formats/backup.md describes the routes. Thread safety: the routes from any thread.
class BackupFeed {
 public:
  // Call it before the engine opens: the feed must stop after the engine, to deliver its last commits.
  // kInvalidArgument: the service is not a single instance with an admin address.
  static absl::StatusOr<BackupFeed*> Add(const Settings& settings, const EngineOptions& options, Host& host);

  // Call it before Host::ServeAdmin.
  absl::Status Serve(Engine& engine, Host& host);

 private:
  absl::Status InheritLag();
  // Returns the `count` words of the body that follow the ticket.
  absl::StatusOr<std::vector<std::string>> WordsOf(const http::Request& request, std::size_t count) const;
  absl::StatusOr<http::Response> Poll(const http::Request& request);
  absl::StatusOr<http::Response> Read(const http::Request& request) const;
  std::string Warning() const;
  void AwaitFollower();

  const std::shared_ptr<store::internal::CommitBuffer> buffer_ =
      std::make_shared<store::internal::CommitBuffer>(Clock::System());
  std::string ticket_;                     // constant after Serve
  std::filesystem::path protected_until_;  // see kProtectedUntilFile; constant after Serve
  std::atomic<bool> is_stopping_ = false;
  std::atomic<double> follower_until_s_ = 0;  // monotonic; a follower that is silent for longer counts as gone
};

}  // namespace daybook::app::internal

#endif  // DAYBOOK_ADMIN_INTERNAL_BACKUP_FEED_H_
