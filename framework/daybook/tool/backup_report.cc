#include "daybook/tool/backup_report.h"

#include <boost/json.hpp>
#include <filesystem>

#include "daybook/store/rocks/internal/directory_check.h"

namespace daybook::tool {

boost::json::array LogsOf(const BackupList& list) {
  boost::json::array logs;
  for (const BackedUpLog& log : list.logs) logs.push_back({{"folder", log.folder}, {"position", log.last}});
  return logs;
}

void WarnOfInconsistency(const FoundBackup& backup, std::ostream& out) {
  out << "Warning: this backup is " << store::internal::kPossiblyInconsistent
      << ".\nIt is safe for an instance that rejoins its cluster. For --leave_cluster or --cluster_import, use ";
  const std::filesystem::path other = LastConsistent(BackupsIn(std::filesystem::absolute(backup.path).parent_path()));
  if (!other.empty()) out << other.string() << ", or ";
  out << "a new backup of a running, upgraded instance that reaches Kafka.\n";
}

}  // namespace daybook::tool
