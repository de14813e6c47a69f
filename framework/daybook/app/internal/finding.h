#ifndef DAYBOOK_APP_INTERNAL_FINDING_H_
#define DAYBOOK_APP_INTERNAL_FINDING_H_

#include <cstdint>
#include <string>
#include <vector>

namespace daybook::app::internal {

// A difference between a program and the data that it starts on. Thread safety: a value type.
struct Finding {
  enum class Action : std::uint8_t {
    kWarn,     // the program starts, and an operator should look
    kRebuild,  // the program derives this data again
    kRefuse,   // the program does not start
  };

  Action action;
  std::string text;         // names the data, the change and, unless it is rebuilt, a safe next step
  std::string reason = {};  // of a refusal, such as SCHEMA_INCOMPATIBLE
};
using Findings = std::vector<Finding>;

}  // namespace daybook::app::internal

#endif  // DAYBOOK_APP_INTERNAL_FINDING_H_
