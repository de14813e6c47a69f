#ifndef DAYBOOK_TOOL_SAGAS_COMMAND_H_
#define DAYBOOK_TOOL_SAGAS_COMMAND_H_

#include "daybook/tool/subcommand.h"

namespace daybook::tool {

// `daybook sagas`: lists, retries and resolves the sagas and other process instances of a running service, through its
// admin address. Thread safety: a free function.
Subcommand SagasCommand();

}  // namespace daybook::tool

#endif  // DAYBOOK_TOOL_SAGAS_COMMAND_H_
