#ifndef DAYBOOK_ACCOUNTS_INPUT_H_
#define DAYBOOK_ACCOUNTS_INPUT_H_

#include <string>

#include "daybook/core/decision.h"

namespace accounts {

// Normalizes the fields of a command, and collects their violations so that one response reports them all.
struct Input {
  std::string ClientId(const std::string& id);
  std::string Email(const std::string& text);
  std::string Text(const std::string& pointer, const std::string& text);

  bool ok() const { return rejection.violations.empty(); }
  daybook::Reject rejection{daybook::Code::kInvalidArgument, "VALIDATION_FAILED", "Correct the listed fields."};
};

}  // namespace accounts

#endif  // DAYBOOK_ACCOUNTS_INPUT_H_
