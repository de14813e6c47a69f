#ifndef DAYBOOK_TOOL_ERASURES_COMMAND_H_
#define DAYBOOK_TOOL_ERASURES_COMMAND_H_

#include "daybook/tool/subcommand.h"

namespace daybook::tool {

// `daybook erasures`, which lists the erasures of a running service and starts a sweep. Thread safety: a free function.
Subcommand ErasuresCommand();

}  // namespace daybook::tool

#endif  // DAYBOOK_TOOL_ERASURES_COMMAND_H_
