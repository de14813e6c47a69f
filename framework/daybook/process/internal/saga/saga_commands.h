#ifndef DAYBOOK_PROCESS_INTERNAL_SAGA_SAGA_COMMANDS_H_
#define DAYBOOK_PROCESS_INTERNAL_SAGA_SAGA_COMMANDS_H_

#include <optional>
#include <variant>

#include "daybook/core/context.h"
#include "daybook/core/decision.h"
#include "daybook/process/internal/saga/saga_machine.h"
#include "daybook/v1/process.pb.h"

// The commands that only sagas accept, of all process managers. Pure functions.
namespace daybook::process::internal {

using ProcessDecision = Decision<std::variant<v1::ProcessAdvanced, v1::ProcessDeclared>>;

// Returns nullopt if P is not a saga.
template <class P>
std::optional<SagaDefinition> SagaDefinitionOf() {
  if constexpr (requires { P::SagaDefinition(); }) return P::SagaDefinition();
  return std::nullopt;
}

// A verdict is rejected unless it names the pending action of a running saga. An erasure changes nothing unless the
// process is a saga that has been started, and has not taken it.
ProcessDecision DecideSagaCommand(const std::optional<SagaDefinition>& saga, const v1::ProcessState& process,
                                  const v1::ProcessInput& input, const Context& context);

}  // namespace daybook::process::internal

#endif  // DAYBOOK_PROCESS_INTERNAL_SAGA_SAGA_COMMANDS_H_
