#ifndef DAYBOOK_TOOL_CONSOLE_COMMAND_H_
#define DAYBOOK_TOOL_CONSOLE_COMMAND_H_

#include "daybook/tool/subcommand.h"

namespace daybook::tool {

// `daybook console`: serves the console for a stopped service or a backup.
Subcommand ConsoleCommand();

}  // namespace daybook::tool

#endif  // DAYBOOK_TOOL_CONSOLE_COMMAND_H_
