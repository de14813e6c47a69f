#ifndef DAYBOOK_TOOL_BACKUP_REPORT_H_
#define DAYBOOK_TOOL_BACKUP_REPORT_H_

#include <ostream>

#include "daybook/tool/backup_list.h"

namespace boost::json {
class array;
}  // namespace boost::json

// What the commands backup, restore and verify print alike. Thread safety: free functions.
namespace daybook::tool {

boost::json::array LogsOf(const BackupList& list);
void WarnOfInconsistency(const FoundBackup& backup, std::ostream& out);

}  // namespace daybook::tool

#endif  // DAYBOOK_TOOL_BACKUP_REPORT_H_
