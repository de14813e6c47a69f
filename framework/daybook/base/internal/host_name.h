#ifndef DAYBOOK_BASE_INTERNAL_HOST_NAME_H_
#define DAYBOOK_BASE_INTERNAL_HOST_NAME_H_

#include <unistd.h>

#include <array>
#include <string>

#include "daybook/base/strings.h"

namespace daybook::internal {

// Returns this machine's name as valid UTF-8, or "" if it has none.
inline std::string HostName() {
  std::array<char, 256> name = {};
  return gethostname(name.data(), name.size() - 1) == 0 ? ReplaceInvalidUtf8(name.data()) : "";
}

}  // namespace daybook::internal

#endif  // DAYBOOK_BASE_INTERNAL_HOST_NAME_H_
