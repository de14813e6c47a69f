#include "daybook/tool/backup_report.h"

#include <boost/json.hpp>

namespace daybook::tool {

boost::json::array LogsOf(const BackupList& list) {
  boost::json::array logs;
  for (const BackedUpLog& log : list.logs) logs.push_back({{"folder", log.folder}, {"position", log.last}});
  return logs;
}

IfInconsistent IfInconsistentIn(const Arguments& call) {
  return call.Has("accept_inconsistent") ? IfInconsistent::kAccept : IfInconsistent::kRefuse;
}

}  // namespace daybook::tool
