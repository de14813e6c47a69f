#ifndef DAYBOOK_TOOL_PROMOTE_COMMAND_H_
#define DAYBOOK_TOOL_PROMOTE_COMMAND_H_

#include "daybook/tool/subcommand.h"

namespace daybook::tool {

// `daybook promote`: makes the log of a stopped service authoritative. Thread safety: a free function.
Subcommand PromoteCommand();

}  // namespace daybook::tool

#endif  // DAYBOOK_TOOL_PROMOTE_COMMAND_H_
