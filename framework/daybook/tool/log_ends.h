#ifndef DAYBOOK_TOOL_LOG_ENDS_H_
#define DAYBOOK_TOOL_LOG_ENDS_H_

#include <map>
#include <memory>

#include "absl/status/statusor.h"
#include "daybook/store/internal/history.h"
#include "daybook/store/rocks/rocks_event_reader.h"
#include "daybook/tool/backup_list.h"

namespace daybook::tool {

// The last known event of each partition that has one.
using LogEnds = std::map<PartitionId, store::internal::LogMark>;

PartitionId PartitionOf(const BackedUpLog& log);
LogEnds EndsOf(const BackupList& list);

// The logs in a backup's path, for comparing them with the ends of other logs. Thread safety: one thread at a time.
class BackupLogs {
 public:
  static absl::StatusOr<BackupLogs> Open(const FoundBackup& backup);

  // kDiverged if any partition has, and otherwise kBehind if any is.
  absl::StatusOr<store::internal::Lineage> Compare(const LogEnds& ends) const;
  absl::StatusOr<bool> Continue(const LogEnds& ends) const;

 private:
  std::map<PartitionId, std::unique_ptr<store::RocksEventReader>> logs_;
};

}  // namespace daybook::tool

#endif  // DAYBOOK_TOOL_LOG_ENDS_H_
