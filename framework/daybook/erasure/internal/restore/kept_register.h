#ifndef DAYBOOK_ERASURE_INTERNAL_RESTORE_KEPT_REGISTER_H_
#define DAYBOOK_ERASURE_INTERNAL_RESTORE_KEPT_REGISTER_H_

#include <cstdint>
#include <limits>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "daybook/store/internal/register_file.h"

namespace daybook::erasure::internal {

using RegisterEntry = store::internal::RegisterEntry;

// Keeps one file of the erasure register complete. Thread safety: one thread at a time.
class KeptRegister {
 public:
  // A missing file on another volume may mean that the volume is not mounted, so it must not be replaced.
  enum class IfMissing : bool { kFail, kCreate };

  KeptRegister(std::string path, IfMissing if_missing) : path_(std::move(path)), if_missing_(if_missing) {}

  // Queues an entry that is new in the `all` of the next Write.
  void Add(const RegisterEntry& entry) { unwritten_.push_back(entry); }
  // Appends the queued entries. The first time, and whenever the file has shrunk, it appends all that the file lacks.
  absl::Status Write(const std::set<RegisterEntry>& all);

 private:
  static constexpr std::uintmax_t kNotCompared = std::numeric_limits<std::uintmax_t>::max();

  std::string path_;
  IfMissing if_missing_;
  std::vector<RegisterEntry> unwritten_;
  std::uintmax_t bytes_ = kNotCompared;
};

}  // namespace daybook::erasure::internal

#endif  // DAYBOOK_ERASURE_INTERNAL_RESTORE_KEPT_REGISTER_H_
