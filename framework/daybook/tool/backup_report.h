#ifndef DAYBOOK_TOOL_BACKUP_REPORT_H_
#define DAYBOOK_TOOL_BACKUP_REPORT_H_

#include "daybook/tool/arguments.h"
#include "daybook/tool/backup_list.h"

namespace boost::json {
class array;
}  // namespace boost::json

// What the commands backup, restore and verify have in common. Thread safety: free functions.
namespace daybook::tool {

boost::json::array LogsOf(const BackupList& list);
// Reads --accept_inconsistent.
IfInconsistent IfInconsistentIn(const Arguments& call);

}  // namespace daybook::tool

#endif  // DAYBOOK_TOOL_BACKUP_REPORT_H_
