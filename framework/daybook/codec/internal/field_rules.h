#ifndef DAYBOOK_CODEC_INTERNAL_FIELD_RULES_H_
#define DAYBOOK_CODEC_INTERNAL_FIELD_RULES_H_

#include <variant>

#include "absl/status/status.h"
#include "daybook/core/aggregate.h"
#include "google/protobuf/message.h"

// Interprets the option daybook.v1.rule. Each command type is compiled once.
//
// Thread safety: any thread.
namespace daybook::codec::internal {

// kInvalidArgument: a rule in the command's type, or in a type inside it, cannot work. The message names the field.
absl::Status CheckRuleDeclarations(const google::protobuf::Message& command);

// Returns the rules of the command's type, or null if it has neither rules nor an update mask. They are never
// destroyed. Aborts if CheckRuleDeclarations fails.
const daybook::internal::CommandRules* RulesOf(const google::protobuf::Message& command);

// Compiles the rules now, so that a mistake does not wait for the first command.
template <class... Commands>
void CompileRules(const std::variant<Commands...>* /*commands*/) {
  (RulesOf(Commands::default_instance()), ...);
}

// Returns true if the field's rule refuses a command without that field.
bool NeedsValue(const google::protobuf::FieldDescriptor& field);

}  // namespace daybook::codec::internal

#endif  // DAYBOOK_CODEC_INTERNAL_FIELD_RULES_H_
