#ifndef DAYBOOK_APP_INTERNAL_ACCESS_ACCESS_REPORT_H_
#define DAYBOOK_APP_INTERNAL_ACCESS_ACCESS_REPORT_H_

#include <memory>
#include <ostream>
#include <vector>

#include "absl/status/status.h"
#include "daybook/app/extension.h"
#include "daybook/app/internal/service_parts.h"

namespace daybook::app::internal {

// Prints each route with who may use it, for --print_access. Then fails like CheckExposures.
// Thread safety: a free function.
absl::Status PrintAccess(const ServiceParts& parts, const std::vector<std::shared_ptr<Extension>>& extensions,
                         const Settings& settings, std::ostream& out);

}  // namespace daybook::app::internal

#endif  // DAYBOOK_APP_INTERNAL_ACCESS_ACCESS_REPORT_H_
