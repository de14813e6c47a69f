#ifndef DAYBOOK_BASE_INTERNAL_ENVIRONMENT_H_
#define DAYBOOK_BASE_INTERNAL_ENVIRONMENT_H_

#include <cstdlib>
#include <string>

namespace daybook::internal {

// For variables that other standards define, such as https_proxy; Daybook's own settings are flags. "" = not set.
inline std::string EnvironmentVariable(const std::string& name) {
  const char* const value = std::getenv(name.c_str());
  return value == nullptr ? "" : value;
}

}  // namespace daybook::internal

#endif  // DAYBOOK_BASE_INTERNAL_ENVIRONMENT_H_
