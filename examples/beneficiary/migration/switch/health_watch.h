#ifndef BENEFICIARY_MIGRATION_SWITCH_HEALTH_WATCH_H_
#define BENEFICIARY_MIGRATION_SWITCH_HEALTH_WATCH_H_

#include <array>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/synchronization/notification.h"
#include "beneficiary/migration/switch/evidence.h"
#include "beneficiary/migration/switch/following.h"
#include "beneficiary/migration/switch/internal/outage.h"
#include "beneficiary/migration/switch/mode_table.h"
#include "beneficiary/migration/switch/write_failures.h"
#include "beneficiary/migration/switch/write_health.h"
#include "daybook/admin/internal/process_watch.h"

namespace beneficiary::switching {

// Asks the writers whether they are ready and whether BOS accepts their changes. On a thread of its own, it logs what
// the processes report, and forgets failed writes once their cause is gone.
//
//   DAYBOOK_ASSIGN_OR_RETURN(auto watch, HealthWatch::Start({"writer:9091"}, {modes, failures, evidence, following}));
//   if (watch->writes().writer) …
//
// Thread safety: writes() from any thread.
class HealthWatch {
 public:
  // All outlive it.
  struct Parts {
    const ModeTable& write_modes;
    WriteFailures& failures;
    const Evidence& evidence;
    std::function<Following()> following;
  };

  // `writers`: admin addresses; may be empty. kInvalidArgument: a malformed address. Does not wait for a response.
  static absl::StatusOr<std::unique_ptr<HealthWatch>> Start(const std::vector<std::string>& writers, Parts parts);
  ~HealthWatch();

  WriteHealth writes() const;

 private:
  HealthWatch(Parts parts, std::unique_ptr<daybook::app::ProcessWatch> writers);
  std::vector<daybook::app::ProcessReport> reports() const;
  void ForgetPastFailures();
  void LogChanges();

  // Constant after construction.
  const Parts parts_;
  const std::unique_ptr<daybook::app::ProcessWatch> writers_;  // null: none is asked

  // Used by the thread only.
  std::array<bool, 2> was_down_ = {};  // by Side
  internal::Outage writer_outage_;
  internal::Outage backlog_outage_;
  internal::Outage following_outage_;

  absl::Notification stopping_;
  std::jthread thread_;  // last: it uses all of the above
};

// What the writers' pages /write-back, in the `status` of their reports, say together.
WriteHealth::Backlog BacklogOf(const std::vector<daybook::app::ProcessReport>& reports, daybook::Timestamp now);
// Returns how many partitions none of those pages covers.
std::uint64_t UnreportedPartitions(const std::vector<daybook::app::ProcessReport>& reports);

}  // namespace beneficiary::switching

#endif  // BENEFICIARY_MIGRATION_SWITCH_HEALTH_WATCH_H_
