#ifndef DAYBOOK_TOOL_REPOSITORY_CHECK_H_
#define DAYBOOK_TOOL_REPOSITORY_CHECK_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "daybook/tool/repository/catalog.h"

namespace daybook::tool {

// Downloads every object that some restore needs, and returns what is missing or damaged.
// A failed download is an error. Thread safety: a free function.
absl::StatusOr<std::vector<std::string>> CheckObjects(const Repository& repository, const Catalog& catalog);

}  // namespace daybook::tool

#endif  // DAYBOOK_TOOL_REPOSITORY_CHECK_H_
