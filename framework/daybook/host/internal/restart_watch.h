#ifndef DAYBOOK_HOST_INTERNAL_RESTART_WATCH_H_
#define DAYBOOK_HOST_INTERNAL_RESTART_WATCH_H_

#include <functional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "daybook/base/internal/periodic_task.h"
#include "daybook/observe/internal/health.h"
#include "daybook/store/rocks/internal/rocks_checkpoint.h"

namespace daybook::app::internal {

// Fails /livez, with the reason RESTART_NEEDED, once a check has asked for a restart several times in a row.
//
// Thread safety: create and destroy it from one thread. What the checks refer to must outlive it.
class RestartWatch {
 public:
  RestartWatch(observe::Health& health, std::vector<std::function<absl::Status()>> checks);

 private:
  void Look();

  observe::Health& health_;
  const std::vector<std::function<absl::Status()>> checks_;
  int findings_in_a_row_ = 0;
  daybook::internal::PeriodicTask task_;
};

// Returns an error if a full disk has stopped the program, and the disk has room again. Other write errors do not
// count, because nothing shows that the disk was repaired.
absl::Status CheckRestartAfterFullDisk(const observe::Health& health, const std::string& data_dir,
                                       const std::vector<store::OpenStore>& stores);

}  // namespace daybook::app::internal

#endif  // DAYBOOK_HOST_INTERNAL_RESTART_WATCH_H_
