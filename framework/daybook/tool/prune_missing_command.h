#ifndef DAYBOOK_TOOL_PRUNE_MISSING_COMMAND_H_
#define DAYBOOK_TOOL_PRUNE_MISSING_COMMAND_H_

#include "daybook/tool/subcommand.h"

namespace daybook::tool {

// `daybook prune-missing`: shows the rows that a full snapshot of a captured database no longer has, and has the
// gateway forget them (capture/internal/missing_rows_page.h). Thread safety: a free function.
Subcommand PruneMissingCommand();

}  // namespace daybook::tool

#endif  // DAYBOOK_TOOL_PRUNE_MISSING_COMMAND_H_
