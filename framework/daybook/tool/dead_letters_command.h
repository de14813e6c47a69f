#ifndef DAYBOOK_TOOL_DEAD_LETTERS_COMMAND_H_
#define DAYBOOK_TOOL_DEAD_LETTERS_COMMAND_H_

#include "daybook/tool/subcommand.h"

namespace daybook::tool {

// `daybook dead-letters`: lists, shows, sends back and discards the dead letters of a running service, through its
// admin address (admin/internal/dead_letter_pages.h). Thread safety: a free function.
Subcommand DeadLettersCommand();

}  // namespace daybook::tool

#endif  // DAYBOOK_TOOL_DEAD_LETTERS_COMMAND_H_
