#include "daybook/tool/log_ends.h"

#include <cstdint>
#include <filesystem>
#include <string>

#include "absl/strings/numbers.h"
#include "daybook/base/status.h"
#include "daybook/tool/data_source.h"

namespace daybook::tool {

using store::internal::Lineage;

// Its folder is "events", "events/0" or "events/2-of-4".
PartitionId PartitionOf(const BackedUpLog& log) {
  const std::string name = std::filesystem::path(log.folder).filename().string();
  std::uint32_t number = 0;
  return PartitionId(absl::SimpleAtoi(name.substr(0, name.find('-')), &number) ? number : 0);
}

LogEnds EndsOf(const BackupList& list) {
  LogEnds ends;
  for (const BackedUpLog& log : list.logs) {
    if (log.last_mark.position != Position()) ends[PartitionOf(log)] = log.last_mark;
  }
  return ends;
}

absl::StatusOr<BackupLogs> BackupLogs::Open(const FoundBackup& backup) {
  BackupLogs opened;
  for (const BackedUpLog& log : backup.list.logs) {
    DAYBOOK_ASSIGN_OR_RETURN(opened.logs_[PartitionOf(log)], OpenLog(backup.path / log.folder));
  }
  return opened;
}

absl::StatusOr<Lineage> BackupLogs::Compare(const LogEnds& ends) const {
  Lineage all = Lineage::kContinues;
  for (const auto& [partition, mark] : ends) {
    if (!logs_.contains(partition)) return Lineage::kDiverged;
    DAYBOOK_ASSIGN_OR_RETURN(const Lineage one, store::internal::LineageOf(*logs_.at(partition), mark));
    if (one == Lineage::kDiverged) return one;
    if (one == Lineage::kBehind) all = one;
  }
  return all;
}

absl::StatusOr<bool> BackupLogs::Continue(const LogEnds& ends) const {
  DAYBOOK_ASSIGN_OR_RETURN(const Lineage lineage, Compare(ends));
  return lineage == Lineage::kContinues;
}

}  // namespace daybook::tool
