#ifndef DAYBOOK_ADMIN_INTERNAL_FIRST_LOAD_H_
#define DAYBOOK_ADMIN_INTERNAL_FIRST_LOAD_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "daybook/admin/internal/process_watch.h"
#include "daybook/app/internal/data_directory.h"

namespace daybook::app {

// Whether a process has all data after it was started without any. It can be at the end of its topics and lack most of
// the data, because the process that writes there is still busy with the beginning. So it asks that one.
//
//   DAYBOOK_ASSIGN_OR_RETURN(auto first, FirstLoad::Start(directory, {"gateway-1:9094"}));
//   health.AddCheck("first_load", [&] { return first->Check(reader.position(), reader.end(), MonotonicNow()); });
//
// Thread safety: Check from any thread.
// Invariants:
//  1. Once Check was OK it stays so. A writer that fails later says so itself.
//  2. A process that is restarted before it has everything continues to wait: DATA_DIR/first-load exists until then.
class FirstLoad {
 public:
  // How far a writer has come, from its /status.
  using EndOf = std::function<std::optional<std::uint64_t>(const std::string& status)>;

  // `writers`: admin addresses of those that write what this process reads; one that is ready is enough. Without any,
  // and with a directory that holds data, everything is there. `end_of`: for a reader that does not know where its
  // source ends. kUnavailable: the file cannot be written.
  static absl::StatusOr<std::unique_ptr<FirstLoad>> Start(const DataDirectory& directory,
                                                          const std::vector<std::string>& writers, EndOf end_of = {});

  // `reached` and `end` as for observe::LagWatch. kUnavailable: something may be missing, with the reason.
  absl::Status Check(std::uint64_t reached, std::uint64_t end, absl::Duration now);

 private:
  FirstLoad(std::string mark, std::unique_ptr<ProcessWatch> writers, EndOf end_of)
      : mark_(std::move(mark)), end_of_(std::move(end_of)), writers_(std::move(writers)) {}

  const std::string mark_;  // the file's path
  const EndOf end_of_;
  absl::Mutex mu_;
  std::unique_ptr<ProcessWatch> writers_ ABSL_GUARDED_BY(mu_);     // nullptr: everything is there
  std::optional<absl::Duration> written_at_ ABSL_GUARDED_BY(mu_);  // since when a writer has been ready
  std::optional<std::uint64_t> target_ ABSL_GUARDED_BY(mu_);       // what was the end at `target_at_`
  absl::Duration target_at_ ABSL_GUARDED_BY(mu_);
};

}  // namespace daybook::app

#endif  // DAYBOOK_ADMIN_INTERNAL_FIRST_LOAD_H_
