#ifndef BENEFICIARY_MIGRATION_SWITCH_DAYBOOK_WATCH_H_
#define BENEFICIARY_MIGRATION_SWITCH_DAYBOOK_WATCH_H_

#include <atomic>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "beneficiary/migration/switch/diagnosis.h"
#include "beneficiary/migration/switch/following.h"
#include "daybook/admin/internal/process_watch.h"

namespace beneficiary::switching {

// The admin addresses of Daybook's processes; of each kind there may be several.
struct DaybookProcesses {
  std::vector<std::string> gateways;
  std::vector<std::string> command_services;
  std::vector<std::string> query_services;
};

// Asks Daybook's processes whether they follow BOS. Of each kind one that is ready is enough, but one gateway must
// publish: the others wait to take over from it.
//
//   DAYBOOK_ASSIGN_OR_RETURN(auto watch, DaybookWatch::Start({{"gateway:9094"}, {"command:9093"}, {"query:9091"}}));
//   watch->Now(MonotonicNow()).state
//
// Thread safety: Now from any thread.
class DaybookWatch {
 public:
  // kInvalidArgument: a malformed address. Does not wait for an answer.
  static absl::StatusOr<std::unique_ptr<DaybookWatch>> Start(const DaybookProcesses& processes);

  // `now`: of the monotonic clock.
  Following Now(absl::Duration now) const;

 private:
  // Processes that do the same, in the order of a change's way.
  struct Stage {
    Role role;
    std::unique_ptr<daybook::app::ProcessWatch> watch;
  };

  // What is wrong if all gateways that are ready have waited for long; nullopt: one works.
  std::optional<Trouble> AllWait(const std::vector<daybook::app::ProcessReport>& reports, absl::Duration now) const;

  std::vector<Stage> stages_;  // constant after construction
  // When a gateway was last seen to publish, in microseconds of the monotonic clock; 0 = never.
  mutable std::atomic<std::int64_t> published_at_ = 0;
};

// How old changes from BOS were at most when a query service showed them, in the last seconds, from its /status.
// nullopt: none has come.
std::optional<absl::Duration> BehindOf(const std::string& status);

}  // namespace beneficiary::switching

#endif  // BENEFICIARY_MIGRATION_SWITCH_DAYBOOK_WATCH_H_
