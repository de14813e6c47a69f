#ifndef DAYBOOK_TOOL_RESYNC_COMMAND_H_
#define DAYBOOK_TOOL_RESYNC_COMMAND_H_

#include "daybook/tool/subcommand.h"

namespace daybook::tool {

// `daybook resync`: has a gateway send every aggregate of its captured databases again. Thread safety: a free function.
Subcommand ResyncCommand();

}  // namespace daybook::tool

#endif  // DAYBOOK_TOOL_RESYNC_COMMAND_H_
