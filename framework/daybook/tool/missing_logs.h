#ifndef DAYBOOK_TOOL_MISSING_LOGS_H_
#define DAYBOOK_TOOL_MISSING_LOGS_H_

#include <string>
#include <vector>

#include "daybook/tool/data_source.h"

namespace daybook::tool {

// Logs whose folders are not in a data directory, although its other stores show that the service has them.
struct MissingLogs {
  std::vector<std::string> folders;  // "events/1-of-2"; or "events" if no log is left
  bool are_in_cluster = false;       // the other logs are copies of a cluster's journal, so these are not lost
};

// A store that cannot be read shows nothing here: the command that reads it reports the damage.
//
// Thread safety: a free function.
MissingLogs FindMissingLogs(const DataSource& source);

}  // namespace daybook::tool

#endif  // DAYBOOK_TOOL_MISSING_LOGS_H_
